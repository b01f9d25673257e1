//! The secrets that went into one node. Only these are looked for in what its provider returns.

use super::repeated::{Search, end_at_set};
use super::{each_secret, scalars};
use pravo_model::secret_search::{MIN_INFIX_BYTES, SecretSearch};
use pravo_model::{AttributePath, Block, Data, PathSet, PathStep, Record, sensitive};
use pravo_plan::decide::value_at;
use pravo_spec::SensitiveInputs;
use std::collections::BTreeSet;
use std::vec;

/// The sensitive and the plain values that a node was given.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeSecrets {
    /// The parts of the object that are made from sensitive values.
    paths: Vec<AttributePath>,
    /// The values of those parts.
    derived: Vec<(AttributePath, Data)>,
    /// The keys in those parts that are made from sensitive values.
    keys: BTreeSet<String>,
    /// The parts that the record marks, as it has them. They stay marked for as long as they keep
    /// their values, however short those are.
    marked_parts: Vec<(AttributePath, Data)>,
    secrets: BTreeSet<String>,
    /// The scalars that are shown in any case. A secret inside one of them is not looked for.
    plain: BTreeSet<String>,
}

impl NodeSecrets {
    /// Collects the secrets of a configuration.
    pub(crate) fn of_config(block: &Block, config: &Data, inputs: SensitiveInputs) -> Self {
        let mut secrets: BTreeSet<String> = BTreeSet::new();
        for (_, value) in &inputs.values {
            secrets.extend(scalars(value));
        }
        let mut plain = scalars_outside_secrets(block, config);
        plain.retain(|text| !secrets.contains(text));
        secrets.extend(inputs.origins.iter().flat_map(scalars));
        each_secret(block, config, &mut |value| secrets.extend(scalars(value)));
        secrets.extend(
            inputs
                .keys
                .iter()
                .filter(|key| key.len() >= MIN_INFIX_BYTES)
                .cloned(),
        );

        let mut paths = inputs.paths;
        if !paths.is_empty() {
            let kind = block.implied_type();
            paths.iter_mut().for_each(|path| end_at_set(&kind, path));
        }
        Self {
            paths,
            keys: inputs.keys.into_iter().collect(),
            derived: inputs.values,
            marked_parts: Vec::new(),
            secrets,
            plain,
        }
    }

    /// Collects the secrets that a record names, for a node whose configuration is not evaluated.
    pub(crate) fn of_record(block: &Block, record: &Record, object: &Data) -> Self {
        let mut this = Self {
            paths: marked_paths(block, record, object),
            ..Self::default()
        };
        this.add_record(block, record, object);
        // A record that was imported from a tfstate file has never been searched.
        let was_searched = !record.extras.sensitive.is_empty() || this.secrets.is_empty();
        if was_searched {
            this.plain = scalars_outside_secrets(block, object);
            let marked = this.paths.iter().filter_map(|path| value_at(object, path));
            for text in marked.flat_map(scalars) {
                this.plain.remove(&text);
            }
        }
        this
    }

    /// Adds the secrets that went into the object earlier, which it may still hold.
    pub(crate) fn add_record(&mut self, block: &Block, record: &Record, object: &Data) {
        each_secret(block, object, &mut |value| {
            self.secrets.extend(scalars(value));
        });
        for path in marked_paths(block, record, object) {
            let Some(value) = value_at(object, &path) else {
                continue;
            };
            let texts = scalars(value);
            if is_collection(value) {
                self.marked_parts.push((path, value.clone()));
            } else if texts.iter().any(|it| !self.plain.contains(it)) {
                self.marked_parts.push((path, value.clone()));
                self.secrets.extend(texts);
            }
        }
    }

    /// Returns the places at which an old object repeats what has only now become a secret: a
    /// value that the node is given, or the one that this takes the place of.
    pub(crate) fn copies_in_old(&self, block: &Block, old: &Data) -> Vec<AttributePath> {
        let mut all = self.clone();
        for path in &self.paths {
            if let Some(value) = value_at(old, path) {
                all.secrets.extend(scalars(value));
                all.derived.push((path.clone(), value.clone()));
            }
        }

        let mut copies = Vec::new();
        all.mark(&Self::default(), block, old, &mut copies);
        let own = PathSet::from_iter(self.paths.iter().cloned());
        copies.retain(|path| !own.covers(path));
        copies
    }

    /// Adds the values that an old object has where a node now gets a secret, and that no mark
    /// hides yet. The elements of a list may have moved, so all of its old ones count.
    pub(crate) fn add_newly_hidden(&mut self, node: &Self, old: &Data, marked: &PathSet) {
        for path in node.paths.iter().filter(|it| !marked.covers(it)) {
            let steps = path
                .0
                .iter()
                .take_while(|it| !matches!(it, PathStep::Index(_)));
            let value = value_at(old, &AttributePath(steps.cloned().collect()));
            let values = value.into_iter().flat_map(scalars);
            self.secrets
                .extend(values.filter(|it| !node.plain.contains(it)));
        }
    }

    /// Returns true if a part that is made from a secret has a value that the record does not mark.
    pub(crate) fn has_unmarked_part(&self, record: &Record, object: &Data) -> bool {
        let marked = PathSet::from_iter(recorded_paths(record).iter().map(in_first_elements));
        let is_marked = |path| marked.covers(&in_first_elements(path));
        let has_value =
            |path: &&AttributePath| value_at(object, path).is_some_and(|v| !v.is_null());
        !self.paths.iter().filter(has_value).all(is_marked)
    }

    /// Adds the secrets of another set, but not its plain values.
    pub(crate) fn add_secrets(&mut self, other: &Self) {
        self.secrets.extend(other.secrets.iter().cloned());
    }

    /// Returns true if nothing that the node was given is sensitive.
    pub(crate) fn is_empty(&self) -> bool {
        self.secrets.is_empty() && self.paths.is_empty() && self.marked_parts.is_empty()
    }

    /// Returns the secrets, without those that a plain value shows.
    pub(crate) fn secrets(&self) -> impl Iterator<Item = &str> {
        self.not_shown(self.secrets.iter().map(String::as_str))
    }

    fn not_shown<'a>(&self, secrets: impl Iterator<Item = &'a str>) -> vec::IntoIter<&'a str> {
        let mut secrets = Vec::from_iter(secrets);
        if !secrets.is_empty() && !self.plain.is_empty() {
            let search = SecretSearch::new(&secrets);
            let shown = BTreeSet::from_iter(self.plain.iter().flat_map(|it| search.found_in(it)));
            secrets.retain(|it| !shown.contains(it.trim()));
        }
        secrets.into_iter()
    }

    /// Prepares a search for these secrets and for some others.
    fn search<'a>(&'a self, others: impl Iterator<Item = &'a str>) -> Search<'a> {
        let all = self.secrets.iter().map(String::as_str).chain(others);
        Search::new(self.not_shown(all), &self.derived, &self.keys)
    }

    /// Returns true if a string holds a secret of the node or of its provider.
    pub(crate) fn is_in(&self, provider: &Self, text: &str) -> bool {
        self.search(provider.secrets()).is_in(text)
    }

    /// Adds the parts of an object that are made from secrets, or repeat one, to `paths`.
    pub(crate) fn mark(
        &self,
        provider: &Self,
        block: &Block,
        object: &Data,
        paths: &mut Vec<AttributePath>,
    ) {
        let unchanged = self.marked_parts.iter();
        let unchanged = unchanged.filter(|(path, value)| value_at(object, path) == Some(value));
        paths.extend(unchanged.map(|(path, _)| path.clone()));
        paths.extend(self.paths.iter().cloned());
        paths.extend(self.copies_of_maps(object));

        let mut own = Vec::new();
        each_secret(block, object, &mut |value| own.extend(scalars(value)));
        let search = self.search(provider.secrets().chain(own.iter().map(String::as_str)));
        search.add_matches(block, object, paths);
    }

    /// Returns the attributes that equal a map which is sensitive as a whole. Its secret may be a
    /// key, which hiding the values would leave to be seen.
    fn copies_of_maps(&self, object: &Data) -> Vec<AttributePath> {
        let Data::Map(attributes) = object else {
            return Vec::new();
        };
        let hidden = self.paths.iter().filter_map(|it| value_at(object, it));
        let hidden = Vec::from_iter(hidden.filter(|it| has_keys(it)));

        let copies = attributes.iter().filter(|(_, it)| hidden.contains(it));
        let path = |name: &str| AttributePath(vec![PathStep::Attribute(name.to_owned())]);
        copies.map(|(name, _)| path(name)).collect()
    }
}

/// Returns the parts of a recorded object that are sensitive although its schema does not say so.
pub fn marked_paths(block: &Block, record: &Record, object: &Data) -> Vec<AttributePath> {
    let mut paths = recorded_paths(record);
    if !paths.is_empty() {
        let by_schema = BTreeSet::from_iter(sensitive(block, object));
        paths.retain(|path| !by_schema.contains(path));
    }
    paths
}

/// Returns the parts of an object that its record names as sensitive.
pub fn recorded_paths(record: &Record) -> Vec<AttributePath> {
    let paths = record.extras.sensitive.iter();
    paths
        .filter_map(|text| AttributePath::parse(text))
        .collect()
}

/// Returns a path with 0 for each index, so that all elements of a list count as one.
fn in_first_elements(path: &AttributePath) -> AttributePath {
    let steps = path.0.iter().map(|step| match step {
        PathStep::Index(_) => PathStep::Index(0),
        named => named.clone(),
    });
    AttributePath(steps.collect())
}

fn has_keys(value: &Data) -> bool {
    match value {
        Data::Dynamic(_, inner) => has_keys(inner),
        other => matches!(other, Data::Map(entries) if !entries.is_empty()),
    }
}

fn is_collection(value: &Data) -> bool {
    match value {
        Data::Dynamic(_, inner) => is_collection(inner),
        other => matches!(other, Data::List(_) | Data::Map(_)),
    }
}

/// Returns the scalars of an object, without those of sensitive and of write-only attributes.
fn scalars_outside_secrets(block: &Block, object: &Data) -> BTreeSet<String> {
    let (mut object, _) = pravo_plan::normal::without_write_only(block, object.clone());
    for path in sensitive(block, &object) {
        pravo_plan::written::clear(&mut object, &path.0);
    }
    scalars(&object).into_iter().collect()
}
