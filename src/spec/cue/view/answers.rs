//! Fills the answers of nodes into the evaluator.

use super::references::{DEPENDS_ON, LIFECYCLE};
use super::{Shape, View};
use crate::SpecErrors;
use crate::cue::discover::KIND;
use crate::cue::fill::{Filling, STATE};
use crate::cue::generate::PRAVO_TEXT;
use crate::cue::graph::Hit;
use crate::cue::lifecycle::IMPORT;
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::kind::Kind;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::program::XId;
use pravo_cue::eval::unknown::{AddressId, NodeRules};
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::eval::vertex::VId;
use pravo_cue::number::{Number, parse_decimal};
use pravo_cue::syntax::source::Pos;

/// The kinds that are not nodes, and so get no answer.
const KINDS_WITHOUT_ANSWER: [&str; 3] = ["provider", "output", "policy"];

/// For a kind, the field that is its answer, whatever type the text gives it.
const RESULTS: [(&str, &str); 3] = [
    ("module", "outputs"),
    ("call", "result"),
    ("remote_outputs", "outputs"),
];

/// The fields of a node that are meant for pravo and that no provider answers.
const META_FIELDS: [&str; 5] = [DEPENDS_ON, LIFECYCLE, IMPORT, "$from", "$providers"];

impl View {
    /// Makes what nodes leave open unknown until they answer. Call it before any evaluation.
    pub(crate) fn expect_answers(&mut self) {
        self.keeps_states = self.mentions_state();
        let ev = &mut self.ev;
        let rules = NodeRules {
            kind: ev.string_label(KIND),
            kinds_without_answer: KINDS_WITHOUT_ANSWER.map(|k| ev.names.intern(k)).into(),
            results: RESULTS
                .map(|(kind, field)| (ev.names.intern(kind), ev.string_label(field)))
                .into(),
            meta_fields: META_FIELDS.map(|name| ev.string_label(name)).into(),
            state: ev.string_label(STATE),
            tag_attribute: "tag",
        };
        ev.expect_answers(self.package, rules);
    }

    /// Fills in the answer of a node, replacing any earlier one. [`Filling::Unknown`] removes it.
    /// Returns true if that changes anything.
    pub(crate) fn answer(&mut self, path: &[Label], filling: Filling) -> bool {
        let earlier = self.answer_at(path);
        if *earlier == filling {
            return false;
        }
        if !keeps_known(earlier, &filling) {
            self.ev.discard_values();
        }
        self.answer_log.push(path.to_vec());
        let node = self.ev.address(path);
        if filling == Filling::Unknown {
            self.ev.set_answer(node, None);
            self.answers.remove(path);
        } else {
            let value = match &filling {
                Filling::Struct(fields) if self.calls.contains(path) => {
                    self.answer_of_call(path, fields)
                }
                _ => self.expression(&filling, node, Label::NONE),
            };
            self.ev.set_answer(node, Some(value));
            self.answers.insert(path.to_vec(), filling);
        }
        true
    }

    /// Returns the answer of a call as an expression. Its `outputs` has an address of its own, so
    /// that an unknown names the one output that it waits for.
    fn answer_of_call(&mut self, call: &[Label], fields: &[(String, Filling)]) -> XId {
        let mut values = Vec::new();
        for (name, filling) in fields {
            let label = self.ev.string_label(name);
            let address = self.ev.address(&[call, &[label]].concat());
            values.push((label, self.expression(filling, address, Label::NONE)));
            // This outdates the unknowns of the earlier answer.
            self.ev.set_answer(address, None);
        }
        self.ev.data_struct(&values)
    }

    /// Returns the unknown that decides if a path which does not exist will come, if there is one.
    pub(crate) fn unknown_of_absent(&mut self, path: &[Label]) -> Option<ErrId> {
        let length = (0..path.len()).rfind(|length| self.exists(&path[..*length]))?;
        let v = self.vertex(&path[..length])?;
        let whole = self.ev.stored_unknown(v).filter(|_| !self.is_partial(v));
        whole.or_else(|| self.ev.unknown_field(self.ev.chosen(v), path[length], None))
    }

    /// Returns the path of the attribute that a hit reads, directly or through `$state`.
    pub(crate) fn attribute_of<'a>(&self, hit: &'a Hit<Label>) -> &'a [Label] {
        match hit.rest.split_first() {
            Some((first, rest))
                if first.is_string() && self.ev.names.get(first.name()) == STATE =>
            {
                rest
            }
            _ => &hit.rest,
        }
    }

    /// Returns the names on the path of the attribute that a hit reads.
    pub(crate) fn attribute_names(&self, hit: &Hit<Label>) -> Vec<String> {
        let labels = self.attribute_of(hit).iter();
        labels.map(|label| self.label(*label)).collect()
    }

    /// Returns true if a text of the specification contains `$state`.
    pub(crate) fn mentions_state(&self) -> bool {
        let mut texts = self.ev.sources.iter().map(|source| source.text().as_str());
        texts.any(|text| text != PRAVO_TEXT && text.contains(STATE))
    }

    /// Returns the answer of a node, which is [`Filling::Unknown`] if it has none.
    pub(crate) fn answer_at(&self, path: &[Label]) -> &Filling {
        self.answers.get(path).unwrap_or(&Filling::Unknown)
    }

    /// Returns true if an answer is filled in at a path.
    pub(crate) fn is_answered(&self, path: &[Label]) -> bool {
        self.answers.contains_key(path)
    }

    /// Returns the value at a path, evaluated with all answers so far.
    ///
    /// # Errors
    /// Fails if there is no such value, or there are fatal errors at or below it.
    pub(crate) fn current(&mut self, path: &[Label]) -> Result<VId, SpecErrors> {
        let Some(v) = self.ev.refresh(path) else {
            self.check(self.root())?;
            return Err(SpecErrors::one(format!("{}: not found", self.text(path))));
        };
        self.check_fields(v).map(|()| v)
    }

    /// Like [`View::check`], but it does not follow meta fields into other nodes.
    pub(crate) fn check_fields(&mut self, top: VId) -> Result<(), SpecErrors> {
        let is_error = |v| matches!(self.shape_so_far(v), Shape::Error(_));
        if self.ev.find_below(top, is_error).is_empty() && self.ev.over_limit() == <_>::default() {
            return Ok(());
        }
        self.check(top)
    }

    /// Returns a part of the answer of a node as an expression of the evaluator.
    fn expression(&mut self, filling: &Filling, node: AddressId, attribute: Label) -> XId {
        match filling {
            Filling::Unknown => self.ev.data_unknown(node, attribute),
            Filling::Withheld(address) => self.ev.data_withheld(*address),
            Filling::List(items) => {
                let items = items.iter().map(|x| self.expression(x, node, attribute));
                let items: Vec<XId> = items.collect();
                self.ev.data_list(&items)
            }
            Filling::Struct(fields) => {
                let fields = fields.iter().map(|(name, value)| {
                    let label = self.ev.string_label(name);
                    let is_top = attribute == Label::NONE;
                    let attribute = if is_top { label } else { attribute };
                    let is_state = is_top && name == STATE;
                    let label = if is_state {
                        self.ev.state_label(node)
                    } else {
                        label
                    };
                    (label, self.expression(value, node, attribute))
                });
                let fields: Vec<(Label, XId)> = fields.collect();
                self.ev.data_struct(&fields)
            }
            _ => self.scalar_expression(filling),
        }
    }

    /// Returns a scalar as an expression of the evaluator, and `_` for anything else.
    pub(crate) fn scalar_expression(&mut self, filling: &Filling) -> XId {
        let scalar = match filling {
            Filling::Null => Val::bare(Data::Null),
            Filling::Bool(value) => Val::bare(Data::Bool(*value)),
            Filling::Number(value) => {
                let value = parse_decimal(value.as_str()).expect("a canonical number is a decimal");
                self.ev.new_number(Number::from_result(value), Pos::NONE)
            }
            Filling::String(value) => self.ev.new_string(value),
            _ => Val::bare(Data::Kind(Kind::TOP)),
        };
        self.ev.data_scalar(scalar)
    }
}

/// Returns true if a later answer gives the same as an earlier one wherever that was known.
fn keeps_known(earlier: &Filling, later: &Filling) -> bool {
    match (earlier, later) {
        (Filling::Unknown, _) => true,
        (Filling::List(earlier), Filling::List(later)) => {
            earlier.len() == later.len()
                && earlier.iter().zip(later).all(|(a, b)| keeps_known(a, b))
        }
        (Filling::Struct(earlier), Filling::Struct(later)) => {
            // Both are in the same order, but the later one may leave out what was unknown.
            let mut later = later.iter().peekable();
            let is_kept = |(name, before): &(String, Filling)| {
                let after = later.next_if(|(other, _)| other == name);
                keeps_known(before, after.map_or(&Filling::Open, |(_, after)| after))
            };
            earlier.iter().all(is_kept) && later.peek().is_none()
        }
        (Filling::Struct(fields), Filling::Open) => {
            fields.iter().all(|(_, before)| keeps_known(before, later))
        }
        (Filling::List(items), Filling::Open) => items.iter().all(|x| keeps_known(x, later)),
        _ => earlier == later,
    }
}
