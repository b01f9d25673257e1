//! Reads the `action_trigger` blocks of a resource.

use crate::error::Result;
use crate::expression::references;
use crate::source::Span;
use crate::syntax::{Block, Body, Expression};

#[derive(Clone)]
pub(crate) struct ActionTrigger {
    pub(crate) span: Span,
    pub(crate) on_create: bool,
    pub(crate) on_update: bool,
    pub(crate) on_destroy: bool,
    pub(crate) condition: Option<Expression>,
}

impl ActionTrigger {
    /// Takes all triggers out of the body of a `lifecycle` block.
    pub(super) fn take(lifecycle: &mut Body) -> Result<Vec<Self>> {
        let blocks = lifecycle.take_blocks("action_trigger", 0)?;
        blocks.into_iter().map(Self::read).collect()
    }

    fn read(mut block: Block) -> Result<Self> {
        block.require("actions")?;
        let mut trigger = Self {
            span: block.span.clone(),
            on_create: false,
            on_update: false,
            on_destroy: false,
            condition: block.body.take_value("condition")?,
        };

        for event in block.require("events")?.unquoted()?.items()? {
            match event.keyword().unwrap_or_default() {
                "before_create" | "after_create" => trigger.on_create = true,
                "before_update" | "after_update" => trigger.on_update = true,
                "before_destroy" | "after_destroy" => trigger.on_destroy = true,
                _ => {
                    return Err(event
                        .span()
                        .invalid("want before_ or after_, followed by create, update or destroy"));
                }
            }
        }
        if let Some(condition) = trigger.condition.as_ref().filter(|_| trigger.on_destroy) {
            return Err(condition
                .span()
                .invalid("a trigger of a destroy can't have a condition"));
        }
        if let Some(choice) = block.body.take("on_failure")
            && !matches!(
                choice.unquoted()?.keyword(),
                Some("halt" | "continue" | "taint")
            )
        {
            return Err(choice.span().invalid("want halt, continue or taint"));
        }

        // Triggers are evaluated before their object is planned, so such a condition may be true.
        trigger.condition.take_if(|it| {
            references::find(&it.expr)
                .iter()
                .any(|it| it.root == "self")
        });
        block.body.finish()?;
        Ok(trigger)
    }
}
