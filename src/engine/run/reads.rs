//! Records which other states a root has read.
//!
//! An object holds the output of another root until an apply takes it away, whatever the text says
//! by then. So an apply adds its reads before it changes anything, and drops the others only once
//! it has brought the whole root up to date.

use super::Run;
use pravo_model::meta::StatesRead;

impl Run {
    /// Returns the reads that the state had when the run began.
    pub(crate) fn recorded_reads(&self) -> StatesRead {
        let meta = self.locker.state().meta();
        meta.map(|it| it.reads.clone()).unwrap_or_default()
    }

    /// Returns the reads of the text so far.
    pub(crate) fn present_reads(&self) -> StatesRead {
        let context = &self.context;
        let mut reads = StatesRead::new();
        for (upstream, names) in context.states_read() {
            let key = upstream.id(context).key_for(&context.root);
            reads.entry(key).or_default().merge(&names);
        }
        reads
    }

    pub(super) fn add_reads(&self) {
        let present = self.present_reads();
        self.change_reads(&|all| {
            for (key, names) in &present {
                all.entry(key.clone()).or_default().merge(names);
            }
        });
    }

    pub(super) fn drop_old_reads(&self) {
        let present = self.present_reads();
        self.change_reads(&|all| all.clone_from(&present));
    }

    fn change_reads(&self, change: &dyn Fn(&mut StatesRead)) {
        let mut reads = self.recorded_reads();
        change(&mut reads);
        if reads == self.recorded_reads() {
            return;
        }

        // Credentials that have served so far need not be allowed to write this file.
        if let Err(error) = self.context.wait(self.locker.state().change_reads(change)) {
            let text = "the state does not record which roots it reads, so only its text orders it";
            self.context.warn_of_errors(text, error.diagnostics());
        }
    }
}
