//! Makes the edits of a step: in the text, in the cloud, and in the state.

use super::{Player, Stop};
use crate::stories::script::{Edit, Language, Shape};
use crate::support::judge::Object;
use serde_json::Value;
use std::fs;

impl Player {
    pub(super) fn edit(&mut self, edit: &Edit) -> Result<(), Stop> {
        let before = self.root.clone();
        self.root.edit(edit);

        match *edit {
            Edit::Rename(it) | Edit::Remove(it) => {
                self.history.relabelled.insert(before.at(it).number);
            }
            // A root in CUE has no such command.
            Edit::Taint(it) if self.root.language == Language::Folder => {
                if let Some((address, _)) = self.first_record(it) {
                    self.prepare(&format!("taint {address}"))?;
                }
            }
            Edit::Import(it) => self.import(it)?,
            Edit::UpgradeProvider => {
                self.place.release_provider();
                self.prepare("init -upgrade")?;
            }
            Edit::UpdateByHand(it) | Edit::DeleteByHand(it) => {
                self.change_by_hand(it, matches!(edit, Edit::DeleteByHand(_)));
            }
            Edit::StartFromTfstate => self.start_from_tfstate()?,
            _ => {}
        }
        Ok(())
    }

    /// Returns the first address that is recorded for a block, with its object.
    fn first_record(&self, number: usize) -> Option<(String, Object)> {
        let number = self.root.at(number).number;
        let records = self.snapshot().records.into_iter();
        let of_block = records.filter(|it| it.attributes.slot().number == number);
        let plain =
            of_block.filter(|it| !it.is_gone && !it.is_planned_import && it.deposed.is_empty());
        let first = plain.min_by(|one, other| one.addr.cmp(&other.addr))?;
        Some((first.addr, first.attributes))
    }

    /// Only a root module can have an `import` block.
    fn import(&mut self, number: usize) -> Result<(), Stop> {
        let resource = self.root.at(number);
        let can_import =
            resource.shape == Shape::Single && !self.root.is_in_module(resource.number);
        let Some((address, object)) = self.first_record(number).filter(|_| can_import) else {
            return Ok(());
        };

        self.root.import(number, &object.id);
        self.history.unmerged.remove(&object.id);
        self.history.reimported.insert(object.id.clone());
        self.history.parted.insert(object.id);
        self.history.is_main_applied = false;
        self.prepare(&format!("state rm -auto-approve {address}"))
    }

    fn change_by_hand(&mut self, number: usize, is_delete: bool) {
        let Some((_, object)) = self.first_record(number) else {
            return;
        };
        let path = self.place.path(&format!("cloud/objects/{}", object.id));
        let Ok(stored) = fs::read(&path) else {
            return;
        };
        self.place.log(&format!("(by hand: {})", object.name));
        self.history.has_drift = true;
        self.history.unmerged.remove(&object.id);

        if is_delete {
            fs::remove_file(path).unwrap();
            self.history.parted.insert(object.id);
        } else {
            let mut stored: Value = serde_json::from_slice(&stored).unwrap();
            stored["note"] = "by hand".into();
            fs::write(path, stored.to_string()).unwrap();
        }
    }

    /// Terraform's file knows nothing of branches, and lacks what a killed apply has done.
    fn start_from_tfstate(&mut self) -> Result<(), Stop> {
        let history = &self.history;
        if history.has_had_kill || history.has_open_branch || self.snapshot().published.is_none() {
            return Ok(());
        }
        self.place.log("$ rm -r pravo.state");
        fs::remove_dir_all(self.place.path("pravo.state")).unwrap();
        self.history.is_main_applied = false;
        self.prepare("state import-tfstate")
    }
}
