//! A plugin: its types by name, and the calls of the protocol on plain data.

use super::plan::{Planned, fill_defaults, plan};
use super::{
    Action, DataSource, Ephemeral, Fault, Faults, Function, FunctionError, Object, Resource,
    Settings, Shape, Stop, stored, validate,
};
use pravo_model::{Data, ProviderSchema, Schema};
use std::collections::BTreeMap;

/// The private data of an object between its import and its next read, as released plugins
/// write it: a JSON object with the text `true` in base64.
const IMPORTED: &[u8] = br#"{".import_before_read":"dHJ1ZQ=="}"#;

struct Kind<T: ?Sized> {
    shape: Shape,
    behaviour: Box<T>,
}

type Kinds<T> = BTreeMap<&'static str, Kind<T>>;

/// The result of an apply.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Applied {
    /// The object afterwards; null after a delete, the prior one when nothing is known to have
    /// changed.
    pub state: Data,
    /// The errors and warnings.
    pub faults: Faults,
}

/// The result of a read or an import.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReadBack {
    /// The object; null when it is gone.
    pub state: Data,
    /// Bytes to hand back at the next call.
    pub private: Vec<u8>,
    /// The errors and warnings.
    pub faults: Faults,
}

/// A plugin: a name, a version and types.
pub struct Plugin {
    name: &'static str,
    version: &'static str,
    stop: Stop,
    settings: Option<Kind<dyn Settings>>,
    resources: Kinds<dyn Resource>,
    data_sources: Kinds<dyn DataSource>,
    ephemerals: Kinds<dyn Ephemeral>,
    actions: Kinds<dyn Action>,
    functions: BTreeMap<&'static str, Box<dyn Function>>,
}

impl Plugin {
    /// A plugin without types.
    pub fn new(name: &'static str, version: &'static str) -> Self {
        Self {
            name,
            version,
            stop: Stop::default(),
            settings: None,
            resources: BTreeMap::new(),
            data_sources: BTreeMap::new(),
            ephemerals: BTreeMap::new(),
            actions: BTreeMap::new(),
            functions: BTreeMap::new(),
        }
    }

    /// With a configuration of its own.
    pub fn settings(self, shape: Shape, settings: impl Settings + 'static) -> Self {
        let behaviour = Box::new(settings);
        Self {
            settings: Some(Kind { shape, behaviour }),
            ..self
        }
    }

    /// Sets the signal that cancels waiting calls.
    pub fn stopped_by(self, stop: Stop) -> Self {
        Self { stop, ..self }
    }

    /// With a managed resource.
    pub fn resource(
        mut self,
        name: &'static str,
        shape: Shape,
        resource: impl Resource + 'static,
    ) -> Self {
        let behaviour = Box::new(resource);
        self.resources.insert(name, Kind { shape, behaviour });
        self
    }

    /// With a data source.
    pub fn data_source(
        mut self,
        name: &'static str,
        shape: Shape,
        source: impl DataSource + 'static,
    ) -> Self {
        let behaviour = Box::new(source);
        self.data_sources.insert(name, Kind { shape, behaviour });
        self
    }

    /// With an ephemeral resource.
    pub fn ephemeral(
        mut self,
        name: &'static str,
        shape: Shape,
        ephemeral: impl Ephemeral + 'static,
    ) -> Self {
        let behaviour = Box::new(ephemeral);
        self.ephemerals.insert(name, Kind { shape, behaviour });
        self
    }

    /// With an action.
    pub fn action(
        mut self,
        name: &'static str,
        shape: Shape,
        action: impl Action + 'static,
    ) -> Self {
        let behaviour = Box::new(action);
        self.actions.insert(name, Kind { shape, behaviour });
        self
    }

    /// With a function.
    pub fn function(mut self, name: &'static str, function: impl Function + 'static) -> Self {
        self.functions.insert(name, Box::new(function));
        self
    }

    /// Returns its name, such as `random`.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// Returns the version of the released plugin whose answers it gives.
    pub fn version(&self) -> &'static str {
        self.version
    }

    /// Returns its schema, without actions.
    pub fn schema(&self) -> ProviderSchema {
        let settings = self.settings.as_ref();
        ProviderSchema {
            provider: settings.map_or_else(Schema::default, |kind| kind.shape.schema()),
            resources: schemas(&self.resources),
            data_sources: schemas(&self.data_sources),
            ephemerals: schemas(&self.ephemerals),
            functions: self
                .functions
                .iter()
                .map(|(name, function)| ((*name).to_owned(), function.signature()))
                .collect(),
            unasked: None,
        }
    }

    /// Returns the shape of the plugin's own configuration; `None` if it has none.
    pub fn settings_shape(&self) -> Option<&Shape> {
        self.settings.as_ref().map(|kind| &kind.shape)
    }

    /// Takes the plugin's own configuration.
    ///
    /// # Errors
    /// Fails if it is invalid.
    pub fn configure(&self, config: &Data) -> Result<(), Faults> {
        match &self.settings {
            Some(kind) => {
                let config = Object::of(config).unwrap_or_default();
                kind.behaviour.configure(kind.shape.complete(&config))
            }
            None => Ok(()),
        }
    }

    /// Asks calls that wait to end with an error.
    pub fn stop(&self) {
        self.stop.signal();
    }

    /// Returns the shape of a managed resource.
    pub fn resource_shape(&self, name: &str) -> Option<&Shape> {
        self.resources.get(name).map(|kind| &kind.shape)
    }

    /// Returns the shape of a data source.
    pub fn data_shape(&self, name: &str) -> Option<&Shape> {
        self.data_sources.get(name).map(|kind| &kind.shape)
    }

    /// Returns the shape of an ephemeral resource.
    pub fn ephemeral_shape(&self, name: &str) -> Option<&Shape> {
        self.ephemerals.get(name).map(|kind| &kind.shape)
    }

    /// Returns the shape of an action.
    pub fn action_shape(&self, name: &str) -> Option<&Shape> {
        self.actions.get(name).map(|kind| &kind.shape)
    }

    /// Returns the names of the actions.
    pub fn actions(&self) -> impl Iterator<Item = &'static str> + '_ {
        self.actions.keys().copied()
    }

    /// Returns the function of that name.
    pub fn function_named(&self, name: &str) -> Option<&dyn Function> {
        self.functions.get(name).map(AsRef::as_ref)
    }

    /// Plans a change of a managed resource; see [`plan`].
    pub fn plan(&self, name: &str, prior: &Data, config: &Data, proposed: &Data) -> Planned {
        match self.resources.get(name) {
            Some(kind) => plan(
                &kind.shape,
                kind.behaviour.as_ref(),
                prior,
                config,
                proposed,
            ),
            None => Planned {
                faults: unknown_type(name),
                ..Planned::default()
            },
        }
    }

    /// Creates, updates or deletes a managed resource, by which of the two states is null.
    pub fn apply(&self, name: &str, prior: &Data, planned: &Data) -> Applied {
        let Some(kind) = self.resources.get(name) else {
            return Applied {
                state: prior.clone(),
                faults: unknown_type(name),
            };
        };
        let mut warnings = Faults::default();
        let outcome = match (Object::of(prior), Object::of(planned)) {
            (None, None) => Ok(Data::Null),
            (None, Some(planned)) => {
                warnings = kind.behaviour.warnings(&planned);
                kind.behaviour.create(planned).map(Data::from)
            }
            (Some(prior), None) => kind.behaviour.delete(&prior).map(|()| Data::Null),
            (Some(prior), Some(planned)) => kind.behaviour.update(&prior, planned).map(Data::from),
        };
        let (state, faults) = match outcome {
            Ok(state) => (state.clone(), left_open(&state)),
            Err(faults) => (prior.clone(), faults),
        };
        warnings.extend(faults);
        Applied {
            state,
            faults: warnings,
        }
    }

    /// See [`Resource::take_write_only`].
    pub fn take_write_only(&self, name: &str, config: &Data, planned: &mut Data) {
        if let Some(kind) = self.resources.get(name) {
            kind.behaviour.take_write_only(config, planned);
        }
    }

    /// Looks a managed resource up.
    pub fn read(&self, name: &str, state: &Data) -> ReadBack {
        let Some(kind) = self.resources.get(name) else {
            return failed_read(state, unknown_type(name));
        };
        let Some(object) = Object::of(state) else {
            return ReadBack::default();
        };
        match kind.behaviour.read(object) {
            Ok(found) => ReadBack {
                state: found.map_or(Data::Null, Data::from),
                ..ReadBack::default()
            },
            Err(faults) => failed_read(state, faults),
        }
    }

    /// Imports an existing object.
    pub fn import(&self, name: &str, id: &str) -> ReadBack {
        let Some(kind) = self.resources.get(name) else {
            return failed_read(&Data::Null, unknown_type(name));
        };
        match kind.behaviour.import(id) {
            Ok(object) => ReadBack {
                state: kind.shape.complete(&object).into(),
                private: IMPORTED.to_vec(),
                faults: Faults::default(),
            },
            Err(faults) => failed_read(&Data::Null, faults),
        }
    }

    /// Brings a recorded object to the current version of its type.
    ///
    /// # Errors
    /// Fails if the record does not fit, or its version is unknown.
    pub fn upgrade(&self, name: &str, version: i64, json: &[u8]) -> Result<Data, Faults> {
        let kind = self.resources.get(name).ok_or_else(|| unknown_type(name))?;
        let object = stored::read(&kind.shape, json)?;
        if version == kind.shape.version {
            return Ok(object.into());
        }
        match kind.behaviour.upgrade(version, object)? {
            Some(upgraded) if version < kind.shape.version => {
                Ok(kind.shape.complete(&upgraded).into())
            }
            _ => Err(Fault::error(
                format!("A record of {name} has version {version}, which is not known here"),
                format!(
                    "{} {} writes version {} and cannot convert that one. Use the version of \
                     the provider that wrote it, or import the object again.",
                    self.name, self.version, kind.shape.version
                ),
            )
            .into()),
        }
    }

    /// Converts the record of the type `from` into an object of the type `name`.
    ///
    /// # Errors
    /// Fails if the type does not support that conversion.
    pub fn convert(&self, name: &str, from: &str, json: &[u8]) -> Result<Data, Faults> {
        let kind = self.resources.get(name).ok_or_else(|| unknown_type(name))?;
        let recorded = pravo_model::json::from_slice(json)
            .map_err(|error| Fault::error("The recorded state is not JSON", error.to_string()))?;
        let object = kind.behaviour.convert(from, &recorded)?;
        let refusal = || Fault::error(format!("A {from} cannot become a {name}"), "");
        Ok(kind.shape.complete(&object.ok_or_else(refusal)?).into())
    }

    /// Reads a data source.
    ///
    /// # Errors
    /// Fails if it can't be read.
    pub fn read_data(&self, name: &str, config: &Data) -> Result<Data, Faults> {
        let kind = self
            .data_sources
            .get(name)
            .ok_or_else(|| unknown_type(name))?;
        let config = kind.shape.complete(&Object::of(config).unwrap_or_default());
        kind.behaviour.read(config).map(Data::from)
    }

    /// Opens an ephemeral resource.
    ///
    /// # Errors
    /// Fails if it can't be opened.
    pub fn open(&self, name: &str, config: &Data) -> Result<Data, Faults> {
        let kind = self
            .ephemerals
            .get(name)
            .ok_or_else(|| unknown_type(name))?;
        let config = Object::of(config).unwrap_or_default();
        let mut whole = kind.shape.complete(&config);
        fill_defaults(&kind.shape, &config, &mut whole);
        kind.behaviour.open(whole).map(Data::from)
    }

    /// Checks that an action could be invoked.
    ///
    /// # Errors
    /// Fails if it could not.
    pub fn plan_action(&self, name: &str, config: &Data) -> Result<(), Faults> {
        let kind = self.actions.get(name).ok_or_else(|| unknown_type(name))?;
        kind.behaviour.plan(&Object::of(config).unwrap_or_default())
    }

    /// Invokes an action, and returns its message.
    ///
    /// # Errors
    /// Fails if the action does.
    pub fn invoke(&self, name: &str, config: &Data) -> Result<String, Faults> {
        let kind = self.actions.get(name).ok_or_else(|| unknown_type(name))?;
        kind.behaviour
            .invoke(&Object::of(config).unwrap_or_default())
    }

    /// Calls a function.
    ///
    /// # Errors
    /// Fails if the function does.
    pub fn call(&self, name: &str, arguments: &[Data]) -> Result<Data, FunctionError> {
        let refuse = |text: String, argument| Err(FunctionError { text, argument });
        let Some(function) = self.functions.get(name) else {
            return refuse(format!("{} has no function {name}", self.name), None);
        };
        let expected = function.signature().parameters.len();
        if arguments.len() != expected {
            let found = arguments.len();
            return refuse(
                format!("{name} takes {expected} arguments, not {found}"),
                None,
            );
        }
        let open = |argument: &Data| argument.is_null() || !argument.is_wholly_known();
        if let Some(position) = arguments.iter().position(open) {
            let text = format!("{name} does not accept null or unknown arguments");
            return refuse(text, i64::try_from(position).ok());
        }
        function.call(arguments)
    }
}

/// Validates the configuration of a type. If `shape` is `None`, it reports that the type does not
/// exist.
pub fn validate_config(shape: Option<&Shape>, name: &str, config: &Data) -> Faults {
    match shape {
        Some(shape) => validate::validate(name, shape, &Object::of(config).unwrap_or_default()),
        None => unknown_type(name),
    }
}

fn schemas<T: ?Sized>(kinds: &Kinds<T>) -> BTreeMap<String, Schema> {
    kinds
        .iter()
        .map(|(name, kind)| ((*name).to_owned(), kind.shape.schema()))
        .collect()
}

fn failed_read(state: &Data, faults: Faults) -> ReadBack {
    ReadBack {
        state: state.clone(),
        private: Vec::new(),
        faults,
    }
}

fn unknown_type(name: &str) -> Faults {
    Fault::error(
        format!("This plugin has no type {name}"),
        "The host asked for a type that is not in the plugin's schema.",
    )
    .into()
}

fn left_open(state: &Data) -> Faults {
    let mut faults = Faults::default();
    if let Data::Map(entries) = state {
        for (name, value) in entries.iter().filter(|(_, v)| !v.is_wholly_known()) {
            let summary = format!("`{name}` is still unknown after the apply");
            let detail = format!("This is a mistake of the plugin. The value is {value:?}.");
            faults.push(Fault::error(summary, detail).on(name));
        }
    }
    faults
}

#[cfg(test)]
mod tests;
