//! How clauses change the order of fields, apart from the fields that they yield.

use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::history::{PlaceId, Turn};
use crate::eval::model::label::Label;
use crate::eval::model::notes::Part;
use crate::eval::model::program::{CId, Clause, Decl, Expr, SId, XId};
use crate::eval::model::vertex::{CloseInfo, Literal, Role, VId};

/// The most empty clauses of one struct that announce labels. Each struct below has to look at
/// them.
const MAX_EMPTY_CLAUSES: usize = 256;

/// The places and values of declarations that were never made, by label.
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

    /// Remembers a clause that has yielded nothing, because it still announces its labels.
    pub(crate) fn note_empty_clause(&mut self, v: VId, place: PlaceId, body: XId) {
        let known = &mut self.vertices[v].body_mut().empty_clauses;
        if known.len() < MAX_EMPTY_CLAUSES && known.iter().all(|(_, other)| *other != body) {
            known.push((place, body));
        }
    }

    /// Returns what the empty clauses in a struct, and above it, would have declared in it.
    pub(crate) fn announced_labels(&mut self, v: VId) -> Announced {
        let mut found = Announced::default();
        let mut path = SmallVec::<[Label; 8]>::new();
        let mut above = v;
        loop {
            let clauses = self.vertices[above]
                .body()
                .map(|it| it.empty_clauses.clone());
            for (clause, body) in clauses.into_iter().flatten() {
                self.count_looks(v, 1);
                for (label, value) in self.declared_at(body, &path) {
                    let mut place = self.frames.add_place(clause, body, Turn::Round(0));
                    for _ in 0..=path.len() {
                        place = self.frames.add_place(place, XId::NONE, Turn::Field);
                    }
                    found.entry(label).or_default().push((place, value));
                }
            }

            let vertex = &self.vertices[above];
            if vertex.role != Role::Field {
                return found;
            }
            path.push(vertex.label);
            above = vertex.parent;
        }
    }

    /// Returns the fixed labels and values that a literal and its clauses spell out below a path.
    /// The path has its last label first.
    fn declared_at(&self, x: XId, path: &[Label]) -> Vec<(Label, XId)> {
        let mut found = Vec::new();
        let mut left: SmallVec<[_; 4]> = smallvec::smallvec![(x, path)];
        while let Some((x, path)) = left.pop() {
            let Expr::Struct(literal) = self.program.expr(x) else {
                continue;
            };
            for d in self.program.struct_decls(literal) {
                match (self.program.decl(*d), path) {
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
        if self.structs(v).iter().all(|it| it.repeats == 0) {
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
        let Expr::Struct(literal) = self.program.expr(x) else {
            return false;
        };
        self.program.struct_decls(literal).iter().any(|d| {
            matches!(self.program.decl(*d), Decl::Comprehension(c) if matches!(self.first_clause(c), Clause::If { .. }))
        })
    }

    fn first_clause(&self, c: CId) -> Clause {
        self.program.clauses[self.program.comprehension(c).clauses.range().start]
    }

    /// Returns a key that sorts literals by the number of references that have brought them, and
    /// then round by round.
    fn way_to(&self, literal: &Literal) -> impl Ord + use<> {
        let mut references = 0;
        let mut way = SmallVec::<[_; 8]>::new();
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
