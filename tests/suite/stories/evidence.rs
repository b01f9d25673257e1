//! Adds what a story knows to what the judge has seen of a command.

use super::model::Expectation;
use super::repository::{Job, Repository};
use super::root::{Root, Slot};
use super::script::{Command, Route, Setting};
use crate::support::judge::{Object, Run};
use std::collections::BTreeSet;
use std::ops::Deref;

/// The part that a command plays in its step.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Role {
    /// A command that changes no object, such as `plan` or `drift`.
    Look,
    /// A command that is run only to see if it prints a secret.
    Print,
    /// The apply of a part of a saved plan.
    Part,
    Apply,
    /// The same apply once more, after it has succeeded.
    Retry,
    /// A plan of what has just been applied.
    Recheck,
}

/// Records earlier events of a story, such as kills and manual changes, that later checks need.
#[derive(Default)]
pub(super) struct History {
    /// The `id`s of objects that a kill or a hand may have parted from their records.
    pub(super) parted: BTreeSet<String>,
    /// The objects that a killed apply has made and not recorded, until the next plan.
    pub(super) lost: Vec<Object>,
    /// The `id`s of the objects whose records were removed for an import, with their dependencies.
    pub(super) reimported: BTreeSet<String>,
    /// The `id`s of the objects that OpenTofu has updated.
    pub(super) updated_by_tofu: BTreeSet<String>,
    /// The pairs of a block and one that it has needed in any text, also indirectly.
    pub(super) edges: BTreeSet<(usize, usize)>,
    /// The blocks whose objects have changed since the whole root was applied.
    pub(super) changed: BTreeSet<usize>,
    /// The passwords that a text has shown as plain values, until all records mark them.
    pub(super) plain_passwords: BTreeSet<String>,
    /// All passwords so far, by the names of their environment variables.
    pub(super) passwords: BTreeSet<(String, String)>,
    /// True if the last step on `main` has applied all of it.
    pub(super) is_main_applied: bool,
    /// True if a commit of `main` has not been applied as a whole.
    pub(super) has_skipped_commit: bool,
    pub(super) has_had_protection: bool,
    pub(super) has_had_kill: bool,
    /// True once `txn/` has been emptied.
    pub(super) has_lost_log: bool,
    /// True if an object was changed by hand, and no apply has read all objects since.
    pub(super) has_drift: bool,
    /// True if a plan was saved, and somebody else may have changed an object since.
    pub(super) is_overtaken: bool,
    /// The number of saved plans of the present step that have left work.
    pub(super) saved_rounds: usize,
}

/// All that is known of one command of a story.
pub(super) struct Evidence<'a> {
    pub(super) run: &'a Run,
    pub(super) job: &'a Job,
    /// The text of that job.
    pub(super) root: &'a Root,
    pub(super) repository: &'a Repository,
    pub(super) history: &'a History,
    /// The result that the model expects. Only an apply, and a plan that is made for one, have it.
    pub(super) expected: Option<&'a Expectation>,
    pub(super) command: Command,
    pub(super) route: Route,
    pub(super) role: Role,
}

impl History {
    pub(super) fn note_text(&mut self, text: &Root) {
        for number in text.resources.keys() {
            let needed = text.indirect_needs_of(*number).into_iter();
            self.edges.extend(needed.map(|it| (*number, it)));
        }
        self.has_had_protection |= text.any(|it| it.sets(Setting::PreventDestroy));

        let password = text.password;
        self.passwords
            .insert((password.variable(), password.text()));
        if !password.is_sensitive {
            self.plain_passwords.insert(password.text());
        }
    }

    /// Lets commands print the password of an object that is imported without its marks.
    pub(super) fn reveal_password_in(&mut self, object: &Object) {
        let passwords = self.passwords.iter().map(|(_, password)| password);
        let held = passwords.filter(|it| object.login.contains(*it));
        self.plain_passwords.extend(held.cloned());
    }

    /// Returns the passwords that no command may print.
    pub(super) fn secrets(&self) -> impl Iterator<Item = &String> {
        let passwords = self.passwords.iter().map(|(_, password)| password);
        passwords.filter(|it| !self.plain_passwords.contains(*it))
    }
}

impl Deref for Evidence<'_> {
    type Target = Run;

    fn deref(&self) -> &Run {
        self.run
    }
}

/// An object of a story tells in its name which instance it was made for.
impl Object {
    pub(super) fn slot(&self) -> Slot {
        let mut parts = self.name.split('/');
        Slot {
            number: parts.next().unwrap()[1..].parse().unwrap(),
            key: parts.next().unwrap().to_owned(),
        }
    }

    /// Returns true if an argument holds the `id` of another object.
    pub(super) fn holds(&self, other: &Self) -> bool {
        let mut texts = self.names.iter().chain([&self.name]);
        texts.any(|it| it.contains(&other.id))
    }

    /// Returns true if it lies in the cloud of the provider `far`.
    pub(super) fn is_far(&self) -> bool {
        self.mode.starts_with("far")
    }
}
