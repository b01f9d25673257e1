//! Corrects the records that earlier builds have written, as they are read.

use super::Record;
use crate::terraform::InstanceName;
use crate::{Address, Step};

impl Record {
    /// Drops the edges into other instances of its own modules, if it was taken over from a state
    /// file. Earlier builds gave such a record an edge to every instance of each block it used.
    pub(super) fn drop_edges_across_modules(&mut self) {
        if !self.is_taken_over() || !self.addr.as_str().starts_with("module.") {
            return;
        }
        let Some(name) = InstanceName::parse(&self.addr, self.mode, &self.origin.type_name) else {
            return;
        };

        let is_true = |used: &Address| used.is_group() || !is_in_other_instance(used, &name);
        let dependencies = self.dependencies.iter().filter(|it| is_true(it));
        self.dependencies = dependencies.cloned().collect();
        for at in 0..self.extras.deposed.len() {
            self.extras.deposed[at].dependencies.retain(is_true);
        }
    }
}

/// Returns true if an address lies in one of the modules of `user`, but has another key there.
fn is_in_other_instance(used: &Address, user: &InstanceName) -> bool {
    let is = |step: &Step, word: &str| matches!(step, Step::Field(name) if name == word);
    let steps = used.steps();
    let mut steps = steps.iter().peekable();

    for (call, key) in &user.modules {
        steps.next_if(|it| is(it, crate::terraform::END_OF_KEY));
        let is_same_call = ["module", call]
            .iter()
            .all(|word| steps.next().is_some_and(|it| is(it, word)));
        if !is_same_call {
            return false;
        }
        if key.is_some() && steps.next() != key.as_ref() {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::{Address, Record};
    use crate::Mode;
    use crate::terraform::TAKEN_OVER;

    #[test]
    fn a_record_from_a_state_file_loses_only_its_edges_across_module_instances() {
        for (user, used, config_hash, is_kept) in [
            ("module.m.a.t.db", "module.m.a.t.net", TAKEN_OVER, true),
            ("module.m.a.t.db", "module.m.b.t.net", TAKEN_OVER, false),
            ("module.m.a.t.db", "module.m.b.t.net", "applied", true),
            ("module.m.a.t.db", "module.n.b.t.net", TAKEN_OVER, true),
            ("module.m.a.t.db", "module.m[*]", TAKEN_OVER, true),
            ("module.m[0].t.db", "module.m[1].t.net", TAKEN_OVER, false),
            ("module.m[0].t.db", "t.net[1]", TAKEN_OVER, true),
            ("t.db", "module.m[1].t.net", TAKEN_OVER, true),
            (
                "module.m.t.$.module.n.a.t.db",
                "module.m.t.$.module.n.b.t.net",
                TAKEN_OVER,
                false,
            ),
            (
                "module.m.module.n.a.t.db",
                "module.m.module.o.b.t.net",
                TAKEN_OVER,
                true,
            ),
        ] {
            let mut record = Record::new(Address::parse(user).unwrap(), Mode::Managed, "t");
            record.revision = 1;
            record.config_hash = config_hash.to_owned();
            record.dependencies = [Address::parse_dependency(used).unwrap()].into();

            let read = Record::parse(record.to_text().as_bytes()).unwrap();
            assert_eq!(read.dependencies.len() == 1, is_kept, "{user} and {used}");
        }
    }
}
