//! Takes the runs of one script in their order, and then destroys their objects.

use super::script::{Step, TestScript};
use super::states::TestState;
use super::{FileResult, RunResult, Runner, Status, TestEvent};
use pravo_model::Diagnostic;
use pravo_terraform::suite::Recorded;
use std::collections::BTreeMap;
use std::ops::Range;

impl Runner<'_> {
    pub(super) fn run_file(
        &self,
        script: &dyn TestScript,
        listener: &dyn Fn(TestEvent<'_>),
    ) -> FileResult {
        let mut file = FileResult::default();
        file.path = script.path();
        listener(TestEvent::FileBegun(&file.path));

        let steps = script.steps();
        let mut states = BTreeMap::new();
        let mut recorded = Recorded::default();
        while file.runs.len() < steps.len() {
            let batch = next_batch(steps, file.runs.len(), self.context.options.parallelism);
            let results = if file.status() == Status::Error || self.options.cancel.is_cancelled() {
                steps[batch]
                    .iter()
                    .map(|it| RunResult::skipped(&it.name))
                    .collect()
            } else {
                self.run_batch(script, batch, &mut states, &mut recorded)
            };

            for result in results {
                listener(TestEvent::RunEnded(&file.path, &result));
                file.runs.push(result);
            }
        }

        // A state that has stayed in memory has no real object.
        let mut applied = Vec::from_iter(states.into_values().filter_map(|it| it.last_apply));
        applied.sort_by_key(|(manifest, _)| std::cmp::Reverse(manifest.step));
        for (manifest, prepared) in applied {
            if self.options.keeps_objects {
                let place = self.state_store.place_of(&manifest.id);
                let text = format!(
                    "the objects in {place} are kept; {} or the next test destroys them",
                    self.context.command("test -cleanup")
                );
                file.cleanup.diagnostics.push(Diagnostic::warning(text));
            } else {
                self.destroy(&manifest, Ok(prepared), &mut file.cleanup);
            }
        }

        listener(TestEvent::FileEnded(&file));
        file
    }

    /// Runs steps at the same time, each on a state of its own.
    fn run_batch(
        &self,
        script: &dyn TestScript,
        batch: Range<usize>,
        states: &mut BTreeMap<String, TestState>,
        recorded: &mut Recorded,
    ) -> Vec<RunResult> {
        let earlier = &*recorded;
        let ended = std::thread::scope(|scope| {
            let threads = Vec::from_iter(batch.map(|index| {
                let step = &script.steps()[index];
                let mut state = states.remove(&step.state_key).unwrap_or_default();
                scope.spawn(move || {
                    (
                        step,
                        self.run_step(script, index, &mut state, earlier),
                        state,
                    )
                })
            }));
            Vec::from_iter(
                threads
                    .into_iter()
                    .map(|it| it.join().unwrap_or_else(|it| std::panic::resume_unwind(it))),
            )
        });

        let mut results = Vec::new();
        for (step, (result, outputs), state) in ended {
            states.insert(step.state_key.clone(), state);
            recorded.runs.insert(step.name.clone(), outputs);
            results.push(result);
        }
        results
    }
}

/// Returns the step `first`, and the parallel ones after it that need nothing of each other.
fn next_batch(steps: &[Step], first: usize, limit: usize) -> Range<usize> {
    let may_join = |index: &usize| {
        let step = &steps[*index];
        let is_apart = |other: &Step| other.is_parallel && other.state_key != step.state_key;
        step.is_parallel
            && step.reads.range(first..).next().is_none()
            && steps[first..*index].iter().all(is_apart)
    };
    let others = (first + 1..steps.len().min(first + limit))
        .take_while(may_join)
        .count();
    first..first + 1 + others
}
