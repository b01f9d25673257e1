//! Edits records by hand. Policies do not see these edits, so they may restrict them to admins.

use super::{RecordedResource, no_record};
use crate::context::{Context, ContextGuard};
use crate::error::Error;
use crate::project::Project;
use crate::root::Access;
use pravo_actors::plugins::Source;
use pravo_state::diagnostic::{few, shell_word};
use pravo_state::policy::{Demand, Role};
use pravo_state::{Address, Mode, Record};
use pravo_store::recovery::{PutBack, Recovery};
use pravo_store::{Locker, State, Versioned, moves};
use std::collections::{BTreeSet, HashMap};
use std::path::Path;

/// The maximum number of addresses in a message.
const MAX_NAMED: usize = 10;

impl Project {
    /// Returns the handle for changing, copying and repairing the state by hand.
    pub fn edit_state(&self) -> StateEditor {
        StateEditor {
            project: self.clone(),
        }
    }
}

/// Changes, copies and repairs the state without a plan. It never touches an object.
#[derive(Clone, Debug)]
pub struct StateEditor {
    pub(crate) project: Project,
}

/// A removal of records that is prepared, so that the user can be asked.
pub struct Removal {
    records: Vec<Versioned<Record>>,
    context: ContextGuard,
}

/// The outcome for one record of a recovery file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recovered {
    /// The record was written.
    Written,
    /// The state had the record already.
    AlreadyThere,
    /// The record has changed since, so it was left alone.
    Superseded {
        /// The revision that it has now.
        revision: u64,
    },
}

/// The result of [`StateEditor::replace_provider`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ProviderReplacement {
    /// The old source, with its host.
    pub from: String,
    /// The new source, with its host.
    pub to: String,
    /// The records that were changed.
    pub records: Vec<Address>,
}

impl Removal {
    /// Returns the records that will be removed.
    pub fn records(&self) -> Vec<RecordedResource> {
        self.records
            .iter()
            .map(|it| RecordedResource(it.clone().into()))
            .collect()
    }

    /// Removes the records. Their objects stay.
    ///
    /// # Errors
    /// Fails if one of them is locked or has changed.
    pub fn run(self) -> Result<(), Error> {
        let locker = editor(&self.context)?;
        self.context.wait(locker.remove_records(&self.records))?;
        Ok(())
    }
}

impl StateEditor {
    /// Finds the records to remove, as `pravo state rm` does before it asks.
    ///
    /// # Errors
    /// Fails if an address has no record, or if only an admin may remove records.
    pub fn prepare_removal(&self, addresses: &[Address]) -> Result<Removal, Error> {
        let context = Context::begin(&self.project);
        prepare(&context, "state rm")?;
        let state = context.read_state()?;

        let wanted = BTreeSet::from_iter(context.kind.records_in(&context, &state, addresses));
        let records = wanted
            .iter()
            .map(|address| record(&context, &state, address))
            .collect::<Result<_, _>>()?;
        Ok(Removal { records, context })
    }

    /// Moves a record, or all records below a path. Returns each old address with its new one.
    ///
    /// # Errors
    /// Fails if a new address is taken, or is declared with another type.
    pub fn move_records(
        &self,
        from: &Address,
        to: &Address,
    ) -> Result<Vec<(Address, Address)>, Error> {
        let context = &Context::begin(&self.project);
        let moves = prepare_moves(context, from, to)?;
        context.wait(editor(context)?.move_records(&moves))?;
        Ok(addresses_of(moves))
    }

    /// Returns the result that [`StateEditor::move_records`] would have, and moves nothing.
    ///
    /// # Errors
    /// See [`StateEditor::move_records`].
    pub fn find_moves(
        &self,
        from: &Address,
        to: &Address,
    ) -> Result<Vec<(Address, Address)>, Error> {
        prepare_moves(&Context::begin(&self.project), from, to).map(addresses_of)
    }

    /// Writes the records of a recovery file to the state. Returns the result for each.
    ///
    /// # Errors
    /// Fails if the file belongs to another state.
    pub fn recover(&self, file: &Path) -> Result<Vec<(Address, Recovered)>, Error> {
        let context = &Context::begin(&self.project);
        let shown = file.display();
        let bytes = std::fs::read(context.root.join(file))
            .map_err(|error| format!("cannot read {shown}: {error}"))?;
        let recovery = context
            .unsealed(bytes)
            .and_then(|bytes| Recovery::parse(&bytes))
            .map_err(|problem| format!("{shown} {problem}"))?;
        let locker = context.writing_locker()?;
        if locker.state().lineage() != Some(recovery.lineage.as_str()) {
            return Err(Error::failed(format!(
                "{shown} was written for another state (lineage {}); run the command in the root whose \
             apply wrote it",
                recovery.lineage
            )));
        }

        let outcome = |result| match result {
            PutBack::Done => Recovered::Written,
            PutBack::Already => Recovered::AlreadyThere,
            PutBack::Moved { found } => Recovered::Superseded {
                revision: found.count,
            },
        };
        let results = context.wait(locker.recover(&recovery))?;
        Ok(results
            .into_iter()
            .map(|(address, it)| (address, outcome(it)))
            .collect())
    }

    /// Marks a record as tainted, so that the next apply replaces its object.
    ///
    /// # Errors
    /// Fails if the record is missing, locked, or that of a data source.
    pub fn taint(&self, address: &Address) -> Result<(), Error> {
        let context = &Context::begin(&self.project);
        prepare(context, "taint")?;

        let stored = record(context, &context.read_state()?, address)?;
        if stored.mode == Mode::Data {
            return Err(Error::failed(format!(
                "{address} is a data source, and has no object to replace"
            )));
        }
        context.wait(editor(context)?.taint(stored))
    }

    /// Takes the tainted mark off a record, so that its object is no longer replaced.
    ///
    /// # Errors
    /// Fails if the record is missing, locked or not tainted.
    pub fn untaint(&self, address: &Address) -> Result<(), Error> {
        let context = &Context::begin(&self.project);
        prepare(context, "untaint")?;

        let stored = record(context, &context.read_state()?, address)?;
        if !stored.tainted {
            return Err(Error::failed(format!(
                "{address} is not tainted; \"pravo why {}\" says why a plan changes it",
                shell_word(address.as_str())
            )));
        }
        context.wait(editor(context)?.untaint(stored))
    }

    /// Gives all records of one provider source another one.
    ///
    /// # Errors
    /// Fails if no record has that provider.
    pub fn replace_provider(&self, from: &str, to: &str) -> Result<ProviderReplacement, Error> {
        let context = &Context::begin(&self.project);
        prepare(context, "state replace-provider")?;
        let (from, to) = (
            Source::parse(from)?.to_string(),
            Source::parse(to)?.to_string(),
        );
        if from == to {
            return Err(Error::failed(format!(
                "both sources are {to}; name the old one and the new one"
            )));
        }
        let records = context.wait(context.read_state()?.records())?;
        let chosen = records
            .values()
            .filter(|stored| stored.origin.provider == from);
        let chosen: Vec<Versioned<Record>> = chosen.map(|stored| stored.as_ref().clone()).collect();
        if chosen.is_empty() {
            let sources = records
                .values()
                .map(|stored| stored.origin.provider.as_str());
            let mut text = format!("the state has no record of the provider {from}");
            if !records.is_empty() {
                let known = Vec::from_iter(BTreeSet::from_iter(sources)).join(", ");
                text.push_str(&format!("; it has records of {known}"));
            }
            return Err(Error::failed(text));
        }
        warn_of_other_declarations(context, &chosen, &to);
        let locker = editor(context)?;
        context.wait(locker.replace_provider(&chosen, &to))?;
        Ok(ProviderReplacement {
            from,
            to,
            records: chosen.into_iter().map(|it| it.value.addr).collect(),
        })
    }
}

/// Returns the records at and below a path, each with its new address.
fn prepare_moves(
    context: &Context,
    from: &Address,
    to: &Address,
) -> Result<Vec<(Versioned<Record>, Address)>, Error> {
    prepare(context, "state mv")?;
    let records = context.wait(context.read_state()?.records())?;

    let (old, new) = (from.steps(), to.steps());
    let mut moves = Vec::new();
    for stored in records.values() {
        if let Some(below) = stored.addr.steps().strip_prefix(&old[..]) {
            let address = Address::from_steps(&[&new[..], below].concat());
            let address = context.kind.moved_address(stored, from, address)?;
            moves.push((stored.as_ref().clone(), address));
        }
    }

    if moves.is_empty() {
        return Err(no_record(from));
    }
    if let Some((_, taken)) = moves.iter().find(|(_, to)| records.contains_key(to)) {
        return Err(Error::failed(format!(
            "the state has a record of {taken} already; choose another address, or forget that \
             record first with \"pravo state rm {}\"",
            shell_word(taken.as_str())
        )));
    }
    check_declared(context, &moves)?;
    Ok(moves)
}

fn addresses_of(moves: Vec<(Versioned<Record>, Address)>) -> Vec<(Address, Address)> {
    let pairs = moves
        .into_iter()
        .map(|(record, to)| (record.value.addr, to));
    pairs.collect()
}

/// Returns the record at an address, or a placeholder for a damaged one. If there are only records
/// below the address, the error names them.
fn record(context: &Context, state: &State, address: &Address) -> Result<Versioned<Record>, Error> {
    let read = async {
        match state.record(address).await {
            Err(error) if error.is_damage() => state.damaged_record(address).await,
            found => found,
        }
    };
    if let Some(found) = context.wait(read)? {
        return Ok(found);
    }
    let steps = address.steps();
    let records = context.wait(state.records())?;
    let mut below = records
        .keys()
        .filter(|other| other.steps().starts_with(&steps))
        .peekable();
    if below.peek().is_none() {
        return Err(no_record(address));
    }
    Err(Error::failed(format!(
        "{address} has no record of its own; these records are inside it: {}; name each",
        few(below, MAX_NAMED)
    )))
}

/// Checks that the specification declares the same types at the new addresses, as far as it loads.
/// Otherwise the next plan would destroy the objects.
fn check_declared(context: &Context, moves: &[(Versioned<Record>, Address)]) -> Result<(), Error> {
    let addresses = moves.iter().map(|(_, to)| to);
    let Ok(declared) = context.kind.declared_nodes(context) else {
        context.warn(&format!(
            "the specification has errors, so it is unknown whether it declares {}",
            few(addresses, MAX_NAMED)
        ));
        return Ok(());
    };
    let word = |mode| match mode {
        Mode::Managed => "resource",
        Mode::Data => "data source",
    };
    let nodes = declared.iter();
    let nodes: HashMap<&Address, _> = nodes.map(|node| (&node.address, node)).collect();
    for (record, to) in moves {
        if let Some(node) = nodes.get(to)
            && (node.mode, &node.resource_type.type_name) != (record.mode, &record.origin.type_name)
        {
            let (wanted, found) = (word(node.mode), word(record.mode));
            return Err(Error::failed(format!(
                "{to} is a {wanted} of type {} in the specification, and {} is a {found} of type {}",
                node.resource_type.type_name, record.addr, record.origin.type_name
            )));
        }
    }
    let missing: Vec<&Address> = addresses.filter(|to| !nodes.contains_key(to)).collect();
    if !missing.is_empty() {
        let them = if missing.len() == 1 { "it" } else { "them" };
        context.warn(&format!(
            "the specification does not declare {}: declare {them} there before the next apply, \
             which destroys {them} otherwise",
            few(missing, MAX_NAMED)
        ));
    }
    Ok(())
}

/// Warns of resources that the specification declares with yet another provider.
fn warn_of_other_declarations(context: &Context, records: &[Versioned<Record>], to: &str) {
    let Ok(specification) = context.cached_config() else {
        return;
    };
    let nodes = specification.nodes().iter();
    let sources: HashMap<&Address, _> = nodes
        .map(|node| (&node.address, &node.resource_type.source))
        .collect();
    let addresses = records.iter().map(|stored| &stored.addr);
    let others =
        addresses.filter(|address| sources.get(address).is_some_and(|source| **source != to));
    let others: Vec<&Address> = others.collect();
    if !others.is_empty() {
        context.warn(&format!(
            "the specification declares {} with another provider than {to}; change its import and \
             run \"pravo init\"",
            few(others, MAX_NAMED)
        ));
    }
}

/// Checks that the caller may edit records, and finishes the moves of a command that was killed.
pub(super) fn prepare(context: &Context, command: &str) -> Result<(), Error> {
    require_admin(context, command)?;
    let settings = context.settings()?;
    if settings.backend.is_some() {
        context.open_root(&settings, Access::Write, None)?;
    }

    // An edit may be meant to mend a state that can't be read as a whole.
    let records = context
        .wait(context.open(&settings.state)?.records())
        .unwrap_or_default();
    if let Some((record, _)) = moves::unfinished(&records).next() {
        context.warn(&format!(
            "a command was interrupted while it moved {}; cleaning up after it",
            record.addr
        ));
        context.wait(editor(context)?.finish_moves(&records))?;
    }
    Ok(())
}

/// Returns the locker for an edit that is about to be made.
pub(super) fn editor(context: &Context) -> Result<Locker, Error> {
    let settings = context.settings()?;
    let locker = context.writer(Context::existing(context.open(&settings.state)?)?)?;
    context.begin_changes(settings.backend.as_ref(), locker.state())?;
    Ok(locker)
}

/// Refuses a manual edit by a non-admin, if the policies restrict such edits.
pub(crate) fn require_admin(context: &Context, command: &str) -> Result<(), Error> {
    let (state, Some(seal)) = context.open_with_seal(&context.settings()?.state)? else {
        return Ok(());
    };
    let member = seal.acting_as(Role::Writer)?;
    if member.role == Role::Admin {
        return Ok(());
    }
    let Some(demand) = Demand::of_admin(&context.wait(state.policies())?) else {
        return Ok(());
    };
    let text = format!(
        "{command} needs the role admin while a policy asks for approvals ({}), and {} is a \
         writer; ask an admin, or make the change in the specification and store a plan",
        demand.by.join(", "),
        member.name
    );
    Err(Error::refused(text))
}
