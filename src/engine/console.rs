//! Answers one expression after another, in the language of the root.

use crate::context::Context;
use crate::error::Error;
use crate::eval::eval;
use crate::project::Project;
use pravo_spec::Showing;
use pravo_terraform::Console;

/// Returns the value of an expression, as lines of text.
pub type Answer<'a> = dyn Fn(&str) -> Result<String, Error> + 'a;

/// Calls `session` with a function that answers expressions. A root with a CUE package is CUE,
/// since an adopted folder keeps its `.tf` files. Any other is Terraform.
///
/// # Errors
/// Fails if the files of Terraform are wrong.
pub fn open<T>(project: &Project, session: impl FnOnce(&Answer<'_>) -> T) -> Result<T, Error> {
    if pravo_spec::root_package(project.root()).is_some() {
        let showing = Showing {
            all: false,
            json: false,
        };
        return Ok(session(&|line| {
            Ok(eval(project, &[line.to_owned()], showing)?.concat())
        }));
    }

    let context = Context::begin(project);
    if !context.tags.is_empty() {
        return Err(Error::failed(
            "-t is for a CUE root; give a variable of Terraform its value with TF_VAR_NAME",
        ));
    }
    let console = Console::load(&*context).map_err(Error::Specification)?;
    Ok(session(&|line| match console.answer(line) {
        Ok(text) => Ok(text + "\n"),
        Err(error) => Err(Error::Specification(vec![error])),
    }))
}
