//! Evaluates the configurations of nodes, providers and outputs, and fills in known values.

mod answer;

use super::secrets::{Scope, Secrecy};
use super::{Specification, secret};
use crate::cue::body::{Body, Open};
use crate::cue::config::{Subject, convert};
use crate::cue::extract::{Extract, Met};
use crate::cue::fill::Filling;
use crate::cue::lifecycle::{self, IMPORT};
use crate::cue::view::View;
use crate::{Mode, OutputValue, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_model::{Address, Block, Data, Entries, Name, Schema, sensitive};
use rustc_hash::FxHashMap;
use std::collections::hash_map::Entry;
use std::sync::Arc;

/// The schemas of the types that were seen, by mode, source and type.
pub(super) type Schemas = FxHashMap<(Mode, Name, Name), Arc<Block>>;

/// The number of bodies that are cached for a later fill.
const KEPT_BODIES: usize = 1024;

impl Specification {
    /// Returns the configuration of a node or ephemeral value, using the answers of all other nodes
    /// but not its own. Attributes and blocks that are not written are null or empty, and those
    /// that read unknown values are unknown.
    ///
    /// # Errors
    /// Fails if a value does not match the schema, is missing or is not concrete.
    pub fn evaluate_config(
        &mut self,
        address: &Address,
        schema: &Schema,
    ) -> Result<Data, SpecErrors> {
        let number = self.number(address)?;
        self.carry_to_node(number)?;
        if let Some(node) = self.called_node(address) {
            return self.calls.config(node, address);
        }

        self.learn(number, schema);
        if let Some(node) = self.nodes.get(number) {
            let path = &self.links[number].path;
            lifecycle::check(&mut self.view, path, node, &schema.block)?;
        }
        let body = match self.bodies.remove(&number) {
            Some(body) if self.has_current_bodies => body,
            _ => self.body_of(number)?,
        };
        let subject = Subject {
            name: address.as_str(),
            position: self.position(number),
            copy: self.links[number].copy,
            has_answer: !self.is_call(number),
        };
        let data = convert(&subject, &schema.block, &body);
        self.links[number].has_open_constraints = answer::has_open_constraints(&body);
        self.keep(number, body);
        self.check_state_is_unset(number)?;
        if number < self.nodes.len() {
            self.check_recorded_attributes(number, &schema.block)?;
        }
        data.map_err(|errors| {
            let path = self.links[number].path.clone();
            self.mask_errors(Scope::Node(number), &path, errors)
        })
    }

    /// Keeps what [`Self::evaluate_config`] works out from now on, for a second pass over the
    /// nodes. The first value that is filled ends that.
    pub fn expect_second_pass(&mut self) {
        self.bodies.clear();
        self.has_current_bodies = true;
    }

    /// Returns the configuration of a provider instance, like [`Self::evaluate_config`] for a node.
    ///
    /// # Errors
    /// See [`Self::evaluate_config`].
    pub fn provider_config(&mut self, key: &str, schema: &Schema) -> Result<Data, SpecErrors> {
        let number = self.providers.iter().position(|p| p.key == key);
        let number =
            number.ok_or_else(|| SpecErrors::one(format!("no provider is named {key}")))?;
        self.carry_to_provider(number)?;
        if let Some(provider) = self.calls.provider(key) {
            return self
                .calls
                .provider_config(provider, &self.providers[number].address);
        }

        let path = self.provider_paths[number].clone();
        let body = self.extract(&path, None, |e, path, v| e.body(path, v))?;
        let provider = &self.providers[number];
        let subject = Subject {
            name: provider.address.as_str(),
            position: provider.position.as_ref(),
            copy: false,
            has_answer: false,
        };
        convert(&subject, &schema.block, &body)
            .map_err(|errors| self.mask_errors(Scope::Data, &path, errors))
    }

    /// Returns the value of an output, with unknown parts where it reads what is not known yet.
    ///
    /// # Errors
    /// Fails if it is not concrete for another reason, or if it is sensitive without being marked
    /// so.
    pub fn output(&mut self, name: &str) -> Result<OutputValue, SpecErrors> {
        let number = self.outputs.iter().position(|o| o.address.as_str() == name);
        let number = number.ok_or_else(|| SpecErrors::one(format!("no output is named {name}")))?;
        self.carry_to_output(number)?;
        let mut path = self.output_paths[number].clone();
        path.push(self.view.ev.string_label("value"));
        let body = self.extract(&path, None, |e, path, v| e.value_at(path, v));
        self.check_output(number, &path, body.as_ref().is_ok_and(Body::is_concrete))?;
        let sensitive = self.is_sensitive_output(number, &path)?;
        let body = body?;
        let output = &self.outputs[number];
        let mut errors = SpecErrors::default();
        let value = plain(&body, &format!("{name}.value"), &mut errors);
        for error in &mut errors.0 {
            if error.detail.is_empty()
                && let Some(position) = &output.position
            {
                error.add_position(position.clone());
            }
        }
        errors
            .into_result()
            .map_err(|errors| self.mask_errors(Scope::Data, &path, errors))?;
        Ok(OutputValue {
            value,
            sensitive,
            kind: None,
        })
    }

    /// Returns the values of a node's `replace_triggered_by`, in the order of
    /// [`crate::Lifecycle::triggers`]. They may be unknown. An entry that is or contains nodes
    /// gives `None`.
    ///
    /// # Errors
    /// Fails if one is not concrete for another reason.
    pub fn triggers(&mut self, address: &Address) -> Result<Vec<Option<Data>>, SpecErrors> {
        let number = self.number(address)?;
        self.carry_to_node(number)?;
        let names = self.nodes[number].extras.lifecycle.triggers.clone();
        let list = lifecycle::triggers_path(&mut self.view, &self.links[number].path);
        let mut errors = SpecErrors::default();
        let mut values = Vec::new();
        for (index, name) in names.iter().enumerate() {
            if self.nodes.iter().any(|node| node.address.is_in(name)) {
                values.push(None);
                continue;
            }
            let mut path = list.clone();
            path.push(Label::index_of(index));
            errors.append(self.check_recorded_value(&path).err().unwrap_or_default());
            let body = self.extract(&path, Some(number), |e, path, v| e.value_at(path, v))?;
            let at = format!("{address}.$lifecycle.{}[{index}]", lifecycle::TRIGGERS);
            values.push(Some(plain(&body, &at, &mut errors)));
        }
        errors.into_result().map(|()| values)
    }

    /// Returns the `$import` of a node: an ID or an identity, which may be unknown.
    ///
    /// # Errors
    /// Fails if it is neither a string nor a struct, or is not concrete for another reason.
    pub fn import(&mut self, address: &Address) -> Result<Data, SpecErrors> {
        let number = self.number(address)?;
        let mut path = self.links[number].path.clone();
        path.push(self.view.ev.string_label(IMPORT));
        self.check_recorded_value(&path)?;
        let body = self.extract(&path, Some(number), |e, path, v| e.value_at(path, v))?;
        let position = self.view.vertex(&path).and_then(|v| self.view.position(v));
        let at = format!("{address}.{IMPORT}");
        let mut errors = SpecErrors::default();
        let what = match plain(&body, &at, &mut errors) {
            _ if !errors.0.is_empty() => "the ID of the object is not concrete",
            Data::Unknown => return Ok(Data::Unknown),
            Data::String(id) if !id.trim().is_empty() => return Ok(Data::String(id)),
            Data::String(_) => "the ID of the object is empty",
            Data::Null => "the ID of the object is not concrete",
            Data::Map(identity) if !identity.is_empty() => return Ok(Data::Map(identity)),
            _ => "want the ID of the object as a string, or the attributes of its identity",
        };
        Err(SpecErrors::at(format!("{at}: {what}"), position.as_ref()))
    }

    /// Returns the attributes of a node that the specification sets, by name.
    ///
    /// # Errors
    /// Fails if a value can't be evaluated.
    pub fn attributes_of(&mut self, address: &Address) -> Result<Vec<String>, SpecErrors> {
        let number = self.number(address)?;
        let Body::Struct(entries) = self.body_of(number)? else {
            return Ok(Vec::new());
        };
        let set = entries.into_iter().filter(|entry| {
            let open = matches!(entry.body, None | Some(Body::Open(Open::Nothing)));
            !open && !entry.label.starts_with('$')
        });
        Ok(set.map(|entry| entry.label).collect())
    }

    /// Fills in the known values of a node or ephemeral value, replacing any earlier ones. Values
    /// that the specification writes are kept.
    ///
    /// # Errors
    /// Fails if the values violate a constraint of the specification.
    pub fn fill(
        &mut self,
        address: &Address,
        schema: &Schema,
        data: &Data,
    ) -> Result<(), SpecErrors> {
        let number = self.number(address)?;
        if *data != Data::Unknown {
            self.carry_to_node(number)?;
        }
        self.calls.note_change(number);
        if let Some(node) = self.called_node(address) {
            return self.calls.fill(node, &schema.block, data);
        }

        self.learn(number, schema);
        let filling = match (data, self.bodies.remove(&number)) {
            // Nothing is evaluated here, so that removing many values costs only one evaluation.
            (Data::Unknown, _) => Filling::Unknown,
            (_, Some(body)) => self.filling(number, &schema.block, &body, data),
            (_, None) => {
                let body = self.body_of(number)?;
                self.filling(number, &schema.block, &body, data)
            }
        };
        let path = self.links[number].path.clone();
        if self.view.keeps_states {
            self.secrets
                .note_declared(&path, sensitive(&schema.block, data));
        }
        let is_constrained = self.is_constrained(&path, &filling);
        self.has_current_bodies &= !self.view.answer(&path, filling);
        if is_constrained {
            self.view.current(&path)?;
        }
        Ok(())
    }

    /// Removes the values that were filled in for a node.
    pub(super) fn empty(&mut self, address: &Address) {
        if let Some(node) = self.called_node(address) {
            self.calls.forget(node);
        }
        if let Some(number) = self.numbers.get(address) {
            self.calls.note_change(*number);
            let path = &self.links[*number].path;
            self.has_current_bodies &= !self.view.answer(path, Filling::Unknown);
        }
    }

    /// Returns the number of a node or ephemeral value.
    pub(super) fn number(&self, address: &Address) -> Result<usize, SpecErrors> {
        let ephemeral = || {
            let index = self.ephemerals.iter().position(|t| t.address == *address)?;
            Some(self.nodes.len() + index)
        };
        let number = self.numbers.get(address).copied().or_else(ephemeral);
        number.ok_or_else(|| SpecErrors::one(format!("{address} is not declared")))
    }

    fn keep(&mut self, number: usize, body: Body) {
        if self.bodies.len() >= KEPT_BODIES && !self.has_current_bodies {
            self.bodies.clear();
        }
        self.bodies.insert(number, body);
    }

    /// Returns the body of a node without the values filled at its own address.
    fn body_of(&mut self, number: usize) -> Result<Body, SpecErrors> {
        let path = self.links[number].path.clone();
        let body = self.extract(&path, Some(number), |e, path, v| e.body(path, v));
        // The type of an answer may be a struct or list, which is no answer yet.
        let is_call = self.is_call(number);
        body.map(|body| match body {
            Body::Struct(mut entries) if is_call => {
                entries.retain(|entry| entry.label != "result");
                Body::Struct(entries)
            }
            body => body,
        })
    }

    /// Takes the value at a path out of the evaluator. `this` is the node that the path is in.
    ///
    /// CUE can depend on the order of evaluation where a value is not concrete. So before that is
    /// reported, the whole package is evaluated from the start, in the order of its text.
    pub(super) fn extract<T>(
        &mut self,
        path: &[Label],
        this: Option<usize>,
        take: impl Fn(&mut Extract<'_>, &[Label], VId) -> Result<T, SpecErrors> + Copy,
    ) -> Result<T, SpecErrors> {
        self.check_unambiguous(path)?;
        let (mut body, met) = self.extract_once(path, this, take);
        if !self.view.ev.is_fresh() && (body.is_err() || met.failure) {
            self.view.ev.evaluate_from_start();
            body = self.extract_once(path, this, take).0;
        }

        let node = this.filter(|node| self.links[*node].path == path);
        body.map_err(|errors| self.mask_errors(node.map_or(Scope::Data, Scope::Node), path, errors))
    }

    fn extract_once<T>(
        &mut self,
        path: &[Label],
        this: Option<usize>,
        take: impl Fn(&mut Extract<'_>, &[Label], VId) -> Result<T, SpecErrors> + Copy,
    ) -> (Result<T, SpecErrors>, Met) {
        let v = match self.view.current(path) {
            Ok(v) => v,
            Err(errors) => return (Err(errors), Met::default()),
        };
        let is_node = this.is_some_and(|node| self.links[node].path == path);
        let mut extract_at = |view: &mut View, v: VId| {
            let mut extract = Extract::new(view, &mut self.graph, this);
            (take(&mut extract, path, v), extract.met)
        };
        if !is_node || !self.view.is_answered(path) {
            let (body, met) = extract_at(&mut self.view, v);
            if !is_node || !met.own_answer {
                return (body, met);
            }
        }
        // A configuration never contains the answer of its own node, nor waits for it.
        let node = self.view.ev.address(path);
        let config = self.view.ev.evaluate_config(v, node);
        let extracted = match self.view.check_fields(config) {
            Ok(()) => extract_at(&mut self.view, config),
            Err(errors) => (Err(errors), Met::default()),
        };
        self.view.ev.drop_config(config);
        extracted
    }

    /// Returns true if the specification constrains a filled attribute, so that the value may
    /// conflict with it.
    fn is_constrained(&mut self, path: &[Label], filling: &Filling) -> bool {
        let Filling::Struct(fields) = filling else {
            return false;
        };
        let Some(v) = self.view.vertex(path) else {
            return true;
        };
        fields.iter().any(|(name, _)| {
            let label = self.view.ev.string_label(name);
            let mut named = self
                .view
                .ev
                .arcs(v)
                .iter()
                .filter(|arc| self.view.ev.label(**arc) == label);
            named.any(|arc| self.view.position(*arc).is_some())
        })
    }

    /// Sets the schema of a node, which says what is sensitive. [`Self::evaluate_config`] and
    /// [`Self::fill`] do that too.
    pub fn know(&mut self, address: &Address, schema: &Schema) {
        if let Some(number) = self.numbers.get(address) {
            self.learn(*number, schema);
        }
    }

    fn learn(&mut self, number: usize, schema: &Schema) {
        if number >= self.nodes.len() {
            return;
        }
        let key = self.type_of(number);
        if let Entry::Vacant(entry) = self.schemas.entry(key) {
            entry.insert(Arc::new(schema.block.clone()));
            if secret::reads_sensitive(&schema.block, &[]) {
                self.secrets.note_sensitive_type();
            }
        }
    }

    pub(super) fn type_of(&self, number: usize) -> (Mode, Name, Name) {
        let node = &self.nodes[number];
        (
            node.mode,
            node.resource_type.source.clone(),
            node.resource_type.type_name.clone(),
        )
    }

    /// Returns the schema of a node, if it is known.
    pub(super) fn block_of(&self, number: usize) -> Option<Arc<Block>> {
        self.schemas.get(&self.type_of(number)).cloned()
    }

    /// Checks that an output which reads a sensitive value is marked sensitive, and that it reads
    /// no write-only value.
    fn check_output(
        &mut self,
        number: usize,
        path: &[Label],
        is_concrete: bool,
    ) -> Result<(), SpecErrors> {
        self.check_recorded_value(path)?;
        let mut hits = self.graph.sources(path, &mut self.view);
        hits.retain(|it| it.node < self.nodes.len());

        for hit in hits {
            let Some(block) = self.block_of(hit.node) else {
                continue;
            };
            let labels = self.view.attribute_names(&hit);
            let names: Vec<&str> = labels.iter().map(String::as_str).collect();

            // A loop without elements refers to all that its body names, although no value flows.
            // While a part of the value is open, only those references can tell.
            let needs_mark = !self.outputs[number].sensitive
                && secret::reads_sensitive(&block, &names)
                && !(is_concrete
                    && self
                        .secret_parts(Secrecy::Sensitive, Scope::Data, path)
                        .is_empty());

            let output = &self.outputs[number];
            let (name, read) = (&output.address, self.view.text(&self.path_of_hit(&hit)));
            if secret::reads_write_only(&block, &names) {
                return Err(SpecErrors::at(
                    format!("{name} reads {read}, which is write-only and never recorded"),
                    output.position.as_ref(),
                ));
            }
            if needs_mark {
                return Err(SpecErrors::at(
                    format!("{name} reads {read}, which is sensitive: set sensitive: true"),
                    output.position.as_ref(),
                ));
            }
        }
        Ok(())
    }
}

/// Converts a body to untyped data, for an output or an input of a module.
pub(super) fn plain(body: &Body, path: &str, errors: &mut SpecErrors) -> Data {
    let mut fail = |what: String| {
        errors.append(SpecErrors::one(format!("{path}: {what}")));
        Data::Null
    };
    match body {
        Body::Null | Body::Open(Open::Null) => Data::Null,
        Body::Bool(value) => Data::Bool(*value),
        Body::Number(value) => Data::Number(value.clone()),
        Body::String(value) => Data::String(value.clone()),
        Body::List(items) => {
            let items = items.iter().enumerate();
            let item = |(i, item): (usize, &crate::cue::body::Item)| {
                plain(&item.body, &format!("{path}[{i}]"), errors)
            };
            Data::List(items.map(item).collect())
        }
        Body::Struct(entries) => {
            let mut fields = Vec::with_capacity(entries.len());
            for entry in entries {
                let mut below = path.to_owned();
                let step = pravo_model::Step::Field(entry.label.clone());
                pravo_model::address::push_step(&mut below, &step);
                if let Some(body) = &entry.body {
                    fields.push((&entry.label, plain(body, &below, errors)));
                }
            }
            Data::Map(Entries::from_iter(fields))
        }
        Body::Open(Open::Node) => Data::Unknown,
        Body::Open(Open::Nothing) => fail("value is not concrete".into()),
        Body::Open(Open::Depends { on, tag }) => {
            let hint = if *tag { " (is a -t tag missing?)" } else { "" };
            fail(format!(
                "value depends on {on}, which is not concrete{hint}"
            ))
        }
        Body::Open(Open::Fails(inner)) => {
            errors.append(inner.clone());
            Data::Null
        }
        Body::Foreign(kind) => fail(format!("an output cannot be {kind}")),
        Body::Unfit { on, found } => fail(format!("only null fits, as {on} is a {found}")),
    }
}
