//! Imports an existing object into a declared resource.

use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use crate::run::{Run, StartMode};
use pravo_actors::Options;
use pravo_spec::{CachedConfig, Specification};
use pravo_state::{Address, Step};
use std::path::Path;

pub use pravo_actors::Imported;

/// Imports the object with this ID. With a `file` it also returns the object's configuration, which
/// the caller is going to write there.
///
/// # Errors
/// Fails if nothing was imported.
pub fn import(
    project: &Project,
    address: &Address,
    id: &str,
    file: Option<&Path>,
    cancel: &CancelToken,
) -> Result<Imported, Error> {
    let context = &Context::begin(project);
    if id.trim().is_empty() {
        return Err(Error::failed("the ID of the object is empty"));
    }
    let run = match file {
        None => Run::start(context, Options::default(), cancel)?,
        Some(file) => {
            if context.is_terraform {
                return Err(Error::failed(
                    "-generate writes CUE, so it is not for a Terraform folder",
                ));
            }
            check(context, file, address)?;
            let mut options = context.load_options();
            options.unfinished = true;
            let mut specification = CachedConfig::load(options, None)?;
            if let Some(cue) = specification.evaluated_cue() {
                check_unwritten(cue, address)?;
            }
            Run::with(
                context,
                specification,
                Options::default(),
                StartMode::Unfinished,
                cancel,
            )?
        }
    };
    run.begin_changes()?;
    run.call(|session| session.import(address.clone(), id.to_owned(), file.is_some()))
}

/// Makes sure that the file can be written before anything is imported.
fn check(context: &Context, file: &Path, address: &Address) -> Result<(), Error> {
    let name = file.display();
    if file.extension().is_none_or(|end| end != "cue") {
        return Err(Error::failed(format!(
            "{name}: want a name that ends in .cue"
        )));
    }
    if context.root.join(file).symlink_metadata().is_ok() {
        return Err(Error::failed(taken(file)));
    }
    let directory = file
        .parent()
        .filter(|directory| !directory.as_os_str().is_empty());
    if directory.is_some_and(|directory| !context.root.join(directory).is_dir()) {
        return Err(Error::failed(format!("{name}: there is no such directory")));
    }
    if address.steps().iter().any(|s| matches!(s, Step::Index(_))) {
        return Err(Error::failed(format!(
            "{address} is an element of a list, which another file can't add to; import it without \
             -generate"
        )));
    }
    Ok(())
}

/// Checks that the resource has no configuration yet that could conflict with the generated one.
fn check_unwritten(specification: &mut Specification, address: &Address) -> Result<(), Error> {
    if specification
        .nodes()
        .iter()
        .all(|node| node.address != *address)
    {
        // The import itself reports this.
        return Ok(());
    }
    let set = specification.attributes_of(address)?;
    if set.is_empty() {
        return Ok(());
    }
    Err(Error::failed(format!(
        "{address} sets {} already; leave only its type for -generate, or import it without",
        set.join(", ")
    )))
}

/// Returns the message for a file that must not be overwritten.
pub fn taken(file: &Path) -> String {
    format!(
        "{} exists already and is not overwritten; give another name",
        file.display()
    )
}
