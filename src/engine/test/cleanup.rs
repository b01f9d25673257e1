//! Destroys the objects of tests, also those of a command that was killed.

use super::script::PreparedRun;
use super::states::CleanupManifest;
use super::{Cleanup, Runner, cue, run, terraform};
use crate::{Error, Refresh, Selection};
use pravo_actors::RunPurpose;
use pravo_actors::{Options, RunGoal, Session};
use pravo_model::mock::is_mock;
use pravo_model::{Address, Diagnostic, Mode, ProcessStatus};
use pravo_spec::CachedConfig;
use pravo_spec::suite::TestPhase;
use pravo_store::{Locker, MemoryStore, State};
use std::sync::Arc;

impl Runner<'_> {
    /// Destroys what commands have left that no longer run. One on another machine can't be
    /// checked, so it counts only if nothing but the cleanup is asked for.
    pub(super) fn clean_up_after_others(&self) -> Result<Cleanup, Error> {
        let mut cleanup = Cleanup::default();
        let mut manifests = self.state_store.manifests()?;
        manifests.sort_by_key(|it| std::cmp::Reverse(it.step));

        let empty = self
            .context
            .wait(State::open_read(Arc::new(MemoryStore::new())))?;
        let locker = self.context.locker(empty);
        for manifest in manifests {
            let path = &manifest.path;
            if let Some(root) = self.state_store.other_root(&manifest) {
                cleanup.diagnostics.push(Diagnostic::warning(format!(
                    "the root {root} has objects of {path}, which only a cleanup in that root destroys"
                )));
                continue;
            }

            let process_status = manifest
                .holder()
                .map_or(ProcessStatus::Unknown, |it| locker.process_status(&it));
            match (process_status, self.options.only_cleans_up) {
                (ProcessStatus::Gone, _) | (ProcessStatus::Unknown, true) => {
                    self.destroy(&manifest, self.prepare_again(&manifest), &mut cleanup);
                }
                (ProcessStatus::Alive, _) => cleanup.diagnostics.push(Diagnostic::warning(
                    format!("another command is running {path}, so its objects are left to it"),
                )),
                (ProcessStatus::Unknown, false) => {
                    cleanup.diagnostics.push(Diagnostic::warning(format!(
                        "a command on another machine has objects of {path}; if it has ended, \
                         run {}",
                        self.context.command("test -cleanup")
                    )))
                }
            }
        }
        Ok(cleanup)
    }

    fn prepare_again(&self, manifest: &CleanupManifest) -> Result<PreparedRun, Error> {
        let CleanupManifest { path, run, .. } = manifest;
        let missing = || {
            format!(
                "the cleanup needs the run {run:?} of {path}; put it back until the objects are destroyed"
            )
        };
        let mut context = self.context.clone();
        context.storage.invocation.tags.clone_from(&manifest.tags);

        let script = if path.contains(".cue/") {
            cue::scripts(&context)?
                .into_iter()
                .find(|it| it.path() == *path)
                .ok_or_else(missing)?
        } else {
            terraform::script(context.folder().ok_or_else(missing)?, path)?
        };

        // Runs may have been added or removed since.
        let named = (0..script.steps().len()).filter(|it| script.steps()[*it].name == *run);
        let step = named
            .min_by_key(|it| it.abs_diff(manifest.step))
            .ok_or_else(missing)?;
        let mut prepared = script.prepare(&context, step, &manifest.recorded)?;
        prepared.options.test.get_or_insert_default().phase = TestPhase::LateCleanup;
        Ok(prepared)
    }

    /// Destroys the objects of one state, and removes it unless some are left.
    pub(super) fn destroy(
        &self,
        manifest: &CleanupManifest,
        prepared: Result<PreparedRun, Error>,
        cleanup: &mut Cleanup,
    ) {
        if let Err(error) = self.empty(manifest, prepared, cleanup) {
            cleanup.diagnostics.extend_from_slice(error.diagnostics());
            cleanup.diagnostics.push(Diagnostic::warning(format!(
                "the state of {} stays in {}; fix the cause, and run {}",
                manifest.path,
                self.state_store.place_of(&manifest.id),
                self.context.command("test -cleanup")
            )));
            cleanup
                .left
                .extend(self.real_objects(manifest).unwrap_or_default());
        }
    }

    fn empty(
        &self,
        manifest: &CleanupManifest,
        prepared: Result<PreparedRun, Error>,
        cleanup: &mut Cleanup,
    ) -> Result<(), Error> {
        let doubtful = self.creates_in_doubt(manifest)?;
        if doubtful.is_empty() && self.real_objects(manifest)?.is_empty() {
            return self.state_store.remove(manifest);
        }

        let mut prepared = prepared?;
        let setup = prepared.options.test.get_or_insert_default();
        if setup.phase == TestPhase::Run {
            setup.phase = TestPhase::Cleanup;
        }

        // Without a record, only creating an object again can find it.
        for address in doubtful {
            let options = Options {
                selection: Selection::Only(vec![address.clone()]),
                ..Options::default()
            };
            cleanup.diagnostics.push(match self.apply(manifest, &prepared, options) {
                Ok(_) => Diagnostic::warning(format!(
                    "the creation of {address} was cut off, so it is created again and destroyed; if its \
                     provider chooses a new name each time, look for the first object"
                )),
                Err(error) => Diagnostic::error(format!(
                    "the creation of {address} was cut off, and can't be repeated; look for its object, \
                     and destroy it by hand"
                ))
                .with_causes(error.diagnostics()),
            });
        }

        let options = Options {
            goal: RunGoal::Destroy,
            refresh: Refresh::All,
            ..Options::default()
        };
        cleanup.destroyed += self.apply(manifest, &prepared, options)?;
        if !self.real_objects(manifest)?.is_empty() {
            return Err(Error::failed("the destroy has left objects"));
        }
        self.state_store.remove(manifest)
    }

    /// Returns the number of objects that it has destroyed.
    fn apply(
        &self,
        manifest: &CleanupManifest,
        prepared: &PreparedRun,
        options: Options,
    ) -> Result<usize, Error> {
        let root = CachedConfig::load(prepared.options.clone(), None)?;
        let options = Options {
            purpose: RunPurpose::Apply,
            ..options
        };
        let run = run::start(
            prepared,
            root,
            self.state_store.objects(&manifest.id)?,
            options,
        )?;

        let applied = run.apply_at_once(run.call(Session::plan)?)?;
        applied
            .error
            .map_or(Ok(applied.destroyed), |error| Err(error.into()))
    }

    fn locker(&self, manifest: &CleanupManifest) -> Result<Locker, Error> {
        let state = self
            .context
            .wait(State::open_read(self.state_store.objects(&manifest.id)?))?;
        Ok(self.context.locker(state))
    }

    /// Returns the addresses of the records that have an object or commands to destroy it.
    fn real_objects(&self, manifest: &CleanupManifest) -> Result<Vec<String>, Error> {
        let records = self
            .context
            .wait(self.locker(manifest)?.state().records())?;
        let real = records.values().filter(|it| {
            it.mode == Mode::Managed
                && (!is_mock(&it.origin.provider_key) || it.extras.destroy_commands.is_some())
        });
        Ok(real.map(|it| it.terraform_address()).collect())
    }

    fn creates_in_doubt(&self, manifest: &CleanupManifest) -> Result<Vec<Address>, Error> {
        let locker = self.locker(manifest)?;
        self.context.wait(async {
            let mut doubtful = Vec::new();
            for lock in locker.state().locks().await? {
                let record = locker.state().record(&lock.addr).await?;
                if locker.is_create_in_doubt(&lock, record.as_deref()).await {
                    doubtful.push(lock.addr.clone());
                }
            }
            Ok::<_, Error>(doubtful)
        })
    }
}
