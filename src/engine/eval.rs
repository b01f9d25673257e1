//! Evaluates the specification with the recorded values filled in.

use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use crate::schemas::fill;
use pravo_spec::{Showing, Specification};

/// The options of [`Project::eval`]. Start from the default and set the fields that you need.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct EvalOptions {
    /// If true, definitions, hidden fields and providers are shown too.
    pub all: bool,
    /// If true, the values are JSON instead of CUE, and have to be concrete.
    pub json: bool,
}

impl Project {
    /// Returns the text of each expression, or of the whole package, without sensitive values.
    ///
    /// # Errors
    /// Fails if the specification or an expression is wrong, or the state can't be read.
    pub fn eval(
        &self,
        expressions: &[String],
        options: &EvalOptions,
    ) -> Result<Vec<String>, Error> {
        let context = &Context::begin(self);
        if context.is_folder() {
            return Err(Error::failed(format!(
                "eval is for CUE; in a Terraform folder, use {}",
                context.command("console")
            )));
        }

        // An expression can refer to types that the specification does not.
        let mut specification = if options.all || !expressions.is_empty() {
            Specification::load_whole(&context.load_options())?
        } else {
            Specification::load(&context.load_options())?
        };
        if !expressions.is_empty() {
            specification.keep_states();
        }
        let state = context.storage.open(&specification.settings().state)?;
        let (mut specification, secrets) = fill(context, specification, &state)?;
        let showing = Showing {
            all: options.all,
            json: options.json,
        };
        let texts = specification.show(expressions, showing);
        Ok(texts.map_err(|errors| secrets.mask_errors(errors))?)
    }
}
