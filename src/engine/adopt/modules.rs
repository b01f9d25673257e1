//! Reads the modules that an adopted root goes on calling.

use crate::context::Context;
use crate::error::Error;
use crate::kind::folder::installation::FolderInstallation;
use crate::project::Project;
use pravo_adopt::{Called, Folder, ReadError};
use pravo_terraform::{Callable, Installation};
use std::collections::BTreeMap;

/// Adds the modules that are installed to a folder.
pub(super) fn read(context: &Context, folder: &mut Folder) -> Result<(), Error> {
    let loader = context.module_loader();
    let installation = FolderInstallation::new(context);
    let calls = folder
        .calls()
        .map_err(|ReadError(error)| Error::Specification(vec![error]))?;

    for (name, entry) in calls {
        let mut is_missing =
            entry.source.starts_with('.') && !context.root.join(&entry.source).is_dir();
        let read = loader.read(&entry.clone().into(), &mut |module| {
            installation
                .module_directory(module)
                .inspect_err(|_| is_missing = true)
        });
        if is_missing {
            continue;
        }
        let configuration = read?;
        let moves = configuration.moves().map_err(Error::Specification)?;
        folder.add_module(
            name,
            Called {
                entry,
                requirements: configuration.requirements(),
                moves,
            },
        );
    }
    Ok(())
}

/// Checks the modules against the providers of a draft. Without all schemas, those that fail are
/// left out.
pub(super) fn load(
    draft: &Project,
    folder: &Folder,
    has_schemas: bool,
) -> Result<BTreeMap<String, Callable>, Error> {
    let loader = Context::begin(draft).module_loader();
    let mut modules = BTreeMap::new();
    for (name, called) in folder.modules() {
        let loaded = loader.load(&called.entry.clone().into());
        if has_schemas || loaded.is_ok() {
            modules.insert(name.clone(), loaded?);
        }
    }
    Ok(modules)
}
