//! Reads the CUE package of a root from disk, and hands it to the evaluator.
//!
//! The engine calls [`Specification::load`], mostly through the evaluation cache in `saved.rs`.
//!
//! No file may be silently skipped, because its resources would be planned for destruction.
//! So a file of another package is an error here, although CUE would skip it. Files are read
//! through one [`Disk`], which tells the cache what the result depends on.
//!
//! Read next: `specification/build.rs` finds the resources in the evaluated package.

mod memory;
mod plain;
mod sources;
mod survey;
mod tags;
mod versions;

pub use plain::{Answer, PlainEvaluation};
pub(crate) use sources::module_sources;
pub use survey::{module_directory, provider_imports, root_package};
pub use versions::{Versions, provider_versions};

use crate::codes;
use crate::cue::explain::load::{self as explain, LOADING, Stage};
use crate::cue::explain::{Files, Invocation};
use crate::cue::generate::{built_in_packages, member_of};
use crate::cue::modules::Library;
use crate::cue::specification::{LoadOptions, Specification};
use crate::cue::view::View;
use crate::error::SpecErrors;
use crate::fingerprint::Fingerprint;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::package::PackageId;
use pravo_cue::eval::validate::Config;
use pravo_cue::syntax::format::{Node, Style, format};
use pravo_cue::syntax::names::Names;
use pravo_cue::syntax::parser::{Options, parse_file};
use pravo_cue::syntax::source::Sources;
use pravo_cue_load::{Disk, Generated, Head, MemberOf, Request, Set, Shadow};
use pravo_model::{Diagnostic, Position};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::Path;

impl Specification {
    /// Loads and evaluates the package in the root, finds its nodes and their edges.
    ///
    /// # Errors
    /// Returns every error in the specification, ready to print.
    pub fn load(options: &LoadOptions) -> Result<Self, SpecErrors> {
        Self::load_from(&options.disk(), options)
    }

    /// Like [`Specification::load`], with the definitions of all types that the providers offer,
    /// and not only of those that the specification refers to.
    ///
    /// # Errors
    /// See [`Specification::load`].
    pub fn load_whole(options: &LoadOptions) -> Result<Self, SpecErrors> {
        Self::read(&options.disk(), options, None)
    }

    /// Like [`Specification::load`], but reads through a disk that records each access.
    pub(crate) fn load_from(disk: &Disk, options: &LoadOptions) -> Result<Self, SpecErrors> {
        Self::read(disk, options, Some(member_of))
    }

    /// Loads the root. With `member_of`, the file of a provider's type is read only if something
    /// uses it.
    fn read(
        disk: &Disk,
        options: &LoadOptions,
        member_of: Option<MemberOf>,
    ) -> Result<Self, SpecErrors> {
        let mut ev = memory::evaluator();
        let library = Library::of(disk, options)?;
        let loaded = load_package(&mut ev, disk, options, &library, member_of);

        // A file of another package is reported first, since it is the likely cause of other
        // errors.
        let heads = match &loaded {
            Ok((_, set)) => set.heads(&options.root),
            Err(_) => pravo_cue_load::heads(disk, &options.root),
        };
        require_one_package(&heads)?;
        let (package, set) = loaded?;

        let mut view = View::new(ev, package, Invocation::of(options));
        view.expect_answers();
        view.unfinished = options.unfinished;
        if let Some(test) = &options.test {
            test.choose_root(&mut view);
        }

        refuse_shadowed_names(&view, &set)?;
        let fingerprint = fingerprint(disk, &options.root, &heads, &set);
        tags::wrong(&mut view, set.taken()).into_result()?;

        let calls_modules = !library.modules.is_empty();
        let mut specification =
            Self::of_package(view, fingerprint, options.environment.clone(), library)?;

        // The files that Terraform modules read are known only now that they are evaluated.
        if calls_modules && let Some(loader) = &options.called {
            loader.add_files(&mut specification.fingerprint);
        }
        Ok(specification)
    }
}

/// Evaluates the package in the root like `cue vet -c=false`, so values may be missing.
///
/// # Errors
/// Fails if it can't be loaded, or if values conflict.
pub fn vet(options: &LoadOptions) -> Result<(), SpecErrors> {
    let mut view = evaluated(options)?;
    let root = view.root();

    let config = Config {
        all: true,
        ..Config::default()
    };
    let error = view.ev.validate(root, config);
    if error == ErrId::default() {
        Ok(())
    } else {
        Err(view.errors(error))
    }
}

/// Loads and evaluates the package, without looking for nodes or errors.
pub(crate) fn evaluated(options: &LoadOptions) -> Result<View, SpecErrors> {
    let mut ev = memory::evaluator();
    let disk = options.disk();
    let library = Library::of(&disk, options)?;
    let (package, _) = load_package(&mut ev, &disk, options, &library, Some(member_of))?;

    let mut view = View::new(ev, package, Invocation::of(options));
    view.expect_answers();
    let root = view.root();
    view.ev.finalize(root);
    Ok(view)
}

/// Loads the package of the root, with pravo's own packages and those of its Terraform modules.
fn load_package(
    ev: &mut Evaluator,
    disk: &Disk,
    options: &LoadOptions,
    library: &Library,
    member_of: Option<MemberOf>,
) -> Result<(PackageId, Set), SpecErrors> {
    let mut generated = Generated {
        given: built_in_packages(),
        member_of,
    };
    for (path, text) in library.packages() {
        generated.given.push((path.into(), text.into()));
    }

    package_with(ev, disk, options, &generated)
}

/// Reads and compiles the package of the root, with these generated packages.
fn package_with(
    ev: &mut Evaluator,
    disk: &Disk,
    options: &LoadOptions,
    generated: &Generated,
) -> Result<(PackageId, Set), SpecErrors> {
    let invocation = Invocation::of(options);
    let request = Request {
        dir: options.root.clone(),
        tags: options.tags.clone(),
        optional_tags: options.optional_tags.clone(),
        variables: options.variables.clone(),
        modules: options.modules.clone(),
        strict: true,
        tests: options.test.is_some(),
        install_command: Some(options.command_hints.quote("init")),
        ..Request::default()
    };

    let mut set = pravo_cue_load::load_with(ev, &request, generated, disk)
        .map_err(|reports| explain::errors(ev, &reports, Stage::Reading, &invocation))?;
    if set.instances.is_empty() {
        return Err(SpecErrors::under(LOADING, "no CUE files in ."));
    }

    match set.build(ev, 0) {
        Ok(package) => Ok((package, set)),
        Err(error) => Err(explain::errors(ev, &error.0, Stage::Building, &invocation)),
    }
}

/// Formats the text of a file as `cue fmt` does. A text with errors stays as it is.
pub fn formatted(text: &str) -> String {
    let mut sources = Sources::new();
    let mut names = Names::new();
    let Ok(file) = sources.add("", text) else {
        return text.to_owned();
    };

    let parsed = parse_file(&sources, file, &mut names, &Options::default());
    if parsed.errors.is_empty() {
        format(&parsed.tree, &names, Node::File, Style::default())
    } else {
        text.to_owned()
    }
}

/// Checks that all files of a root have the same package.
fn require_one_package(heads: &[Head]) -> Result<(), SpecErrors> {
    let files = Vec::from_iter(heads.iter().filter(|head| head.takes_part()));
    let main = most_common_package(&files);

    let mistakes = Vec::from_iter(files.iter().filter_map(|head| wrong_package(head, main)));
    if mistakes.is_empty() {
        return Ok(());
    }

    let lines = Vec::from_iter(mistakes.iter().map(|it| it.summary.as_str())).join("\n");
    Err(Diagnostic::group(LOADING, lines, mistakes).into())
}

/// Returns the package that most files have. The first one wins a tie.
fn most_common_package<'a>(files: &[&'a Head]) -> Option<&'a str> {
    let names = files.iter().filter_map(|head| head.package.as_deref());

    let mut counts = BTreeMap::<&str, usize>::new();
    for name in names.clone() {
        *counts.entry(name).or_default() += 1;
    }
    names.min_by_key(|name| Reverse(counts[name]))
}

fn wrong_package(head: &Head, main: Option<&str>) -> Option<Diagnostic> {
    let name = &head.name;
    let mut summary = match &head.package {
        Some(package) if Some(package.as_str()) != main => format!("{name} is package {package}"),
        None if !head.broken => format!("{name} has no package clause"),
        _ => return None,
    };
    if let Some(main) = main {
        summary += &format!("; the other files are package {main}");
    }

    // The error points at the first line that is no comment or attribute.
    let text = String::from_utf8_lossy(&head.bytes);
    let is_code = |line: &str| !line.trim().is_empty() && !line.starts_with(['/', '@']);
    let first = (1..).zip(text.lines()).find(|(_, line)| is_code(line));
    let position = Position {
        file: format!("./{name}").into(),
        line: first.map_or(1, |(number, _)| number),
        column: 1,
    };

    let help = format!("begin the file with: package {}", main.unwrap_or("NAME"));
    Some(
        Diagnostic::error(summary)
            .with_code(codes::PACKAGE)
            .at(Some(&position))
            .with_help(help),
    )
}

/// Refuses fields that refer to themselves because their labels shadow the intended name.
fn refuse_shadowed_names(view: &View, set: &Set) -> Result<(), SpecErrors> {
    let files = Files::new(&view.ev, &view.invocation().directory);

    let mut errors = SpecErrors::default();
    for shadow in set.shadows(&view.ev) {
        let Shadow { field, label, .. } = &shadow;
        let read = shadow.read.as_deref().unwrap_or("…");
        let message = format!(
            "{field} refers to itself, as its label hides the {label} further out: put the label \
             in quotes: \"{label}\": {read}"
        );

        let position = files.position(shadow.pos);
        errors.append(SpecErrors::at(message, position.as_ref()).with_code(codes::SELF_REFERENCE));
    }
    errors.into_result()
}

/// Computes the fingerprint of a root. It covers all its files (even those that tags exclude), the
/// other files that were read in its module, and the module file, but nothing that is generated.
fn fingerprint(disk: &Disk, root: &Path, heads: &[Head], set: &Set) -> Fingerprint {
    let module = module_directory(root);
    let root_in_module = root.strip_prefix(&module).unwrap_or(Path::new(""));

    let mut files = BTreeMap::new();
    for head in heads {
        let path = root_in_module.join(&head.name).display().to_string();
        files.insert(path, head.bytes.clone());
    }

    let read_in_module = set
        .files()
        .iter()
        .filter_map(|file| Path::new(file).strip_prefix(&module).ok())
        .map(|path| path.to_string_lossy().into_owned());
    for path in read_in_module.chain(["cue.mod/module.cue".to_owned()]) {
        if path.starts_with("cue.mod/gen/") || files.contains_key(&path) {
            continue;
        }
        if let Ok(bytes) = disk.bytes(module.join(&path)) {
            files.insert(path, bytes);
        }
    }

    Fingerprint::of(
        files
            .iter()
            .map(|(path, bytes)| (path.as_str(), bytes.as_slice())),
    )
}

#[cfg(test)]
mod tests;
