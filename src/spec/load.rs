//! Reads the root of a specification from disk and hands it to the evaluator.

mod memory;
mod plain;
mod sources;
mod tags;
mod versions;

pub use plain::{Answer, PlainEvaluation};
pub(crate) use sources::module_sources;
pub use versions::{Versions, provider_versions};

use crate::codes;
use crate::error::SpecErrors;
use crate::explain::Files;
use crate::explain::load::{self as explain, LOADING, Stage};
use crate::fingerprint::Fingerprint;
use crate::generate::{built_in_packages, member_of, source_of_import};
use crate::modules::Library;
use crate::specification::{LoadOptions, Specification};
use crate::view::View;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::package::PackageId;
use pravo_cue::eval::validate::Config;
use pravo_cue::syntax::format::{Node, Style, format};
use pravo_cue::syntax::names::Names;
use pravo_cue::syntax::parser::{Options, parse_file};
use pravo_cue::syntax::source::Sources;
use pravo_load::{Disk, Generated, Head, MemberOf, Request, Set, Shadow};
use pravo_state::{Diagnostic, Position};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

impl Specification {
    /// Loads and evaluates the package in the root, finds its nodes and their edges.
    ///
    /// # Errors
    /// Returns every error in the specification, ready to print.
    pub fn load(options: &LoadOptions) -> Result<Self, SpecErrors> {
        Self::load_from(&Disk::default(), options)
    }

    /// Like [`Specification::load`], with the definitions of all types that the providers offer,
    /// and not only of those that the specification refers to.
    ///
    /// # Errors
    /// See [`Specification::load`].
    pub fn load_whole(options: &LoadOptions) -> Result<Self, SpecErrors> {
        Self::read(&Disk::default(), options, None)
    }

    /// Like [`Specification::load`], but reads through a disk that records each access.
    pub(crate) fn load_from(disk: &Disk, options: &LoadOptions) -> Result<Self, SpecErrors> {
        Self::read(disk, options, Some(member_of))
    }

    fn read(
        disk: &Disk,
        options: &LoadOptions,
        member_of: Option<MemberOf>,
    ) -> Result<Self, SpecErrors> {
        let mut ev = memory::evaluator();
        let library = Library::of(disk, options)?;
        let loaded = package(&mut ev, disk, options, &library, member_of);
        let heads = match &loaded {
            Ok((_, set)) => set.heads(&options.root),
            Err(_) => pravo_load::heads(disk, &options.root),
        };
        one_package(&heads)?;
        let (package, set) = loaded?;
        let mut view = View::new(ev, package, options.root.to_string_lossy().into_owned());
        view.expect_answers();
        view.unfinished = options.unfinished;
        shadowed(&view.ev, &set, view.directory()).into_result()?;
        let fingerprint = fingerprint(disk, &options.root, &heads, &set);
        tags::wrong(&mut view, set.taken()).into_result()?;

        let loader = options
            .called
            .as_ref()
            .filter(|_| !library.modules.is_empty());
        let mut specification =
            Self::of_package(view, fingerprint, options.environment.clone(), library)?;
        if let Some(loader) = loader {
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
    let mut ev = memory::evaluator();
    let disk = Disk::default();
    let library = Library::of(&disk, options)?;
    let (package, _) = package(&mut ev, &disk, options, &library, Some(member_of))?;
    let mut view = View::new(ev, package, options.root.to_string_lossy().into_owned());
    view.expect_answers();
    let root = view.root();
    view.ev.finalize(root);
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

fn package(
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
    generated.given.extend(
        library
            .packages()
            .map(|(path, text)| (path.into(), text.into())),
    );
    package_with(ev, disk, options, &generated)
}

fn package_with(
    ev: &mut Evaluator,
    disk: &Disk,
    options: &LoadOptions,
    generated: &Generated,
) -> Result<(PackageId, Set), SpecErrors> {
    let directory = options.root.to_string_lossy();
    let request = Request {
        dir: options.root.clone(),
        tags: options.tags.clone(),
        variables: options.variables.clone(),
        modules: options.modules.clone(),
        strict: true,
        ..Request::default()
    };
    let mut set = pravo_load::load_with(ev, &request, generated, disk)
        .map_err(|reports| explain::errors(ev, &reports, Stage::Reading, &directory))?;
    if set.instances.is_empty() {
        return Err(SpecErrors::under(LOADING, "no CUE files in ."));
    }
    match set.build(ev, 0) {
        Ok(package) => Ok((package, set)),
        Err(error) => Err(explain::errors(ev, &error.0, Stage::Building, &directory)),
    }
}

/// Returns the source of each provider that a root imports, directly or through other packages,
/// with its import path. It works even if the specification does not load, using what can
/// be read of files with errors.
pub fn provider_imports(options: &LoadOptions) -> BTreeMap<String, String> {
    let imports = options.imports(&Disk::default()).into_iter();
    imports
        .filter_map(|path| Some((source_of_import(&path)?, path)))
        .collect()
}

impl LoadOptions {
    /// Returns the CUE modules that the root's module takes from the module cache.
    pub fn dependencies(&self) -> Vec<pravo_load::CachedModule> {
        let root = std::path::absolute(&self.root).unwrap_or_else(|_| self.root.clone());
        match &self.modules {
            Some(cache) => pravo_load::dependencies(&Disk::default(), &root, cache),
            None => Vec::new(),
        }
    }

    /// Returns the paths that the root imports, directly or not.
    pub(crate) fn imports(&self, disk: &Disk) -> BTreeSet<String> {
        let root = std::path::absolute(&self.root).unwrap_or_else(|_| self.root.clone());
        pravo_load::imports(disk, &root, self.modules.as_deref())
    }
}

/// Returns the directory of the module that a root belongs to, or the root itself if there is none.
pub fn module_directory(root: &Path) -> PathBuf {
    let absolute = std::path::absolute(root).unwrap_or_else(|_| root.to_owned());
    match pravo_load::module_root(&Disk::default(), &absolute) {
        Some(directory) if directory != absolute => directory,
        _ => root.to_owned(),
    }
}

/// Returns the name of the package in a root, from the first file that has one.
pub fn root_package(root: &Path) -> Option<String> {
    let heads = pravo_load::heads(&Disk::default(), root).into_iter();
    heads.filter(Head::takes_part).find_map(|head| head.package)
}

/// Formats the text of a file as `cue fmt` does. A text with errors stays as it is.
pub fn formatted(text: &str) -> String {
    let (mut sources, mut names) = (Sources::new(), Names::new());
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

/// Checks that all files of a root have the same package. The most common package counts as the
/// right one, and the first breaks a tie.
fn one_package(heads: &[Head]) -> Result<(), SpecErrors> {
    let mut counts: Vec<(&str, usize)> = Vec::new();
    let files = || heads.iter().filter(|h| h.takes_part());
    for name in files().filter_map(|h| h.package.as_deref()) {
        match counts.iter_mut().find(|(known, _)| *known == name) {
            Some((_, count)) => *count += 1,
            None => counts.push((name, 1)),
        }
    }
    let most = counts.iter().map(|(_, count)| *count).max().unwrap_or(0);
    let main = counts
        .iter()
        .find(|(_, count)| *count == most)
        .map(|(name, _)| *name);

    let mistakes = Vec::from_iter(files().filter_map(|head| wrong_package(head, main)));
    if mistakes.is_empty() {
        return Ok(());
    }
    let lines = Vec::from_iter(mistakes.iter().map(|it| it.summary.as_str())).join("\n");
    Err(Diagnostic::group(LOADING, lines, mistakes).into())
}

fn wrong_package(head: &Head, main: Option<&str>) -> Option<Diagnostic> {
    let name = &head.name;
    let mut summary = match &head.package {
        Some(package) if Some(package.as_str()) != main => format!("{name} is package {package}"),
        None if !head.broken => format!("{name} has no package clause"),
        _ => return None,
    };
    summary.extend(main.map(|main| format!("; the other files are package {main}")));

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

/// Reports fields that refer to themselves because their labels shadow the intended name.
fn shadowed(ev: &Evaluator, set: &Set, directory: &str) -> SpecErrors {
    let files = Files::new(ev, directory);
    let mut errors = SpecErrors::default();
    for Shadow {
        field,
        label,
        read,
        pos,
    } in set.shadows(ev)
    {
        let read = read.as_deref().unwrap_or("…");
        errors.append(
            SpecErrors::at(
                format!(
                    "{field} refers to itself, as its label hides the {label} further out: put the \
                 label in quotes: \"{label}\": {read}"
                ),
                files.position(pos).as_ref(),
            )
            .with_code(codes::SELF_REFERENCE),
        );
    }
    errors
}

/// Computes the fingerprint of a root. It covers all its files (even those that tags exclude), the
/// other files that were read in its module, and the module file, but nothing that is generated.
fn fingerprint(disk: &Disk, root: &Path, heads: &[Head], set: &Set) -> Fingerprint {
    let module = module_directory(root);
    let inside = root.strip_prefix(&module).unwrap_or(Path::new(""));
    let mut files: BTreeMap<String, Vec<u8>> = heads
        .iter()
        .map(|head| {
            (
                inside.join(&head.name).display().to_string(),
                head.bytes.clone(),
            )
        })
        .collect();
    let read = set.files().iter().map(Path::new);
    let read = read.filter_map(|file| file.strip_prefix(&module).ok());
    let mut others: Vec<String> = read.map(|p| p.to_string_lossy().into_owned()).collect();
    others.push("cue.mod/module.cue".into());
    for path in others {
        if path.starts_with("cue.mod/gen/") || files.contains_key(&path) {
            continue;
        }
        if let Ok(bytes) = disk.bytes(module.join(&path)) {
            files.insert(path, bytes);
        }
    }
    let files = files.iter();
    Fingerprint::of(files.map(|(path, bytes)| (path.as_str(), bytes.as_slice())))
}

#[cfg(test)]
mod tests;
