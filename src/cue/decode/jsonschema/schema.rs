//! Collects the constraints of one schema by kind, and builds its expression.
//!
//! Contains code ported from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::Decoder;
use super::keywords::{self, Version};
use super::made::{Made, Member, What};
use super::value::{ANY, BOOL, Data, Kinds, LIST, NULL, NUMBER, STRING, STRUCT, Value, below};
use crate::syntax::source::Pos;
use crate::syntax::tree::{LitKind, Op};

/// The kinds that keywords speak of.
const KINDS: [Kinds; 6] = [NULL, BOOL, NUMBER, STRING, LIST, STRUCT];

/// The fields that a struct may have besides the named ones.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum Others {
    #[default]
    Any,
    None,
    /// A pattern constrains them.
    Covered,
}

/// The state of a schema while its keywords are read.
#[derive(Debug)]
pub(super) struct Schema<'a> {
    pub(super) value: &'a Value,
    pub(super) pointer: String,
    pub(super) version: Version,
    pub(super) info: Info,
    /// The constraints for values of each kind, in the order of [`KINDS`].
    by_kind: [Vec<Made>; 6],
    /// The constraints for all values.
    pub(super) all: Vec<Made>,
    pub(super) nullable: Option<Pos>,
    pub(super) exclusive_minimum: bool,
    pub(super) exclusive_maximum: bool,
    /// The struct that fields are gathered in, with its position.
    pub(super) members: Option<(Vec<Member>, Pos)>,
    pub(super) others: Others,
    /// The constraints that exclude the names which patterns match.
    pub(super) patterns: Vec<Made>,
    /// The first elements of a list one by one, and what follows them.
    pub(super) tuple: Option<(Vec<Made>, Option<Made>, Pos)>,
    pub(super) contains: (Option<u64>, Option<u64>),
    /// `if`, `then` and `else`.
    pub(super) choice: [Option<&'a Value>; 3],
    pub(super) url: Option<String>,
    pub(super) has_ref: bool,
}

/// The facts about a schema that its parent needs.
#[derive(Clone, Debug)]
pub(super) struct Info {
    /// The kinds of values that it accepts.
    pub(super) allowed: Kinds,
    /// The kinds that its constraints name anyway.
    pub(super) known: Kinds,
    pub(super) title: String,
    pub(super) description: String,
    pub(super) deprecated: bool,
    pub(super) constrains: bool,
    /// The version that `$schema` names.
    pub(super) named: Option<Version>,
}

impl Info {
    /// Returns the text of a comment above it.
    pub(super) fn doc(&self) -> String {
        let (title, more) = (self.title.trim(), &self.description);
        match (title.is_empty(), more.is_empty()) {
            (_, true) => title.to_owned(),
            (true, false) => more.trim().to_owned(),
            (false, false) => format!("{title}\n\n{more}").trim().to_owned(),
        }
    }
}

impl<'a> Schema<'a> {
    fn new(value: &'a Value, pointer: &str, version: Version, allowed: Kinds) -> Schema<'a> {
        Schema {
            value,
            pointer: pointer.to_owned(),
            version,
            info: Info {
                allowed,
                known: ANY,
                title: String::new(),
                description: String::new(),
                deprecated: false,
                constrains: false,
                named: None,
            },
            by_kind: Default::default(),
            all: Vec::new(),
            nullable: None,
            exclusive_minimum: false,
            exclusive_maximum: false,
            members: None,
            others: Others::Any,
            patterns: Vec::new(),
            tuple: None,
            contains: (None, None),
            choice: [None; 3],
            url: None,
            has_ref: false,
        }
    }

    /// Adds a constraint for all values, unless it accepts everything.
    pub(super) fn add(&mut self, at: Pos, made: Made) {
        if !made.is_top() {
            self.all.push(made.placed(at));
        }
    }

    /// Adds a constraint for the values of one kind.
    pub(super) fn add_for(&mut self, kind: Kinds, at: Pos, made: Made) {
        let slot = KINDS.iter().position(|k| k & kind != 0);
        if let Some(slot) = slot
            && !made.is_top()
        {
            self.by_kind[slot].push(made.placed(at));
        }
    }

    /// Returns the members of the struct, and creates it if needed.
    pub(super) fn members(&mut self, at: Pos) -> &mut Vec<Member> {
        &mut self.members.get_or_insert((Vec::new(), at)).0
    }

    fn constrains(&self) -> bool {
        !self.all.is_empty()
            || self.by_kind.iter().any(|made| !made.is_empty())
            || !self.patterns.is_empty()
            || !self.info.title.is_empty()
            || !self.info.description.is_empty()
            || self.members.is_some()
            || self.url.is_some()
    }

    fn finish_containers(&mut self) {
        if let Some((items, tail, at)) = self.tuple.take() {
            let list = What::List(items, tail.map(Box::new));
            self.add_for(LIST, at, Made::new(at, list));
        }
        if let Some((members, at)) = &mut self.members {
            let (mut members, at) = (members.clone(), *at);
            if self.others == Others::Any {
                members.push(Member::Ellipsis);
            }
            let mut made = Made::new(at, What::Struct(members));
            if self.others == Others::None {
                made = Made::call(Made::name("close"), vec![made]);
            }
            self.add_for(STRUCT, at, made);
        }
        // Literals come last.
        self.by_kind[4].sort_by_key(|made| matches!(made.what, What::List(..)));
        self.by_kind[5].sort_by_key(|made| matches!(made.what, What::Struct(..)));
    }

    /// Returns the constraint for each kind, unless it is already implied.
    fn by_kinds(&self) -> Vec<Made> {
        let Info { allowed, known, .. } = self.info;
        let kinds = || KINDS.iter().zip(&self.by_kind);
        let kinds = kinds().filter(|(kind, _)| allowed & **kind != 0);
        if allowed == known && kinds.clone().all(|(_, made)| made.is_empty()) {
            return Vec::new();
        }
        let each = kinds.filter_map(|(kind, made)| {
            if made.is_empty() {
                (known & kind != 0).then(|| any_of(*kind))
            } else {
                Some(Made::chain(Op::And, made.clone()))
            }
        });
        each.collect()
    }
}

/// Any value of a kind.
fn any_of(kind: Kinds) -> Made {
    match kind {
        NULL => Made::new(Pos::NONE, What::Literal(LitKind::Null, "null".to_owned())),
        BOOL => Made::name("bool"),
        NUMBER => Made::name("number"),
        STRING => Made::name("string"),
        LIST => Made::new(
            Pos::NONE,
            What::List(Vec::new(), Some(Box::new(Made::top()))),
        ),
        _ => Made::new(Pos::NONE, What::Struct(vec![Member::Ellipsis])),
    }
}

impl<'a> Decoder<'a> {
    /// Returns the expression of the schema that a value is, for values of these kinds.
    pub(super) fn schema(
        &mut self,
        value: &'a Value,
        pointer: &str,
        version: Version,
        kinds: Kinds,
    ) -> (Made, Info) {
        let read = || self.schema_inner(value, pointer, version, kinds);
        let (made, info) = stacker::maybe_grow(128 << 10, 4 << 20, read);
        if pointer.is_empty() || !self.wanted.contains(pointer) {
            return (made, info);
        }
        match self.place(pointer) {
            Ok(path) => {
                self.defined.insert(path.clone(), (made, info.doc()));
                (Made::new(value.pos, What::Definition(path)), info)
            }
            Err(text) => {
                self.error(value.pos, text);
                (made, info)
            }
        }
    }

    fn schema_inner(
        &mut self,
        value: &'a Value,
        pointer: &str,
        version: Version,
        kinds: Kinds,
    ) -> (Made, Info) {
        let mut s = Schema::new(value, pointer, version, kinds);
        match &value.data {
            Data::Struct(_) => {}
            Data::Bool(pass) if version.has_bool_schemas() => {
                let made = if *pass { Made::top() } else { Made::nothing() };
                return (made, s.info);
            }
            Data::Bool(_) => {
                let text = format!("boolean schemas not supported in {}", version.name());
                self.error(value.pos, text);
                return (Made::top(), s.info);
            }
            _ => {
                let kind = value.kind_name();
                let text = format!("schema expects mapping node, found {kind}");
                self.error(value.pos, text);
                return (Made::top(), s.info);
            }
        }
        s.has_ref = value.get("$ref").is_some();
        let bases = self.bases.len();
        for phase in 0..keywords::PHASES {
            for (key, of_key) in value.fields() {
                let at = below(pointer, key);
                self.keyword(&mut s, phase, key, of_key, &at);
            }
        }
        self.choose(&mut s);
        let made = self.finish(&mut s);
        self.bases.truncate(bases);
        s.info.constrains = s.constrains();
        (made, s.info)
    }

    /// Handles `if`, `then` and `else`, which only have a meaning together.
    fn choose(&mut self, s: &mut Schema<'a>) {
        let [Some(cond), then, other] = s.choice else {
            return;
        };
        if then.is_none() && other.is_none() {
            return;
        }
        let (version, allowed) = (s.version, s.info.allowed);
        let at = |name| below(&s.pointer, name);
        let (cond, info) = self.schema(cond, &at("if"), version, allowed);
        let then = then.map_or_else(Made::top, |then| {
            self.schema(then, &at("then"), version, allowed & info.allowed)
                .0
        });
        let other = other.map_or_else(Made::top, |other| {
            self.schema(other, &at("else"), version, allowed).0
        });
        let made = Made::call(Made::name("matchIf"), vec![cond, then, other]);
        s.add(s.value.pos, made);
    }

    /// Returns the expression of everything that was gathered.
    fn finish(&mut self, s: &mut Schema<'a>) -> Made {
        if s.info.allowed == 0 {
            return Made::nothing();
        }
        s.finish_containers();
        let disjuncts = s.by_kinds();
        let mut conjuncts = s.all.clone();
        if !disjuncts.is_empty() {
            conjuncts.push(Made::chain(Op::Or, disjuncts));
        }
        let mut made = if conjuncts.is_empty() {
            Made::top()
        } else {
            Made::chain(Op::And, conjuncts)
        };
        if let Some(at) = s.nullable {
            let null = Made::new(at, What::Literal(LitKind::Null, "null".to_owned()));
            made = Made::chain(Op::Or, vec![null, made]);
        }
        if let Some(url) = &s.url {
            let tag = Member::Attribute(format!("@jsonschema(id={url:?})"));
            made = match made.what {
                What::Struct(mut members) => {
                    members.insert(0, tag);
                    Made::new(made.pos, What::Struct(members))
                }
                _ => Made::new(made.pos, What::Struct(vec![tag, Member::Embed(made)])),
            };
        }
        // The kinds are named now.
        s.info.known = s.info.allowed;
        made
    }
}
