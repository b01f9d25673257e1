//! Carries values between CUE and the modules, just before something reads them.

use super::{OUTPUTS, Part, Role, errors_in};
use crate::SpecErrors;
use crate::cue::body::Body;
use crate::cue::modules::inside;
use crate::cue::specification::Specification;
use crate::cue::specification::secrets::{Scope, Secrecy};
use crate::cue::specification::values::plain;
use pravo_cue::eval::label::Label;
use pravo_model::{AttributePath, Data, Diagnostic, PathStep};
use pravo_terraform::Passed;
use std::collections::BTreeSet;

/// Says if the instances in a module may change with its values.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Instances {
    Fixed,
    FoundAgain,
}

impl Specification {
    /// Brings all that a node or an ephemeral value reads up to date.
    ///
    /// # Errors
    /// Fails if it reads an input or an output that is wrong.
    pub(crate) fn carry_to_node(&mut self, number: usize) -> Result<(), SpecErrors> {
        let read = self.calls.flow.dependencies(number).to_vec();
        self.carry_to(&read)
    }

    /// Like [`Self::carry_to_node`], for a provider instance.
    pub(crate) fn carry_to_provider(&mut self, number: usize) -> Result<(), SpecErrors> {
        let read = self.calls.flow.providers.get(number).cloned();
        self.carry_to(&read.unwrap_or_default())
    }

    /// Like [`Self::carry_to_node`], for an output of the root.
    pub(crate) fn carry_to_output(&mut self, number: usize) -> Result<(), SpecErrors> {
        let read = self.calls.flow.outputs.get(number).cloned();
        self.carry_to(&read.unwrap_or_default())
    }

    /// Brings all inputs and outputs up to date, and fails if any is wrong.
    pub(crate) fn carry_all(&mut self) -> Result<(), SpecErrors> {
        self.carry_to(&self.parts())
    }

    pub(super) fn carry_to(&mut self, numbers: &[usize]) -> Result<(), SpecErrors> {
        self.carry(numbers, Instances::Fixed);
        self.calls.flow.check(numbers)
    }

    /// Carries all values across, and finds the nodes of the modules again. Returns true if
    /// anything has changed. The specification then has to be discovered again before any other
    /// use.
    ///
    /// # Errors
    /// Fails if an input is wrong, or a module is wrong with its inputs.
    pub(crate) fn advance_calls(&mut self) -> Result<bool, SpecErrors> {
        let answers = self.view.answer_log.len();
        self.calls.flow.note_change_of_all();
        self.carry(&self.parts(), Instances::FoundAgain);

        let mut has_changed = self.view.answer_log.len() > answers;
        for index in 0..self.calls.list.len() {
            self.check_inputs(index)?;
            let call = &mut self.calls.list[index];
            if std::mem::take(&mut call.needs_outline) {
                call.outline = call
                    .evaluation
                    .declare()
                    .map_err(|errors| errors_in(&call.found, errors))?;
                has_changed = true;
            }
        }
        Ok(has_changed)
    }

    /// Returns the numbers of all parts. The inputs come first, so that few modules are expanded
    /// twice.
    fn parts(&self) -> Vec<usize> {
        let parts = self.calls.numbers.iter();
        let sorted = BTreeSet::from_iter(parts.map(|(part, number)| (!part.is_input(), *number)));
        sorted.into_iter().map(|(_, number)| number).collect()
    }

    fn check_inputs(&mut self, call: usize) -> Result<(), SpecErrors> {
        self.find_instances(call);
        let mut errors = SpecErrors::default();
        for index in 0..self.calls.list[call].inputs.len() {
            let number = self.calls.number(call, Role::Input(index));
            let flow = &self.calls.flow;
            // The error of an output that it reads may go away once the nodes are known.
            if flow.check(flow.dependencies(number)).is_err() {
                continue;
            }
            if let Err(wrong) = flow.check(&[number]) {
                errors.append(wrong);
            } else if let Err(error) = self.calls.list[call].evaluation.validate(index) {
                errors.append(self.wrong_input(call, number, error));
            }
        }
        errors.0.dedup();
        errors.into_result()
    }

    fn wrong_input(&self, call: usize, number: usize, error: Diagnostic) -> SpecErrors {
        inside(
            error,
            self.calls.list[call].found.address.as_str(),
            self.position(number),
        )
        .into()
    }

    fn find_instances(&mut self, call: usize) {
        let call = &mut self.calls.list[call];
        if std::mem::take(&mut call.needs_instances) {
            call.evaluation.instances();
        }
    }

    /// Computes the outdated values among these vertices and their dependencies. A wrong one
    /// becomes unknown.
    fn carry(&mut self, numbers: &[usize], instances: Instances) {
        let mut with_new_outputs = BTreeSet::new();
        for number in self.calls.flow.take_outdated(numbers) {
            let Some(Part { call, role }) = self.links[number].part else {
                continue;
            };
            let carried = match role {
                Role::Input(index) => {
                    self.publish(std::mem::take(&mut with_new_outputs));
                    self.carry_input(call, index)
                }
                Role::Output(index) => {
                    if instances == Instances::FoundAgain {
                        self.find_instances(call);
                    }
                    with_new_outputs.insert(call);
                    self.carry_output(call, index)
                }
                Role::Start | Role::Undecided(_) | Role::Node(_) => continue,
            };

            let flow = &mut self.calls.flow;
            match flow.check(flow.dependencies(number)).and(carried) {
                Ok(()) => flow.failures.remove(&number),
                Err(errors) => flow.failures.insert(number, errors),
            };
        }
        self.publish(with_new_outputs);
    }

    fn carry_input(&mut self, call: usize, index: usize) -> Result<(), SpecErrors> {
        let number = self.calls.number(call, Role::Input(index));
        let read = self.read_input(number);
        let value = read.clone().unwrap_or(Some(Passed::plain(Data::Unknown)));
        let is_constant = self.calls.flow.dependencies(number).is_empty();

        let called = &mut self.calls.list[call];
        let given = called.evaluation.give(index, value.as_ref(), is_constant);
        if called.inputs[index] != value {
            called.inputs[index] = value;
            called.note_change();
        }
        read?;
        given.map_err(|error| self.wrong_input(call, number, error))
    }

    /// Returns the value of an input, or `None` if it is certainly not set.
    fn read_input(&mut self, number: usize) -> Result<Option<Passed>, SpecErrors> {
        let path = self.links[number].path.clone();
        let (label, inputs) = path.split_last().expect("an input is a field");
        let body: Option<Body> =
            self.extract(inputs, None, |e, inputs, v| e.field(inputs, v, *label))?;
        let Some(body) = body else {
            return Ok(None);
        };

        let mut errors = SpecErrors::default();
        let mut passed = Passed::plain(plain(&body, &self.view.text(&path), &mut errors));
        if !errors.0.is_empty() {
            let placed = errors
                .0
                .into_iter()
                .map(|error| error.at(self.position(number)));
            let errors = Vec::from_iter(placed).into();
            return Err(self.mask_errors(Scope::Data, inputs, errors));
        }

        if self.view.exists(&path) {
            passed.sensitive = self.secret_paths(Secrecy::Sensitive, &path);
            passed.ephemeral = self.secret_paths(Secrecy::Unrecorded, &path);
        }
        Ok(Some(passed))
    }

    fn secret_paths(&mut self, secrecy: Secrecy, top: &[Label]) -> Vec<AttributePath> {
        let parts = self.secret_parts(secrecy, Scope::Data, top);
        parts
            .iter()
            .map(|part| self.view.attribute_path(&part.path[top.len()..]))
            .collect()
    }

    fn carry_output(&mut self, call: usize, index: usize) -> Result<(), SpecErrors> {
        let call = &mut self.calls.list[call];
        call.outputs[index] = Passed::plain(Data::Unknown);
        call.outputs[index] = call
            .evaluation
            .pass_output(index)
            .map_err(|error| call.error(error))?;
        Ok(())
    }

    /// Gives CUE the outputs that these calls have now.
    fn publish(&mut self, calls: BTreeSet<usize>) {
        for index in calls {
            let call = &self.calls.list[index];
            let mut sensitive = Vec::new();
            for (output, value) in call.module.outputs.iter().zip(&call.outputs) {
                let top = [OUTPUTS, &output.name].map(|name| PathStep::Attribute(name.to_owned()));
                sensitive.extend(
                    value
                        .sensitive
                        .iter()
                        .map(|path| AttributePath([&top[..], &path.0].concat())),
                );
            }

            let path = call.found.path.clone();
            self.has_current_bodies &= !self.view.answer(&path, call.answer());
            self.mark_answer(path, sensitive);
        }
    }
}
