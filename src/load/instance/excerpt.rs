//! Excerpts: a package without the top-level fields that some others can't refer to.
//!
//! A reference reaches a field at the top of a package only by its name. So the fields that are
//! wanted, and those whose names stand in them, have the values that they have in the whole.

use crate::Set;
use pravo_cue::eval::Evaluator;
use pravo_cue::syntax::literal::unquote_string;
use pravo_cue::syntax::names::{Name, Names};
use pravo_cue::syntax::tree::{Decl, DeclId, Expr, ExprId, LitKind, Tree};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

/// Stands for all that is never left out, in place of the number of a label.
const KEPT: u32 = u32::MAX;

/// The number of a label, and the bytes of a declaration.
type Field = (u32, Range<u32>);

/// The fields at the top of a package: where they stand, and which others they name.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Contents {
    /// The labels, each followed by a zero byte. A label is meant by its number here.
    labels: String,
    /// The name and the fields of each file.
    files: Vec<(String, Vec<Field>)>,
    /// A label, and another that one of its fields names; sorted.
    mentions: Vec<(u32, u32)>,
}

/// The bytes that a load leaves out, by file. The default leaves out nothing.
#[derive(Clone, Debug, Default)]
pub struct Omitted(BTreeMap<String, Vec<Range<u32>>>);

impl Contents {
    /// Lists the fields of the first instance. Answers nothing where one may be read without its
    /// name: through `self`, an alias, or a value that is embedded in the package.
    pub fn of(set: &Set, ev: &mut Evaluator) -> Option<Self> {
        let files = &set.instances.first()?.files;
        let (mut contents, mut numbers) = (Self::default(), HashMap::new());
        let mut all = Vec::new();
        for file in files {
            let mut decls = Vec::new();
            for (id, bytes) in top_decls(&file.tree)? {
                let label = plain_label(&file.tree, id, &mut ev.names);
                let number = label.map(|name| contents.number(&mut numbers, name, &ev.names));
                decls.push((number.unwrap_or(KEPT), bytes));
            }
            all.push(decls);
        }
        for (file, mut decls) in files.iter().zip(all) {
            contents.note_mentions(&file.tree, &decls, &numbers)?;
            decls.retain(|(label, _)| *label != KEPT);
            contents.files.push((file.path.clone(), decls));
        }
        contents.mentions.sort_unstable();
        contents.mentions.dedup();
        Some(contents)
    }

    fn number(&mut self, numbers: &mut HashMap<Name, u32>, name: Name, names: &Names) -> u32 {
        let next = numbers.len() as u32;
        *numbers.entry(name).or_insert_with(|| {
            self.labels.extend([names.get(name), "\0"]);
            next
        })
    }

    /// Takes each name in a file for a reference, also one that is a label or a selector.
    fn note_mentions(
        &mut self,
        tree: &Tree,
        decls: &[Field],
        numbers: &HashMap<Name, u32>,
    ) -> Option<()> {
        let owner = |id: ExprId| {
            let offset = tree.pos(id).place().checked_sub(tree.base)?;
            let after = decls.partition_point(|(_, bytes)| bytes.start <= offset);
            Some(decls.get(after.checked_sub(1)?)?.0)
        };
        for id in (0..tree.expr_count() as u32).map(ExprId) {
            match tree.expr(id) {
                Expr::Ident(name) => {
                    if let Some(named) = numbers.get(&name) {
                        let owner = owner(id)?;
                        self.mentions
                            .extend((owner != *named).then_some((owner, *named)));
                    }
                }
                Expr::Alias(_) if owner(id)? == KEPT => return None,
                _ => {}
            }
        }
        // Each tag that is given has to find its attribute.
        let has_attribute = |bytes: &Range<u32>| tree.source[wide(bytes)].contains('@');
        let tagged = decls
            .iter()
            .filter(|(label, bytes)| *label != KEPT && has_attribute(bytes));
        self.mentions
            .extend(tagged.map(|(label, _)| (KEPT, *label)));
        Some(())
    }

    /// Finds what can be left out if only the fields with some labels are asked for.
    pub fn omit(&self, is_wanted: impl Fn(&str) -> bool) -> Omitted {
        let mut needed: Vec<bool> = self.labels.split_terminator('\0').map(is_wanted).collect();
        let wanted = (0..).zip(&needed).filter(|(_, is_needed)| **is_needed);
        let mut open: Vec<u32> = wanted.map(|(label, _)| label).chain([KEPT]).collect();
        while let Some(label) = open.pop() {
            let first = self.mentions.partition_point(|(from, _)| *from < label);
            let own = self.mentions[first..]
                .iter()
                .take_while(|(from, _)| *from == label);
            for (_, named) in own {
                if !std::mem::replace(&mut needed[*named as usize], true) {
                    open.push(*named);
                }
            }
        }
        let mut omitted = BTreeMap::<String, Vec<Range<u32>>>::new();
        for (file, fields) in &self.files {
            let mut runs: Vec<Range<u32>> = Vec::new();
            for (_, bytes) in fields.iter().filter(|(label, _)| !needed[*label as usize]) {
                match runs.last_mut().filter(|run| run.end == bytes.start) {
                    Some(run) => run.end = bytes.end,
                    None => runs.push(bytes.clone()),
                }
            }
            if !runs.is_empty() {
                omitted.insert(file.clone(), runs);
            }
        }
        Omitted(omitted)
    }
}

impl Omitted {
    /// Whether nothing is left out.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether all that this leaves out is left out by another too.
    pub fn is_within(&self, other: &Self) -> bool {
        self.0.iter().all(|(file, runs)| {
            let theirs = other.of(file);
            runs.iter().all(|run| {
                let around = theirs.get(theirs.partition_point(|their| their.end <= run.start));
                around.is_some_and(|their| their.start <= run.start && run.end <= their.end)
            })
        })
    }

    /// The bytes that are left out of a file.
    pub(crate) fn of(&self, file: &str) -> &[Range<u32>] {
        self.0.get(file).map_or(&[], Vec::as_slice)
    }
}

/// Replaces parts of a text by white space, so that the rest keeps its lines and columns.
pub(crate) fn blank(text: String, runs: &[Range<u32>]) -> String {
    if runs.is_empty() {
        return text;
    }
    let (mut out, mut at) = (String::new(), 0);
    for run in runs.iter().map(wide) {
        out.push_str(&text[at..run.start]);
        at = run.end;
        let gone = &text[run];
        let last_line = gone.rsplit('\n').next().unwrap_or(gone);
        out.push_str(&"\n".repeat(gone.matches('\n').count()));
        out.push_str(&" ".repeat(last_line.len()));
    }
    out + &text[at..]
}

/// The declarations of a file, each with its bytes up to the next.
fn top_decls(tree: &Tree) -> Option<Vec<(DeclId, Range<u32>)>> {
    let ids = tree.decl_list(tree.decls);
    let embeds = |id: &DeclId| matches!(tree.decl(*id), Decl::Embed(_));
    if tree.experiments.aliasv2 || ids.iter().any(embeds) {
        return None;
    }
    let start = |id: &DeclId| tree.decl_pos(*id).place().checked_sub(tree.base);
    let mut starts: Vec<u32> = ids.iter().map(start).collect::<Option<_>>()?;
    starts.push(u32::try_from(tree.source.len()).ok()?);
    let bytes = starts.windows(2).map(|pair| pair[0]..pair[1]);
    Some(ids.iter().copied().zip(bytes).collect())
}

/// The label of a field, if it is a name or a text without a zero byte.
fn plain_label(tree: &Tree, id: DeclId, names: &mut Names) -> Option<Name> {
    let Decl::Field(field) = tree.decl(id) else {
        return None;
    };
    match tree.expr(field.label) {
        Expr::Ident(name) => Some(name),
        Expr::Literal(LitKind::String, text) => {
            let label = unquote_string(tree.text(text)).ok()?;
            (!label.contains('\0')).then(|| names.intern(&label))
        }
        _ => None,
    }
}

fn wide(bytes: &Range<u32>) -> Range<usize> {
    bytes.start as usize..bytes.end as usize
}

#[cfg(test)]
mod tests;
