//! Checks a plan against the policies: once as a whole, and again when the apply learns values that
//! were unknown.

use crate::graph::ResourceGraph;
use crate::run::{ErrorKind, RunError};
use crate::secrets::Secrets;
use pravo_model::policy::{Demand, GrantedApprovals, Rule};
use pravo_model::text::one_line;
use pravo_model::{Address, Data, Diagnostic, Mode, Spelling};
use pravo_plan::{Change, EntryFilter, LeftAlone, Plan, Summary, document};
use pravo_spec::RuleResult;
use pravo_store::Records;
use serde_json::Value;
use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The maximum number of conflicts in a refusal.
const MAX_LINES: usize = 10;

/// The maximum number of characters shown of each.
const MAX_CHARACTERS: usize = 300;

/// Checks one plan against a set of rules.
#[derive(Debug)]
pub struct PolicyChecker {
    /// The approvals that the apply has.
    pub approved: GrantedApprovals,
    rules: Vec<(String, Rule)>,
    /// The number of rules, from the first, that are in force. The others can only refuse.
    in_force: usize,
    /// The document without its changes.
    frame: Value,
    /// The index of each change, by address.
    indexes: HashMap<String, usize>,
    known: Mutex<Known>,
    spelling: Spelling,
}

/// The changes of the document with the values known so far, and the secrets among these.
#[derive(Debug)]
struct Known {
    changes: Value,
    secrets: Secrets,
}

/// The findings of all rules.
#[derive(Debug, Default)]
pub struct PolicyResult {
    /// The number of rules that let the plan pass.
    pub satisfied: usize,
    /// An error for each other rule.
    pub refusals: Vec<Diagnostic>,
    /// Warnings about rules that may check less than they seem to.
    pub warnings: Vec<String>,
    /// The approvals that rules ask for.
    pub demands: Vec<Demand>,
}

impl PolicyChecker {
    pub(crate) fn new(
        graph: &ResourceGraph,
        plan: &Plan,
        earlier: &[Change],
        rules: Vec<(String, Rule)>,
    ) -> Self {
        let nodes = graph.nodes.iter().map(|node| &node.decl);
        let nodes =
            nodes.map(|node| skipped(&node.address, node.mode, &node.resource_type.type_name));
        Self::of_nodes(nodes.collect(), plan, earlier, rules)
    }

    /// Creates a checker without a specification. The records stand in for the declared nodes.
    pub fn of_records(records: &Records, plan: &Plan, rules: Vec<(String, Rule)>) -> Self {
        let records = records.values();
        let nodes =
            records.map(|record| skipped(&record.addr, record.mode, &record.origin.type_name));
        Self::of_nodes(nodes.collect(), plan, &[], rules)
    }

    fn of_nodes(
        nodes: Vec<LeftAlone>,
        plan: &Plan,
        earlier: &[Change],
        rules: Vec<(String, Rule)>,
    ) -> Self {
        let mut spelling = plan.spelling();
        spelling
            .types
            .extend(nodes.iter().map(|it| it.type_name.clone()));
        let plan = as_checked(nodes, plan);
        let mut secrets = Secrets::default();
        for change in earlier.iter().chain(&plan.changes) {
            secrets.join(&secrets_in(change, change.after.as_deref()));
        }
        for output in plan
            .outputs
            .changed
            .values()
            .filter(|output| output.sensitive)
        {
            output
                .before
                .iter()
                .chain(&output.after)
                .for_each(|value| secrets.all(value));
        }
        let mut frame = document_after(earlier, plan);
        let changes = frame["changes"].take();
        let addrs = changes
            .as_array()
            .into_iter()
            .flatten()
            .map(|entry| entry["addr"].as_str().unwrap_or_default().to_owned());
        Self {
            approved: GrantedApprovals::default(),
            in_force: rules.len(),
            rules,
            frame,
            spelling,
            indexes: addrs.zip(0..).collect(),
            known: Mutex::new(Known { changes, secrets }),
        }
    }

    /// Adds rules that are declared and not in force yet. They refuse a plan that breaks them, but
    /// ask for no approval, and do not count as satisfied.
    #[must_use]
    pub fn with_declared(mut self, rules: Vec<(String, Rule)>) -> Self {
        self.rules.extend(rules);
        self
    }

    /// Checks the plan against every rule.
    pub fn verdict(&self) -> PolicyResult {
        self.decision_of(0..self.rules.len(), &self.known())
    }

    /// Checks the plan again with the object that a change is about to create or update.
    pub(crate) fn enforce(&self, change: &Change, after: &Data) -> Result<(), RunError> {
        let (mut known, value) = (self.known(), document::value(after));
        let entry = &mut known.changes[self.indexes[change.address.as_str()]];
        if entry["after"] == value {
            return Ok(());
        }
        entry["after"] = value;
        let alone = self.documents(vec![entry.clone()].into());
        known.secrets.join(&secrets_in(change, Some(after)));
        // Checking the whole plan for each change is quadratic. So that is done only for rules that
        // explicitly let unknown values pass, and for those that reject this change alone.
        let concerned = (0..self.rules.len()).filter(|index| {
            let (_, rule) = &self.rules[*index];
            let is_content = || {
                check_all(rule, &alone, &self.spelling)
                    .is_ok_and(|found| self.lack(found.demand).is_none())
            };
            rule.source.contains("$unknown") || !is_content()
        });
        let PolicyResult {
            mut refusals,
            demands,
            ..
        } = self.decision_of(concerned, &known);
        refusals.extend(self.lack(Demand::strongest(demands)).map(Diagnostic::error));
        if refusals.is_empty() {
            Ok(())
        } else {
            Err(RunError {
                error_kind: ErrorKind::Refused,
                diagnostics: refusals,
            })
        }
    }

    fn lack(&self, demand: Option<Demand>) -> Option<String> {
        self.approved.lack(&demand?)
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the document with these changes. If any of them is a move, also returns it with the
    /// old addresses, so that no resource escapes a rule by moving.
    fn documents(&self, changes: Value) -> Vec<Value> {
        let mut document = self.frame.clone();
        document["changes"] = changes;
        let old_address = |entry: &Value| Address::parse(entry["moved_from"].as_str()?).ok();
        let mut entries = document["changes"].as_array().into_iter().flatten();
        if !entries.any(|entry| old_address(entry).is_some()) {
            return vec![document];
        }
        let mut unmoved = document.clone();
        for entry in unmoved["changes"].as_array_mut().into_iter().flatten() {
            if let Some(old) = old_address(entry) {
                entry["name"] = old.name().into();
                entry["addr"] = old.as_str().into();
            }
        }
        vec![document, unmoved]
    }

    /// Checks the plan against the rules with these indexes.
    fn decision_of(&self, indexes: impl Iterator<Item = usize>, known: &Known) -> PolicyResult {
        let (mut verdict, mut whole) = (PolicyResult::default(), None);
        for index in indexes {
            let (name, rule) = &self.rules[index];
            let documents = whole.get_or_insert_with(|| self.documents(known.changes.clone()));
            match check_all(rule, documents, &self.spelling) {
                Ok(_) if index >= self.in_force => {}
                Ok(found) => {
                    verdict.satisfied += 1;
                    verdict.demands.extend(found.demand.map(|mut demand| {
                        demand.by = vec![name.clone()];
                        demand
                    }));
                    let mistakes = found.mistakes.iter();
                    verdict.warnings.extend(
                        mistakes.map(|mistake| format!("policy {name} has a mistake: {mistake}")),
                    );
                }
                Err(lines) => verdict
                    .refusals
                    .push(refusal(name, rule, &lines, &known.secrets)),
            }
        }
        verdict
    }
}

/// Checks each document against a rule, and returns the strongest demand for approvals.
fn check_all(
    rule: &Rule,
    documents: &[Value],
    spelling: &Spelling,
) -> Result<RuleResult, Vec<String>> {
    let mut found = pravo_spec::check_rule(&rule.source, &documents[0], spelling)?;
    for document in &documents[1..] {
        let other = pravo_spec::check_rule(&rule.source, document, spelling)?.demand;
        found.demand = Demand::strongest(Vec::from_iter(found.demand.into_iter().chain(other)));
    }
    Ok(found)
}

/// Returns the plan as rules see it: with an entry for each declared node, and the counts of the
/// remaining changes.
fn as_checked(nodes: Vec<LeftAlone>, plan: &Plan) -> Plan {
    let mut summary = Summary {
        add: 0,
        change: 0,
        destroy: 0,
        replace: 0,
        read: 0,
        forget: 0,
        ..plan.summary.clone()
    };
    let mut changes = plan.changes.clone();
    changes.extend(plan.forgotten_drift());
    changes.iter().for_each(|change| summary.count(change));
    Plan {
        changes,
        order: nodes.iter().map(|node| node.address.clone()).collect(),
        left_alone: nodes,
        summary,
        ..plan.clone()
    }
}

/// Returns the document of a plan, with the `earlier` changes in its counts and before its entries.
fn document_after(earlier: &[Change], mut plan: Plan) -> Value {
    earlier.iter().for_each(|change| plan.summary.count(change));
    let mut whole = document(&plan, EntryFilter::WithSkipped);
    if earlier.is_empty() {
        return whole;
    }

    let done = Plan {
        changes: earlier.to_vec(),
        order: Vec::new(),
        ephemerals: Vec::new(),
        ..plan
    };
    let mut entries = document(&done, EntryFilter::Planned)["changes"].take();
    if let Some((all, own)) = entries.as_array_mut().zip(whole["changes"].as_array_mut()) {
        all.append(own);
    }
    whole["changes"] = entries;
    whole
}

fn skipped(address: &Address, mode: Mode, type_name: &str) -> LeftAlone {
    LeftAlone {
        address: address.clone(),
        mode,
        type_name: type_name.to_owned(),
        skipped: true,
        reasons: Vec::new(),
    }
}

fn secrets_in(change: &Change, after: Option<&Data>) -> Secrets {
    let objects = [change.before.as_deref(), after].map(|object| object.unwrap_or(&Data::Null));
    Secrets::of_objects(
        &change.schema,
        objects,
        &[
            &change.extras.sensitive[..],
            &change.extras.sensitive_before,
        ]
        .concat(),
    )
}

fn refusal(name: &str, rule: &Rule, lines: &[String], secrets: &Secrets) -> Diagnostic {
    let summary = format!("policy {name} refuses the plan: {}", rule.description);
    let mut error = Diagnostic::error(one_line(summary.trim_end())).with_code(crate::codes::POLICY);
    let mut lines = Vec::from_iter(lines);
    lines.dedup();
    for line in lines.iter().take(MAX_LINES) {
        let mut line = secrets.mask(line);
        if let Some((end, _)) = line.char_indices().nth(MAX_CHARACTERS) {
            line.replace_range(end.., "…");
        }
        error.add_cause("", Diagnostic::error(line));
    }
    if lines.len() > MAX_LINES {
        error
            .detail
            .push_str(&format!("\n  and {} more", lines.len() - MAX_LINES));
    }
    error
}
