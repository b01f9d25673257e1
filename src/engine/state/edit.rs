//! Edits records by hand. Each edit first checks the caller's role.

use super::{RecordedResource, StateFile, no_record};
use crate::context::{Context, ContextGuard, StateEdit};
use crate::error::Error;
use crate::kind::folder::link::records_for_file;
use crate::project::Project;
use pravo_actors::plugins::Source;
use pravo_model::record::MoveBatch;
use pravo_model::terraform::{full_source, legacy_name};
use pravo_model::{Address, Mode, Record, Spelling};
use pravo_store::{Records, State, Versioned};
use std::collections::{BTreeSet, HashMap};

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
    /// True if the records were read from the stored state, and not from a copy in memory.
    are_stored: bool,
    context: ContextGuard,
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
        let context = &*self.context;
        context.edit(StateEdit::Remove, |edited| {
            let mut records = self.records.clone();
            if !self.are_stored {
                for it in &mut records {
                    *it = record(context, &edited.state, &it.addr)?;
                }
            }
            let locker = edited.locker()?;
            edited.with_backup(&[], &records, || {
                context.wait(locker.remove_records(&records))
            })?;

            let spelling = context.spelling();
            for record in records.iter().filter(|it| !it.extras.deposed.is_empty()) {
                context.warn(&format!(
                    "{} also had a deposed object, which no apply will destroy now",
                    spelling.of(&record.addr)
                ));
            }
            Ok(())
        })
    }
}

impl StateEditor {
    /// Finds the records to remove, as `pravo state rm` does before it asks.
    ///
    /// # Errors
    /// Fails if an address has no record, or if only an admin may remove records.
    pub fn prepare_removal(&self, addresses: &[Address]) -> Result<Removal, Error> {
        let context = Context::begin(&self.project);
        let edited = context.open_for_edit(StateEdit::Remove)?;
        let (are_stored, state) = (edited.is_stored(), edited.state);

        // A state that can't be read as a whole may need this very edit.
        let all = context.wait(state.records()).unwrap_or_default();
        for path in addresses {
            refuse_planned_moves(&context, &all, path)?;
        }

        let wanted = BTreeSet::from_iter(context.kind.records_in(&context, &state, addresses));
        let records = wanted
            .iter()
            .map(|address| record(&context, &state, address))
            .collect::<Result<_, _>>()?;
        Ok(Removal {
            records,
            are_stored,
            context,
        })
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
        context.edit(StateEdit::Move, |edited| {
            let moves = prepare_moves(context, &edited.state, from, to)?;
            context.wait(edited.locker()?.move_records(&moves))?;
            Ok(addresses_of(moves))
        })
    }

    /// Like [`StateEditor::move_records`], from a Terraform folder's state into a state file, as
    /// `-state-out` does. The file is written first, so a failure leaves the records in both.
    ///
    /// # Errors
    /// Fails if a new address is taken in the file, or if pravo has applied beside it.
    pub fn move_records_out(
        &self,
        from: &Address,
        to: &Address,
        file: &str,
        dry_run: bool,
    ) -> Result<Vec<(Address, Address)>, Error> {
        let context = &Context::begin(&self.project);
        self.project.refuse_clear_copy("-state-out")?;
        let other = self
            .project
            .with_options(|options| options.state_file = Some(file.to_owned()));
        let other = &Context::begin(&other);

        let prepare = |source: &State| {
            let target = StateFile::open(other)?.ok_or_else(|| {
                format!("-state-out {file}: pravo has applied beside it; name a pulled copy")
            })?;
            let moves = moves_below(context, &context.wait(source.records())?, from, to)?;
            refuse_taken(
                &other.wait(target.state.records())?,
                &moves,
                &other.spelling(),
            )?;
            Ok::<_, Error>((target, moves))
        };
        if dry_run {
            let (_, moves) = prepare(&context.open_for_edit(StateEdit::Move)?.state)?;
            return Ok(addresses_of(moves));
        }

        context.edit(StateEdit::Move, |edited| {
            let (mut target, moves) = prepare(&edited.state)?;
            let locker = edited.locker()?;

            let renames = MoveBatch::confirmed(addresses_of(moves.clone()));
            let leaving = moves.iter().map(|(it, _)| &it.value);
            for record in &records_for_file(context, &edited.state, leaving) {
                other.wait(target.state.put_record(&renames.apply(record), None))?;
            }
            target.spell_like(&edited.state);
            if !edited.is_trial() {
                target.write(other)?;
            }
            if edited.state.is_sealed() {
                context.warn_once(format!("{file} is not encrypted"));
            }

            let records = Vec::from_iter(moves.iter().map(|(it, _)| it.clone()));
            context.wait(locker.remove_records(&records))?;
            Ok(addresses_of(moves))
        })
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
        let context = &Context::begin(&self.project);
        let state = context.open_for_edit(StateEdit::Move)?.state;
        prepare_moves(context, &state, from, to).map(addresses_of)
    }

    /// Marks a record as tainted, so that the next apply replaces its object.
    ///
    /// # Errors
    /// Fails if the record is missing, locked, or that of a data source.
    pub fn taint(&self, address: &Address) -> Result<(), Error> {
        let context = &Context::begin(&self.project);
        context.edit(StateEdit::Taint, |edited| {
            let stored = record(context, &edited.state, address)?;
            if stored.mode == Mode::Data {
                return Err(Error::failed(format!(
                    "{} is a data source, and has no object to replace",
                    context.spelling().of(address)
                )));
            }
            context.wait(edited.locker()?.taint(stored))
        })
    }

    /// Takes the tainted mark off a record, so that its object is no longer replaced.
    ///
    /// # Errors
    /// Fails if the record is missing, locked or not tainted.
    pub fn untaint(&self, address: &Address) -> Result<(), Error> {
        let context = &Context::begin(&self.project);
        context.edit(StateEdit::Untaint, |edited| {
            let stored = record(context, &edited.state, address)?;
            if !stored.tainted {
                let spelling = context.spelling();
                return Err(Error::failed(format!(
                    "{} is not tainted; {} says why a plan changes it",
                    spelling.of(address),
                    context.command(&format!("why {}", spelling.argument(address)))
                )));
            }
            context.wait(edited.locker()?.untaint(stored))
        })
    }

    /// Gives all records of one provider source another one.
    ///
    /// # Errors
    /// Fails if no record has that provider.
    pub fn replace_provider(&self, from: &str, to: &str) -> Result<ProviderReplacement, Error> {
        let context = &Context::begin(&self.project);
        let from = match legacy_name(from) {
            Some(_) => full_source(from),
            None => Source::parse(from)?.to_string(),
        };
        let to = Source::parse(to)?.to_string();
        if from == to {
            return Err(Error::failed(format!(
                "both sources are {to}; name the old one and the new one"
            )));
        }

        let records = context.edit(StateEdit::ReplaceProvider, |edited| {
            let chosen = records_of_provider(&context.wait(edited.state.records())?, &from)?;
            warn_of_other_declarations(context, &chosen, &to);
            context.wait(edited.locker()?.replace_provider(&chosen, &to))?;
            Ok(chosen.into_iter().map(|it| it.value.addr).collect())
        })?;
        Ok(ProviderReplacement { from, to, records })
    }
}

fn records_of_provider(records: &Records, source: &str) -> Result<Vec<Versioned<Record>>, Error> {
    let chosen = records.values().filter(|it| it.origin.provider == source);
    let chosen = Vec::from_iter(chosen.map(|it| it.as_ref().clone()));
    if !chosen.is_empty() {
        return Ok(chosen);
    }

    let mut text = format!("the state has no record of the provider {source}");
    if !records.is_empty() {
        let sources = records.values().map(|it| it.origin.provider.as_str());
        let known = Vec::from_iter(BTreeSet::from_iter(sources)).join(", ");
        text.push_str(&format!("; it has records of {known}"));
    }
    Err(Error::failed(text))
}

/// A record and its new address.
type Move = (Versioned<Record>, Address);

/// Returns the moves within one state, after checking their new addresses.
fn prepare_moves(
    context: &Context,
    state: &State,
    from: &Address,
    to: &Address,
) -> Result<Vec<Move>, Error> {
    let records = context.wait(state.records())?;
    let moves = moves_below(context, &records, from, to)?;
    refuse_taken(&records, &moves, &context.spelling())?;

    // A pulled file may be that of any root.
    if context.options.state_file.is_none() {
        check_declared(context, &moves)?;
    }
    Ok(moves)
}

/// Returns the records at and below a path, each with its new address.
fn moves_below(
    context: &Context,
    records: &Records,
    from: &Address,
    to: &Address,
) -> Result<Vec<Move>, Error> {
    refuse_planned_moves(context, records, from)?;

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
        return Err(no_record(from, &context.spelling()));
    }
    Ok(moves)
}

/// Fails if a plan has moved a record out of a path or into it, and no apply has confirmed that. An
/// edit of the path would take other records than its user means.
fn refuse_planned_moves(context: &Context, records: &Records, path: &Address) -> Result<(), Error> {
    for record in records.values().filter(|it| it.addr != *path) {
        if let Some(home) = record.extras.moved_from.first()
            && home.is_in(path.as_str()) != record.addr.is_in(path.as_str())
            && !records.contains_key(home)
        {
            let spelling = context.spelling();
            return Err(Error::failed(format!(
                "a plan that is not applied has moved {} to {}; apply it, or take the move back \
                 with {} in a checkout without it",
                spelling.of(home),
                spelling.of(&record.addr),
                context.command(if context.is_folder() {
                    "apply"
                } else {
                    "plan -out FILE"
                })
            )));
        }
    }
    Ok(())
}

fn refuse_taken(records: &Records, moves: &[Move], spelling: &Spelling) -> Result<(), Error> {
    if let Some((_, taken)) = moves.iter().find(|(_, to)| records.contains_key(to)) {
        return Err(Error::failed(format!(
            "the state has a record of {} already; choose another address, or forget that \
             record first with {}",
            spelling.of(taken),
            spelling
                .command_hints
                .quote(&format!("state rm {}", spelling.argument(taken)))
        )));
    }
    Ok(())
}

fn addresses_of(moves: Vec<Move>) -> Vec<(Address, Address)> {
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
        return Err(no_record(address, &context.spelling()));
    }

    let spelling = context.spelling();
    Err(Error::failed(format!(
        "{} has no record of its own; these records are inside it: {}; name each",
        spelling.path(address.as_str()),
        spelling.few(below, MAX_NAMED)
    )))
}

/// Checks that the specification declares the same types at the new addresses, as far as it loads.
/// Otherwise the next plan would destroy the objects.
fn check_declared(context: &Context, moves: &[Move]) -> Result<(), Error> {
    let spelling = context.spelling();
    let noun = spelling.syntax.noun();

    let addresses = moves.iter().map(|(_, to)| to);
    let Ok(declared) = context.kind.declared_nodes(context) else {
        context.warn_once(format!(
            "the {noun} has errors, so it is unknown whether it declares {}",
            spelling.few(addresses, MAX_NAMED)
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
                "{} is a {wanted} of type {} in the {noun}, and {} is a {found} of type {}",
                spelling.of(to),
                node.resource_type.type_name,
                spelling.of(&record.addr),
                record.origin.type_name
            )));
        }
    }
    let missing: Vec<&Address> = addresses.filter(|to| !nodes.contains_key(to)).collect();
    if !missing.is_empty() {
        let them = if missing.len() == 1 { "it" } else { "them" };
        context.warn_once(format!(
            "the {noun} does not declare {}: declare {them} there before the next apply, \
             which destroys {them} otherwise",
            spelling.few(missing, MAX_NAMED)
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
        let spelling = context.spelling();
        context.warn_once(format!(
            "the {} declares {} with another provider than {to}; change the source there and run \
             {}",
            spelling.syntax.noun(),
            spelling.few(others, MAX_NAMED),
            context.command("init")
        ));
    }
}
