//! Merges the blocks of override files into those of the other files.

use crate::error::{Error, Result};
use crate::source::Span;
use crate::syntax::{Block, Body, Expression};

/// The name under which a merged `variable` block has the types that override files have replaced.
pub(super) const EARLIER_TYPE: &str = "earlier type";

/// Merges one block of an override file.
pub(super) fn merge(blocks: &mut Vec<Block>, new: Block) -> Result<()> {
    match new.name.as_str() {
        "locals" => return merge_locals(blocks, new),
        "terraform" => return merge_settings(blocks, new),
        "moved" | "removed" | "import" | "check" => return Err(new.unexpected()),
        _ => {}
    }
    if let Some(argument) = new.body.arguments.iter().find(|it| it.name == "depends_on") {
        return Err(argument.span.invalid("depends_on can't be overridden"));
    }

    let is_same = |old: &&mut Block| {
        old.name == new.name && old.labels == new.labels && alias(old) == alias(&new)
    };
    match blocks.iter_mut().find(is_same) {
        Some(old) => {
            if new.name == "variable" {
                keep_earlier_type(&mut old.body, &new.body);
            }
            merge_body(&mut old.body, new.body)?;
        }
        None if new.name == "provider" && alias(&new).is_none() => blocks.push(new),
        None => return Err(nothing_to_override(&new.span)),
    }
    Ok(())
}

fn alias(block: &Block) -> Option<&str> {
    let alias = block.body.arguments.iter().find(|it| it.name == "alias");
    alias.filter(|_| block.name == "provider")?.value.keyword()
}

/// An argument replaces that of its name, and a block all those of its type. Only `lifecycle` is
/// merged.
fn merge_body(old: &mut Body, mut new: Body) -> Result<()> {
    if let Some(mut lifecycle) = new.take_block("lifecycle")? {
        let before = old.take_block("lifecycle")?;
        remove_ineffective(&mut lifecycle.body, before.as_ref().map(|it| &it.body))?;

        if let Some(mut before) = before {
            merge_body(&mut before.body, lifecycle.body)?;
            lifecycle = before;
        }
        new.blocks.push(lifecycle);
    }

    old.recognize_blocks("dynamic", 1)?;
    new.recognize_blocks("dynamic", 1)?;
    remove_replaced(old, &new);
    old.arguments.extend(new.arguments);
    old.blocks.extend(new.blocks);
    Ok(())
}

/// Removes the settings of `lifecycle` that have no effect in an override file of OpenTofu. Those
/// include an empty `ignore_changes`, and one that would narrow `all`.
fn remove_ineffective(new: &mut Body, old: Option<&Body>) -> Result<()> {
    new.take("replace_triggered_by");
    new.take("enabled");

    let is_all = |body: &Body| ignored_changes(body).is_some_and(|it| it.keyword() == Some("all"));
    let is_empty = match ignored_changes(new) {
        Some(list) if !is_all(new) => list.clone().unquoted()?.items()?.is_empty(),
        _ => false,
    };
    if is_empty || old.is_some_and(is_all) {
        new.take("ignore_changes");
    }
    Ok(())
}

fn ignored_changes(lifecycle: &Body) -> Option<&Expression> {
    let mut arguments = lifecycle.arguments.iter();
    Some(&arguments.find(|it| it.name == "ignore_changes")?.value)
}

/// Keeps the type of a variable that gets another. Its default is converted to each in turn.
fn keep_earlier_type(old: &mut Body, new: &Body) {
    let is_set = |name: &str| new.arguments.iter().any(|it| it.name == name);
    if is_set("default") {
        old.arguments.retain(|it| it.name != EARLIER_TYPE);
    } else if is_set("type") {
        for argument in old.arguments.iter_mut().filter(|it| it.name == "type") {
            EARLIER_TYPE.clone_into(&mut argument.name);
        }
    }
}

fn remove_replaced(old: &mut Body, new: &Body) {
    let arguments = new.arguments.iter().map(|it| it.name.as_str());
    let names = Vec::from_iter(arguments.chain(new.blocks.iter().map(Block::generated_name)));
    old.arguments
        .retain(|it| !names.contains(&it.name.as_str()));
    old.blocks
        .retain(|it| !names.contains(&it.generated_name()));
}

fn merge_locals(blocks: &mut [Block], new: Block) -> Result<()> {
    for local in new.body.into_arguments()? {
        let mut all = blocks
            .iter_mut()
            .filter(|it| it.name == "locals")
            .flat_map(|it| &mut it.body.arguments);
        let old = all
            .find(|it| it.name == local.name)
            .ok_or_else(|| nothing_to_override(&local.span))?;
        *old = local;
    }
    Ok(())
}

/// Removes from all `terraform` blocks what a new one sets, and adds that.
fn merge_settings(blocks: &mut Vec<Block>, mut new: Block) -> Result<()> {
    let required = new.body.take_blocks("required_providers", 0)?;
    let backends = take_backends(&mut new.body)?;
    // The `encryption` blocks are kept apart, and merged only when a key is needed.
    let encryption = new.body.take_block("encryption")?;

    for old in blocks.iter_mut().filter(|it| it.name == "terraform") {
        remove_replaced(&mut old.body, &new.body);
        if !backends.is_empty() {
            take_backends(&mut old.body)?;
        }
        for mut before in old.body.take_blocks("required_providers", 0)? {
            for block in &required {
                remove_replaced(&mut before.body, &block.body);
            }
            old.body.blocks.push(before);
        }
    }

    new.body
        .blocks
        .extend(required.into_iter().chain(backends).chain(encryption));
    blocks.push(new);
    Ok(())
}

pub(super) fn take_backends(settings: &mut Body) -> Result<Vec<Block>> {
    let mut backends = settings.take_blocks("backend", 1)?;
    backends.extend(settings.take_blocks("cloud", 0)?);
    Ok(backends)
}

fn nothing_to_override(span: &Span) -> Error {
    span.invalid("an override file can only change what another file declares")
}
