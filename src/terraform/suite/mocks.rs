//! Reads `mock_provider` and the overrides.

use super::file::take_choice;
use crate::error::Result;
use crate::host::{FileKind, Host};
use crate::module::files;
use crate::module::statement::{Segment, constant_target};
use crate::source::Span;
use crate::syntax::{Block, Body, Expression};
use pravo_hcl::{Expr, Kind};
use pravo_model::Mode;
use pravo_model::file_path::clean;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(super) struct MockProvider {
    /// True for `override_during = apply`.
    pub(super) waits_for_apply: Option<bool>,
    pub(super) defaults: BTreeMap<(Option<Mode>, String), Written>,
    pub(super) overrides: Vec<Override>,
}

pub(super) struct Override {
    pub(super) target: Vec<Segment>,
    pub(super) values: Written,
}

/// The `defaults`, `values` or `outputs` of a block.
pub(super) struct Written {
    pub(super) expression: Option<Expression>,
    pub(super) waits_for_apply: Option<bool>,
    pub(super) span: Span,
}

impl MockProvider {
    /// Reads the body of a block without its `alias` and `for_each`, and the files of its `source`.
    pub(super) fn read(host: &dyn Host, mut body: Body) -> Result<Self> {
        let source = body.take("source");
        let mut mock = Self {
            waits_for_apply: take_timing(&mut body)?,
            ..Self::default()
        };
        mock.add(body)?;

        if let Some(source) = source {
            for path in mock_files(host, &source.text()?).map_err(|it| it.at(source.span()))? {
                mock.add(files::parse(host, &path)?)?;
            }
        }
        Ok(mock)
    }

    /// Adds the blocks of a body. Those that it has already win.
    fn add(&mut self, mut body: Body) -> Result<()> {
        for (name, mode) in [
            ("mock_resource", Some(Mode::Managed)),
            ("mock_data", Some(Mode::Data)),
            ("mock_ephemeral", None),
        ] {
            for block in body.take_blocks(name, 1)? {
                let kind = (mode, block.labels.concat());
                self.defaults
                    .entry(kind)
                    .or_insert(Written::read(block, "defaults")?);
            }
        }
        self.overrides.extend(Override::take(&mut body)?);
        body.finish()
    }
}

impl Override {
    pub(super) fn take(body: &mut Body) -> Result<Vec<Self>> {
        let mut all = Vec::<Self>::new();
        let mut targets = BTreeSet::new();
        for (name, argument) in [
            ("override_resource", "values"),
            ("override_data", "values"),
            ("override_ephemeral", "values"),
            ("override_module", "outputs"),
        ] {
            for mut block in body.take_blocks(name, 0)? {
                let written = block.require("target")?;
                let unquoted = written.unquoted()?;
                let target =
                    constant_target(&unquoted.part(&without_wildcards(&unquoted.expr, None)))?;

                let wanted = match target.last() {
                    Some(last) if last.is_module() => "override_module",
                    Some(last) if last.kind.starts_with("data.") => "override_data",
                    Some(last) if last.kind.starts_with("ephemeral.") => "override_ephemeral",
                    _ => "override_resource",
                };
                if name != wanted {
                    return Err(written
                        .span()
                        .invalid(format!("this target needs {wanted}")));
                }
                let steps = target.iter().map(|it| (it.block(), it.key.clone()));
                if !targets.insert(Vec::from_iter(steps)) {
                    return Err(written.span().invalid("this target is overridden twice"));
                }
                all.push(Self {
                    target,
                    values: Written::read(block, argument)?,
                });
            }
        }

        // The override of an instance wins over that of its block.
        all.sort_by_key(|it| {
            it.target
                .iter()
                .filter(|segment| segment.key.is_none())
                .count()
        });
        Ok(all)
    }
}

impl Written {
    fn read(mut block: Block, argument: &str) -> Result<Self> {
        let written = Self {
            expression: block.body.take_value(argument)?,
            waits_for_apply: take_timing(&mut block.body)?,
            span: block.span,
        };
        block.body.finish()?;
        Ok(written)
    }
}

/// Returns an address without each `[*]`. A step without a key names all instances anyway.
/// `element` is the address before the nearest such wildcard.
fn without_wildcards(address: &Expr, element: Option<&Expr>) -> Expr {
    let kind = match &*address.kind {
        Kind::Splat(block, rest) => {
            return without_wildcards(rest, Some(&without_wildcards(block, element)));
        }
        Kind::Element => return element.unwrap_or(address).clone(),
        Kind::Get(base, name) => Kind::Get(without_wildcards(base, element), name.clone()),
        Kind::Index(base, key) => Kind::Index(without_wildcards(base, element), key.clone()),
        _ => return address.clone(),
    };

    let mut plain = address.clone();
    plain.kind = kind.into();
    plain
}

fn take_timing(body: &mut Body) -> Result<Option<bool>> {
    take_choice(body, "override_during", "apply", "plan")
}

fn mock_files(host: &dyn Host, source: &str) -> Result<Vec<String>> {
    if matches!(host.kind_of_input(source), Ok(FileKind::File)) {
        return Ok(vec![clean(source)]);
    }

    let names = files::names(host, source)?.into_iter();
    let names = names.filter(|it| it.ends_with(".tfmock.hcl") || it.ends_with(".tfmock.json"));
    Ok(names
        .map(|name| clean(&format!("{source}/{name}")))
        .collect())
}
