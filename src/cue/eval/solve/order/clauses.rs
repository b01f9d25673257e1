//! How clauses change the order of fields, apart from the fields that they yield.

use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::history::{PlaceId, Turn};
use crate::eval::model::label::Label;
use crate::eval::model::notes::Part;
use crate::eval::model::program::{CId, Clause, Decl, Expr, SId, XId};
use crate::eval::model::vertex::{CloseInfo, Literal, Role, VId};

/// The most clauses of one struct that announce labels further down. Each struct there has to look
/// at them.
const MAX_DEEP_CLAUSES: usize = 256;

/// The places and values of the declarations in clauses, by label.
type Announced = FxHashMap<Label, Vec<(PlaceId, XId)>>;

impl Evaluator {
    /// Returns the place of a clause that has just run. One that reads a field to which it adds
    /// comes last, as `for k, _ in r.a {r: b: (k): 1}` does.
    pub(crate) fn place_of_rounds(&mut self, info: CloseInfo, c: CId) -> PlaceId {
        let body = self.program.comprehension(c).body;
        let adds_to_source = self.reg.own_label.is_some_and(|label| {
            let shape = self.shapes.of(&self.program, Part::Comprehension(c));
            self.shapes
                .get(shape)
                .is_some_and(|writes| writes.fields.contains_key(&label))
        });

        if matches!(self.frames[info.place].turn, Turn::Round(_)) {
            self.after_reads(info, body).place
        } else if adds_to_source {
            let source = self.first_clause(c).value();
            self.frames.add_place(info.place, source, Turn::OwnRead)
        } else {
            info.place
        }
    }

    /// Remembers a clause if it may announce labels to a struct below `v`.
    pub(crate) fn note_clause(&mut self, v: VId, place: PlaceId, body: XId) {
        let is_deep = self.decls_of(body).any(|decl| match decl {
            Decl::Field { value, .. } => matches!(self.program.expr(value), Expr::Struct(_)),
            _ => matches!(decl, Decl::Comprehension(_)),
        });

        let known = &mut self.vertices[v].body_mut().deep_clauses;
        if is_deep && known.len() < MAX_DEEP_CLAUSES && known.iter().all(|it| it.1 != body) {
            known.push((place, body));
        }
    }

    /// Returns the fixed labels that the clauses in a struct, and above it, spell out for it. It
    /// does not matter whether they have run, or yield anything.
    pub(crate) fn announced_labels(&mut self, v: VId) -> Announced {
        let mut found = Announced::default();
        for literal in self.vertices[v].literals() {
            for c in self.clauses_of(literal.x) {
                for (label, value) in self.declared_at(self.program.comprehension(c).body, &[]) {
                    found
                        .entry(label)
                        .or_default()
                        .push((literal.info.place, value));
                }
            }
        }

        let mut path = SmallVec::<Label, 8>::new();
        let mut above = v;
        while self.vertices[above].role == Role::Field {
            path.push(self.label(above));
            above = self.vertices[above].parent;
            self.announce_from(above, &path, &mut found);
        }
        found
    }

    fn announce_from(&mut self, above: VId, path: &[Label], found: &mut Announced) {
        let clauses = self.vertices[above]
            .body()
            .map(|it| it.deep_clauses.clone());
        for (clause, body) in clauses.into_iter().flatten() {
            self.spend(above, 1);
            let declared = self.declared_at(body, path);
            if declared.is_empty() {
                continue;
            }

            let mut place = self.frames.add_place(clause, body, Turn::Round(0));
            for _ in 0..=path.len() {
                place = self.frames.add_place(place, XId::NONE, Turn::Field);
            }
            for (label, value) in declared {
                found.entry(label).or_default().push((place, value));
            }
        }
    }

    /// Returns the fixed labels and values that a literal and its clauses spell out below a path.
    /// The path has its last label first.
    fn declared_at(&self, x: XId, path: &[Label]) -> Vec<(Label, XId)> {
        let mut found = Vec::new();
        let mut left: SmallVec<_, 4> = SmallVec::from([(x, path)]);
        while let Some((x, path)) = left.pop() {
            for decl in self.decls_of(x) {
                match (decl, path) {
                    (Decl::Comprehension(c), _) => {
                        left.push((self.program.comprehension(c).body, path))
                    }
                    (Decl::Field { label, value, .. }, []) => found.push((label, value)),
                    (Decl::Field { label, value, .. }, [rest @ .., next]) if label == *next => {
                        left.push((value, rest))
                    }
                    _ => {}
                }
            }
        }
        found
    }

    /// Returns the literals that a loop gives to `v` twice in a row, sorted.
    pub(crate) fn repeated_literals(&self, v: VId) -> Vec<SId> {
        if !self.vertices[v].has_repeated_struct() {
            return Vec::new();
        }

        // The body of a clause is repeated only by that clause, and not by a loop around it.
        let mut repeated = Vec::new();
        let mut others = Vec::new();
        for literal in self.vertices[self.deref(v)].literals() {
            match self.frames[self.frames[literal.info.place].up].turn {
                Turn::Round(1) => repeated.push(literal.x),
                Turn::Round(_) => {}
                _ => others.push(literal),
            }
        }

        others.sort_by_cached_key(|literal| self.way_to(literal));
        // Another copy of the same round is no repetition.
        others.dedup_by_key(|literal| self.frames[literal.env].key);
        let runs = others.chunk_by(|a, b| a.x == b.x && !self.has_condition(a.x));
        repeated.extend(runs.filter_map(|run| run.get(1)).map(|literal| literal.x));

        let structs = repeated
            .into_iter()
            .filter_map(|x| match self.program.expr(x) {
                Expr::Struct(literal) => Some(literal),
                _ => None,
            });
        let mut structs = Vec::from_iter(structs);
        structs.sort_unstable();
        structs
    }

    /// Returns true for a struct with an `if`, whose body stands between two repetitions.
    fn has_condition(&self, x: XId) -> bool {
        self.clauses_of(x)
            .any(|c| matches!(self.first_clause(c), Clause::If { .. }))
    }

    /// Returns the declarations of an expression, if it is a struct.
    fn decls_of(&self, x: XId) -> impl Iterator<Item = Decl> {
        let decls = match self.program.expr(x) {
            Expr::Struct(literal) => self.program.struct_decls(literal),
            _ => &[],
        };
        decls.iter().map(|d| self.program.decl(*d))
    }

    fn clauses_of(&self, x: XId) -> impl Iterator<Item = CId> {
        self.decls_of(x).filter_map(|decl| match decl {
            Decl::Comprehension(c) => Some(c),
            _ => None,
        })
    }

    fn first_clause(&self, c: CId) -> Clause {
        self.program.clauses[self.program.comprehension(c).clauses.range().start]
    }

    /// Returns a key that sorts literals by the number of references that have brought them, and
    /// then round by round.
    fn way_to(&self, literal: &Literal) -> impl Ord + use<> {
        let mut references = 0;
        let mut way = SmallVec::<_, 8>::new();
        for place in self.frames.turns(literal.info.place) {
            references += u32::from(matches!(place.turn, Turn::Copy(..)));
            way.push(match place.turn {
                Turn::Round(number) => (place.at, number),
                _ => (place.at, 0),
            });
        }
        way.reverse();
        (references, way)
    }
}
