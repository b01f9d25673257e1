//! Makes the edits of a step: in the text, in the cloud, and in the state.

use super::{Player, Stop};
use crate::stories::address;
use crate::stories::model::{Entry, Inventory, Standing};
use crate::stories::root::Root;
use crate::stories::script::{Command, Edit, Language, Shape, Via};
use serde_json::Value;
use std::fs;

impl Player {
    pub(super) fn edit(&mut self, edit: &Edit, command: Command) -> Result<(), Stop> {
        let stays_on_main = self.branch.is_none() && command != Command::DiscardedPlan;
        let edit = &self.possible(edit, stays_on_main);
        let before = self.root.clone();
        self.root.edit(edit);

        match *edit {
            // A root in CUE has no such command.
            Edit::Taint(it) if self.root.language == Language::Folder => {
                if let Some(entry) = self.first_record(it) {
                    self.prepare(&format!("taint {}", entry.address))?;
                }
            }
            Edit::MoveByCommand(it) => self.move_records(&before, it)?,
            Edit::Forget(it) => {
                if let Some(entry) = self.first_record(it) {
                    self.forget(&entry)?;
                }
            }
            Edit::Import(it) => self.import(it)?,
            Edit::ImportByCommand(it) => self.import_by_command(it)?,
            Edit::UpgradeProvider => {
                self.place.release_provider();
                self.prepare("init -upgrade")?;
            }
            Edit::UpdateByHand(it) | Edit::DeleteByHand(it) => {
                self.change_by_hand(it, matches!(edit, Edit::DeleteByHand(_)));
            }
            Edit::UpdateWithTofu(it) => self.update_with_tofu(it),
            Edit::StartFromTfstate => self.start_from_tfstate()?,
            Edit::EmptyLog => self.empty_log(),
            _ => {}
        }
        Ok(())
    }

    /// Returns the nearest edit that people would make. Nobody edits the state by hand for a text
    /// that is not in `main`, or for a block on which a colleague is working.
    fn possible(&self, edit: &Edit, stays_on_main: bool) -> Edit {
        let is_taken = |number| {
            !stays_on_main || (self.repository).is_edited_elsewhere(self.root.at(number).number)
        };
        match *edit {
            Edit::MoveByCommand(it) if is_taken(it) => Edit::Move(it),
            Edit::Forget(it) | Edit::ImportByCommand(it) | Edit::UpdateWithTofu(it)
                if is_taken(it) =>
            {
                Edit::Update(it)
            }
            _ => edit.clone(),
        }
    }

    /// Returns the records of a block, in the order of their addresses. No command edits a record
    /// that only a plan has moved.
    fn records(&self, text: &Root, number: usize) -> Vec<Entry> {
        let now = self.snapshot();
        let is_recorded = |entry: &Entry| now.records.iter().any(|it| it.addr == entry.address);

        let mut entries = Inventory::of(text, &now).entries;
        entries.retain(|it| it.item.instance.number == text.at(number).number && is_recorded(it));
        entries.sort_by(|one, other| one.address.cmp(&other.address));
        entries
    }

    fn first_record(&self, number: usize) -> Option<Entry> {
        let mut entries = self.records(&self.root, number).into_iter();
        entries.find(|it| !it.is_gone && it.deposed.is_empty())
    }

    fn forget(&mut self, entry: &Entry) -> Result<(), Stop> {
        self.repository.note_write(entry.item.instance, None);
        self.history.parted.insert(entry.object.id.clone());
        self.history.reimported.insert(entry.object.id.clone());
        self.history.changed.insert(entry.item.instance.number);
        self.history.is_main_applied = false;
        self.prepare(&format!("state rm -auto-approve {}", entry.address))
    }

    /// Only a root module can have an `import` block.
    fn import(&mut self, number: usize) -> Result<(), Stop> {
        let resource = self.root.at(number);
        let can_import =
            resource.shape == Shape::Single && !self.root.is_in_module(resource.number);
        let entry = self.first_record(number);
        let Some(entry) = entry.filter(|it| can_import && it.object.is_far() == resource.is_far)
        else {
            return Ok(());
        };

        self.root.import(number, &entry.object.id);
        self.history.reveal_password_in(&entry.object);
        self.forget(&entry)
    }

    fn import_by_command(&mut self, number: usize) -> Result<(), Stop> {
        let entry = self.first_record(number);
        let objects = self.snapshot().objects;
        let is_plain = |it: &Entry| {
            it.item.standing == Standing::Declared
                && it.is_at_home
                && objects.contains_key(&it.object.id)
        };
        let Some(entry) = entry.filter(is_plain) else {
            return Ok(());
        };

        // pravo can't know that a password is one, unless the text gives it to this object.
        let has_password = self.root.at(number).has(Via::Password);
        if !has_password || !entry.object.login.contains(&self.root.password.text()) {
            self.history.reveal_password_in(&entry.object);
        }

        self.commit();
        self.forget(&entry)?;
        self.prepare(&format!("import {} {}", entry.address, entry.object.id))?;

        // A successful import makes the object as much pravo's as any other.
        let now = self.snapshot();
        if now.current(&entry.object.id).is_some() && now.objects.contains_key(&entry.object.id) {
            self.history.parted.remove(&entry.object.id);
        }
        Ok(())
    }

    /// "Commit a rename before its `state mv`."
    fn move_records(&mut self, before: &Root, number: usize) -> Result<(), Stop> {
        let mut entries = self.records(before, number);
        entries.retain(|it| it.item.standing == Standing::Declared && it.is_at_home);
        self.commit();

        for entry in entries {
            let old = address::parse(&entry.address).unwrap().label;
            let new = entry
                .address
                .replace(old, &self.root.at(number).labels.present);
            self.repository.note_write(entry.item.instance, None);
            self.history.is_main_applied = false;
            self.prepare(&format!("state mv {} {new}", entry.address))?;
        }
        Ok(())
    }

    fn change_by_hand(&mut self, number: usize, is_delete: bool) {
        let Some(Entry { item, object, .. }) = self.first_record(number) else {
            return;
        };
        if !self.snapshot().objects.contains_key(&object.id) {
            return;
        }
        self.place.log(&format!("(by hand: {})", object.name));
        self.history.has_drift = true;
        self.history.updated_by_tofu.remove(&object.id);
        self.repository.note_write(item.instance, None);

        let path = format!("cloud/objects/{}", object.id);
        if is_delete {
            fs::remove_file(self.place.path(&path)).unwrap();
            self.history.parted.insert(object.id);
        } else {
            self.place.alter(&path, |it| it["note"] = "by hand".into());
        }
    }

    /// Terraform's file lacks what a killed apply has done, and its lock may be left.
    fn can_use_tfstate(&self) -> bool {
        !self.history.has_had_kill && self.snapshot().published.is_some()
    }

    fn update_with_tofu(&mut self, number: usize) {
        let now = self.snapshot();
        let entry = self.first_record(number);
        let entry = entry.filter(|it| now.objects.contains_key(&it.object.id));
        let Some(Entry { object, .. }) = entry.filter(|_| self.can_use_tfstate()) else {
            return;
        };
        self.place.log(&format!("(with OpenTofu: {})", object.name));
        let note = format!("n{}", self.root.at(number).note);

        let path = format!("cloud/objects/{}", object.id);
        self.place
            .alter(&path, |it| it["note"] = note.as_str().into());
        self.place.alter("terraform.tfstate", |file| {
            file["serial"] = (file["serial"].as_u64().unwrap() + 1).into();
            for instance in instances_in(file) {
                if instance["attributes"]["id"] == object.id {
                    instance["attributes"]["note"] = note.as_str().into();
                }
            }
        });
        self.history.updated_by_tofu.insert(object.id);
    }

    /// Terraform's file knows nothing of branches.
    fn start_from_tfstate(&mut self) -> Result<(), Stop> {
        if self.repository.has_unmerged_work() || !self.can_use_tfstate() {
            return Ok(());
        }
        self.place.log("$ rm -r pravo.state");
        fs::remove_dir_all(self.place.path("pravo.state")).unwrap();
        self.repository.forget_writes();

        // "A result that only repeats a secret is sensitive in pravo but not in the file."
        for object in self.snapshot().objects.values() {
            self.history.reveal_password_in(object);
        }
        self.history.is_main_applied = false;
        self.prepare("state import-tfstate")
    }

    /// Only the log tells of the objects that a killed apply may have made.
    fn empty_log(&mut self) {
        if !self.history.lost.is_empty() {
            return;
        }
        self.place.log("$ rm pravo.state/txn/*");
        self.history.has_lost_log = true;
        for entry in fs::read_dir(self.place.path("pravo.state/txn"))
            .into_iter()
            .flatten()
        {
            fs::remove_file(entry.unwrap().path()).unwrap();
        }
    }
}

fn instances_in(tfstate: &mut Value) -> impl Iterator<Item = &mut Value> {
    let resources = tfstate["resources"].as_array_mut().unwrap().iter_mut();
    resources.flat_map(|it| it["instances"].as_array_mut().unwrap())
}
