//! The module of a directory: `cue.mod/module.cue`.

mod contradiction;

use crate::disk::{Disk, Kind};
use crate::file;
use crate::form::{self, Form};
use crate::path;
use crate::problem::{Problem, Problems, fail};
use contradiction::contradictions;
use pravo_cue::eval::Evaluator;
use pravo_cue::syntax::literal::unquote_string;
use pravo_cue::syntax::names::Names;
use pravo_cue::syntax::parser::Options;
use pravo_cue::syntax::tree::{Decl, Decls, Expr, LitKind, Tree};

/// The language version that files outside modules have, and the newest there is.
const NEWEST: &str = "v0.17.1";

/// A module.
#[derive(Clone, Debug)]
pub struct Module {
    /// Its directory, absolute.
    pub root: String,
    /// Its path with major version, as `example.com/m@v0`; empty if it has none.
    pub path: String,
    /// Its language version, as `v0.17.0`.
    pub language: String,
    /// The modules it depends on.
    pub deps: Vec<Dependency>,
    /// There is a file that describes it, not only a directory.
    pub described: bool,
}

/// A module that another depends on.
#[derive(Clone, Debug, Default)]
pub struct Dependency {
    /// Its path, with major version.
    pub path: String,
    /// Its version; empty if none is named.
    pub version: String,
    /// Its replacement, if any.
    pub replaced: Option<String>,
}

impl Dependency {
    /// Returns the directory that replaces it, if any.
    pub(crate) fn directory(&self) -> Option<&str> {
        let replaced = self.replaced.as_deref()?;
        replaced.starts_with(['.', '/']).then_some(replaced)
    }
}

impl Module {
    /// Returns the path without major version.
    pub fn base(&self) -> &str {
        self.path.split('@').next().unwrap_or("")
    }

    /// Returns the major version, as `v0`.
    pub fn major(&self) -> &str {
        self.path.split_once('@').map_or("v0", |(_, v)| v)
    }

    /// Returns the parser options for its files.
    pub(crate) fn options(&self) -> Options {
        options(&self.language)
    }
}

/// Returns the parser options for a language version.
pub(crate) fn options(version: &str) -> Options {
    Options {
        version: version.to_owned(),
        minor: minor(version).unwrap_or(17),
    }
}

/// Returns the parser options for files outside modules.
pub(crate) fn newest() -> Options {
    options(NEWEST)
}

fn minor(version: &str) -> Option<u16> {
    version.strip_prefix("v0.")?.split('.').next()?.parse().ok()
}

/// Looks for a module in a directory and its parents.
pub(crate) fn find(
    ev: &mut Evaluator,
    disk: &Disk,
    dir: &str,
    strict: bool,
) -> Result<Option<Module>, Problems> {
    let mut at = dir;
    loop {
        let marker = path::join(at, "cue.mod");
        if disk.kind(&marker).is_some() {
            return read(ev, disk, at, strict).map(Some);
        }
        match path::parent(at) {
            Some(up) => at = up,
            None => return Ok(None),
        }
    }
}

fn read(ev: &mut Evaluator, disk: &Disk, root: &str, strict: bool) -> Result<Module, Problems> {
    let marker = path::join(root, "cue.mod");
    if disk.kind(&marker) == Some(Kind::File) {
        return fail("cue.mod must be a directory that holds module.cue");
    }
    let name = path::join(&marker, "module.cue");
    let mut module = Module {
        root: root.to_owned(),
        path: String::new(),
        language: NEWEST.to_owned(),
        deps: Vec::new(),
        described: false,
    };
    let Ok(bytes) = disk.bytes(&name) else {
        return Ok(module);
    };
    let source = file::read(ev, &name, bytes, &newest(), strict)?;
    let mut problems = source.errors;
    if problems.is_empty() {
        problems = form::check(&source.tree, &ev.names, Form::Data);
        if let Some(package) = source.tree.package() {
            problems.push(Problem::at(
                package.pos,
                "references not allowed in data mode",
            ));
        }
    }
    if problems.is_empty() {
        let contradictions = contradictions(&source.tree, &ev.names);
        if !contradictions.is_empty() {
            return Err(contradictions);
        }
    }
    if !problems.is_empty() {
        for p in &mut problems {
            p.text = format!("invalid module file syntax: {}", p.text);
        }
        return Err(problems);
    }
    let fields = fields(&source.tree);
    let name_of = |n| ev.names.get(n).to_owned();
    let text = |path: &[&str]| find_string(&source.tree, &name_of, fields, path);
    module.described = true;
    module.deps = dependencies(&source.tree, fields, &name_of);
    module.path = text(&["module"]).unwrap_or_default();
    let Some(language) = text(&["language", "version"]) else {
        return fail("no language version declared in module.cue; run 'cue mod fix'");
    };
    check_language(&name, &language)?;
    known_fields(&source.tree, &ev.names)?;
    module.language = language;
    check_path(&name, &mut module)?;
    if let Some(dep) = module.deps.iter().find(|d| d.replaced.is_some()) {
        may_replace(&module)?;
        return fail(format!(
            "the replacement of \"{}\" belongs in cue.mod/local-module.cue",
            dep.path
        ));
    }
    module.deps.retain(|d| !d.version.is_empty());
    read_local(ev, disk, &marker, &mut module, strict)?;
    Ok(module)
}

/// Lets `cue.mod/local-module.cue` say what the module depends on, if there is one. A version that
/// it leaves out is that of the module file.
fn read_local(
    ev: &mut Evaluator,
    disk: &Disk,
    marker: &str,
    module: &mut Module,
    strict: bool,
) -> Result<(), Problems> {
    let name = path::join(marker, "local-module.cue");
    let Ok(bytes) = disk.bytes(&name) else {
        return Ok(());
    };
    let source = file::read(ev, &name, bytes, &newest(), strict)?;
    if !source.errors.is_empty() {
        return Err(source.errors);
    }
    let name_of = |n| ev.names.get(n).to_owned();
    let mut deps = dependencies(&source.tree, fields(&source.tree), &name_of);
    for dep in &mut deps {
        let known = module.deps.iter().find(|d| d.path == dep.path);
        if let Some(known) = known
            && dep.version.is_empty()
        {
            dep.version.clone_from(&known.version);
        }
    }
    if deps.iter().any(|d| d.replaced.is_some()) {
        may_replace(module)?;
    }
    module.deps = deps;
    Ok(())
}

/// Refuses replaced modules in old versions of the language.
fn may_replace(module: &Module) -> Result<(), Problems> {
    if minor(&module.language).is_some_and(|m| m < 17) {
        return fail(
            "invalid module file: module replace is not allowed at this language version; need at \
             least v0.17.0",
        );
    }
    Ok(())
}

/// The fields a module file can have.
const FIELDS: &[&str] = &[
    "custom",
    "deps",
    "description",
    "language",
    "module",
    "source",
];

/// Returns the fields of a file, which may stand in braces.
fn fields(tree: &Tree) -> Decls {
    let [only] = tree.decl_list(tree.decls) else {
        return tree.decls;
    };
    let Decl::Embed(x) = tree.decl(*only) else {
        return tree.decls;
    };
    match tree.expr(x) {
        Expr::Struct { decls, .. } => decls,
        _ => tree.decls,
    }
}

fn known_fields(tree: &Tree, names: &Names) -> Result<(), Problems> {
    let mut problems = Vec::new();
    for id in tree.decl_list(fields(tree)) {
        let Decl::Field(f) = tree.decl(*id) else {
            continue;
        };
        let label = match tree.expr(f.label) {
            Expr::Ident(n) => names.get(n).to_owned(),
            Expr::Literal(LitKind::String, text) => {
                unquote_string(tree.text(text)).unwrap_or_default()
            }
            _ => continue,
        };
        if !FIELDS.contains(&label.as_str()) {
            let text = format!("{label}: field not allowed");
            problems.push(Problem::at(tree.pos(f.label), text));
        }
    }
    if problems.is_empty() {
        Ok(())
    } else {
        Err(problems)
    }
}

fn check_language(name: &str, version: &str) -> Result<(), Problems> {
    let digits = |t: &str| !t.is_empty() && t.bytes().all(|b| b.is_ascii_digit());
    let Some(numbers) = version.strip_prefix('v') else {
        return fail(format!(
            "module.cue: want a language version such as v0.15.0, found \"{version}\""
        ));
    };
    let main = numbers.split(['-', '+']).next().unwrap_or("");
    let parts: Vec<&str> = main.split('.').collect();
    if !parts.iter().all(|p| digits(p)) || parts.len() > 3 {
        return fail(format!(
            "module.cue: want a language version such as v0.15.0, found \"{version}\""
        ));
    }
    if parts.len() < 3 {
        return fail(format!(
            "{name}: the language version {version} needs three numbers"
        ));
    }
    let number = |i: usize| parts[i].parse::<u64>().unwrap_or(u64::MAX);
    if (number(0), number(1)) < (0, 8) {
        return fail(format!(
            "module.cue: want the language version v0.8.0 or later, found \"{version}\""
        ));
    }
    if (number(0), number(1), number(2)) > (0, 17, 1) {
        return fail(format!(
            "module.cue asks for the language \"{version}\", and the newest that pravo has is \"{NEWEST}\""
        ));
    }
    Ok(())
}

fn check_path(name: &str, module: &mut Module) -> Result<(), Problems> {
    if module.path.is_empty() {
        return fail(format!("{name}: the field module is empty"));
    }
    let (base, version) = match module.path.split_once('@') {
        Some((base, version)) => (base.to_owned(), version.to_owned()),
        None => (module.path.clone(), "v0".to_owned()),
    };
    if let Some(fault) = crate::path_rules::module_problem(&base) {
        let path = &module.path;
        return fail(format!("{name}: {path:?} is no module path: {fault}"));
    }
    if !is_major_version(&version) {
        return fail(format!(
            "{name}: {} may end only in a major version, such as @v1",
            module.path
        ));
    }
    module.path = format!("{base}@{version}");
    Ok(())
}

fn is_major_version(version: &str) -> bool {
    version.strip_prefix('v').is_some_and(|n| {
        !n.is_empty() && n.bytes().all(|b| b.is_ascii_digit()) && (n == "0" || !n.starts_with('0'))
    })
}

/// Returns the modules under `deps`.
fn dependencies(
    tree: &Tree,
    top: Decls,
    name: &dyn Fn(pravo_cue::syntax::names::Name) -> String,
) -> Vec<Dependency> {
    let fields = |decls: Decls| {
        tree.decl_list(decls).iter().filter_map(|id| {
            let Decl::Field(f) = tree.decl(*id) else {
                return None;
            };
            let label = match tree.expr(f.label) {
                Expr::Ident(n) => name(n),
                Expr::Literal(LitKind::String, text) => unquote_string(tree.text(text)).ok()?,
                _ => return None,
            };
            match tree.expr(f.value) {
                Expr::Struct { decls, .. } => Some((label, decls)),
                _ => None,
            }
        })
    };
    fields(top)
        .filter(|(label, _)| label == "deps")
        .flat_map(|(_, decls)| fields(decls))
        .map(|(path, decls)| Dependency {
            path,
            version: find_string(tree, name, decls, &["v"]).unwrap_or_default(),
            replaced: find_string(tree, name, decls, &["replaceWith"]),
        })
        .collect()
}

/// Returns the string at a path of plain fields.
fn find_string(
    tree: &Tree,
    name: &dyn Fn(pravo_cue::syntax::names::Name) -> String,
    decls: Decls,
    path: &[&str],
) -> Option<String> {
    let (first, rest) = path.split_first()?;
    for id in tree.decl_list(decls) {
        let Decl::Field(f) = tree.decl(*id) else {
            continue;
        };
        let label = match tree.expr(f.label) {
            Expr::Ident(n) => name(n),
            Expr::Literal(LitKind::String, text) => unquote_string(tree.text(text)).ok()?,
            _ => continue,
        };
        if label != *first {
            continue;
        }
        let found = match tree.expr(f.value) {
            Expr::Struct { decls, .. } => find_string(tree, name, decls, rest),
            Expr::Literal(LitKind::String, text) if rest.is_empty() => {
                unquote_string(tree.text(text)).ok()
            }
            _ => None,
        };
        if found.is_some() {
            return found;
        }
    }
    None
}
