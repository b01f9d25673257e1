//! The reasons why a node is in a plan, and their messages.

use crate::{Change, Path};
use pravo_model::{Address, Mode, RecordedLifecycle, Spelling, Syntax, Term};
use serde::{Deserialize, Serialize};
use std::fmt;

const PROVIDER_PLANS_CHANGE: &str =
    "its provider plans a change although its configuration is the same";

const INPUTS_UNKNOWN: &str = "inputs depend on values known only after apply";

const CHANGES_PENDING: &str = "it depends on pending changes of";

const OUTCOME_UNKNOWN: &str = "the last apply could not tell what it did; its real state is read \
                               again whatever the refresh age";

const MARKED_GONE: &str = "read again whatever the refresh age, because it was found gone";

/// One reason. The variants are in the order in which they are shown: causes, then the refresh,
/// then consequences. Long ones are boxed, as a plan holds several reasons for each node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// There is no record.
    New,
    /// There is a record and no declaration.
    NotInSpecification,
    /// The cause of that, if Terraform's text still has its block or moves it.
    Undeclared(Box<str>),
    /// The node reads an output that another root plans to change. Only a preview has this reason.
    OutputChanges(Box<ChangedOutput>),
    /// The configuration hash differs: recorded, now.
    SpecificationChanged(Box<str>, Box<str>),
    /// The configuration holds unknown parts that come from these nodes. If they are more than
    /// [`Reason::MAX_INPUTS`], the list may lack others.
    InputsUnknown(Vec<Address>),
    /// The configuration of a data source is known, but these dependencies have to change first.
    ChangesPending(Vec<Address>),
    /// These values of `replace_triggered_by` have changed.
    Triggered(Vec<String>),
    /// `ignore_changes` does not name these map keys any more.
    NoLongerIgnored(Vec<String>),
    /// A plan moved its record here from that address, and no apply has written it since.
    Moved(Address),
    /// `-full` plans every resource.
    Full,
    /// The user asked for the replacement.
    ReplacementRequested,
    /// Its create failed or was cut short.
    Tainted,
    /// The object was imported with this id, and no apply has written its record since. The id is
    /// empty if it is a secret.
    Imported(String),
    /// The last apply left the configuration hash empty.
    LastApplyUnfinished,
    /// The last apply left the object otherwise than its provider had planned.
    AppliedOtherwise,
    /// The record is of another provider version: now, recorded.
    ProviderVersion(Box<str>, Box<str>),
    /// The record is of another provider instance: recorded, now.
    InstanceChanged(Box<str>, Box<str>),
    /// The record is of another schema version: recorded, now.
    SchemaVersion(i64, i64),
    /// The record is of another type: recorded, now.
    TypeChanged(Box<str>, Box<str>),
    /// The record is of another provider: recorded, now.
    SourceChanged(Box<str>, Box<str>),
    /// The edges differ.
    DependenciesChanged,
    /// `$lifecycle` differs from the record: recorded, now.
    LifecycleChanged(RecordedLifecycle, RecordedLifecycle),
    /// The record lacks the current values of `replace_triggered_by`.
    TriggersDiffer,
    /// `ignore_changes` names map keys that the record does not.
    NewlyIgnored,
    /// The configuration makes values sensitive that the record does not mark.
    NewlySensitive,
    /// Its block has gained or lost provisioners with `when = destroy`.
    DestroyCommandsChanged,
    /// The record has deposed objects that have to be destroyed.
    Deposed,
    /// A read found drift in an earlier run; the time of that read.
    DriftEarlier(String),
    /// A read of this plan found drift.
    Drift,
    /// Reads found drift in these attributes.
    DriftIn(Vec<String>),
    /// The result of a data source differs from its record.
    DataDiffers,
    /// The provider plans a change although the configuration and the object are as recorded.
    ProviderPlansChange,
    /// An apply stopped while it held the node: transaction, holder, host.
    LockLeft(Box<[String; 3]>),
    /// The configuration of the provider instance has changed.
    ProviderConfigChanged,
    /// The files that the configuration names are not known to be as the provider last saw them.
    FilesChanged,
    /// The provider plans no change for the values of Terraform's file, so they were not refreshed.
    MatchesTfstate,
    /// The record is read, because it is converted to another type or provider.
    ReadForConversion,
    /// The record has no time of a refresh.
    OutcomeUnknown,
    /// The record says that the object is gone, which is checked before anything acts on it.
    MarkedGone,
    /// The record can't be refreshed until the configuration of this provider instance is final.
    ProviderWaits(String),
    /// Every record was to be read.
    RefreshAll,
    /// The node is reached and its record was not read.
    RefreshSkipped,
    /// The record was refreshed because of its age. True if that found drift.
    Refreshed(bool),
    /// The provider stored another value than the configured one, which is the same now: attribute,
    /// configured value, stored value.
    Normalised(Box<(Path, String, String)>),
    /// The provider cannot change these in place.
    RequiresReplace(Vec<Path>),
    /// The node's existence or inputs are known only after an apply.
    Held,
    /// `-only` or `-except` keeps the node from being planned.
    LeftOut,
    /// The node is not reached.
    Skipped,
    /// The record was not refreshed: its age, and its refresh age as written.
    NotRead(Box<str>, Box<str>),
    /// The data source was not read, because its answer follows from its unchanged arguments.
    SameArguments,
}

/// An output that another root plans to change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ChangedOutput {
    /// The directory of that root.
    pub root: String,
    /// The name of the output.
    pub name: String,
    /// The changed resources behind it, each as `DIRECTORY:ADDRESS`.
    pub causes: Vec<String>,
}

impl fmt::Display for ChangedOutput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the output {} of {}, which changes",
            self.name, self.root
        )?;
        if !self.causes.is_empty() {
            let causes = Vec::from_iter(self.causes.iter().map(String::as_str));
            write!(f, " with {}", crate::some_of(&causes))?;
        }
        Ok(())
    }
}

impl Reason {
    /// The number of unknown inputs that a reason names. If many resources read many others, whole
    /// lists would make a plan grow with the square of their number.
    pub const MAX_INPUTS: usize = 20;

    /// Returns true if it only requires rewriting the record, without calling the provider.
    pub fn is_about_record(&self) -> bool {
        matches!(
            self,
            Self::DependenciesChanged
                | Self::LifecycleChanged(..)
                | Self::TriggersDiffer
                | Self::NewlyIgnored
                | Self::NewlySensitive
                | Self::DestroyCommandsChanged
                | Self::Deposed
                | Self::Moved(_)
        )
    }

    /// Returns the attributes that some reasons name as drifted.
    pub fn drifted_attributes(reasons: &[Self]) -> &[String] {
        let found = reasons.iter().find_map(|reason| match reason {
            Self::DriftIn(names) => Some(&names[..]),
            _ => None,
        });
        found.unwrap_or_default()
    }

    /// Returns true if it only says why the record was or was not read.
    pub fn is_about_refresh(&self) -> bool {
        matches!(
            self,
            Self::RefreshAll | Self::Refreshed(_) | Self::RefreshSkipped
        )
    }

    /// Returns true if it forces a replacement, whatever the provider plans.
    pub fn forces_replacement(&self) -> bool {
        matches!(self, Self::Triggered(_) | Self::ReplacementRequested)
    }
}

/// Returns the first 12 digits of a hash, or `none` for an empty one.
fn short(hash: &str) -> &str {
    match hash.get(..12) {
        Some(digits) => digits,
        None if hash.is_empty() => "none",
        None => hash,
    }
}

/// The words in which reasons are given. The default is that of JSON, which programs read and
/// which is therefore the same for every root.
#[derive(Clone, Copy, Debug, Default)]
pub struct Wording {
    /// The language, which has its own word for the text of a root.
    pub syntax: Syntax,
    /// True if the root sets no refresh age, so that no sentence mentions an age.
    pub lacks_refresh_age: bool,
}

impl Wording {
    /// Returns the words of a language.
    pub fn of(syntax: Syntax) -> Self {
        Self {
            syntax,
            ..Self::default()
        }
    }

    /// Returns the sentence of each reason.
    pub fn sentences(self, reasons: &[Reason], spelling: &Spelling) -> Vec<String> {
        let sentence =
            |reason: &Reason| fmt::from_fn(|f| reason.write(f, spelling, self)).to_string();
        reasons.iter().map(sentence).collect()
    }

    /// Returns the sentence of each reason of a change. In a Terraform folder they name the
    /// attributes that were edited.
    pub fn sentences_of(self, change: &Change, spelling: &Spelling) -> Vec<String> {
        let mut sentences = self.sentences(&change.reasons, spelling);
        if !self.syntax.has_blocks() {
            return sentences;
        }

        let edited = change.edited_attributes();
        let is_edited = change.mode == Mode::Managed && !edited.is_empty();
        let only_reads_changes =
            !is_edited && !change.extras.is_also_edited && !change.extras.links.is_empty();
        for (reason, sentence) in change.reasons.iter().zip(&mut sentences) {
            let what = match reason {
                Reason::SpecificationChanged(..) if only_reads_changes => {
                    "a value that it reads changes"
                }
                Reason::SpecificationChanged(..) => {
                    "the configuration changed since the last apply"
                }
                Reason::Imported(_) if change.extras.imported.is_some() => continue,
                Reason::Imported(_) if is_edited => {
                    "the configuration differs from Terraform's state"
                }
                Reason::Imported(_) => "its record comes from Terraform's state",
                _ => continue,
            };
            *sentence = if is_edited {
                format!("{what}: {}", joined(&edited))
            } else {
                what.to_owned()
            };
        }
        sentences
    }
}

/// Returns the sentence of each reason as JSON has it, with the addresses of a root.
pub fn sentences(reasons: &[Reason], spelling: &Spelling) -> Vec<String> {
    Wording::default().sentences(reasons, spelling)
}

/// Uses the words of CUE. Text for users comes from [`Wording::sentences`].
impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(f, &Spelling::default(), Wording::default())
    }
}

impl Reason {
    /// Returns a sentence without the refresh age, if the usual sentence mentions it.
    fn without_age(&self) -> Option<String> {
        Some(match self {
            Self::Refreshed(true) => "refreshed; drift".to_owned(),
            Self::Refreshed(false) => "refreshed; no drift".to_owned(),
            Self::RefreshSkipped => "not refreshed".to_owned(),
            Self::NotRead(age, _) => {
                format!("not read: the plan did not reach it; the record is {age} old")
            }
            Self::MarkedGone => "read again, because it was found gone".to_owned(),
            Self::OutcomeUnknown => {
                "read again, because the last apply could not tell what it did".to_owned()
            }
            Self::LockLeft(lock) => format!("read again, because {}", stopped_apply(lock)),
            _ => return None,
        })
    }

    fn write(
        &self,
        f: &mut fmt::Formatter<'_>,
        spelling: &Spelling,
        wording: Wording,
    ) -> fmt::Result {
        if wording.lacks_refresh_age
            && let Some(sentence) = self.without_age()
        {
            return f.write_str(&sentence);
        }

        let noun = wording.syntax.noun();
        let lifecycle = spelling.syntax.word(Term::Lifecycle);
        let spelt =
            |nodes: &[Address]| joined(&Vec::from_iter(nodes.iter().map(|it| spelling.of(it))));
        match self {
            Self::New => f.write_str("not in the state: a new resource"),
            Self::NotInSpecification => write!(f, "not in the {noun}"),
            Self::Undeclared(cause) => f.write_str(cause),
            Self::OutputChanges(output) => write!(f, "it reads {output}"),
            Self::InputsUnknown(nodes) if nodes.is_empty() => f.write_str(INPUTS_UNKNOWN),
            Self::Tainted => f.write_str("it is tainted, because its create did not finish"),
            Self::SpecificationChanged(was, now) => text_changed(f, noun, was, now),
            Self::InputsUnknown(nodes) if nodes.len() > Self::MAX_INPUTS => {
                let named = spelt(&nodes[..Self::MAX_INPUTS]);
                write!(f, "{INPUTS_UNKNOWN}: {named} and others")
            }
            Self::InputsUnknown(nodes) => write!(f, "{INPUTS_UNKNOWN}: {}", spelt(nodes)),
            Self::ChangesPending(nodes) => write!(f, "{CHANGES_PENDING} {}", spelt(nodes)),
            Self::Triggered(by) => {
                write!(f, "replaced because {} changed ({lifecycle})", joined(by))
            }
            Self::NoLongerIgnored(keys) => write!(f, "no longer ignored: {}", joined(keys)),
            Self::DestroyCommandsChanged => {
                f.write_str("it has gained or lost provisioners with when = destroy")
            }
            Self::NewlyIgnored => f.write_str("ignore_changes names more keys"),
            Self::NewlySensitive => f.write_str("some of its values have become sensitive"),
            Self::Moved(from) => write!(f, "moved from {}", spelling.of(from)),
            Self::Full => f.write_str("planned because of -full"),
            Self::DriftIn(names) => write!(f, "changed outside pravo: {}", joined(names)),
            Self::ReplacementRequested => f.write_str("replacement requested with -replace"),
            Self::Imported(id) => f.write_str(&imported_as(id)),
            Self::LastApplyUnfinished => f.write_str("the last apply did not finish"),
            Self::AppliedOtherwise => {
                f.write_str("the last apply left the object otherwise than it was planned")
            }
            Self::ProviderVersion(now, was) => {
                write!(f, "the provider is {now}, the record was written by {was}")
            }
            Self::InstanceChanged(was, now) => changed(f, "provider instance", was, now),
            Self::SchemaVersion(was, now) => changed(f, "schema version", was, now),
            Self::TypeChanged(was, now) => changed(f, "type", was, now),
            Self::SourceChanged(was, now) => changed(f, "provider", was, now),
            Self::DependenciesChanged => f.write_str("its dependencies changed"),
            Self::LifecycleChanged(was, now) => {
                write!(f, "{lifecycle} changed ({})", was.changes(*now).join(", "))
            }
            Self::TriggersDiffer => f.write_str("a value of replace_triggered_by changed"),
            Self::Deposed => f.write_str("an object that was replaced is not destroyed yet"),
            Self::DriftEarlier(since) => write!(f, "a read found drift earlier (since {since})"),
            Self::Drift => {
                f.write_str("refresh found the real state differs from the state (drift)")
            }
            Self::DataDiffers => f.write_str("the data source answered differently"),
            Self::ProviderPlansChange => f.write_str(PROVIDER_PLANS_CHANGE),
            Self::MarkedGone => f.write_str(MARKED_GONE),
            Self::LockLeft(lock) => write!(
                f,
                "{}; its real state is read again whatever the refresh age",
                stopped_apply(lock)
            ),
            Self::ProviderConfigChanged => {
                f.write_str("the non-sensitive configuration of its provider changed")
            }
            Self::FilesChanged => {
                f.write_str("a file that its configuration names may have changed")
            }
            Self::MatchesTfstate => {
                f.write_str("not refreshed: its configuration matches Terraform's state")
            }
            Self::ReadForConversion => f.write_str("refreshed because it is converted"),
            Self::OutcomeUnknown => f.write_str(OUTCOME_UNKNOWN),
            Self::ProviderWaits(key) => write!(
                f,
                "not read: the configuration of its provider {} is known only after apply",
                spelling.provider(key)
            ),
            Self::Held => f.write_str("left as it is: only an apply decides whether it is wanted"),
            Self::LeftOut if spelling.syntax.has_blocks() => {
                f.write_str("not planned: left out by -target or -exclude")
            }
            Self::LeftOut => f.write_str("not planned: left out by -only or -except"),
            Self::RefreshAll => f.write_str("refreshed because of -refresh=all"),
            Self::RefreshSkipped => {
                f.write_str("refresh skipped: the record is within its refresh age")
            }
            Self::Refreshed(drift) => write!(
                f,
                "refreshed because the record is older than its refresh age; {}",
                if *drift { "drift" } else { "no drift" }
            ),
            Self::Normalised(attribute) => normalised(f, attribute),
            Self::RequiresReplace(paths) => write!(
                f,
                "the provider cannot change {} in place; replacement required",
                joined(paths)
            ),
            Self::Skipped => f.write_str("skipped: nothing the provider saw has changed"),
            Self::NotRead(age, limit) => not_read(f, age, limit),
            Self::SameArguments => f.write_str(
                "not read: its answer depends only on its arguments, which are as recorded",
            ),
        }
    }
}

/// Describes an import, without the id if that is a secret.
pub(crate) fn imported_as(id: &str) -> String {
    match id {
        "" => "imported".to_owned(),
        id => format!("imported as {id:?}"),
    }
}

fn text_changed(f: &mut fmt::Formatter<'_>, noun: &str, was: &str, now: &str) -> fmt::Result {
    let (was, now) = (short(was), short(now));
    write!(
        f,
        "the {noun} changed since the last apply (hash {was} -> {now})"
    )
}

fn not_read(f: &mut fmt::Formatter<'_>, age: &str, limit: &str) -> fmt::Result {
    write!(
        f,
        "not read: the plan did not reach it; the record is {age} old, its refresh age is {limit}"
    )
}

fn changed<T: fmt::Display>(f: &mut fmt::Formatter<'_>, what: &str, was: T, now: T) -> fmt::Result {
    write!(f, "the {what} changed ({was} -> {now})")
}

fn stopped_apply([txn, who, host]: &[String; 3]) -> String {
    format!("an apply (txn {txn}, {who} on host {host}) stopped while this node was locked")
}

fn normalised(
    f: &mut fmt::Formatter<'_>,
    (path, configured, stored): &(Path, String, String),
) -> fmt::Result {
    write!(
        f,
        "the provider normalises {path}: it stored {stored} for the configured {configured}"
    )
}

fn joined<T: fmt::Display>(items: &[T]) -> String {
    let texts: Vec<String> = items.iter().map(T::to_string).collect();
    texts.join(", ")
}
