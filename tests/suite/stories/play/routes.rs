//! Takes a job from its plan to its apply, and asks the model what that has to do.

use super::{Code, Player, Stop, Turn};
use crate::stories::address;
use crate::stories::evidence::Role;
use crate::stories::model::Expectation;
use crate::stories::repository::Job;
use crate::stories::script::{Flags, Refresh, Route, Step, Trouble};
use crate::support::judge::{Run, shown_changes};

impl Player {
    pub(super) fn follow_route(&mut self, turn: Turn) -> Result<Code, Stop> {
        if turn.step.route == Route::Direct {
            let line = format!("apply -auto-approve {}", self.flags(turn.job));
            let expected = self.expect(turn.job);
            return Ok(self.apply(turn, &line, &expected)?.code);
        }
        let mut run = self.plan_and_apply(turn)?;

        // The manual advises to plan and apply again for as long as a saved plan leaves work. A
        // `-replace` is done once, and so is the trouble.
        let mut job = turn.job.clone();
        job.flags.replace = None;
        let step = &Step {
            trouble: Trouble::None,
            ..turn.step.clone()
        };
        while run.code == Some(3) && run.says("could not know all the work") {
            self.history.saved_rounds += 1;
            run = self.plan_and_apply(Turn { step, job: &job })?;
        }
        self.history.saved_rounds = 0;
        Ok(run.code)
    }

    /// Applies the plan that a job has saved before the last step.
    pub(super) fn apply_delayed(&mut self, job: &Job) -> Result<(), Stop> {
        let job = &Job {
            is_old: true,
            is_delayed: true,
            ..job.clone()
        };
        let step = &Step {
            route: Route::Delayed,
            ..Step::default()
        };
        self.history.is_overtaken = true;
        self.history.is_main_applied = false;

        let expected = self.expect(job);
        let line = format!("apply {}", delayed_plan(job));
        self.place.visit_clone(job.commit.number, false);
        self.run(Turn { step, job }, Role::Apply, &line, Some(&expected))?;
        self.place.leave_clone();
        Ok(())
    }

    pub(super) fn flags(&self, job: &Job) -> String {
        let flags = job.flags;
        let mut words = Vec::new();
        words.extend(job.is_destroy.then(|| "-destroy".to_owned()));
        words.extend(job.branch.map(|_| "-base origin/main".to_owned()));
        words.extend(flags.refresh.map(|it| match it {
            Refresh::All => "-refresh=all".to_owned(),
            Refresh::Minimal => "-minimal-refresh".to_owned(),
        }));

        if let Some(selection) = flags.selection() {
            let flag = flags.target.map_or("-except", |_| "-only");
            let addresses = address::of_selection(job.text(), selection, &self.snapshot());
            words.extend(addresses.iter().map(|it| format!("{flag}={it}")));
        }
        if let Some(number) = flags.replace {
            let address = address::of_first_instance(job.text(), number);
            words.push(format!("-replace={address}"));
        }
        if flags.skips_unmerged {
            words.push("-skip-unmerged".to_owned());
            words.extend(job.ended.iter().map(|it| format!("-closed={it}")));
        }
        words.join(" ")
    }

    fn expect(&mut self, job: &Job) -> Expectation {
        let expected = Expectation::new(job, &self.snapshot(), &self.repository, &self.history);
        self.free_items.extend(expected.free_items());
        expected
    }

    /// Returns the last command, which is the plan if nothing is applied.
    fn plan_and_apply(&mut self, turn: Turn) -> Result<Run, Stop> {
        let Turn { step, job } = turn;
        let keep = match step.route {
            Route::Stored => "-store".to_owned(),
            Route::Delayed => format!("-out={}", delayed_plan(job)),
            _ => "-out=next.plan".to_owned(),
        };
        let expected = self.expect(job);
        let line = format!("plan -detailed-exitcode {keep} {}", self.flags(job));
        let plan = self.run(turn, Role::Look, &line, Some(&expected))?;

        // A plan without any work is not stored.
        let needs_changes = matches!(step.route, Route::Pipeline | Route::Stored);
        let is_dropped = plan.says("so it was not stored");
        if is_dropped || plan.code != Some(2) && (plan.code != Some(0) || needs_changes) {
            return Ok(plan);
        }
        if step.route == Route::Delayed {
            self.delayed = Some(job.clone());
            return Ok(plan);
        }
        if let Trouble::Colleague(number) = step.trouble {
            self.overtake(turn, number)?;
        }

        if step.route == Route::Stored {
            let id = plan.printed.split_whitespace().last().unwrap();
            self.prepare("plan list")?;
            return self.apply(turn, &format!("apply {id}"), &expected);
        }

        let changes = shown_changes(&plan.printed).into_iter();
        let changes = changes.filter(|it| it.action.contains(" be "));
        let first = changes.filter_map(|it| Some((address::slot_of(it.address)?, it.address)));
        if let Some((_, address)) = first.min().filter(|_| step.route == Route::InParts) {
            let line = format!("apply next.plan -only {address}");
            let part = expected.part_at(address);
            self.run(turn, Role::Part, &line, Some(&part))?;
        }
        self.apply(turn, "apply next.plan", &expected)
    }

    /// Lets a colleague replace an object from the same commit.
    fn overtake(&mut self, Turn { step, job }: Turn, number: usize) -> Result<(), Stop> {
        let job = &Job {
            flags: Flags {
                replace: Some(number),
                skips_unmerged: job.flags.skips_unmerged,
                ..Flags::default()
            },
            is_destroy: false,
            ..job.clone()
        };
        let step = &Step {
            command: step.command,
            ..Step::default()
        };

        let expected = self.expect(job);
        let line = format!("apply -auto-approve {}", self.flags(job));
        self.run(Turn { step, job }, Role::Apply, &line, Some(&expected))?;
        self.history.is_overtaken = true;
        Ok(())
    }

    fn apply(&mut self, turn: Turn, line: &str, expected: &Expectation) -> Result<Run, Stop> {
        let Turn { step, job } = turn;
        let run = self.run(turn, Role::Apply, line, Some(expected))?;
        if !run.has_succeeded() {
            return Ok(run);
        }
        self.has_applied = true;

        let has_others = self.repository.skips_a_branch(job);
        if job.is_whole() && job.flags.refresh == Some(Refresh::All) && !has_others {
            self.history.has_drift = false;
        }
        if step.trouble == Trouble::Retry {
            let again = match step.route {
                Route::Direct => self.expect(job),
                _ => expected.part(|_| false),
            };
            self.run(turn, Role::Retry, line, Some(&again))?;
            return Ok(run);
        }

        // The work of an open branch counts as a change of `main`. And the next plan may see a
        // change by hand or by a colleague, which this one had no reason to look at.
        let has_news = self.history.has_drift || self.history.is_overtaken;
        if !has_others && !has_news && !job.is_old && job.flags.replace.is_none() {
            let line = format!("plan -read-only -detailed-exitcode {}", self.flags(job));
            self.run(turn, Role::Recheck, &line, None)?;
        }
        Ok(run)
    }
}

fn delayed_plan(job: &Job) -> String {
    format!("{}.plan", job.commit.number)
}
