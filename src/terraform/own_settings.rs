//! Evaluates a file of pravo's own settings. The caller knows what they mean.
//!
//! They say where the state is, so they may read the workspace, and no variable.

use crate::data::to_plain;
use crate::dialect::Rules;
use crate::error::{Error, Result};
use crate::expression::references::Key;
use crate::expression::trace::Trace;
use crate::expression::{Scope, Site, evaluate};
use crate::host::Host;
use crate::module::files;
use crate::syntax::Body;
use crate::value::Value;
use pravo_model::meta::Dialect;
use pravo_model::{Data, Diagnostic, Position, Time};
use std::collections::HashSet;

/// An argument or a block of the file.
pub struct OwnSetting {
    /// Its name.
    pub name: String,
    /// Its position.
    pub position: Position,
    /// The value of an argument.
    pub value: Option<Data>,
    /// The content of a block.
    pub inner: Vec<OwnSetting>,
}

/// Reads the file at a path.
///
/// # Errors
/// Fails if it can't be read or evaluated, or sets a name twice.
pub fn own_settings(
    host: &dyn Host,
    path: &str,
    workspace: &str,
) -> Result<Vec<OwnSetting>, Vec<Diagnostic>> {
    Ok(OnlyWorkspace { host, workspace }.settings(files::parse(host, path)?)?)
}

struct OnlyWorkspace<'a> {
    host: &'a dyn Host,
    workspace: &'a str,
}

impl OnlyWorkspace<'_> {
    fn settings(&self, body: Body) -> Result<Vec<OwnSetting>> {
        let of_arguments = body.arguments.iter().map(|it| (&it.name, &it.span));
        let mut names = HashSet::new();
        for (name, span) in of_arguments.chain(body.blocks.iter().map(|it| (&it.name, &it.span))) {
            if !names.insert(name) {
                return Err(span.invalid(format!("{name} is set twice")));
            }
        }

        let mut all = Vec::new();
        for argument in body.arguments {
            all.push(OwnSetting {
                name: argument.name,
                position: argument.span.start(),
                value: Some(to_plain(&evaluate(
                    &argument.value.with_templates()?,
                    self,
                )?)?),
                inner: Vec::new(),
            });
        }
        for block in body.blocks {
            if !block.labels.is_empty() {
                return Err(block.span.invalid("a block of settings takes no label"));
            }
            all.push(OwnSetting {
                name: block.name,
                position: block.span.start(),
                value: None,
                inner: self.settings(block.body)?,
            });
        }
        Ok(all)
    }
}

impl Scope for OnlyWorkspace<'_> {
    fn host(&self) -> &dyn Host {
        self.host
    }

    fn resolve(&self, root: &str, keys: &[Key<'_>]) -> Result<(Value, usize)> {
        match (root, keys) {
            ("terraform" | "tofu", [Key::Name("workspace"), ..]) => Ok((self.workspace.into(), 1)),
            _ => Err(out_of_scope()),
        }
    }

    fn call_provider(&self, _: &str, _: &str, _: &[Value]) -> Result<Value> {
        Err(out_of_scope())
    }

    fn once(&self, _: &Site, _: &dyn Fn() -> Result<Value>) -> Result<Option<Value>> {
        Err(out_of_scope())
    }

    fn rules(&self) -> Rules {
        Rules::of(Dialect::default())
    }

    fn plan_time(&self) -> Time {
        self.host.now()
    }

    fn trace(&self) -> Option<&Trace> {
        None
    }
}

fn out_of_scope() -> Error {
    Error::invalid("pravo's settings may read only terraform.workspace")
        .with_help("write true, false, or a string in double quotes")
        .fatal()
}
