//! The messages of a plan: each node tells those below it what became of it.
//!
//! A [`Wave`] is the mailbox of every node that has no actor, a few bytes each. It passes messages
//! on through the nodes that they do not concern, and hands out the [`Turn`] of those they do.

use crate::order::Graph;
use std::collections::VecDeque;

/// What became of a node: the message along each of its edges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Its record stands for it.
    Same,
    /// These attributes differ from its record, or are known only after an apply.
    Changed(Vec<String>),
    /// No record stands for any part of it.
    New,
    /// It failed, or something above it did.
    Failed,
}

/// Why a node needs a look even if no message concerns it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Suspicion {
    /// It has a cause of its own.
    Source,
    /// It lies below a source, and no saved evaluation says that its own text is as recorded.
    Unchecked,
}

/// What has to be done for a node that has heard from everything above it. Whoever does it calls
/// [`Wave::tell`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn {
    /// Plan it: something that it reads changed.
    Reached,
    /// Plan it: it has a cause of its own.
    Source,
    /// Find out whether it has a cause of its own.
    Check,
}

/// The gist of messages; of several the greatest counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum News {
    #[default]
    None,
    Changed,
    Failed,
}

#[derive(Clone, Copy, Default)]
struct Mailbox {
    /// How many messages are still to come.
    waits: u32,
    suspicion: Option<Suspicion>,
    heard: News,
    /// What it told last, for later waves that it takes no part in.
    told: News,
}

/// The waves of one plan over a graph. A node is meant by its place there.
pub struct Wave<'a> {
    graph: &'a Graph,
    mailboxes: Vec<Mailbox>,
    ready: VecDeque<usize>,
    messages: u64,
}

impl<'a> Wave<'a> {
    /// Makes the mailboxes; nothing moves before [`Wave::begin`].
    pub fn new(graph: &'a Graph) -> Self {
        Self {
            graph,
            mailboxes: vec![Mailbox::default(); graph.len()],
            ready: VecDeque::new(),
            messages: 0,
        }
    }

    /// Begins a wave through the cone below the suspects, who take their turns in this order where
    /// the edges allow it. What the nodes in `again` told in an earlier wave holds no more.
    pub fn begin(&mut self, suspects: &[(usize, Suspicion)], again: &[usize]) {
        let tops = suspects.iter().map(|(place, _)| place).chain(again);
        let (cone, inside) = self.cone(tops.copied());
        for place in cone {
            let mut mailbox = Mailbox::default();
            for up in self.graph.upstream(place) {
                match inside[*up] {
                    true => mailbox.waits += 1,
                    false => mailbox.heard = mailbox.heard.max(self.mailboxes[*up].told),
                }
            }
            if mailbox.waits == 0 {
                self.ready.push_back(place);
            }
            self.mailboxes[place] = mailbox;
        }
        for (place, suspicion) in suspects {
            self.mailboxes[*place].suspicion = Some(*suspicion);
        }
    }

    /// These nodes, then everything below them; and for each node whether it is among them.
    fn cone(&self, tops: impl Iterator<Item = usize>) -> (Vec<usize>, Vec<bool>) {
        let mut inside = vec![false; self.graph.len()];
        let mut is_new = |place: &usize| !std::mem::replace(&mut inside[*place], true);
        let mut cone: Vec<usize> = tops.filter(&mut is_new).collect();
        let mut next = 0;
        while let Some(place) = cone.get(next) {
            cone.extend(
                self.graph
                    .downstream(*place)
                    .iter()
                    .copied()
                    .filter(&mut is_new),
            );
            next += 1;
        }
        (cone, inside)
    }

    /// The next node that needs work; nothing while all wait for work that was handed out.
    pub fn next_turn(&mut self) -> Option<(usize, Turn)> {
        loop {
            let place = self.ready.pop_front()?;
            let mailbox = self.mailboxes[place];
            let outcome = match (mailbox.heard, mailbox.suspicion) {
                (News::Failed, _) => Outcome::Failed,
                (News::Changed, _) => return Some((place, Turn::Reached)),
                (News::None, Some(Suspicion::Source)) => return Some((place, Turn::Source)),
                (News::None, Some(Suspicion::Unchecked)) => return Some((place, Turn::Check)),
                (News::None, None) => Outcome::Same,
            };
            self.tell(place, &outcome, |_, _| false);
        }
    }

    /// Sends the outcome of a node along its edges. `reads` says whether a node below reads one of
    /// the changed attributes.
    pub fn tell(
        &mut self,
        place: usize,
        outcome: &Outcome,
        reads: impl Fn(usize, &[String]) -> bool,
    ) {
        let news = match outcome {
            Outcome::Same => News::None,
            Outcome::Changed(_) | Outcome::New => News::Changed,
            Outcome::Failed => News::Failed,
        };
        self.mailboxes[place].told = news;
        for down in self.graph.downstream(place) {
            self.messages += 1;
            let mailbox = &mut self.mailboxes[*down];
            if !matches!(outcome, Outcome::Changed(changed) if !reads(*down, changed)) {
                mailbox.heard = mailbox.heard.max(news);
            }
            mailbox.waits -= 1;
            if mailbox.waits == 0 {
                self.ready.push_back(*down);
            }
        }
    }

    /// How many messages were sent.
    pub fn messages(&self) -> u64 {
        self.messages
    }
}
