//! Evaluates the calls of Terraform modules for a plain evaluation.
//!
//! Each pass evaluates each call anew, with all its objects and the inputs of that pass.

use super::{PlainEvaluation, read, set};
use crate::cue::body::Body;
use crate::cue::fill::{self, Filling};
use crate::cue::specification::text_of;
use crate::cue::view::{Path, View};
use pravo_cue::eval::label::Label;
use pravo_model::{Address, Data};
use pravo_terraform::{Evaluation, Passed};

pub(super) struct PlainCall {
    address: Address,
    evaluation: Evaluation,
    /// The full addresses of its resources and data sources.
    pub(super) nodes: Vec<Address>,
}

impl PlainEvaluation {
    /// Evaluates all calls and writes their outputs. Returns true if any of those has changed.
    pub(super) fn write_calls(&mut self) -> bool {
        let found = self.found.iter().filter(|(_, kind)| kind == "module");
        let paths: Vec<Path> = found.map(|(path, _)| path.clone()).collect();

        self.calls.clear();
        let mut has_changed = false;
        for path in paths {
            let (call, outputs) = self.evaluate_call(&path).unzip();
            has_changed |= set(&mut self.written, &path, outputs.unwrap_or(Filling::Open));
            self.calls.insert(path, call);
        }
        has_changed
    }

    fn evaluate_call(&mut self, path: &[Label]) -> Option<(PlainCall, Filling)> {
        let address = self.view.address(path)?;
        let v = self.view.vertex(path)?;
        let module = self
            .library
            .modules
            .get(&text_of(&mut self.view, v, &["$type"])?)?;

        let inside = self.answers.iter().filter(|(at, _)| at.starts_with(path));
        let answers = Vec::from_iter(
            inside.filter_map(|(_, it)| Some((it.address.strip_prefix(&address)?, it))),
        );
        let objects = answers
            .iter()
            .map(|(inner, it)| (inner, &*it.block, &*it.object));
        let mut evaluation = module.call().afresh(objects).ok()?;
        evaluation.set_reads_states(self.library.reads_states);

        for (index, variable) in module.inputs.iter().enumerate() {
            let given = input(&mut self.view, path, &variable.name).map(Passed::plain);
            // Like every error here, a wrong input only leaves values undecided.
            evaluation.give(index, given.as_ref(), true).ok();
        }
        let nodes = evaluation
            .instances()
            .iter()
            .map(|inner| address.join(inner))
            .collect();

        let outputs = module
            .outputs
            .iter()
            .enumerate()
            .filter_map(|(index, output)| {
                let passed = evaluation.pass_output(index).ok()?;
                Some((output.name.clone(), fill::known(&passed.data)))
            });
        let filling = Filling::Struct(vec![(
            "outputs".to_owned(),
            Filling::Struct(outputs.collect()),
        )]);
        Some((
            PlainCall {
                address,
                evaluation,
                nodes,
            },
            filling,
        ))
    }

    /// Returns the call that an address is in. It is `None` itself if it can't be evaluated.
    pub(super) fn call_around(&mut self, path: &[Label]) -> Option<&mut Option<PlainCall>> {
        let length = (1..path.len()).find(|length| self.calls.contains_key(&path[..*length]))?;
        self.calls.get_mut(&path[..length])
    }
}

impl PlainCall {
    pub(super) fn may_appear(&self, address: &Address) -> bool {
        let mut blocks = self.evaluation.undecided().iter();
        blocks.any(|block| address.is_in(self.address.join(&block.address).as_str()))
    }

    pub(super) fn config(&mut self, address: &Address) -> Option<Data> {
        let node = self
            .evaluation
            .find_node(&address.strip_prefix(&self.address)?)?;
        Some(self.evaluation.config(node).ok()?.data)
    }
}

/// Returns the value of an input, or `None` if it is certainly not set.
fn input(view: &mut View, call: &[Label], name: &str) -> Option<Data> {
    let path = [call, &["inputs", name].map(|it| view.ev.string_label(it))].concat();
    let is_decided = |length: usize| {
        view.vertex(&path[..length]).is_some_and(|v| {
            let is_unmade = length >= call.len() && view.unmade(v).is_some() && !view.is_partial(v);
            !is_unmade && !read::may_write(view, v, &path[length..])
        })
    };
    if !(0..path.len()).all(is_decided) {
        return Some(Data::Unknown);
    }
    let v = view.vertex(&path).filter(|_| view.exists(&path))?;
    Some(with_unknowns(&read::body(view, v, 0)))
}

fn with_unknowns(body: &Body) -> Data {
    match body {
        Body::List(items) => Data::List(items.iter().map(|it| with_unknowns(&it.body)).collect()),
        Body::Struct(entries) => {
            let fields = entries
                .iter()
                .filter_map(|it| Some((&it.label, with_unknowns(it.body.as_ref()?))));
            Data::Map(fields.collect())
        }
        _ => read::concrete(body).unwrap_or(Data::Unknown),
    }
}
