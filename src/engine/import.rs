//! Imports an existing object into a declared resource.

mod blocks;
mod declaration;

use crate::cancel::CancelToken;
use crate::context::{Context, StateEdit};
use crate::document::Change;
use crate::error::Error;
use crate::kind::OpenedState;
use crate::kind::folder::link::Extent;
use crate::project::Project;
use crate::run::{Run, StartMode, open_state};
use crate::state::StateFile;
use pravo_actors::Options;
use pravo_model::{Address, Spelling, Step, TransactionId};
use pravo_plan::Action;
use pravo_plan::reason::Wording;
use pravo_render::plan::PlanKind;
use pravo_spec::{CachedConfig, Specification, Specified};
use std::path::{Path, PathBuf};

/// The options of [`Project::import`]. Start from the default and set the fields that you need.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ImportOptions {
    /// A new `.cue` file to write the object's configuration to. A relative path starts from the
    /// root.
    pub generate: Option<PathBuf>,
    /// Cancels the import.
    pub cancel: CancelToken,
}

/// An object that was imported.
pub struct Imported {
    /// The transaction that recorded it.
    pub transaction: TransactionId,
    next: Result<Option<Box<pravo_plan::Change>>, Error>,
    spelling: Spelling,
}

impl Imported {
    /// Returns the change that the next apply makes to the object, if it makes any.
    ///
    /// # Errors
    /// Returns the error that kept this from being planned. The object is imported all the same.
    pub fn next_change(&self) -> Result<Option<Change<'_>>, &Error> {
        let change = self
            .next
            .as_ref()?
            .as_deref()
            .filter(|it| it.action != Action::NoOp);
        let kind = PlanKind {
            is_destroy: false,
            wording: Wording::of(self.spelling.syntax),
        };
        Ok(change.map(|it| Change::new(it, kind, &self.spelling)))
    }
}

impl Project {
    /// Imports the object with this ID into a declared resource, as `pravo import` does.
    ///
    /// # Errors
    /// Fails if nothing was imported, or if the generated file can't be written afterwards.
    pub fn import(
        &self,
        address: &Address,
        id: &str,
        options: &ImportOptions,
    ) -> Result<Imported, Error> {
        let file = options.generate.as_deref();
        let cancel = &options.cancel;
        let context = &Context::begin(self);
        if id.trim().is_empty() {
            return Err(Error::failed("the ID of the object is empty"));
        }
        context.admit(StateEdit::Import)?;

        let state_file = StateFile::open(context)?;
        let run = match (file, &state_file) {
            (None, None) => Run::start(context, Options::default(), cancel)?,
            (None, Some(edited)) => start_on(context, edited, cancel)?,
            (Some(file), _) => {
                if context.is_folder() {
                    return Err(Error::failed(
                        "-generate writes CUE; in a folder, add an import block and plan with -generate-config-out",
                    ));
                }
                check(context, file, address)?;
                let mut options = context.load_options();
                options.unfinished = true;
                let mut specification = CachedConfig::load(options, None)?;
                if let Some(cue) = specification.language()?.as_cue() {
                    check_unwritten(cue, address)?;
                }
                let options = Options::default();
                let opened = open_state(context, &specification, &options)?;
                Run::with(
                    context,
                    specification,
                    opened,
                    options,
                    StartMode::Unfinished,
                    cancel,
                )?
            }
        };
        let import = || run.call(|it| it.import(address.clone(), id.to_owned(), file.is_some()));
        let imported = match state_file {
            Some(edited) => import().and_then(|it| edited.write(context).map(|()| it))?,
            None => {
                let changes = run.begin_changes(Extent::Records)?;
                let imported = run.finish_moves(&changes).and_then(|()| import());
                changes.finish(imported)?
            }
        };
        if let Some(file) = file {
            let (schema, config) = imported
                .written
                .as_ref()
                .ok_or_else(|| Error::failed("nothing was generated; this is a bug"))?;
            declaration::write(context, file, address, schema, config)?;
        }
        Ok(Imported {
            transaction: imported.txn,
            next: imported.next.map_err(Error::from),
            spelling: run.spelling.clone(),
        })
    }
}

/// Starts the engine on the contents of a state file.
fn start_on(context: &Context, file: &StateFile, cancel: &CancelToken) -> Result<Run, Error> {
    let opened = OpenedState::temporary(file.state.clone());
    let root = context.kind.load(context)?;
    let options = Options::default();
    Run::with(context, root, opened, options, StartMode::Whole, cancel)
}

/// Makes sure that the file can be written before anything is imported.
fn check(context: &Context, file: &Path, address: &Address) -> Result<(), Error> {
    let name = file.display();
    if file.extension().is_none_or(|end| end != "cue") {
        return Err(Error::failed(format!(
            "{name}: want a name that ends in .cue"
        )));
    }
    check_new_file(context, file)?;
    if address.steps().iter().any(|s| matches!(s, Step::Index(_))) {
        return Err(Error::failed(format!(
            "{address} is an element of a list, which another file can't add to; import it without \
             -generate"
        )));
    }
    Ok(())
}

fn check_new_file(context: &Context, file: &Path) -> Result<(), Error> {
    let path = context.root.join(file);
    if path.symlink_metadata().is_ok() {
        return Err(Error::failed(taken(file)));
    }
    if !path.parent().is_some_and(Path::is_dir) {
        return Err(Error::failed(format!(
            "{}: there is no such directory",
            file.display()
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
fn taken(file: &Path) -> String {
    format!(
        "{} exists already and is not overwritten; give another name",
        file.display()
    )
}
