//! Reads the `action_trigger` blocks of a resource.

use crate::error::Result;
use crate::later;
use crate::source::Span;
use crate::syntax::{Block, Body, Expression};

#[derive(Clone)]
pub(crate) struct ActionTrigger {
    pub(crate) span: Span,
    pub(crate) on_create: bool,
    pub(crate) on_update: bool,
    pub(crate) condition: Option<Expression>,
}

impl ActionTrigger {
    /// Takes all triggers out of the body of a `lifecycle` block.
    pub(super) fn take(lifecycle: &mut Body) -> Result<Vec<Self>> {
        let blocks = lifecycle.take_blocks("action_trigger", 0)?;
        blocks.into_iter().map(Self::read).collect()
    }

    fn read(mut block: Block) -> Result<Self> {
        block.body.refuse_later_features("action_trigger")?;
        block.require("actions")?;
        let mut trigger = Self {
            span: block.span.clone(),
            on_create: false,
            on_update: false,
            condition: block.body.take_value("condition")?,
        };

        for event in block.require("events")?.unquoted()?.items()? {
            match event.keyword().unwrap_or_default() {
                "before_create" | "after_create" => trigger.on_create = true,
                "before_update" | "after_update" => trigger.on_update = true,
                other => {
                    let wanted = "want before_create, after_create, before_update or after_update";
                    return Err(match later::refusal("action_trigger", other) {
                        Some(error) => error.at(event.span()),
                        None => event.span().invalid(wanted),
                    });
                }
            }
        }
        block.body.finish()?;
        Ok(trigger)
    }
}
