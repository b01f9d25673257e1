//! Files of generated packages that are read only where something refers to what they define.
//!
//! The package of a large provider defines thousands of types, and a specification uses a few of
//! them. Each type has a file of its own, whose name says which; what the text that was read refers
//! to decides which of these files are read.

use crate::import::Parts;
use crate::instance::{Instance, Set};
use crate::problem::Problems;
use pravo_cue::eval::Evaluator;
use pravo_cue::syntax::binding::import_name;
use pravo_cue::syntax::literal::unquote_string;
use pravo_cue::syntax::names::{Name, Names};
use pravo_cue::syntax::tree::{Decl, Expr, ExprId, LitKind, Tree};
use std::collections::HashSet;

/// The directory of generated packages, as part of a path.
const GENERATED: &str = "/cue.mod/gen/";

/// The labels that lead to a definition, such as `#Block` and `resource`.
pub type Definition = &'static [&'static str];

/// The content of a file that adds exactly one member to some definitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// Its label, such as `random_pet`.
    pub name: String,
    /// The definitions that it is a member of.
    pub of: &'static [Definition],
}

/// The member that a file below `cue.mod/gen` holds, by its path there; `None` for a file that is
/// always read.
pub type MemberOf = fn(&str) -> Option<Member>;

impl Set {
    /// Returns the member that a file defines, if it is loaded on demand.
    pub(crate) fn member(&self, dir: &str, name: &str) -> Option<Member> {
        let member_of = self.generated.member_of?;
        let root = &self.module.as_ref()?.root;
        let below = dir.strip_prefix(root)?.strip_prefix(GENERATED)?;
        member_of(&format!("{below}/{name}"))
    }

    /// Reads the files of imported packages that hold what the text read so far refers to.
    pub(crate) fn read_members(&mut self, ev: &mut Evaluator) -> Result<(), Problems> {
        let members = self.packages.iter().flat_map(|p| &p.members);
        let definitions: HashSet<Definition> = members.flat_map(|(_, m)| m.of).copied().collect();
        if definitions.is_empty() {
            return Ok(());
        }
        let definitions = Vec::from_iter(definitions);
        let mut used = Used::default();
        let packages = self.packages.iter();
        let packages = packages.filter(|p| !self.is_given(&p.import_path));
        for instance in self.instances.iter().chain(packages) {
            // Files in `cue.mod/usr` may add to a generated package and refer to its members.
            let is_written = |path: &str| instance.members.is_empty() || !path.contains(GENERATED);
            for file in instance.files.iter().filter(|file| is_written(&file.path)) {
                let given = self.names_of_given(&file.tree, &ev.names);
                used.read(&file.tree, &ev.names, &definitions, &given);
            }
        }
        // The error about a name that does not exist needs the names that do.
        let members = self.packages.iter().flat_map(|p| &p.members);
        used.any = used.any || used.lacks_member(members.map(|(_, member)| member));
        for index in 0..self.packages.len() {
            let mut package = std::mem::take(&mut self.packages[index]);
            let read = self.read_members_of(ev, &mut package, &used);
            self.packages[index] = package;
            read?;
        }
        Ok(())
    }

    fn read_members_of(
        &mut self,
        ev: &mut Evaluator,
        package: &mut Instance,
        used: &Used,
    ) -> Result<(), Problems> {
        let members = std::mem::take(&mut package.members);
        let before = package.files.len();
        for (path, _) in members.iter().filter(|(_, member)| used.needs(member)) {
            package.files.push(self.source(ev, path)?);
        }
        if package.files.len() == before {
            return Ok(());
        }
        Set::file_errors(&package.files[before..])?;
        package.files.sort_by(|a, b| a.path.cmp(&b.path));
        package.imports.clear();
        self.resolve_imports(ev, package)
    }

    fn is_given(&self, path: &str) -> bool {
        self.generated.given.iter().any(|(given, _)| *given == path)
    }

    /// The names under which a file imports packages whose text was given: those have no members in
    /// files. A name that the file declares again is left out.
    fn names_of_given(&self, tree: &Tree, names: &Names) -> Vec<Name> {
        let specs = tree.imports().filter(|(_, spec)| {
            unquote_string(tree.text(spec.path))
                .is_ok_and(|path| self.is_given(&Parts::of(&path).path))
        });
        specs
            .filter_map(|(id, _)| names.lookup(&import_name(tree, names, id)?))
            .filter(|name| !declares(tree, *name))
            .collect()
    }
}

/// Returns true if a file has a field or a `let` of that name.
fn declares(tree: &Tree, name: Name) -> bool {
    tree.all_decls().any(|(_, decl)| match decl {
        Decl::Field(field) => tree.expr(field.label) == Expr::Ident(name),
        Decl::Let { name: ident, .. } => ident.name == name,
        _ => false,
    })
}

/// The members that text refers to.
#[derive(Debug, Default)]
struct Used {
    names: HashSet<(Definition, String)>,
    /// Some text uses a definition in another way, such as in a loop, so any member may be meant.
    any: bool,
}

impl Used {
    fn needs(&self, member: &Member) -> bool {
        let named = |of: &Definition| self.names.contains(&(*of, member.name.clone()));
        self.any || member.of.iter().any(named)
    }

    /// Returns true if a name is used that none of `members` has.
    fn lacks_member<'a>(&self, members: impl Iterator<Item = &'a Member>) -> bool {
        let names = self.names.iter();
        let mut missing: HashSet<_> = names.map(|(of, name)| (*of, name.as_str())).collect();
        for member in members {
            for of in member.of {
                missing.remove(&(*of, member.name.as_str()));
            }
        }
        // A name that two aliases share stands for several definitions, of which one has to fit.
        let count = |name: &str| self.names.iter().filter(|(_, used)| used == name).count();
        let is_missing = |name: &str| missing.iter().filter(|m| m.1 == name).count() == count(name);
        missing.iter().any(|(_, name)| is_missing(name))
    }

    /// Adds what a file refers to. `given` are the names of packages that have no such members.
    fn read(&mut self, tree: &Tree, names: &Names, definitions: &[Definition], given: &[Name]) {
        let mut reader = Reader {
            tree,
            names,
            definitions,
            aliases: Vec::new(),
            explained: HashSet::new(),
        };
        reader.find_aliases();
        let all = || (0..tree.expr_count() as u32).map(ExprId);
        for id in all() {
            let (from, label) = match tree.expr(id) {
                Expr::Selector(from, label) => (from, reader.label(label, true)),
                Expr::Index(from, index, _) => (from, reader.label(index, false)),
                _ => continue,
            };
            if let Expr::Ident(name) = tree.expr(from)
                && let Expr::Selector(_, label) = tree.expr(id)
                && given.contains(&name)
            {
                reader.explained.insert(label);
            }
            let Some(label) = label else {
                continue;
            };
            for (definition, head) in reader.definitions(from) {
                reader.explained.insert(head);
                self.names.insert((definition, label.clone()));
            }
        }
        let heads = definitions.iter().filter_map(|d| names.lookup(d[0]));
        let heads: Vec<Name> = heads.chain(reader.aliases.iter().map(|a| a.0)).collect();
        self.any |= all().any(|id| {
            let Expr::Ident(name) = tree.expr(id) else {
                return false;
            };
            heads.contains(&name) && !reader.explained.contains(&id)
        });
    }
}

/// Looks for definitions in the expressions of one file.
struct Reader<'a> {
    tree: &'a Tree,
    names: &'a Names,
    definitions: &'a [Definition],
    /// The aliases that `let R = x.#Resource` and the like declare. Scopes are ignored, so a name
    /// stands for all definitions that any `let` in the file gives it.
    aliases: Vec<(Name, Definition)>,
    /// The names of definitions, and aliases, that stand in front of the label of a member.
    explained: HashSet<ExprId>,
}

impl Reader<'_> {
    /// Collects the aliases, also those of other aliases, in whatever order they are declared.
    fn find_aliases(&mut self) {
        let lets = self.tree.all_decls().filter_map(|(_, decl)| match decl {
            Decl::Let { name, value, .. } => Some((name.name, value)),
            _ => None,
        });
        let lets: Vec<(Name, ExprId)> = lets.collect();
        loop {
            let known = self.aliases.len();
            for (name, value) in &lets {
                for (definition, head) in self.definitions(*value) {
                    self.explained.insert(head);
                    if !self.aliases.contains(&(*name, definition)) {
                        self.aliases.push((*name, definition));
                    }
                }
            }
            if self.aliases.len() == known {
                return;
            }
        }
    }

    /// Returns the definitions that an expression may lead to, each with the name it begins with.
    fn definitions(&self, id: ExprId) -> Vec<(Definition, ExprId)> {
        let aliases = self.aliases.iter();
        let aliases = aliases.filter(|(alias, _)| self.tree.expr(id) == Expr::Ident(*alias));
        let written = self.definitions.iter();
        let written = written.filter_map(|of| Some((*of, self.head(id, of)?)));
        aliases.map(|(_, of)| (*of, id)).chain(written).collect()
    }

    /// Returns the name of a definition's first label, where an expression ends with all of its
    /// labels.
    fn head(&self, mut id: ExprId, definition: Definition) -> Option<ExprId> {
        let (first, rest) = definition.split_first()?;
        for label in rest.iter().rev() {
            let (from, found) = match self.tree.expr(id) {
                Expr::Selector(from, label) => (from, self.label(label, true)?),
                Expr::Index(from, index, _) => (from, self.label(index, false)?),
                _ => return None,
            };
            if found != *label {
                return None;
            }
            id = from;
        }
        if let Expr::Selector(_, label) = self.tree.expr(id) {
            id = label;
        }
        match self.tree.expr(id) {
            Expr::Ident(name) if self.names.get(name) == *first => Some(id),
            _ => None,
        }
    }

    /// Returns the text of a label that is written out: behind a dot it may stand without quotes.
    fn label(&self, id: ExprId, selector: bool) -> Option<String> {
        match self.tree.expr(id) {
            Expr::Ident(name) if selector => Some(self.names.get(name).to_owned()),
            Expr::Literal(LitKind::String, text) => unquote_string(self.tree.text(text)).ok(),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests;
