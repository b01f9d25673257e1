//! Reads `provisioner` blocks.

use crate::error::Result;
use crate::expression::references::{self, Step};
use crate::source::Span;
use crate::syntax::{Block, Body, Expression};
use pravo_model::command::ProvisionerPhase;

#[derive(Clone)]
pub(crate) struct Provisioner {
    pub(crate) span: Span,
    /// Its type, such as `local-exec`.
    pub(crate) kind: String,
    pub(crate) when: ProvisionerPhase,
    /// True for `on_failure = continue`.
    pub(crate) may_fail: bool,
    /// Its arguments, unless it is of a type that pravo does not run.
    pub(crate) local: Option<LocalExec>,
}

#[derive(Clone)]
pub(crate) struct LocalExec {
    pub(crate) command: Expression,
    pub(crate) interpreter: Option<Expression>,
    pub(crate) working_dir: Option<Expression>,
    pub(crate) environment: Option<Expression>,
}

impl Provisioner {
    /// Takes all provisioners out of the body of a resource or a `removed` block.
    pub(super) fn take(body: &mut Body) -> Result<Vec<Self>> {
        body.take_block("connection")?;
        body.take_blocks("provisioner", 1)?
            .into_iter()
            .map(Self::read)
            .collect()
    }

    fn read(mut block: Block) -> Result<Self> {
        let kind = block.labels.concat();
        let provisioner = Self {
            span: block.span.clone(),
            when: take_keyword(
                &mut block.body,
                "when",
                [
                    ("create", ProvisionerPhase::Create),
                    ("destroy", ProvisionerPhase::Destroy),
                ],
            )?,
            may_fail: take_keyword(
                &mut block.body,
                "on_failure",
                [("fail", false), ("continue", true)],
            )?,
            local: (kind == "local-exec")
                .then(|| LocalExec::read(block))
                .transpose()?,
            kind,
        };
        if provisioner.when == ProvisionerPhase::Destroy {
            provisioner
                .expressions()
                .try_for_each(check_reads_only_itself)?;
        }
        Ok(provisioner)
    }

    pub(crate) fn expressions(&self) -> impl Iterator<Item = &Expression> {
        self.local.iter().flat_map(|it| {
            [&it.interpreter, &it.working_dir, &it.environment]
                .into_iter()
                .flatten()
                .chain([&it.command])
        })
    }
}

impl LocalExec {
    fn read(mut block: Block) -> Result<Self> {
        let local = Self {
            command: block.require("command")?.with_templates()?,
            interpreter: block.body.take_value("interpreter")?,
            working_dir: block.body.take_value("working_dir")?,
            environment: block.body.take_value("environment")?,
        };
        // An apply never repeats the command, and a plan always shows it.
        block.body.take("quiet");
        block.body.take_block("connection")?;
        block.body.finish()?;
        Ok(local)
    }
}

/// Reads an argument that is one of two words. The first is the default.
fn take_keyword<T: Copy>(body: &mut Body, name: &str, choices: [(&str, T); 2]) -> Result<T> {
    let [(first, default), (second, other)] = choices;
    let Some(given) = body.take(name) else {
        return Ok(default);
    };
    match given.unquoted()?.keyword() {
        Some(word) if word == first => Ok(default),
        Some(word) if word == second => Ok(other),
        _ => Err(given
            .span()
            .invalid(format!("{name}: want {first} or {second}"))),
    }
}

/// Everything else may be gone by the time that an object is destroyed.
fn check_reads_only_itself(expression: &Expression) -> Result<()> {
    for reference in references::find(&expression.expr) {
        let first = reference.steps.first().and_then(Step::name);
        if !matches!(
            (reference.root, first),
            ("self" | "path" | "terraform" | "tofu", _)
                | ("count", Some("index"))
                | ("each", Some("key"))
        ) {
            let span = expression.source.span(&reference.expr.range);
            return Err(span.invalid("a provisioner with when = destroy may read only self, count.index, each.key, path and terraform"));
        }
    }
    Ok(())
}
