//! `pravo policy list`: the recorded policies.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_render::text::one_line;
use serde_json::json;

/// Prints the policies that are in force.
pub(crate) fn list(context: &Context) -> Result<Code, Failure> {
    let policies = context.project.state()?.policies()?;

    let mut text = String::new();
    for policy in &policies {
        let heading = format!("{}  {}", policy.name, policy.description);
        text.push_str(&format!("{}\n", one_line(heading.trim_end())));
        text.push_str(&format!("  written {}\n", policy.written));
        let rule = policy.rule.replace('\t', "    ");
        for line in rule.lines().filter(|line| !line.is_empty()) {
            text.push_str(&format!("    {line}\n"));
        }
    }
    if policies.is_empty() {
        text.push_str("No policies are in force.\n");
    }
    context.report(&text, &json!({"policies": policies}));
    Ok(Code::Done)
}
