//! Translates the validations of variables, and the preconditions of other blocks.

use crate::Remark;
use crate::code::{PRIMARY, quote};
use crate::scope::Scope;
use pravo_hcl::Block;
use pravo_model::Type;

impl Scope<'_> {
    /// Returns the fields for the preconditions of a resource or a data source. They stand in its
    /// body, so that no plan or apply reaches it without them.
    pub(super) fn preconditions(&mut self, block: &Block) -> Vec<String> {
        let lifecycles = block.body.blocks().filter(|it| it.name == "lifecycle");
        let rules = lifecycles.flat_map(|it| it.body.blocks());
        let rules = rules.filter(|it| it.name == "precondition");
        rules
            .filter_map(|it| self.check(it, "_precondition: "))
            .collect()
    }

    /// Adds an entry of `check` for the conditions of a variable or an output.
    pub(super) fn add_checks(&mut self, name: &str, block: &Block) {
        let checks = Vec::from_iter(block.body.blocks().filter_map(|it| self.check(it, "")));
        if !checks.is_empty() {
            let field = format!("check: {}: [\n{},\n]", self.label(name), checks.join(",\n"));
            self.further_fields.push(field);
        }
    }

    /// Returns a clause that gives an error, after a `label`, if the condition of a rule is false.
    fn check(&mut self, rule: &Block, label: &str) -> Option<String> {
        let gaps = self.gaps;
        let condition = self.inline(rule.body.get("condition")?, &Type::Bool);
        if self.gaps > gaps {
            let text = format!("this {} is left out.", rule.name);
            self.remark(rule.line, Remark::LOST_CONDITION, text);
            return None;
        }

        let message = rule.body.get("error_message").and_then(|it| it.as_str());
        let message = quote(message.unwrap_or("this value is not valid").trim());
        Some(format!(
            "if !{} {{{label}error({message})}}",
            condition.operand(PRIMARY)
        ))
    }
}
