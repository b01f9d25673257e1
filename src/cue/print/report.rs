//! Formats errors: each message with its causes and its positions, in a stable order.

mod brief;
mod reason;

use std::collections::BTreeMap;

use crate::eval::Evaluator;
use crate::eval::error::{Arg, ErrId, MsgId};
use crate::eval::kind::Code;
use crate::eval::unknown::Cause;
use crate::eval::vertex::VId;
use crate::print::origin::Origins;
use crate::syntax::error::SyntaxError;
use crate::syntax::source::{Pos, Sources};

pub use brief::{BriefBlock, brief_blocks, write_brief};
pub use reason::{Explained, Reason};

/// One error, ready to be printed.
#[derive(Clone, Debug)]
pub struct Report {
    /// The code of the error. It is [`Code::Eval`] for a syntax error.
    pub code: Code,
    /// The labels of the path, quoted unless they are identifiers.
    pub path: Vec<String>,
    /// The message with its causes, without path.
    pub message: String,
    /// The main position, if there is one.
    pub primary: Pos,
    /// The other positions: first those of the scalars that the error is about, then the rest in
    /// the order in which they were found.
    pub more: Vec<Pos>,
}

impl Report {
    /// Creates the report of a syntax error.
    pub fn of_syntax(error: &SyntaxError) -> Self {
        Self {
            code: Code::Eval,
            path: Vec::new(),
            message: error.text.clone(),
            primary: error.pos,
            more: Vec::new(),
        }
    }

    /// Returns the path and the message on one line.
    pub fn headline(&self) -> String {
        if self.path.is_empty() {
            self.message.clone()
        } else {
            format!("{}: {}", self.path.join("."), self.message)
        }
    }

    /// Returns all places in the order they are printed: the primary one first, the others sorted.
    pub fn positions(&self, sources: &Sources) -> Vec<Pos> {
        let mut out: Vec<Pos> = self.more.iter().copied().filter(|p| p.is_valid()).collect();
        if self.primary.is_valid() {
            out.retain(|p| *p != self.primary);
        }
        out.sort_by(|a, b| sources.compare(*a, *b));
        out.dedup();
        if self.primary.is_valid() {
            out.insert(0, self.primary);
        }
        out
    }
}

/// The options for printing positions.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReportStyle<'a> {
    /// The working directory, which absolute file names are made relative to.
    pub directory: Option<&'a str>,
    /// The thousands separator for line and column numbers.
    pub group: Option<char>,
}

impl Evaluator {
    /// Returns a report for each distinct message of an error, sorted.
    pub fn reports(&self, e: ErrId) -> Vec<Report> {
        self.explain(e).into_iter().map(|it| it.report).collect()
    }

    /// Like [`Evaluator::reports`], with the reason of each.
    pub fn explain(&self, e: ErrId) -> Vec<Explained> {
        self.origins().reports_under(&[], e)
    }

    /// Like [`Evaluator::reports`], but a message without a path gets that of the value.
    ///
    /// An error that was combined with itself is reported without its causes.
    pub fn reports_of(&self, v: VId, e: ErrId) -> Vec<Report> {
        self.explain_at(v, e)
            .into_iter()
            .map(|it| it.report)
            .collect()
    }

    /// Like [`Evaluator::reports_of`], with the reason of each.
    pub fn explain_at(&self, v: VId, e: ErrId) -> Vec<Explained> {
        let path = self.path_texts(&self.path(v));
        let mut out = self.origins().reports_under(&path, e);
        if let Some(m) = met_itself(self, e)
            && let [one] = out.as_mut_slice()
        {
            one.report.message = self.message_text(m);
        }
        out
    }
}

impl Origins<'_> {
    fn reports_under(&self, path: &[String], e: ErrId) -> Vec<Explained> {
        let bottom = self.ev.error(e);
        let mut out: Vec<Explained> = bottom
            .messages
            .iter()
            .map(|m| match self.ev.view().cause_behind(e, *m) {
                Some(cause) => self.cause_report(cause, *m),
                None => explained(self.ev, *m, bottom.code),
            })
            .collect();
        for Explained { report, .. } in out.iter_mut().filter(|it| it.report.path.is_empty()) {
            report.path = path.to_vec();
        }
        sort_by_report(&mut out, &self.ev.sources, |it| &it.report);
        out
    }

    /// Returns a report that names what an unknown value waits for.
    fn cause_report(&self, cause: Cause, message: MsgId) -> Explained {
        let mut general = explained(self.ev, message, Code::Incomplete);
        let path = match cause {
            Cause::Attribute {
                node, attribute, ..
            } => self.ev.attribute_path(node, attribute),
            Cause::Tag(address) => self.ev.address_path(address),
            Cause::Clause(clause) => {
                let mut reports = clause.error.into_iter().flat_map(|e| self.ev.explain(e));
                return reports.next().unwrap_or(general);
            }
        };
        general.report.path = self.ev.path_texts(&path);
        general
    }
}

impl Evaluator {
    /// Returns the reports for bare messages, such as those from [`Evaluator::add_package`].
    pub fn message_reports(&self, messages: &[MsgId]) -> Vec<Report> {
        let mut out: Vec<Report> = messages
            .iter()
            .map(|m| report(self, *m, Code::Eval))
            .collect();
        sort_reports(&mut out, &self.sources);
        out
    }
}

/// Sorts errors as they are printed and drops repeated ones.
pub fn sort_reports(reports: &mut Vec<Report>, sources: &Sources) {
    sort_by_report(reports, sources, |report| report);
}

fn sort_by_report<T>(items: &mut Vec<T>, sources: &Sources, report: fn(&T) -> &Report) {
    let key = |item: &T| {
        let Report {
            primary,
            path,
            message,
            ..
        } = report(item);
        (sources.sort_key(*primary), path.clone(), message.clone())
    };

    let mut sorted = BTreeMap::new();
    for item in items.drain(..) {
        sorted.entry(key(&item)).or_insert(item);
    }
    items.extend(sorted.into_values());
}

/// Formats errors: each message, followed by its positions, one on each line.
pub fn write_reports(reports: &[Report], sources: &Sources, style: ReportStyle<'_>) -> String {
    let mut out = String::new();
    for report in reports {
        out.push_str(&report.headline());
        let positions = report.positions(sources);
        if positions.is_empty() {
            out.push('\n');
            continue;
        }
        out.push_str(":\n");
        for pos in positions {
            out.push_str("    ");
            out.push_str(&position_text(pos, sources, style));
            out.push('\n');
        }
    }
    out
}

/// Formats a position as `./file.cue:1:2`.
pub fn position_text(pos: Pos, sources: &Sources, style: ReportStyle<'_>) -> String {
    let Some(location) = sources.locate(pos) else {
        return String::new();
    };
    let file = relative(&location.name, style.directory);
    let colon = if file.is_empty() { "" } else { ":" };
    let (line, column) = (
        grouped(location.line, style),
        grouped(location.column, style),
    );
    format!("{file}{colon}{line}:{column}")
}

/// Formats the name of a file as [`position_text`] does.
pub fn position_file(name: &str, style: ReportStyle<'_>) -> String {
    relative(name, style.directory)
}

fn grouped(number: u32, style: ReportStyle<'_>) -> String {
    let digits = number.to_string();
    let Some(group) = style.group else {
        return digits;
    };
    let mut out = String::new();
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) {
            out.push(group);
        }
        out.push(digit);
    }
    out
}

/// Makes an absolute file name relative to the directory. It gets `./` unless it starts with a dot.
fn relative(name: &str, directory: Option<&str>) -> String {
    let Some(directory) = directory.filter(|d| d.starts_with('/') && name.starts_with('/')) else {
        return name.to_owned();
    };
    let parts = |text: &str| -> Vec<String> {
        text.split('/')
            .filter(|p| !p.is_empty())
            .map(str::to_owned)
            .collect()
    };
    let (base, target) = (parts(directory), parts(name));
    let common = base.iter().zip(&target).take_while(|(a, b)| a == b).count();
    let mut out: Vec<String> = vec!["..".into(); base.len() - common];
    out.extend_from_slice(&target[common..]);
    let out = if out.is_empty() {
        ".".to_owned()
    } else {
        out.join("/")
    };
    if out.starts_with('.') {
        out
    } else {
        format!("./{out}")
    }
}

fn explained(ev: &Evaluator, m: MsgId, code: Code) -> Explained {
    Explained {
        report: report(ev, m, code),
        reason: reason::of(ev, ev.message(m)),
    }
}

fn report(ev: &Evaluator, m: MsgId, code: Code) -> Report {
    let mut out = Report {
        code,
        path: ev.path_texts(ev.message_path(m)),
        message: message_text(ev, m),
        primary: Pos::NONE,
        more: Vec::new(),
    };
    places(ev, m, &mut out);
    let mut scalars = Vec::new();
    scalar_places(ev, m, &mut scalars);
    out.more.retain(|p| !scalars.contains(p));
    out.more.splice(0..0, scalars);
    out
}

/// Adds to `out` the positions of the scalars in a message and its causes.
fn scalar_places(ev: &Evaluator, m: MsgId, out: &mut Vec<Pos>) {
    let message = ev.message(m);
    for arg in &message.args {
        if let Arg::Val(val) = arg
            && val.is_atom()
            && message.more.contains(&val.pos)
            && !out.contains(&val.pos)
        {
            out.push(val.pos);
        }
    }
    if let Some(cause) = message.cause.first() {
        scalar_places(ev, *cause, out);
    }
}

fn own_path(ev: &Evaluator, m: MsgId) -> Vec<String> {
    let message = ev.message(m);
    if message.no_path {
        return Vec::new();
    }
    ev.path_texts(&message.path)
}

fn places(ev: &Evaluator, m: MsgId, out: &mut Report) {
    let message = ev.message(m);
    if !out.primary.is_valid() {
        out.primary = message.pos;
    } else if message.pos.is_valid() {
        out.more.push(message.pos);
    }
    out.more.extend_from_slice(&message.more);
    if let Some(cause) = message.cause.first() {
        places(ev, *cause, out);
    }
}

/// Returns the message and its causes, without any path.
fn message_text(ev: &Evaluator, m: MsgId) -> String {
    let mut out = ev.message_text(m);
    let causes = &ev.message(m).cause;
    if let Some(first) = causes.first() {
        if !out.is_empty() {
            out.push_str(": ");
        }
        out.push_str(&message_text(ev, *first));
        push_rest(&mut out, causes.len());
    }
    out
}

fn push_rest(out: &mut String, count: usize) {
    if count > 1 {
        out.push_str(&format!(" (and {} more errors)", count - 1));
    }
}

/// Returns the message of an error that is the only one of a list.
fn met_itself(ev: &Evaluator, e: ErrId) -> Option<MsgId> {
    let bottom = ev.error(e);
    match bottom.messages.as_slice() {
        [one] if bottom.list => Some(*one),
        _ => None,
    }
}

/// Formats an error for a comment in the output, where each cause has its own path.
pub(super) fn comment_text(ev: &Evaluator, e: ErrId) -> String {
    if let Some(m) = met_itself(ev, e) {
        return ev.message_text(m);
    }
    let messages = &ev.error(e).messages;
    let mut out = messages
        .first()
        .map_or_else(String::new, |m| linked_text(ev, *m));
    push_rest(&mut out, messages.len());
    out
}

fn linked_text(ev: &Evaluator, m: MsgId) -> String {
    let path = own_path(ev, m).join(".");
    let mut out = ev.message_text(m);
    if !path.is_empty() {
        out = format!("{path}: {out}");
    }
    let causes = &ev.message(m).cause;
    if let Some(first) = causes.first() {
        if !out.is_empty() {
            out.push_str(": ");
        }
        out.push_str(&linked_text(ev, *first));
        push_rest(&mut out, causes.len());
    }
    out
}
