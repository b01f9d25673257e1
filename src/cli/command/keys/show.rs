//! `pravo protect show`: whether a state is sealed, and for whom.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::keys::{Overview, READERS_FILE};
use pravo_render::text::one_line;
use serde_json::{Value, json};

/// Runs the command.
pub(super) fn run(context: &Context) -> Result<Code, Failure> {
    let state = context.project.state()?;
    let location = state.location();
    match state.seal() {
        Some(overview) => {
            context.report(&text(location, &overview), &document(&overview));
        }
        None => context.report(
            &format!("The state at {location} is not sealed.\n"),
            &json!({"sealed": false}),
        ),
    }
    Ok(Code::Done)
}

fn text(location: &str, overview: &Overview) -> String {
    let Overview { version, epoch, .. } = overview;
    let mut text =
        format!("The state at {location} is sealed (keyring {version}, key {epoch}) for:\n");
    for (member, role) in &overview.members {
        let remark = match role {
            None => format!("  not in {READERS_FILE}; can read until a rekey"),
            Some(role) if *role != member.role => format!("  acts as {role} by {READERS_FILE}"),
            Some(_) if member.key == overview.own_key => "  (you)".to_owned(),
            Some(_) => String::new(),
        };
        let name = one_line(&member.name);
        text.push_str(&format!(
            "  {name} ({})  {}{remark}\n",
            member.role, member.key
        ));
    }
    for member in &overview.waiting {
        let name = one_line(&member.name);
        text.push_str(&format!(
            "{name} is in {READERS_FILE} and waits for a rekey.\n"
        ));
    }
    text
}

fn document(overview: &Overview) -> Value {
    let members = overview.members.iter().map(|(member, role)| {
        json!({
            "name": member.name,
            "role": member.role,
            "acts_as": role,
            "key": member.key,
            "you": member.key == overview.own_key,
        })
    });
    json!({
        "sealed": true,
        "roster": overview.version,
        "epoch": overview.epoch,
        "rekeying": overview.is_rekeying,
        "members": Vec::from_iter(members),
        "waiting": Vec::from_iter(overview.waiting.iter().map(|member| &member.name)),
    })
}
