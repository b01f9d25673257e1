//! Answers one expression after another, in the language of the root.

use crate::context::Context;
use crate::error::Error;
use crate::eval::EvalOptions;
use crate::kind::StateAccess;
use crate::kind::folder::recorded;
use crate::project::Project;
use pravo_spec::Language;

/// Evaluates expressions with the recorded values, as `pravo console` does.
pub struct Console {
    project: Project,
    /// The evaluated Terraform folder, or `None` for CUE.
    folder: Option<Box<dyn Language>>,
}

impl Project {
    /// Opens a console. A root with a CUE package is CUE, since an adopted folder keeps its `.tf`
    /// files. Any other is Terraform.
    ///
    /// # Errors
    /// Fails if the files of Terraform are wrong.
    pub fn console(&self) -> Result<Console, Error> {
        let project = self.clone();
        if pravo_spec::root_package(self.files(), self.root()).is_some() {
            return Ok(Console {
                project,
                folder: None,
            });
        }

        let context = &Context::begin(self);
        let mut folder = if context.is_folder() {
            let opened = context.open_root(&context.settings()?, StateAccess::Show, None)?;
            recorded::evaluate(context, &opened.state)?
        } else {
            recorded::with_records(context, &Default::default())?
        };
        folder.begin_apply();
        Ok(Console {
            project,
            folder: Some(folder),
        })
    }
}

impl Console {
    /// Returns the value of an expression as lines of text, without sensitive values.
    ///
    /// # Errors
    /// Fails if the expression is wrong.
    pub fn evaluate(&mut self, expression: &str) -> Result<String, Error> {
        if let Some(folder) = self.folder.as_mut().and_then(|it| it.as_terraform()) {
            let value = folder.evaluation().answer(expression);
            return Ok(value.map_err(Error::Specification)? + "\n");
        }

        let values = self
            .project
            .eval(&[expression.to_owned()], &EvalOptions::default())?;
        Ok(values.concat())
    }
}
