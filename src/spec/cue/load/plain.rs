//! The plain evaluation: what CUE makes of the whole specification with every answer written in.
//!
//! It checks the normal evaluation, so it shares none of its shortcuts. It has its own evaluator,
//! and knows nothing about edges or unknown values.
//!
//! An answer is filled in only where the text leaves an attribute open, and what the text leaves
//! open depends on the other answers. So the first pass writes what only a provider can know, and
//! each [`PlainEvaluation::refine`] corrects all nodes at once. The number of passes does not grow
//! with the length of a chain.

mod calls;
mod focus;
mod read;
mod write;

use super::load_package;
use crate::cue::body::Body;
use crate::cue::config::{Subject, convert};
use crate::cue::explain::Invocation;
use crate::cue::fill::{self, Filling, overlay};
use crate::cue::generate::member_of;
use crate::cue::modules::Library;
use crate::cue::specification::{Environment, LoadOptions, state_location, text_of};
use crate::cue::view::{Path, View};
use crate::{SecondOpinion, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::program::XId;
use pravo_cue_load::Disk;
use pravo_model::{Address, Block, Data};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// The maximum number of passes that are made for values from outside of CUE. A chain of them takes
/// one for each link.
const MAX_PASSES: usize = 1000;

/// The values that a provider gave for a node.
#[derive(Clone, Debug)]
pub struct Answer {
    /// The address of the node.
    pub address: Address,
    /// The schema of its type.
    pub block: Arc<Block>,
    /// The object. Unknown parts are not written.
    pub object: Arc<Data>,
}

/// A specification that is evaluated whole, with answers at their addresses.
pub struct PlainEvaluation {
    view: View,
    environment: Environment,
    answers: Vec<(Path, Answer)>,
    /// The values that are filled in at each path: answers, variables and remote outputs.
    written: BTreeMap<Path, Filling>,
    /// The expressions that were made of `written` for the current pass.
    expressions: Option<RangeInclusive<XId>>,
    /// The bodies of undecided conditions that are assumed to hold.
    assumed: Vec<XId>,
    /// The only paths that are evaluated, unless the whole package is.
    focus: Option<Vec<Path>>,
    /// The path and the `$kind` of each struct that has one.
    found: Vec<(Path, String)>,
    library: Arc<Library>,
    calls: BTreeMap<Path, Option<calls::PlainCall>>,
}

impl SecondOpinion for PlainEvaluation {
    /// Writes each answer exactly where the text now leaves its node open, and evaluates again.
    /// Returns false if that changes nothing.
    fn refine(&mut self) -> bool {
        if self.focus.is_some() {
            return false;
        }

        let mut has_changed = false;
        for (path, answer) in self.answers.clone() {
            let filling = match self.own_body(&path) {
                Some(Body::Struct(entries)) => {
                    let body = Body::Struct(entries);
                    let (filling, _) = overlay(&answer.block, &body, &answer.object, false);
                    self.with_state(filling, &answer)
                }
                // Data for a missing field has no effect, but data for a missing element adds it.
                _ if path.iter().any(|label| label.is_int()) => Filling::Open,
                _ if self.view.vertex(&path).is_some() && !self.has_node_at(&path) => Filling::Open,
                _ => continue,
            };
            has_changed |= set(&mut self.written, &path, filling);
        }
        if has_changed {
            self.evaluate();
        }
        has_changed
    }

    /// Assumes that every undecided condition holds, and evaluates again. Returns false if there is
    /// no such condition.
    fn assume_conditions(&mut self) -> bool {
        for (path, clause) in read::undecided_clauses(&mut self.view) {
            if let Some(body) = self.view.ev.try_body(&clause) {
                let body = self.view.ev.data_vertex(body);
                self.assumed.push(write::at(&mut self.view, &path, body));
            }
        }
        if !self.assumed.is_empty() {
            self.evaluate();
        }
        !self.assumed.is_empty()
    }

    /// Returns the addresses of all resources and data sources.
    fn nodes(&self) -> Vec<Address> {
        let nodes = self.found.iter().filter(|(_, kind)| is_node(kind));
        let in_calls = self
            .calls
            .values()
            .flatten()
            .flat_map(|call| call.nodes.clone());
        nodes
            .filter_map(|(path, _)| self.view.address(path))
            .chain(in_calls)
            .collect()
    }

    /// Returns the addresses of all outputs.
    fn outputs(&self) -> Vec<Address> {
        let outputs = self.found.iter().filter(|(_, kind)| kind == "output");
        outputs
            .filter_map(|(path, _)| self.view.address(path))
            .collect()
    }

    /// Returns true if something undecided on the path of an address could still put a node there.
    fn may_appear(&mut self, address: &Address) -> bool {
        let path = self.view.path_of(address);
        if let Some(call) = self.call_around(&path) {
            return call.as_ref().is_none_or(|call| call.may_appear(address));
        }
        let around = (0..=path.len()).map_while(|length| self.view.vertex(&path[..length]));
        let mut around = around.enumerate();
        around.any(|(length, v)| read::may_bring(&self.view, v, &path[length..]))
    }

    /// Returns true if a struct or list around an address has an error or an undecided clause, so
    /// that it is not certain that the address is absent.
    fn is_uncertain(&mut self, address: &Address) -> bool {
        let path = self.view.path_of(address);
        if self.call_around(&path).is_some() {
            return self.may_appear(address);
        }
        let around = (0..=path.len()).map_while(|length| self.view.vertex(&path[..length]));
        around
            .into_iter()
            .any(|v| read::is_unfinished(&self.view, v))
    }

    /// Returns the configuration of a node, which has unknown parts where the evaluation is
    /// incomplete. Returns `None` if there is no such node, or it has an error.
    fn config(&mut self, address: &Address, block: &Block) -> Option<Data> {
        let path = self.view.path_of(address);
        if let Some(call) = self.call_around(&path) {
            return call.as_mut()?.config(address);
        }
        let is_decided = |view: &View, length| {
            let v = view.vertex(&path[..length]);
            v.is_some_and(|v| !read::may_write(view, v, &path[length..]))
        };
        if !(0..=path.len()).all(|length| is_decided(&self.view, length)) {
            return None;
        }
        let subject = Subject {
            name: address.as_str(),
            position: None,
            copy: true,
            has_answer: true,
        };
        convert(&subject, block, &self.own_body(&path)?).ok()
    }

    /// Returns the value of an output, or `None` if it is not concrete.
    fn output(&mut self, address: &Address) -> Option<Data> {
        let mut path = self.view.path_of(address);
        path.push(self.view.ev.string_label("value"));
        read::concrete(&read::body(&self.view, self.view.vertex(&path)?, 0))
    }
}

impl PlainEvaluation {
    /// Loads the package in the root and evaluates it with these answers.
    ///
    /// With a `focus`, only those addresses and what they read are evaluated. The result then says
    /// nothing about other addresses, and can't be refined.
    ///
    /// # Errors
    /// Fails if the files do not load. Errors of the evaluation only leave values undecided.
    pub fn load(
        disk: &Disk,
        options: &LoadOptions,
        answers: Vec<Answer>,
        focus: Option<&[Address]>,
    ) -> Result<Self, SpecErrors> {
        let mut ev = super::memory::evaluator();
        ev.copies_scalars = true;
        let library = Library::of(disk, options)?;
        // A focus would not lead through the modules.
        let focus = focus.filter(|_| library.modules.is_empty());
        let (package, _) = load_package(&mut ev, disk, options, &library, Some(member_of))?;
        let mut this = Self {
            view: View::new(ev, package, Invocation::of(options)),
            environment: options.environment.clone(),
            answers: Vec::new(),
            written: BTreeMap::new(),
            expressions: None,
            assumed: Vec::new(),
            focus: None,
            found: Vec::new(),
            library,
            calls: BTreeMap::new(),
        };
        this.view.keeps_states = this.view.mentions_state();
        this.focus = focus.map(|all| all.iter().map(|it| this.view.path_of(it)).collect());
        for answer in answers {
            let path = this.view.path_of(&answer.address);
            let filling = this.with_state(first_filling(&answer), &answer);
            set(&mut this.written, &path, filling);
            if focus.is_none() {
                this.answers.push((path, answer));
            }
        }
        this.evaluate();
        Ok(this)
    }

    /// Evaluates the package, until all variables, and the outputs of roots and modules, are
    /// written in.
    fn evaluate(&mut self) {
        for _ in 0..MAX_PASSES {
            let (expressions, data) = write::all(&mut self.view, &self.written);
            self.expressions = Some(expressions);
            let ev = &mut self.view.ev;
            let file = ev.data_file(&[&[data], &self.assumed[..]].concat());
            ev.fill(self.view.package, &[], file);
            match &self.focus {
                Some(paths) => focus::evaluate(&mut self.view, paths),
                None => ev.finalize(ev.root(self.view.package)),
            }
            self.found = read::kinds(&mut self.view);
            if !self.write_environment() && !self.write_calls() {
                return;
            }
        }
        // Calls that never settle prove nothing.
        self.calls.values_mut().for_each(|call| *call = None);
    }

    /// Returns true if a variable or the outputs of another root were added.
    fn write_environment(&mut self) -> bool {
        let found = self.found.iter();
        let new = found.filter(|(path, kind)| !is_node(kind) && !self.written.contains_key(path));
        let mut has_added = false;
        for (path, kind) in new.cloned().collect::<Vec<_>>() {
            let field = match kind.as_str() {
                "env" | "secret_env" => self.variable(&path).map(|value| ("value", value)),
                "remote_outputs" => self.remote_outputs(&path).map(|value| ("outputs", value)),
                _ => None,
            };
            if let Some((name, value)) = field {
                let filling = Filling::Struct(vec![(name.to_owned(), value)]);
                has_added |= set(&mut self.written, &path, filling);
            }
        }
        has_added
    }

    fn variable(&mut self, path: &[Label]) -> Option<Filling> {
        let v = self.view.vertex(path)?;
        let value = self
            .environment
            .variable(&text_of(&mut self.view, v, &["name"])?)
            .ok();
        let value = value.or_else(|| text_of(&mut self.view, v, &["default"]));
        value.map(Filling::String)
    }

    fn remote_outputs(&mut self, path: &[Label]) -> Option<Filling> {
        let v = self.view.vertex(path)?;
        let state = self.view.named(v, "state")?;
        read::concrete(&read::body(&self.view, state, 0))?;
        let location = state_location(&mut self.view, path).ok()?;
        let published = self.environment.outputs(&location).ok()?;
        Some(fill::known(&published.into_data().ok()?))
    }

    /// Adds `$state` to the values of a node, if the text may read it.
    fn with_state(&self, filling: Filling, answer: &Answer) -> Filling {
        if !self.view.keeps_states {
            return filling;
        }
        fill::with_state(filling, &answer.block, &answer.object)
    }

    fn has_node_at(&mut self, path: &[Label]) -> bool {
        let v = self.view.vertex(path);
        let kind = v.and_then(|v| read::kind(&mut self.view, v));
        kind.is_some_and(|kind| is_node(&kind))
    }

    /// Returns what the text says about a node, given all answers except its own.
    fn own_body(&mut self, path: &[Label]) -> Option<Body> {
        if !self.has_node_at(path) {
            return None;
        }
        let (v, written) = (self.view.vertex(path)?, self.expressions.clone()?);
        let own = self.view.ev.evaluate_without(v, |x| written.contains(&x));
        Some(read::attributes(&self.view, self.view.composite(own)?))
    }
}

fn is_node(kind: &str) -> bool {
    matches!(kind, "resource" | "data")
}

/// Returns the part of an answer that the text most likely leaves open: what the provider
/// computes, and what is null.
fn first_filling(Answer { block, object, .. }: &Answer) -> Filling {
    let (mut filling, _) = overlay(block, &Body::Struct(Vec::new()), object, false);
    if let Filling::Struct(fields) = &mut filling {
        fields.retain(|(name, value)| match block.attribute(name) {
            Some(attribute) => attribute.computed || *value == Filling::Null,
            None => block.nested(name).is_none(),
        });
    }
    filling
}

/// Returns true if the value at the path has changed.
fn set(written: &mut BTreeMap<Path, Filling>, path: &[Label], filling: Filling) -> bool {
    if filling == Filling::Open {
        return written.remove(path).is_some();
    }
    let is_same = written.get(path) == Some(&filling);
    written.insert(path.to_vec(), filling);
    !is_same
}

#[cfg(test)]
mod tests;
