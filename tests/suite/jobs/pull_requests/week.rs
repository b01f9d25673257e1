//! The events of a week, and the model that judges each job.

use super::repository::{Numbers, Outcome, Part, READERS, Repository};
use crate::support::world::Dice;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// The jobs of main, as in the example workflows. A plan without changes is not stored.
const ON_MAIN: &str =
    "code=0; pravo plan -skip-unmerged $CLOSED -store -out main.plan -detailed-exitcode || code=$?
    case $code in 0) pravo apply main.plan ;; 2) pravo apply -stored ;; *) exit $code ;; esac";

/// The exit code of a job that meets the work of others.
const REFUSED: i32 = 3;

#[derive(Clone)]
struct PullRequest {
    name: String,
    base: Numbers,
    own: Numbers,
    /// True if main has had no commit since the base.
    is_up_to_date: bool,
    is_applied: bool,
}

pub(super) struct Week {
    dice: Dice,
    has_opentofu: bool,
    repository: Repository,
    main: Numbers,
    live: Numbers,
    open: Vec<PullRequest>,
    /// The names of the pull requests that are merged or closed.
    closed: Vec<String>,
    /// The open pull request that has last changed a part.
    owners: BTreeMap<Part, String>,
    serial: u32,
    story: String,
}

impl PullRequest {
    fn edits(&self) -> BTreeSet<Part> {
        differing(&self.base, &self.own)
    }
}

fn differing(one: &Numbers, other: &Numbers) -> BTreeSet<Part> {
    let parts = one.keys().chain(other.keys()).copied();
    parts.filter(|it| one.get(it) != other.get(it)).collect()
}

/// Gives some parts the numbers that they have in a `source`.
fn take_from(numbers: &mut Numbers, source: &Numbers, parts: &BTreeSet<Part>) {
    numbers.retain(|part, _| !parts.contains(part));
    numbers.extend(source.iter().filter(|(part, _)| parts.contains(part)));
}

impl Week {
    pub(super) fn new(seed: u64, has_opentofu: bool) -> Self {
        let parts = [Part::Network, Part::Address, Part::Provider].into_iter();
        let parts = parts.chain((0..4).map(Part::Server));
        let parts = parts.chain((0..2).flat_map(|it| [Part::Key(it), Part::Output(it)]));
        let main = Numbers::from_iter(parts.map(|it| (it, 1)));
        Self {
            dice: Dice(seed),
            has_opentofu,
            repository: Repository::new(&main),
            live: main.clone(),
            main,
            open: Vec::new(),
            closed: Vec::new(),
            owners: BTreeMap::new(),
            serial: 10,
            story: format!("seed {seed}\n"),
        }
    }

    pub(super) fn play(mut self, events: usize) {
        for _ in 0..events {
            let (event, at) = (self.dice.below(21), self.dice.index(self.open.len()));
            match event {
                _ if event == 0 => self.run_main(),
                20 => self.upgrade(),
                _ if event == 1 && self.has_opentofu => self.turn_of_opentofu(),
                _ if self.open.is_empty() || event < 5 && self.open.len() < 4 => self.open(),
                ..=10 => self.apply(at),
                11..=14 => self.merge(at),
                15 => self.push(at, "extended"),
                16 => self.push(at, "amended"),
                17 => self.push(at, "rebased"),
                18 => self.fail_halfway(at),
                _ => self.close(at),
            }
        }

        while !self.open.is_empty() {
            self.close(0);
        }
        self.run_main();
        let plain = self.job("main", "pravo plan -detailed-exitcode");
        self.check(
            plain.code == 0 && self.live == self.main,
            "work is left in the end",
        );

        let mut keys = self.main.clone();
        keys.retain(|part, _| matches!(part, Part::Key(_)));
        self.check(
            self.repository.listed_keys() == keys,
            "the output is out of date",
        );

        let notes = self.repository.notes();
        self.check(notes.is_empty(), &format!("notes are left: {notes:?}"));
    }

    fn open(&mut self) {
        self.serial += 1;
        self.open.push(PullRequest {
            name: format!("pull{}", self.serial),
            base: self.main.clone(),
            own: self.main.clone(),
            is_up_to_date: true,
            is_applied: false,
        });
        self.push(self.open.len() - 1, "opened");
    }

    fn push(&mut self, at: usize, how: &str) {
        let mut pull = self.open[at].clone();
        let start = match how {
            "extended" => pull.name.clone(),
            "amended" => format!("$(git merge-base main {})", pull.name),
            _ => "main".to_owned(),
        };
        if start == "main" {
            let (edits, mut own) = (pull.edits(), self.main.clone());
            take_from(&mut own, &pull.own, &edits);

            // A rename never goes back, since that needs another `moved` block.
            own.insert(
                Part::Address,
                own[&Part::Address].max(self.main[&Part::Address]),
            );
            (pull.base, pull.own, pull.is_up_to_date) = (self.main.clone(), own, true);
        }
        if how != "rebased" {
            for _ in 0..=self.dice.below(2) {
                self.edit(&mut pull);
            }
        }

        self.serial += 1;
        self.repository
            .git(&format!("checkout -qB {} {start}", pull.name));
        self.repository.commit(&pull.own, &self.serial.to_string());
        let edits = Vec::from_iter(pull.edits().into_iter().map(|it| (it, pull.own.get(&it))));
        self.story += &format!("{} is {how}: {edits:?}\n", pull.name);

        pull.is_applied = false;
        self.open[at] = pull;
    }

    fn edit(&mut self, pull: &mut PullRequest) {
        self.serial += 1;
        let (parts, edits) = (
            Vec::from_iter(pull.own.keys().copied()),
            Vec::from_iter(pull.edits()),
        );
        let part = parts[self.dice.index(parts.len())];
        let earlier = edits
            .get(self.dice.index(edits.len()))
            .filter(|it| **it != Part::Address);

        match (self.dice.below(8), part, earlier) {
            (0, ..) => {
                let new = [Part::Server, Part::Key, Part::Output][self.dice.index(3)];
                pull.own.insert(new(self.serial), 1);
            }
            (1, Part::Server(_) | Part::Key(_) | Part::Output(_), _) => {
                pull.own.retain(|it, _| *it != part)
            }
            (2 | 3, _, Some(part)) => take_from(&mut pull.own, &pull.base, &[*part].into()),
            (_, Part::Address, _) => *pull.own.entry(part).or_default() += 1,
            _ => pull.own.extend([(part, self.serial)]),
        }
    }

    fn apply(&mut self, at: usize) {
        // A plan without changes is not stored.
        let line = "code=0; pravo plan -base main -store -out branch.plan -detailed-exitcode || code=$?
            case $code in 0) pravo apply branch.plan;; 2) pravo apply -stored;; *) exit $code;; esac";
        let code = self.apply_with(at, line);
        self.check(code == 0 || code == REFUSED, "the job fails");
    }

    /// Lets the provider refuse one change of an apply.
    fn fail_halfway(&mut self, at: usize) {
        let pull = &self.open[at];
        let mut edits = pull
            .edits()
            .into_iter()
            .filter(|it| pull.own.contains_key(it));
        if let Some(name) = edits.find_map(Part::object) {
            self.repository.estate.rules =
                json!([{"call": "apply", "name": name, "error": "no room"}]);
            self.apply_with(at, "pravo apply -base main -auto-approve");
            self.repository.estate.rules = json!([]);
        }
    }

    fn apply_with(&mut self, at: usize, line: &str) -> i32 {
        let pull = self.open[at].clone();
        let is_own = |part: &Part| self.owners.get(part) == Some(&pull.name);
        let mut due = pull.edits();
        due.extend(self.owners.keys().filter(|it| is_own(it)));

        let mut reached = due.clone();
        reached.extend(READERS.iter().filter(|_| due.contains(&Part::Network)));
        let is_of_others = |part: &Part| {
            !is_own(part)
                && (self.owners.contains_key(part) || self.live.get(part) != pull.base.get(part))
        };
        let meets_others = reached.iter().any(is_of_others) || self.lags_behind_network(&reached);

        // An output that others have changed too is left to main.
        due.retain(|it| !matches!(it, Part::Output(_)) || !is_of_others(it));

        let (before, code) = (self.live.clone(), self.job(&pull.name, line).code);
        self.check(
            code != REFUSED || meets_others,
            "the job is refused needlessly",
        );

        for part in differing(&before, &self.live) {
            let owner = self.owners.get(&part);
            let is_unchanged = before.get(&part) == pull.base.get(&part);
            let is_free = owner.map_or(
                is_unchanged && due.contains(&part) || pull.is_up_to_date,
                |it| *it == pull.name,
            );
            self.check(is_free, &format!("{part:?} was the work of others"));
            self.check(
                self.live.get(&part) == pull.own.get(&part),
                &format!("{part:?} is not as the branch has it"),
            );

            self.owners.remove(&part);
            if pull.edits().contains(&part) {
                self.owners.insert(part, pull.name.clone());
            }
        }

        let left = Vec::from_iter(differing(&self.live, &pull.own).intersection(&due).copied());
        self.check(
            code != 0 || left.is_empty(),
            &format!("the job has left {left:?}"),
        );
        self.open[at].is_applied = code == 0;
        code
    }

    /// Returns true if some parts include a reader of the network while that is not as main has it.
    /// Such a reader may be the work of the network's branch too.
    fn lags_behind_network(&self, parts: &BTreeSet<Part>) -> bool {
        READERS.iter().any(|it| parts.contains(it))
            && !parts.contains(&Part::Network)
            && self.live[&Part::Network] != self.main[&Part::Network]
    }

    fn merge(&mut self, at: usize) {
        let pull = self.open[at].clone();
        let edits = pull.edits();
        let is_free = |part| self.owners.get(part).is_none_or(|it| *it == pull.name);
        let is_untouched = !self.owners.values().any(|it| *it == pull.name);
        let has_conflict = !edits.is_disjoint(&differing(&pull.base, &self.main));
        if has_conflict
            || !edits.iter().all(is_free)
            || !(pull.is_applied || is_untouched && self.dice.below(2) == 0)
        {
            return;
        }

        take_from(&mut self.main, &pull.own, &edits);
        self.repository.git("checkout -q main");
        let is_squashed = self.dice.below(3) > 0;
        if is_squashed {
            self.repository.commit(&self.main, &pull.name);
        } else {
            self.repository
                .git(&format!("merge -q --no-ff -m merge {}", pull.name));
        }
        self.open.iter_mut().for_each(|it| it.is_up_to_date = false);

        self.story += &format!("{} is merged; squashed: {is_squashed}\n", pull.name);
        self.leave(at);
        self.queue_main();
    }

    fn close(&mut self, at: usize) {
        self.story += &format!("{} is closed\n", self.open[at].name);
        self.leave(at);
        self.queue_main();
    }

    fn leave(&mut self, at: usize) {
        let name = self.open.remove(at).name;
        self.owners.retain(|_, owner| *owner != name);
        self.repository
            .git(&format!("checkout -q main; git branch -qD {name}"));
        self.closed.push(name);
    }

    /// Lets a bot's pull request take a newer provider. It is planned, and merged without an apply.
    fn upgrade(&mut self) {
        self.serial += 1;
        self.repository.git("checkout -qB bot main");
        self.repository.upgrade_provider(self.serial);
        self.story += "the provider is upgraded\n";

        let code = self.job("bot", "pravo plan -base main -read-only").code;
        let may_meet_others = !self.pending().is_empty();
        self.check(
            code == 0 || code == REFUSED && may_meet_others,
            "the upgrade is refused",
        );

        self.repository
            .git("checkout -q main; git merge -q --squash bot; git commit -qm bot");
        self.open.iter_mut().for_each(|it| it.is_up_to_date = false);
        self.queue_main();
    }

    /// Lets OpenTofu apply an edit of main, which is allowed while only main is live.
    fn turn_of_opentofu(&mut self) {
        if !self.owners.is_empty() || !self.pending().is_empty() {
            return;
        }
        self.serial += 1;
        self.main
            .insert(Part::Server(2 + self.serial % 2), self.serial);
        self.repository.git("checkout -q main");
        self.repository.commit(&self.main, "turn");
        for pull in &mut self.open {
            (pull.is_up_to_date, pull.is_applied) = (false, false);
        }

        let code = self
            .job("main", "tofu init; tofu apply -auto-approve -no-color")
            .code;
        self.check(code == 0 && self.live == self.main, "OpenTofu fails");
    }

    /// Returns the parts that differ from main, and that no open pull request owns.
    fn pending(&self) -> BTreeSet<Part> {
        let mut parts = differing(&self.live, &self.main);
        parts.retain(|it| !self.owners.contains_key(it));
        parts
    }

    /// Runs the job of main, unless the queue drops it.
    fn queue_main(&mut self) {
        if self.dice.below(4) == 0 {
            self.story += "  the job of main is dropped\n";
        } else {
            self.run_main();
        }
    }

    fn run_main(&mut self) {
        // pravo can't tell whose a change is if main has edited it while its branch was open.
        let is_edited_twice = |pull: &PullRequest| {
            let mut edited = differing(&pull.base, &self.main);
            if edited.contains(&Part::Network) {
                edited.extend(READERS);
            }
            edited
                .iter()
                .any(|it| self.owners.get(it) == Some(&pull.name))
        };
        let must_wait = READERS.iter().any(|it| self.owners.contains_key(it))
            && self.pending().contains(&Part::Network);
        let may_wait = must_wait || self.open.iter().any(is_edited_twice);

        let closed = String::from_iter(self.closed.iter().map(|it| format!(" -closed={it}")));
        let before = self.live.clone();
        let outcome = self.job("main", &format!("CLOSED='{closed}'; {ON_MAIN}"));

        // A branch that changes the network also writes its readers, which main may have edited.
        let follows_network = self.owners.contains_key(&Part::Network)
            && ["test_thing.s0", "test_thing.s1"]
                .iter()
                .any(|it| outcome.printed.contains(it));

        // Two pull requests may make the same rename, and the first then stays until both have ended.
        let is_held = !self.open.is_empty() && outcome.printed.contains("is not taken back yet");
        match outcome.code {
            0 | REFUSED if is_held => {}
            0 => self.check(self.pending().is_empty(), "main is green with work left"),
            REFUSED => self.check(may_wait || follows_network, "main is red without grounds"),
            _ => self.check(false, "the job of main fails"),
        }

        for part in differing(&before, &self.live) {
            let is_free =
                !self.owners.contains_key(&part) && self.live.get(&part) == self.main.get(&part);
            self.check(is_free, &format!("main has undone {part:?}"));
        }
    }

    fn job(&mut self, branch: &str, line: &str) -> Outcome {
        let listed = self.repository.listed_keys();
        let outcome = self.repository.job(branch, line);
        let deeds = self.repository.estate.deeds();
        let line = line.lines().next().unwrap_or_default();
        self.story += &format!("  {branch}: {line}: exit {}, {deeds:?}\n", outcome.code);
        let is_message = |line: &&str| line.starts_with("Error") || line.starts_with("Warning");
        for line in outcome.printed.lines().filter(is_message) {
            self.story += &format!("    {line}\n");
        }

        self.check(
            !deeds.iter().any(|it| it.ends_with(" db")),
            "a rename has touched its object",
        );
        self.live = self.repository.live();

        let still_listed = self.repository.listed_keys();
        let mut existing = listed.keys().filter(|it| self.live.contains_key(it));
        self.check(
            existing.all(|it| still_listed.contains_key(it)),
            "the output has lost an instance",
        );
        outcome
    }

    #[track_caller]
    fn check(&self, holds: bool, problem: &str) {
        assert!(
            holds,
            "{}{problem}\nmain: {:?}\nlive: {:?}\nowners: {:?}",
            self.story, self.main, self.live, self.owners
        );
    }
}
