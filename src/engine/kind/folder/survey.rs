//! Finds the states that a folder reads and writes, even if it is broken or not initialised.

use super::init_record::InitRecord;
use super::installation::FolderInstallation;
use super::{Folder, workspace};
use crate::context::Context;
use crate::error::Error;
use crate::kind::Variables;
use pravo_model::StateLocation;
use pravo_spec::RemoteRead;
use pravo_terraform::{Installation, RemoteBlocks};

/// Goes by the constants of the folder, and evaluates all of it only where they leave doubts.
pub(super) fn remote_reads(context: &Context) -> (Vec<RemoteRead>, Option<Error>) {
    let blocks = match constant_blocks(context) {
        Ok(blocks) => blocks,
        Err(error) => return (Vec::new(), Some(error)),
    };
    let found = blocks.found.into_iter().map(RemoteRead::from).collect();
    if blocks.is_exact {
        return (found, None);
    }

    match context.load_any(Variables::MayBeUnknown) {
        Ok(mut root) => (root.remote_reads(), None),
        // If all modules were read, no block was overlooked, and the error hides no state.
        Err(error) => (found, (!blocks.has_all_modules).then_some(error)),
    }
}

fn constant_blocks(context: &Context) -> Result<RemoteBlocks, Error> {
    let installation = FolderInstallation::new(context);
    Folder::of(context)
        .read_root()?
        .remote_blocks(&mut |it| installation.module_directory(it))
        .map_err(Error::Specification)
}

/// Returns the location of the state in the backend of the last `init`.
pub(super) fn remembered_state(context: &Context) -> Option<StateLocation> {
    let files = InitRecord::read(context).ok()?;
    let place = files
        .own
        .place
        .as_ref()?
        .in_workspace(&workspace::of(context).ok()?);
    files.locations_of(context, &place).into_iter().next()
}
