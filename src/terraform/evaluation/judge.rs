//! Checks the run of a test by the objects that its plan or its apply has left.

use super::Evaluation;
use super::frame::Frame;
use crate::codes;
use crate::configuration::ROOT;
use crate::error::{Error, Result};
use crate::expression::references::Key;
use crate::expression::unknown_name;
use crate::module::condition::Condition;
use crate::module::names::Item;
use crate::module::statement::Segment;
use crate::program::graph::Symbol;
use crate::suite::{Outputs, Scenario};
use crate::value::Value;
use pravo_model::results::{Coverage, Point, PointKind};
use pravo_model::terraform::checks::Status;
use pravo_model::{Diagnostic, Step, Type};
use std::collections::HashSet;

/// The findings about one run.
#[derive(Default)]
pub struct Verdict {
    /// The assertions that are false.
    pub failures: Vec<Diagnostic>,
    /// All else that went wrong, and that the run does not expect.
    pub errors: Vec<Diagnostic>,
    /// The outputs, for later runs.
    pub outputs: Outputs,
    /// The blocks and conditions.
    pub coverage: Coverage,
}

/// A condition that is false.
struct Violation {
    instance: usize,
    item: Item,
    /// The key of the resource that it belongs to.
    key: Option<Step>,
    error: Diagnostic,
    /// True for a check that is unknown, and not false.
    is_undecided: bool,
}

impl Evaluation {
    /// Checks the expected failures and the assertions of its run. `errors` are those of its plan
    /// or its apply.
    pub fn judge(&mut self, mut errors: Vec<Diagnostic>) -> Verdict {
        let mut verdict = Verdict::default();
        let Some(scenario) = self.configuration().scenario.clone() else {
            return Verdict { errors, ..verdict };
        };
        let run = scenario.run();
        if run.applies && self.impure.is_none() {
            self.begin_apply();
        }

        let mut violations = self.violations(&scenario, &mut verdict.coverage);
        // A run that has failed did not get to its checks.
        violations.retain(|it| errors.is_empty() || !it.is_undecided);
        let stopped = self.stopped_by(&violations);
        violations.retain(|it| !stopped.contains(&self.symbol(it.instance, it.item)));
        let reported = errors.clone();
        for violation in &violations {
            let is_same = |it: &Diagnostic| {
                it.code() == Some(codes::CONDITION) && it.position == violation.error.position
            };
            errors.retain(|it| !is_same(it));

            // A plan for some targets does not check the rest.
            let counts = run.options.targets.is_empty() && !run.options.is_refresh_only
                || reported.iter().any(is_same);
            if counts
                && !run
                    .expected_failures
                    .iter()
                    .any(|(it, _)| self.is_about(violation, it))
            {
                verdict.errors.push(violation.error.clone());
            }
        }
        verdict.errors.extend(errors);

        for (expected, span) in &run.expected_failures {
            if !violations.iter().any(|it| self.is_about(it, expected)) {
                let error = span.invalid(format!(
                    "{} was expected to fail, and did not",
                    expected.block()
                ));
                verdict.errors.push(error.into());
            }
        }
        if verdict.errors.is_empty() {
            self.check_assertions(&scenario, &mut verdict);
        }
        verdict
    }

    /// Returns the items that depend on one with a false condition, so that no plan gets to them.
    fn stopped_by(&self, violations: &[Violation]) -> HashSet<Symbol> {
        let failed = violations
            .iter()
            .map(|it| self.symbol(it.instance, it.item));
        let failed = HashSet::<_>::from_iter(failed);

        let mut stopped = HashSet::new();
        for symbol in &self.program.graph.order {
            let stops = |used: Symbol| {
                // The rules of a variable read the values that the others are given.
                let checked = match used.item {
                    Item::Given(index) => Symbol::new(used.module, Item::Variable(index)),
                    _ => used,
                };
                stopped.contains(&used) || checked != *symbol && failed.contains(&checked)
            };
            let uses = self.program.graph.uses(*symbol);
            if uses.iter().any(|it| stops(it.symbol)) {
                stopped.insert(*symbol);
            }
        }
        stopped
    }

    fn check_assertions(&self, scenario: &Scenario, verdict: &mut Verdict) {
        for assertion in &scenario.run().assertions {
            match assertion.assertion(&Frame::of_console(self)) {
                Ok(failure) => verdict.failures.extend(failure.map(Diagnostic::from)),
                Err(error) => verdict.errors.push(error.into()),
            }
        }

        // An output that an expected failure has stopped is left out.
        for (index, output) in self.text_of(ROOT).outputs.iter().enumerate() {
            if let Ok(value) = self.item(ROOT, Item::Output(index))
                && let Err(error) = verdict.outputs.insert(&output.name, &value)
            {
                verdict.errors.push(error.at(output.span.clone()).into());
            }
        }
    }

    fn is_about(&self, violation: &Violation, expected: &Segment) -> bool {
        let is_resource = matches!(violation.item, Item::Resource(_));
        violation.instance == ROOT
            && self.text_of(ROOT).names.get(&expected.block()) == Some(violation.item)
            && (!is_resource || expected.key.is_none() || expected.key == violation.key)
    }

    /// Returns all conditions that are false. The plan has reported those that can't be evaluated.
    fn violations(&self, scenario: &Scenario, coverage: &mut Coverage) -> Vec<Violation> {
        let mut violations = Vec::new();
        for (instance, item) in self.all_items() {
            let text = self.text_of(instance);
            let (conditions, nodes) = self.conditions_of(instance, item);
            let mut note = |kind, span: &crate::source::Span, is_exercised| {
                if scenario.is_under_test(&text.directory) {
                    let name = text.names.describe(item).to_owned();
                    coverage.note(
                        Point {
                            position: span.start(),
                            kind,
                            name,
                        },
                        is_exercised,
                    );
                }
            };

            match item {
                Item::Resource(index) => note(
                    PointKind::Block,
                    &text.resources[index].span,
                    !nodes.is_empty(),
                ),
                Item::Call(index) => {
                    let instances = self.tree.decided(instance, Item::CallKeys(index));
                    note(
                        PointKind::Block,
                        &text.calls[index].span,
                        instances.is_some_and(|it| !it.is_empty()),
                    );
                }
                _ => {}
            }

            for condition in conditions {
                let before = violations.len();
                violations.extend(
                    nodes
                        .iter()
                        .filter_map(|node| self.violation(instance, item, *node, condition)),
                );
                note(
                    PointKind::Condition,
                    &condition.expressions()[0].span(),
                    violations.len() > before,
                );
            }
        }
        violations
    }

    fn violation(
        &self,
        instance: usize,
        mut item: Item,
        node: Option<usize>,
        condition: &Condition,
    ) -> Option<Violation> {
        let frame = Frame::of_condition(self, instance, item, node);
        let name = || {
            node.map_or_else(
                || self.describe(instance, item),
                |it| self.name_of(it).to_string(),
            )
        };
        // Like an assertion, a check has to be decided by the end of the run.
        let is_undecided =
            matches!(item, Item::Check(_)) && condition.result(&frame).0 == Status::Unknown;
        let found = if is_undecided {
            condition.assertion(&frame).err()
        } else {
            condition.violation(&frame).ok()?
        };
        let error = found?.inside(name).into();

        if let Some(check) = node.and_then(|it| self.resource_of(it).check) {
            item = Item::Check(check);
        }
        Some(Violation {
            is_undecided,
            instance,
            item,
            key: node.and_then(|it| self.tree.nodes[it].key.clone()),
            error,
        })
    }

    /// Returns true if an error must not stop the load, because the run may expect it together
    /// with others that only a plan finds. The plan still fails with it.
    pub(super) fn may_be_expected(&self, error: &Error) -> bool {
        let scenario = self.configuration().scenario.as_ref();
        error.code() == codes::CONDITION
            && scenario.is_some_and(|it| !it.run().expected_failures.is_empty())
    }

    /// Resolves the names that assertions and the providers of a test have beside the module's.
    pub(super) fn resolve_for_test(
        &self,
        root: &str,
        keys: &[Key<'_>],
    ) -> Option<Result<(Value, usize)>> {
        let scenario = self.configuration().scenario.as_ref()?;
        let text = self.text_of(ROOT);

        let value = match (root, keys.first().and_then(Key::as_str)) {
            ("output", Some(name)) => match text.names.output(name) {
                Some(output) => self.item(ROOT, output),
                None => Err(unknown_name(&format!("output.{name}"))
                    .suggesting(name, text.outputs.iter().map(|it| it.name.as_str()))
                    .fatal()),
            },
            // An assertion may read a variable that has failed its validation.
            ("var", Some(name)) => match text.names.get(&format!("var.{name}")) {
                Some(Item::Variable(index)) => self.item(ROOT, Item::Given(index)),
                _ => return scenario.resolve(root, keys),
            },
            ("run", Some(name)) if name == scenario.run().name => {
                self.one_instance(Item::CallKeys(0), ROOT)
            }
            _ => return scenario.resolve(root, keys),
        };
        Some(value.map(|value| (value, 1)))
    }

    /// Returns the outputs of the instance of a module, if a test has overridden it.
    pub(super) fn overridden(&self, instance: usize) -> Option<&Value> {
        self.configuration()
            .scenario
            .as_ref()?
            .outputs_of(&self.tree.instances[instance].path)
    }

    /// Returns the object of a `terraform_remote_state`, if a test has overridden it.
    pub(super) fn overridden_state(&self, node: usize) -> Option<Value> {
        let values = self
            .configuration()
            .scenario
            .as_ref()?
            .values_of(&self.tree.nodes[node].address)?;
        let attributes = self.linked_of(node).schema.block.attributes.iter();
        Some(Value::object(
            attributes.map(|it| (it.name.clone(), entry(values, &it.name))),
        ))
    }
}

/// Returns one of the values of an override, which is null if it is not given.
pub(super) fn entry(values: &Value, name: &str) -> Value {
    crate::expression::access::attribute(values, name)
        .unwrap_or_else(|_| Value::null(Type::Dynamic))
}
