//! The recorded policies: `pravo policy list`, and the edits that they keep for admins.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_state::policy::{Demand, Role};
use pravo_state::text::one_line;
use serde_json::json;

/// Prints the policies that are in force.
pub(crate) fn list(context: &Context) -> Result<Code, Failure> {
    let state = context.read_state()?;
    let mut policies = context.wait(state.policies())?;
    policies.retain(|_, policy| !policy.removed);
    let transactions = policies.values().map(|policy| policy.txn.clone()).collect();
    let authors = context.wait(async { Ok::<_, Failure>(state.authors(transactions).await) })?;
    let (mut text, mut entries) = (String::new(), Vec::new());
    for policy in policies.values() {
        let author = &authors[&policy.txn];
        let heading = format!("{}  {}", policy.name(), policy.description);
        text.push_str(&format!("{}\n", one_line(heading.trim_end())));
        text.push_str(&format!("  written {author}\n"));
        let rule = policy.rule.replace('\t', "    ");
        for line in rule.lines().filter(|line| !line.is_empty()) {
            text.push_str(&format!("    {line}\n"));
        }
        entries.push(json!({
            "addr": policy.addr,
            "version": policy.version,
            "description": policy.description,
            "rule": policy.rule,
            "asks_for_approvals": policy.asks_for_approvals(),
            "written": author,
        }));
    }
    if entries.is_empty() {
        text.push_str("No policies are in force.\n");
    }
    context.report(&text, &json!({"policies": entries}));
    Ok(Code::Done)
}

/// Refuses an edit that no policy judges, if the policies keep such edits for admins.
pub(super) fn require_admin(context: &Context, command: &str) -> Result<(), Failure> {
    let (state, Some(seal)) = context.open_with_seal(&context.settings()?.state)? else {
        return Ok(());
    };
    let member = seal.acting_as(Role::Writer)?;
    if member.role == Role::Admin {
        return Ok(());
    }
    let Some(demand) = Demand::of_admin(&context.wait(state.policies())?) else {
        return Ok(());
    };
    let text = format!(
        "{command} needs the role admin while a policy asks for approvals ({}), and {} is a \
         writer; ask an admin, or make the change in the specification and store a plan",
        demand.by.join(", "),
        member.name
    );
    Err(Failure::of(Code::Refused, text))
}
