//! Opens, merges and closes the branches of a story.

use super::Player;
use crate::stories::root::Root;
use crate::stories::script::{Command, Ending};

impl Player {
    /// A further push opens a branch if none is open.
    pub(super) fn enter_branch(&mut self, command: Command) {
        self.place.git("update-ref refs/remotes/origin/main main");

        let is_push = matches!(command, Command::SecondPush | Command::AmendedPush);
        let Some(index) = self.repository.newest_open_branch().filter(|_| is_push) else {
            let index = self.repository.open_branch();
            let name = &self.repository.branch(index).name;
            self.place.git(&format!("checkout -qb {name}"));
            self.branch = Some(index);
            return;
        };

        let branch = self.repository.branch(index);
        self.place.git(&format!("checkout -q {}", branch.name));
        if command == Command::AmendedPush {
            self.place.git("reset -q --soft HEAD~");
        }
        self.root.return_to(&branch.tip.text);
        self.branch = Some(index);
    }

    pub(super) fn leave_branch(&mut self, command: Command, main: &Root) {
        self.place.git("checkout -q main");
        self.branch = None;
        self.root.return_to(main);
        if command == Command::SquashedBranch {
            self.end_newest_branch(Ending::Merge);
        }
    }

    pub(super) fn end_newest_branch(&mut self, ending: Ending) {
        let Some(index) = self.repository.newest_open_branch() else {
            return;
        };
        match ending {
            Ending::Close => self.repository.close(index),
            Ending::Merge if self.repository.can_merge(index) => {
                self.root.return_to(&self.repository.branch(index).tip.text);
                self.commit();
                self.repository.note_merge(index);
            }
            Ending::Merge => return,
        }

        // The next job has a fresh clone, which lacks the commits of the branch.
        let name = &self.repository.branch(index).name;
        self.place.git(&format!("branch -qD {name}"));
        self.place.git("reflog expire --expire=now --all");
        self.place.git("prune");
    }
}
