//! One CUE file: its text, its tree, and the attributes before its package clause.

use crate::problem::{Problem, Problems};
use crate::text;
use pravo_cue::eval::Evaluator;
use pravo_cue::syntax::attribute::arguments;
use pravo_cue::syntax::parser::{Options, parse_file};
use pravo_cue::syntax::source::{FileId, Pos};
use pravo_cue::syntax::tree::{Decl, SpecId, Tree};
use std::sync::Arc;

/// A file that was read and parsed.
#[derive(Debug)]
pub(crate) struct Source {
    /// Absolute name, or `-`.
    pub(crate) path: String,
    pub(crate) tree: Arc<Tree>,
    /// Imports that nothing refers to.
    pub(crate) unused: Vec<SpecId>,
    pub(crate) errors: Problems,
    /// The package clause; none also for `_`.
    pub(crate) package: Option<String>,
    /// The conditions of `@if` attributes before the package clause.
    pub(crate) conditions: Vec<(Pos, String)>,
    /// `@ignore()` stands before the package clause.
    pub(crate) ignored: bool,
    /// There is a package clause, `_` too.
    pub(crate) has_clause: bool,
    /// The kinds of `@extern` attributes before the package clause.
    pub(crate) externs: Vec<(Pos, String)>,
    /// The positions of `@extern` attributes after the package clause.
    pub(crate) late_externs: Vec<Pos>,
}

/// Hands a text to the evaluator under a name; one that is too large is refused.
pub(crate) fn source(ev: &mut Evaluator, path: &str, text: String) -> Result<FileId, Problems> {
    let added = ev.sources.add(path, text);
    added.map_err(|e| vec![Problem::new(e.to_string())])
}

/// Reads a file. In strict mode invalid UTF-8 is an error, and errors point out likely accidents
/// such as merge markers.
pub(crate) fn read(
    ev: &mut Evaluator,
    path: &str,
    bytes: Vec<u8>,
    options: &Options,
    strict: bool,
) -> Result<Source, Problems> {
    let text = text::read(ev, path, bytes, strict)?;
    if !strict {
        return parse(ev, path, text, options);
    }
    let text = text::line_feeds(ev, path, text)?;
    let mut source = parse(ev, path, text, options)?;
    text::explain(&ev.sources, &mut source.errors);
    Ok(source)
}

/// Parses a text under a name.
pub(crate) fn parse(
    ev: &mut Evaluator,
    path: &str,
    text: String,
    options: &Options,
) -> Result<Source, Problems> {
    let id = source(ev, path, text)?;
    let parsed = parse_file(&ev.sources, id, &mut ev.names, options);
    let package = parsed.tree.package();
    let name = package.map(|p| ev.names.get(p.name).to_owned());
    let mut source = Source {
        unused: parsed.unused,
        errors: parsed.errors.into_iter().map(Problem::from).collect(),
        package: name.filter(|n| n != "_"),
        has_clause: package.is_some(),
        ..Source::of_tree(path, Arc::new(parsed.tree))
    };
    read_head(&mut source);
    Ok(source)
}

impl Source {
    /// A file without a head.
    pub(crate) fn of_tree(path: &str, tree: Arc<Tree>) -> Source {
        Source {
            path: path.to_owned(),
            tree,
            unused: Vec::new(),
            errors: Vec::new(),
            package: None,
            conditions: Vec::new(),
            ignored: false,
            has_clause: false,
            externs: Vec::new(),
            late_externs: Vec::new(),
        }
    }
}

/// Looks at the attributes before the package clause.
fn read_head(source: &mut Source) {
    let tree = source.tree.clone();
    for id in tree.decl_list(tree.decls) {
        let Decl::Attribute(a) = tree.decl(*id) else {
            break;
        };
        let attr = tree.attr(a);
        let text = tree.text(attr.text);
        if let Some(body) = text.strip_prefix("@if(").and_then(|t| t.strip_suffix(')')) {
            source.conditions.push((attr.pos, body.to_owned()));
        }
        source.ignored |= text.starts_with("@ignore(");
        if let Some(kind) = extern_kind(text) {
            source.externs.push((attr.pos, kind));
        }
    }
    let after = tree
        .decl_list(tree.decls)
        .iter()
        .skip_while(|id| !matches!(tree.decl(**id), Decl::Package { .. }));
    for id in after {
        if let Decl::Attribute(a) = tree.decl(*id)
            && extern_kind(tree.text(tree.attr(a).text)).is_some()
        {
            source.late_externs.push(tree.attr(a).pos);
        }
    }
}

fn extern_kind(attribute: &str) -> Option<String> {
    let body = attribute.strip_prefix("@extern(")?.strip_suffix(')')?;
    Some(arguments(body).first()?.to_string())
}
