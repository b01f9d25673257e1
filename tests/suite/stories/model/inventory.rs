//! Sorts the recorded objects by what a text says of them, and computes the arguments that the text
//! gives to an instance.

use crate::stories::address::{self, Parsed};
use crate::stories::root::{Instance, Root};
use crate::stories::script::{Shape, Via};
use crate::support::judge::{Call, Object, Record, Snapshot, Verb};
use std::collections::{BTreeMap, BTreeSet};

/// The unit that a command changes or leaves alone.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(in crate::stories) struct Item {
    pub(in crate::stories) instance: Instance,
    pub(in crate::stories) standing: Standing,
}

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(in crate::stories) enum Standing {
    /// The text declares its address, or moves it.
    Declared,
    /// The text has its block, but no longer its key.
    Surplus,
    /// The text does not know its label.
    Orphan,
}

/// A record, or an object that the text imports.
#[derive(Clone)]
pub(in crate::stories) struct Entry {
    pub(in crate::stories) item: Item,
    pub(in crate::stories) address: String,
    /// The object as it is recorded.
    pub(in crate::stories) object: Object,
    pub(in crate::stories) deposed: Vec<Object>,
    pub(super) is_tainted: bool,
    pub(in crate::stories) is_gone: bool,
    /// True if an apply has recorded it under the labels that the text has now.
    pub(in crate::stories) is_at_home: bool,
    /// False if it is still to be imported.
    pub(in crate::stories) is_recorded: bool,
    /// True if a `removed` block says that its objects stay.
    pub(in crate::stories) is_released: bool,
}

/// The objects at one moment, as one text sees them.
#[derive(Clone)]
pub(in crate::stories) struct Inventory {
    text: Root,
    pub(in crate::stories) entries: Vec<Entry>,
    /// The objects in the clouds, by their `id`s.
    objects: BTreeMap<String, Object>,
}

impl Item {
    pub(super) fn declared(instance: Instance) -> Self {
        let standing = Standing::Declared;
        Self { instance, standing }
    }

    fn at(text: &Root, address: &Parsed) -> Self {
        let instance = address.instance;
        let block = text.block_of(instance);
        let knows_labels = block.is_some_and(|it| it.labels.contains(address.label))
            && address.module.is_none_or(|it| text.module.contains(it));

        let standing = match text.declaring(instance) {
            _ if !knows_labels => Standing::Orphan,
            Some(_) => Standing::Declared,
            None => Standing::Surplus,
        };
        Self { instance, standing }
    }
}

impl Entry {
    fn of(text: &Root, record: &Record) -> Self {
        let parsed = address::parse(record.confirmed_address()).unwrap();
        let knows_module = parsed.module.is_none_or(|it| text.module.contains(it));
        let mut releases = text.removals.iter().filter(|it| !it.destroys);

        Self {
            item: Item::at(text, &parsed),
            address: record.confirmed_address().to_owned(),
            object: record.attributes.clone(),
            deposed: record.deposed.clone(),
            is_tainted: record.is_tainted,
            is_gone: record.is_gone,
            is_at_home: has_present_labels(text, &parsed),
            is_recorded: true,
            is_released: knows_module && releases.any(|it| it.labels.contains(parsed.label)),
        }
    }

    fn imported(instance: Instance, object: &Object) -> Self {
        Self {
            item: Item::declared(instance),
            address: format!("the import of {}", object.id),
            object: object.clone(),
            deposed: Vec::new(),
            is_tainted: false,
            is_gone: false,
            is_at_home: false,
            is_recorded: false,
            is_released: false,
        }
    }

    /// Returns true if a text declares its address, or moves it.
    pub(super) fn is_declared_in(&self, text: &Root) -> bool {
        address::parse(&self.address)
            .is_some_and(|it| Item::at(text, &it).standing == Standing::Declared)
    }

    /// Returns its current object and its deposed ones.
    pub(in crate::stories) fn objects(&self) -> impl Iterator<Item = &Object> {
        [&self.object].into_iter().chain(&self.deposed)
    }
}

fn has_present_labels(text: &Root, parsed: &Parsed) -> bool {
    let block = text.block_of(parsed.instance);
    block.is_some_and(|it| it.labels.present == parsed.label)
        && parsed.module.is_none_or(|it| it == text.module.present)
}

impl Inventory {
    /// Ignores the moves and imports that no apply has confirmed, since the next plan may undo them.
    pub(in crate::stories) fn of(text: &Root, now: &Snapshot) -> Self {
        let records = now.records.iter().filter(|it| !it.is_planned_import);
        let mut entries = Vec::from_iter(records.map(|it| Entry::of(text, it)));

        for resource in text.resources.values() {
            let Some(object) = resource.import.as_ref().and_then(|it| now.objects.get(it)) else {
                continue;
            };
            let entry = Entry::imported(text.instances_of(resource)[0], object);
            if entries.iter().all(|it| it.item != entry.item) {
                entries.push(entry);
            }
        }

        let mut inventory = Self {
            text: text.clone(),
            entries,
            objects: now.objects.clone(),
        };

        // A `Loop` loses its key when block 0 loses its object.
        for index in 0..inventory.entries.len() {
            let Entry { item, object, .. } = &inventory.entries[index];
            if item.standing == Standing::Declared
                && object.slot().key != inventory.key_of(item.instance)
            {
                inventory.entries[index].item.standing = Standing::Surplus;
            }
        }
        inventory
    }

    /// Returns all that is declared or recorded.
    pub(in crate::stories) fn items(&self) -> BTreeSet<Item> {
        let declared = self.text.instances().into_iter().map(Item::declared);
        declared
            .chain(self.entries.iter().map(|it| it.item))
            .collect()
    }

    pub(super) fn item_at(&self, address: &Parsed) -> Item {
        let mut item = Item::at(&self.text, address);
        if item.standing == Standing::Declared && address.keys != self.key_of(item.instance) {
            item.standing = Standing::Surplus;
        }
        item
    }

    pub(in crate::stories) fn entries_of(&self, item: Item) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(move |it| it.item == item)
    }

    /// Returns the entry from which a reader of an instance takes its `id`. Another branch may have
    /// given that a label which the text does not know.
    pub(in crate::stories) fn current(&self, instance: Instance) -> Option<&Entry> {
        let key = self.key_of(instance);
        let entries = self
            .entries
            .iter()
            .filter(|it| it.item.instance == instance);
        let entries = entries.filter(|it| it.object.slot().key == key);
        entries.min_by_key(|it| it.item.standing)
    }

    /// Returns the object of an entry as it is in the cloud.
    pub(super) fn object_of(&self, entry: &Entry) -> Option<&Object> {
        self.objects.get(&entry.object.id)
    }

    /// Returns true if an object was changed or deleted by hand, and its record does not say so.
    pub(super) fn has_unseen_drift(&self, entry: &Entry) -> bool {
        let object = self.object_of(entry);
        !entry.is_gone && object.is_none_or(|it| it.note != entry.object.note)
    }

    pub(super) fn is_deposed(&self, object: &Object) -> bool {
        let mut deposed = self.entries.iter().flat_map(|it| &it.deposed);
        deposed.any(|it| it.id == object.id)
    }

    pub(super) fn is_released(&self, object: &Object) -> bool {
        self.holder_of(object).is_some_and(|it| it.is_released)
    }

    /// Returns the item that a call changes. An object that is newer than this inventory tells its
    /// instance by its name.
    pub(in crate::stories) fn item_of(&self, call: &Call) -> Option<Item> {
        if call.verb != Verb::Create {
            if let Some(entry) = self.holder_of(&call.object) {
                return Some(entry.item);
            }
            if self.objects.contains_key(&call.object.id) {
                return None;
            }
        }

        let slot = call.object.slot();
        let (module_key, key) = address::split_keys(&slot.key);
        let instances = self
            .text
            .instances_of(self.text.resources.get(&slot.number)?);
        let mut instances = instances.into_iter();
        let instance = instances.find(|it| it.module_key == module_key && it.key == key)?;
        Some(Item::declared(instance))
    }

    /// Returns the `id` of each instance, or a question mark for one without a record.
    pub(super) fn ids(&self, instances: &[Instance]) -> Vec<&str> {
        let entries = instances.iter().map(|it| self.current(*it));
        entries
            .map(|it| it.map_or("?", |it| &it.object.id))
            .collect()
    }

    /// Says how an object differs from what the text gives to its instance.
    pub(super) fn difference(
        &self,
        instance: Instance,
        object: &Object,
        ignores_note: bool,
    ) -> Option<String> {
        let mut wanted = self.wanted(instance, object);
        if ignores_note {
            wanted.note.clone_from(&object.note);
        }

        let shown = |it: &Object| format!("{} {:?} {} {}", it.name, it.names, it.note, it.login);
        if *object != wanted {
            return Some(format!("{} should be {}", shown(object), shown(&wanted)));
        }
        let is_far = self.text.at(instance.number).is_far;
        (object.is_far() != is_far).then(|| format!("{} is in the wrong cloud", object.name))
    }

    /// Returns an object with the arguments that the text gives to an instance.
    pub(super) fn wanted(&self, instance: Instance, object: &Object) -> Object {
        let resource = self.text.at(instance.number);
        let key = self.key_of(instance);
        let mut name = format!("b{}/{key}/g{}/", resource.number, resource.generation);

        let mut names = Vec::new();
        for edge in resource.edges.iter().filter(|it| it.via.has_value()) {
            let value = match edge.via {
                Via::DataOfProvider => "zone".to_owned(),
                _ => self.ids(&self.text.seen_by(instance, edge.to)).join("+"),
            };
            if edge.is_in_name {
                name += &value;
            }
            names.push(value);
        }

        let has_login = resource.has(Via::Password);
        let login = has_login.then(|| format!("user:{}@host", self.text.password.text()));
        Object {
            name,
            names,
            note: format!("n{}", resource.note),
            login: login.unwrap_or_default(),
            ..object.clone()
        }
    }

    fn holder_of(&self, object: &Object) -> Option<&Entry> {
        let mut entries = self.entries.iter();
        entries.find(|it| it.objects().any(|it| it.id == object.id))
    }

    /// Returns the key in the name of an instance's object.
    fn key_of(&self, instance: Instance) -> String {
        let block = self.text.block_of(instance);
        let key = if block.is_some_and(|it| it.shape == Shape::Loop) {
            self.ids(&self.text.instances_of(self.text.at(0)))[0]
        } else {
            instance.key
        };
        format!("{}{key}", instance.module_key)
    }
}
