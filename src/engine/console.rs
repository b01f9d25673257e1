//! Answers one expression after another, in the language of the root.

use crate::context::Context;
use crate::error::Error;
use crate::eval::eval;
use crate::project::Project;
use crate::terraform::recorded;
use crate::terraform::take_over::Access;
use pravo_spec::Showing;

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

    let context = &Context::begin(project);
    let mut root = if context.is_terraform {
        let opened = context.open_root(&context.settings()?, Access::Look, None)?;
        recorded::evaluate(context, &opened.state)?
    } else {
        recorded::with_records(context, &Default::default())?
    };

    let evaluation = root
        .as_terraform()
        .expect("it was loaded as a folder")
        .evaluation();
    evaluation.begin_apply();
    Ok(session(&|line| {
        Ok(evaluation.answer(line).map_err(Error::Specification)? + "\n")
    }))
}
