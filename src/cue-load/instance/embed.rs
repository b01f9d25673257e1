//! `@embed`: files of the module whose contents become values of fields.

use crate::args::Schema;
use crate::data::{self, Encoding};
use crate::disk::Kind;
use crate::file::Source;
use crate::instance::Set;
use crate::path;
use crate::problem::{Problem, Problems};
use pravo_cue::builtin::path_matches;
use pravo_cue::eval::Evaluator;
use pravo_cue::syntax::attribute::{Argument, arguments};
use pravo_cue::syntax::source::Pos;
use pravo_cue::syntax::tree::{AttrId, Decl, DeclId, Tree};
use std::sync::Arc;

/// The types of files that hold one value, and can be read without a schema.
const EMBEDDABLE: [Encoding; 6] = [
    Encoding::Json,
    Encoding::Yaml,
    Encoding::Toml,
    Encoding::Xml,
    Encoding::Text,
    Encoding::Binary,
];

/// The content that an `@embed` attribute includes.
#[derive(Clone, Debug)]
pub(crate) enum Embedded {
    /// The document of one file.
    File(Arc<Tree>),
    /// The documents of all files a pattern matches, by name.
    Files(Vec<(String, Arc<Tree>)>),
}

/// The embedded files of one source file, and what is wrong with its attributes.
#[derive(Debug, Default)]
pub(crate) struct Embeds {
    pub(crate) found: Vec<(DeclId, Embedded)>,
    pub(crate) problems: Problems,
}

/// The arguments of an `@embed`.
#[derive(Debug, Default)]
struct EmbedOptions {
    file: String,
    glob: String,
    kind: String,
    allow_empty: bool,
}

impl Set {
    /// Reads what the attributes of all files ask for.
    pub(crate) fn find_embeds(&mut self, ev: &mut Evaluator) {
        let sources: Vec<_> = (self.instances.iter().chain(&self.packages))
            .flat_map(|i| i.files.iter().cloned())
            .filter(|s| !s.externs.is_empty() || !s.late_externs.is_empty())
            .collect();
        for source in sources {
            if !self.embeds.contains_key(&source.path) {
                let embeds = self.embeds_of(ev, &source);
                self.embeds.insert(source.path.clone(), embeds);
            }
        }
    }

    fn embeds_of(&mut self, ev: &mut Evaluator, source: &Source) -> Embeds {
        let mut out = Embeds::default();
        if source.externs.is_empty() {
            let text = "move @extern above the package clause";
            out.problems = (source.late_externs.iter())
                .map(|pos| Problem::at(*pos, text))
                .collect();
            return out;
        }
        for (i, (pos, kind)) in source.externs.iter().enumerate() {
            let text = if !source.has_clause {
                "a file with @extern needs a package clause".to_owned()
            } else if kind.is_empty() {
                "@extern needs a name, as in @extern(embed)".to_owned()
            } else if source.externs[..i].iter().any(|(_, k)| k == kind) {
                format!("@extern({kind}) is given twice")
            } else if kind != "embed" {
                format!("want @extern(embed), found \"{kind}\"")
            } else if self.module.is_none() || self.named.contains(&source.path) {
                out.problems
                    .push(Problem::new("only a package in a module can embed files"));
                continue;
            } else {
                continue;
            };
            out.problems.push(Problem::at(*pos, text));
        }
        if !out.problems.is_empty() || !source.tree.source.contains("@embed(") {
            return out;
        }
        let dir = path::parent(&source.path).unwrap_or("/").to_owned();
        for (decl, attr) in attributes(&source.tree) {
            let attr = source.tree.attr(attr);
            let text = source.tree.text(attr.text);
            let Some(body) = text
                .strip_prefix("@embed(")
                .and_then(|t| t.strip_suffix(')'))
            else {
                continue;
            };
            match self.embedded(ev, &dir, attr.pos, body) {
                Ok(found) => out.found.push((decl, found)),
                Err(mut p) => {
                    p.text = format!("@embed: {}", p.text);
                    if p.pos != attr.pos {
                        p.more.insert(0, p.pos);
                        p.pos = attr.pos;
                    }
                    out.problems.push(p);
                }
            }
        }
        out
    }

    /// Reads the files of one attribute. `file` is treated as a pattern that matches just itself.
    fn embedded(
        &mut self,
        ev: &mut Evaluator,
        dir: &str,
        pos: Pos,
        body: &str,
    ) -> Result<Embedded, Problem> {
        let options = read_options(body).map_err(|text| Problem::at(pos, text))?;
        let mut names = vec![options.file.clone()];
        if options.file.is_empty() {
            names = self.matching(dir, &options.glob)?;
        }
        if names.is_empty() && !options.allow_empty {
            return Err(Problem::at(
                pos,
                format!(
                    "nothing matches {:?}; allowEmptyGlob permits that",
                    options.glob
                ),
            ));
        }
        names.retain(|name| {
            *name == options.file || self.disk.kind(path::join(dir, name)) != Some(Kind::Directory)
        });

        let mut files = Vec::new();
        for name in names {
            self.same_module(dir, &name, pos)?;
            let document = self.document(ev, dir, &name, &options.kind, pos)?;
            files.push((name, document));
        }
        Ok(match files.pop_if(|_| options.glob.is_empty()) {
            Some((_, only)) => Embedded::File(only),
            None => Embedded::Files(files),
        })
    }

    /// A file in a directory that is a module of its own belongs to that one.
    fn same_module(&self, dir: &str, name: &str, pos: Pos) -> Result<(), Problem> {
        let mut at = path::parent(name);
        while let Some(directory) = at.filter(|f| !f.is_empty() && *f != "." && *f != "/") {
            let marker = path::join(dir, &format!("{directory}/cue.mod"));
            if self.disk.kind(&marker).is_some() {
                let text = format!("\"{name}\" belongs to another module");
                return Err(Problem::at(pos, text));
            }
            at = path::parent(directory);
        }
        Ok(())
    }

    /// Returns the files that a pattern matches below a directory, sorted. Names that begin with a
    /// dot match only patterns that do.
    fn matching(&self, dir: &str, pattern: &str) -> Result<Vec<String>, Problem> {
        let mut found = vec![String::new()];
        for part in pattern.split('/') {
            let fits = |name: &str| {
                let hidden = name.starts_with('.') && !part.starts_with('.');
                !hidden && path_matches(part, name) == Ok(true)
            };
            let mut next = Vec::new();
            for above in &found {
                let directory = path::join(dir, above);
                let mut names = Vec::new();
                for listed in [
                    self.disk.files(&directory),
                    self.disk.directories(&directory),
                ] {
                    let listed = self.present(&directory, listed, fits)?;
                    names.extend(listed.unwrap_or_default().known);
                }
                names.sort();
                for name in names {
                    if fits(&name) {
                        let name = if above.is_empty() {
                            name
                        } else {
                            format!("{above}/{name}")
                        };
                        next.push(name);
                    }
                }
            }
            found = next;
        }
        Ok(found)
    }

    /// Returns the only document of a file.
    fn document(
        &mut self,
        ev: &mut Evaluator,
        dir: &str,
        name: &str,
        kind: &str,
        pos: Pos,
    ) -> Result<Arc<Tree>, Problem> {
        let problem = |text: String| Problem::at(pos, text);
        let (encoding, schema) = encoding_of(name, kind).map_err(problem)?;
        if !EMBEDDABLE.contains(&encoding) {
            let types = EMBEDDABLE.map(Encoding::name).join(", ");
            return Err(problem(format!(
                "{name} can't be embedded; want one of the types {types}"
            )));
        }

        let full = path::join(dir, name);
        let found = self
            .disk
            .kind(&full)
            .ok_or_else(|| problem(format!("open {name}: no such file or directory")))?;
        if found == Kind::Directory {
            return Err(problem(
                "this is a directory; use glob= for its files".to_owned(),
            ));
        }

        let first = |problems: Problems| {
            problems
                .into_iter()
                .next()
                .unwrap_or_else(|| problem(format!("{name} can't be read")))
        };
        let bytes = self.read_bytes(&full).map_err(first)?;
        let mut file = data::read(ev, name, encoding, &bytes, self.strict).map_err(first)?;
        file.interpret(ev, schema).map_err(first)?;

        match &file.documents[..] {
            [only] => Ok(only.clone()),
            all => Err(problem(format!(
                "{name} has {} documents; want one",
                all.len()
            ))),
        }
    }
}

fn encoding_of(name: &str, kind: &str) -> Result<(Encoding, Schema), String> {
    if kind.is_empty() {
        return Ok((Encoding::of_name(name)?, Schema::Never));
    }
    let (mut found, mut schema) = (None, Schema::Never);
    for part in kind.split('+') {
        match (Encoding::of_scope(part), Schema::of_scope(part), part) {
            (Some(encoding), ..) => found = Some(encoding),
            (None, Some(named), _) => schema = named,
            (None, None, "data" | "schema" | "graph" | "dag") => {}
            (None, None, "pb") => {
                return Err(format!("the interpretation {part} is not built in"));
            }
            _ => return Err(format!("unknown filetype {part}")),
        }
    }
    let encoding = match (found, schema) {
        (Some(encoding), _) => encoding,
        (None, Schema::Never) => Encoding::of_name(name)?,
        _ => Encoding::Json,
    };
    Ok((encoding, schema))
}

/// Returns the attributes of a file with the declaration they stand at: a field, or they
/// themselves.
fn attributes(tree: &Tree) -> Vec<(DeclId, AttrId)> {
    let mut out = Vec::new();
    for (id, decl) in tree.all_decls() {
        match decl {
            Decl::Attribute(a) => out.push((id, a)),
            Decl::Field(f) => {
                let attrs = tree.attr_list(tree.extra(&f).attrs);
                out.extend(attrs.map(|(a, _)| (id, a)));
            }
            _ => {}
        }
    }
    out.sort_by_key(|(_, a)| *a);
    out
}

fn read_options(body: &str) -> Result<EmbedOptions, String> {
    let mut options = EmbedOptions::default();
    for argument in arguments(body) {
        match argument {
            Argument::Named("file", value) if options.file.is_empty() => options.file = value,
            Argument::Named("glob", value) if options.glob.is_empty() => options.glob = value,
            Argument::Named("type", value) if options.kind.is_empty() => options.kind = value,
            Argument::Plain(flag) if flag == "allowEmptyGlob" => options.allow_empty = true,
            _ => {}
        }
    }
    broken_rule(&options).map_or(Ok(options), |rule| Err(rule.to_owned()))
}

fn broken_rule(options: &EmbedOptions) -> Option<&'static str> {
    let EmbedOptions {
        file,
        glob,
        kind,
        allow_empty,
    } = options;
    let extension = path::extension(glob);
    let has_type =
        !kind.is_empty() || !extension.is_empty() && !extension.contains(['*', '?', '[', '\\']);
    let is_plain = glob == "."
        || file
            .max(glob)
            .split('/')
            .all(|part| !matches!(part, "" | "." | ".."));

    let rules = [
        (
            file.is_empty() != glob.is_empty(),
            "want either file= or glob=",
        ),
        (
            is_plain,
            "want a relative path, without ., .. or a spare slash",
        ),
        (
            path_matches(glob, "").is_ok(),
            "want a pattern with *, ? and […] only",
        ),
        (
            glob.is_empty() || has_type,
            "a pattern needs a fixed extension, or type=",
        ),
        (
            file.is_empty() || !allow_empty,
            "allowEmptyGlob is only for glob=",
        ),
    ];
    rules
        .into_iter()
        .find(|(holds, _)| !holds)
        .map(|(_, rule)| rule)
}
