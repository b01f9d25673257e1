//! Decides if a folder keeps Terraform's state file current, and tells the user.
//!
//! `publish_tfstate` decides. Without it the state does, because a branch may be older than the
//! setting. A new state publishes unless it is encrypted or does not lie beside its file.

use super::decide::{self, Publishing, PublishingFacts};
use super::take_over::{name_of, sync_of};
use crate::backend::server::lacks_lock;
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::kind::{StateAccess, StateStatus};
use pravo_actors::codes;
use pravo_model::StateLocation;
use pravo_model::meta::TfstateSync;
use pravo_spec::Settings;
use pravo_spec::terraform::Backend;
use pravo_store::State;

impl Folder<'_> {
    /// Returns how the folder publishes a state.
    pub(crate) fn publishing(&self, backend: &Backend, state: &State) -> Publishing {
        decide::publishing(self.publishing_facts(backend, state))
    }

    /// Returns how a state has published until now. A wish for a seal ends that, but does not
    /// explain a file that is missing.
    pub(super) fn publishing_so_far(&self, backend: &Backend, state: &State) -> Publishing {
        let facts = self.publishing_facts(backend, state);
        decide::publishing(PublishingFacts {
            has_secrets: facts.has_secrets && facts.remembered.is_none(),
            ..facts
        })
    }

    /// Returns true if a state that is new at this place publishes its records unasked.
    pub(super) fn publishes_when_new(&self, backend: &Backend, state: &State) -> bool {
        let facts = PublishingFacts {
            remembered: None,
            ..self.publishing_facts(backend, state)
        };
        facts.setting.is_none() && decide::publishing(facts) == Publishing::Records
    }

    fn publishing_facts(&self, backend: &Backend, state: &State) -> PublishingFacts {
        let place = backend.place.tfstate.as_ref();
        let is_local = place.is_some_and(|it| it.is_local());

        // Checkouts that share a named state do not share their local files.
        let has_left_file =
            |sync: &TfstateSync| sync.publishes_by_default() && is_local && backend.is_state_named;
        let sync = sync_of(state).filter(|it| it.is_claimed());

        PublishingFacts {
            setting: self.publish_setting(),
            remembered: sync.map(|it| it.publishes() && !has_left_file(it)),
            is_beside_file: !backend.is_state_named && place.is_some_and(|it| it.server.is_none()),
            is_sealed: state.is_sealed(),
            is_writable: place.is_some() && !lacks_lock(&self.storage, backend),
            // Whatever loads the folder reports a wrong block.
            has_secrets: self.storage.wants_seal() || self.has_encryption(backend).unwrap_or(true),
        }
    }

    /// Adds the advice for a job that may not take Terraform's lock, or write its file.
    pub(super) fn advise_on_denial(&self, error: Error) -> Error {
        let is_denial = error.has_code(codes::ACCESS_DENIED);
        match error {
            Error::Failed(mut errors) if is_denial => {
                errors[0].add_help(format!(
                    "give this job Terraform's rights to the file and its lock; if Terraform is \
                     no longer used here, set publish_tfstate = false in {}",
                    self.settings_file()
                ));
                Error::Failed(errors)
            }
            other => other,
        }
    }

    /// Says what becomes of Terraform's file, before a person is asked to confirm an apply.
    /// `planned` is the state that the plan was made from, which may be a copy in memory.
    pub(crate) fn tell_before_question(
        &self,
        backend: &Backend,
        location: &StateLocation,
        planned: &State,
        is_temporary: bool,
    ) -> Result<(), Error> {
        let stored = is_temporary
            .then(|| self.storage.open(location))
            .transpose()?;
        let stored = stored.as_ref().unwrap_or(planned);
        if self.asks_to_publish() {
            self.refuse_to_publish(backend, stored)?;
        }

        let publishing = self.publishing(backend, stored);
        if !sync_of(stored).is_some_and(TfstateSync::is_claimed) {
            let file = name_of(backend);
            let has_file = sync_of(planned).is_some_and(TfstateSync::has_finished_import);
            self.warn_once(match (has_file, publishing) {
                (true, _) => format!(
                    "this apply migrates {file} into {location}; the file {}",
                    publishing.outcome()
                ),
                (false, Publishing::Off | Publishing::Notice) => {
                    format!("this apply keeps its records in {location}, and does not write {file}")
                }
                (false, Publishing::Records) => {
                    format!("this apply keeps its records in {location}, and also writes {file}")
                }
            });
        }
        if publishing == Publishing::Off
            && sync_of(planned).is_some_and(TfstateSync::is_file_current)
        {
            self.warn_of_outdated_file(backend, stored);
        }
        Ok(())
    }

    /// Warns that Terraform's file gets no further changes.
    pub(super) fn warn_of_outdated_file(&self, backend: &Backend, state: &State) {
        let or_publish = match self.refuse_to_publish(backend, state) {
            Ok(()) => format!(
                ", or keep it current with publish_tfstate in {}",
                self.settings_file()
            ),
            Err(_) => String::new(),
        };
        self.warn_once(format!(
            "{} is out of date from now on, also for any terraform_remote_state that reads it; \
             before you use Terraform here again, run {}{or_publish}",
            name_of(backend),
            self.command("state export-tfstate")
        ));
    }

    /// Says what a seal makes of Terraform's file. Fails if the state would then never get the
    /// changes of that file.
    pub(crate) fn check_before_seal(
        &self,
        settings: &Settings,
        state: &State,
    ) -> Result<(), Error> {
        let Some(backend) = settings.backend.as_ref().filter(|_| !state.is_sealed()) else {
            return Ok(());
        };

        let apply = self.command("apply");
        match self.status_of(backend, settings, state, StateAccess::Show, false) {
            Ok(StateStatus::Absent) => {}
            Ok(StateStatus::Current) => {
                self.require_all_records(backend, state)?;
                self.warn_of_notice(backend, state);
            }
            Ok(StateStatus::OnlyTfstate(_)) => self.warn(&format!(
                "the resources are still only in Terraform's file; keep it until {apply} has \
                 migrated them"
            )),
            Ok(StateStatus::FileAhead(_)) => {
                return Err(Error::failed(format!(
                    "Terraform's file has changes that pravo's state lacks; run {apply} first, \
                     with PRAVO_ALLOW_CLEAR_STATE=1"
                )));
            }
            Ok(StateStatus::FileBehind(behind)) => return Err(Error::Failed(vec![behind.error])),
            Ok(StateStatus::Conflict(errors)) => return Err(Error::Failed(errors)),

            // The pulled copy of an encrypted file is imported only into a sealed state.
            Err(error) if sync_of(state).is_none() => self.warn_of_errors(
                "Terraform's file can't be read, so keep it until its resources are migrated",
                error.diagnostics(),
            ),
            Err(error) => return Err(error),
        }

        if self.asks_to_publish() {
            self.warn(&format!(
                "a sealed state can't be published; take publish_tfstate out of {}, or no apply \
                 will run",
                self.settings_file()
            ));
        }
        Ok(())
    }

    fn warn_of_notice(&self, backend: &Backend, state: &State) {
        let sealed = PublishingFacts {
            is_sealed: true,
            ..self.publishing_facts(backend, state)
        };
        if decide::publishing(sealed) == Publishing::Notice {
            self.warn(&format!(
                "a seal replaces {} by a notice, so Terraform and its readers can't use this state \
                 any more; delete the old versions and copies of that file, which have its secrets \
                 in the clear",
                name_of(backend)
            ));
        }
    }

    /// Returns true if a state is sealed, or is meant to be.
    pub(super) fn is_to_be_sealed(&self, state: &State) -> bool {
        state.is_sealed() || self.storage.wants_seal()
    }

    /// Fails if `publish_tfstate` is not supported, or would give away the secrets of a state.
    pub(crate) fn refuse_to_publish(&self, backend: &Backend, state: &State) -> Result<(), Error> {
        let obstacle = if self.is_to_be_sealed(state) {
            "the state is sealed, and Terraform's file would hold its secrets in the clear"
                .to_owned()
        } else if self.has_encryption(backend)? {
            "the folder asks for encryption, and pravo writes no encrypted file".to_owned()
        } else if backend.place.tfstate.is_none() {
            format!("pravo can't write to {}", backend.place)
        } else if lacks_lock(&self.storage, backend) {
            "the backend has no lock_address and unlock_address, so pravo could overwrite the \
             work of others"
                .to_owned()
        } else {
            return Ok(());
        };
        Err(Error::failed(format!(
            "publish_tfstate is set, but {obstacle}; take the setting out of {}",
            self.settings_file()
        )))
    }
}
