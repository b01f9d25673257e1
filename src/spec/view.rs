//! What this room asks the evaluator: one package, its values by path, their places and references.

mod advice;
mod causes;

pub(crate) use advice::meant;
pub(crate) use causes::evaluating;

use crate::graph::{Graph, Reference, References};
use crate::lifecycle::TRIGGERS;
use crate::{Position, SpecErrors};
use advice::explained;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::kind::{ArcType, Kind};
use pravo_cue::eval::label::{Label, LabelKind, text as label_text};
use pravo_cue::eval::package::PackageId;
use pravo_cue::eval::reference::{Guards, Pathless};
use pravo_cue::eval::reference::{Part, Undecided};
use pravo_cue::eval::validate::Config;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::eval::vertex::{Item, VId};
use pravo_cue::print::{ReportStyle, position_text};
use pravo_cue::syntax::source::{FileId, Pos};
use pravo_state::address::push_step;
use pravo_state::{Address, Name, Step};
use rustc_hash::FxHashMap;
use std::cell::{RefCell, RefMut};

/// A path in the specification, from the root of its package.
pub(crate) type Path = Vec<Label>;

/// What a value is, without what is below it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Shape {
    Null,
    Bool(bool),
    Number(String),
    String(String),
    Struct(VId),
    List(VId),
    /// Bytes, functions: concrete, but nothing that leaves the language.
    Foreign(&'static str),
    /// Not concrete.
    Open,
    /// A fatal error.
    Error(ErrId),
}

/// The evaluated package of a root.
pub(crate) struct View {
    pub(crate) ev: Evaluator,
    pub(crate) package: PackageId,
    guards: Guards,
    builders: Vec<Label>,
    directory: String,
    /// Cached, because every extracted attribute needs its file.
    files: RefCell<FxHashMap<FileId, Option<File>>>,
    /// Whether resources may lack required fields.
    pub(crate) unfinished: bool,
}

/// A file as messages name it.
struct File {
    name: Name,
    is_generated: bool,
}

/// The definitions of a provider's package that nodes are built from.
const BUILDERS: [&str; 4] = ["#Resource", "#Data", "#Ephemeral", "#Function"];

/// How many steps the path of a value has at most that is looked for elsewhere: values that lead
/// back to themselves make it ever longer.
const MAX_INHERITED: usize = 24;

/// The field of a node that names what it depends on without reading it.
const DEPENDS_ON: &str = "$depends_on";

/// The field of a node that says how it is to be treated.
const LIFECYCLE: &str = "$lifecycle";

/// Where generated packages lie, as positions name files.
const GENERATED: &str = "cue.mod/gen/";

impl View {
    /// A loaded package; `directory` is the absolute path of its root, which positions are
    /// relative to.
    pub(crate) fn new(mut ev: Evaluator, package: PackageId, directory: String) -> Self {
        let id = ev.package_id(package).to_owned();
        let builders = BUILDERS.iter().map(|name| ev.identifier_label(name, &id));
        let builders = builders.collect();
        let guards = Guards::new(&ev.program);
        ev.partial = true;
        Self {
            ev,
            package,
            guards,
            builders,
            directory,
            files: RefCell::default(),
            unfinished: false,
        }
    }

    /// The vertex of the whole package.
    pub(crate) fn root(&self) -> VId {
        self.ev.root(self.package)
    }

    /// Evaluates everything; fatal errors are errors.
    pub(crate) fn evaluate(&mut self) -> Result<(), SpecErrors> {
        let root = self.root();
        self.ev.finalize(root);
        self.check(root)
    }

    /// Evaluates the value at a path and what it needs; fatal errors at it or below are errors.
    pub(crate) fn evaluate_path(&mut self, path: &[Label]) -> Result<(), SpecErrors> {
        let root = self.root();
        match self.ev.eval_path(root, path) {
            Ok(v) => self.check(v),
            Err(error) => Err(self.errors(error)),
        }
    }

    /// Evaluates what was reset since, wherever it lies; fatal errors are errors.
    pub(crate) fn evaluate_all(&mut self, graph: &Graph<Label>) -> Result<(), SpecErrors> {
        let root = self.root();
        self.ev.finalize(root);
        let mut stack = vec![(Path::new(), root)];
        while let Some((path, v)) = stack.pop() {
            if !graph.is_container(&path) {
                continue;
            }
            for arc in self.ev.arcs(v).to_vec() {
                self.ev.finalize(arc);
                let mut below = path.clone();
                below.push(self.ev.label(arc));
                stack.push((below, arc));
            }
        }
        self.check(root)
    }

    /// The folder that positions are relative to.
    pub(crate) fn directory(&self) -> &str {
        &self.directory
    }

    /// # Errors
    /// Fatal errors at a vertex or below.
    pub(crate) fn check(&mut self, v: VId) -> Result<(), SpecErrors> {
        let config = Config {
            all: true,
            ..Config::default()
        };
        let error = self.ev.validate(v, config);
        if error == ErrId::default() {
            return Ok(());
        }
        let reports = explained(self, self.ev.reports(error));
        Err(evaluating(&self.ev, reports, &self.directory))
    }

    /// An error of the evaluation in the words of the `cue` command.
    pub(crate) fn errors(&self, error: ErrId) -> SpecErrors {
        evaluating(&self.ev, self.ev.reports(error), &self.directory)
    }

    /// The same for an error of a value, which may not say itself where it is.
    pub(crate) fn errors_of(&mut self, v: VId, error: ErrId) -> SpecErrors {
        let reports = self.ev.reports_of(v, error);
        let reports = explained(self, reports);
        evaluating(&self.ev, reports, &self.directory)
    }

    /// The vertex at a path.
    pub(crate) fn vertex(&self, path: &[Label]) -> Option<VId> {
        let mut v = self.root();
        for label in path {
            v = self.ev.field(v, *label)?;
        }
        Some(v)
    }

    /// The vertex at a path, evaluated where it was not: after a fill only what somebody asked for
    /// is, and an operand may have failed before the next was looked at.
    pub(crate) fn evaluated(&mut self, path: &[Label]) -> Option<VId> {
        let found = self.vertex(path);
        if found.is_some_and(|v| self.ev.is_final(v)) {
            return found;
        }
        let root = self.root();
        self.ev.eval_path(root, path).ok().or(found)
    }

    /// Whether a value is built from a type that its provider does not have.
    pub(crate) fn lacks_type(&mut self, path: &[Label]) -> bool {
        self.references(path).iter().any(|reference| {
            let at = reference
                .path
                .iter()
                .position(|label| self.builders.contains(label));
            let types = at.and_then(|at| Some((at, self.vertex(&reference.path[..=at])?)));
            types.is_some_and(|(at, types)| {
                let wanted = reference.path.get(at + 1);
                wanted.is_some_and(|label| self.ev.field(self.ev.deref(types), *label).is_none())
            })
        })
    }

    /// The vertex of a field, by its name.
    pub(crate) fn named(&mut self, v: VId, name: &str) -> Option<VId> {
        let label = self.ev.string_label(name);
        let field = self.ev.field(v, label)?;
        (self.ev.arc_type(field) == ArcType::Member).then_some(field)
    }

    /// What the value of a vertex is, defaults taken.
    pub(crate) fn shape(&self, v: VId) -> Shape {
        let v = self.ev.deref(v);
        self.shape_of(v, self.ev.base(v))
    }

    fn shape_of(&self, v: VId, base: Val) -> Shape {
        match base.data {
            Data::Null => Shape::Null,
            Data::Bool(value) => Shape::Bool(value),
            Data::Int(_) | Data::Num(_) => match self.ev.number(base) {
                Some(number) => Shape::Number(number.value.to_string()),
                None => Shape::Open,
            },
            Data::Str(_) => Shape::String(self.ev.str(base).unwrap_or_default().to_owned()),
            Data::Bytes(_) => Shape::Foreign("bytes"),
            Data::Func(_) => Shape::Foreign("a function"),
            Data::Struct => Shape::Struct(v),
            Data::List(_) => Shape::List(v),
            Data::Vertex(inner) => self.shape(inner),
            Data::Disj(id) => {
                let choice = self.ev.disjunction(id);
                match (choice.defaults, choice.values.first()) {
                    (1, Some(first)) => self.shape_of(v, *first),
                    _ => Shape::Open,
                }
            }
            Data::Err(error) if !self.ev.error_code(error).is_incomplete() => Shape::Error(error),
            _ => Shape::Open,
        }
    }

    /// The error that keeps a value from being concrete, where it is one.
    pub(crate) fn incomplete(&self, v: VId) -> Option<SpecErrors> {
        let v = self.ev.deref(v);
        let error = self.ev.error_of_value(v)?;
        Some(self.errors(error))
    }

    /// The error of a value that could not be made as a whole, as something that it is built from
    /// is missing or not known.
    pub(crate) fn unmade(&self, v: VId) -> Option<ErrId> {
        match self.ev.base(self.ev.deref(v)).data {
            Data::Err(error) if self.ev.error_code(error).is_incomplete() => Some(error),
            _ => None,
        }
    }

    /// Whether a value that is not concrete is a struct of which some parts are decided, or only
    /// what it holds is not.
    pub(crate) fn is_partial(&self, v: VId) -> bool {
        let inner = self.ev.deref(v);
        let clause =
            |part: &Undecided| matches!(part.part, Part::Comprehension(_) | Part::Label(_));
        !self.ev.structs(inner).is_empty() && self.ev.undecided(inner).iter().any(clause)
    }

    /// Whether a list or struct is written by the specification, or filled in.
    pub(crate) fn is_settled(&self, path: &[Label]) -> bool {
        let Some(v) = self.vertex(path) else {
            return false;
        };
        let written = self.position(v).is_some() || self.is_filled(v);
        written && self.ev.arc_type(v) == ArcType::Member
    }

    /// The paths of the regular fields or elements below a value.
    pub(crate) fn below(&self, path: &[Label], v: VId) -> Vec<Path> {
        let with_path = |child: VId| {
            let mut path = path.to_vec();
            path.push(self.ev.label(child));
            path
        };
        self.children(v).into_iter().map(with_path).collect()
    }

    /// Whether a value was filled in from outside.
    pub(crate) fn is_filled(&self, v: VId) -> bool {
        let mut items = self.ev.conjuncts(v).iter().map(|c| c.item);
        items.any(|i| matches!(i, Item::Decl(d) if self.ev.program.decl_origin(d).is_none()))
    }

    /// The alternatives of a value that are structs or lists, where no single one is chosen.
    pub(crate) fn alternatives(&self, v: VId) -> Vec<VId> {
        let v = self.ev.deref(v);
        match self.ev.base(v).data {
            Data::Disj(id) if self.shape(v) == Shape::Open => {
                let values = self.ev.disjunction(id).values.iter();
                let vertex = |value: &Val| match value.data {
                    Data::Vertex(inner) => Some(inner),
                    _ => None,
                };
                values.filter_map(vertex).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Whether there is something at a path.
    pub(crate) fn exists(&self, path: &[Label]) -> bool {
        let found = self.vertex(path);
        found.is_some_and(|v| self.ev.arc_type(v) == ArcType::Member)
    }

    /// What a value will be that is not known yet and may also be null, in words, where that is of
    /// one kind.
    pub(crate) fn open_kind(&self, v: VId) -> Option<&'static str> {
        let v = self.ev.deref(v);
        if self.shape(v) != Shape::Open || self.unmade(v).is_some() {
            return None;
        }
        let kind = self.ev.kind(self.ev.base(v)).without(Kind::NULL);
        match kind.names()[..] {
            [one] => Some(one),
            _ => None,
        }
    }

    /// Whether a value is the default of several that are possible.
    pub(crate) fn is_default(&self, v: VId) -> bool {
        matches!(self.ev.base(self.ev.deref(v)).data, Data::Disj(_))
    }

    /// The vertex with the fields or elements, of a struct or list; also of one that has an error,
    /// so that a cycle can be told from what the evaluation makes of it.
    pub(crate) fn composite(&self, v: VId) -> Option<VId> {
        match self.shape(v) {
            Shape::Struct(inner) | Shape::List(inner) => Some(inner),
            // An open value with fields is a struct of which something is not decided.
            Shape::Error(_) | Shape::Open => {
                let inner = self.ev.deref(v);
                (!self.ev.arcs(inner).is_empty()).then_some(inner)
            }
            _ => None,
        }
    }

    /// The regular fields of a struct or the elements of a list, in printed order.
    pub(crate) fn printed(&self, v: VId) -> Vec<VId> {
        let Some(v) = self.composite(v) else {
            return Vec::new();
        };
        self.present(self.ev.printed_arcs(v))
    }

    /// The same in the order in which they were made, which costs less.
    pub(crate) fn children(&self, v: VId) -> Vec<VId> {
        let Some(v) = self.composite(v) else {
            return Vec::new();
        };
        self.present(self.ev.arcs(v).to_vec())
    }

    fn present(&self, mut arcs: Vec<VId>) -> Vec<VId> {
        arcs.retain(|arc| {
            self.ev.label(*arc).is_regular() && self.ev.arc_type(*arc) == ArcType::Member
        });
        arcs
    }

    /// Where a value is declared: the first place outside of generated packages.
    pub(crate) fn position(&self, v: VId) -> Option<Position> {
        let is_written = |pos: &Pos| self.file(*pos).is_some_and(|file| !file.is_generated);
        self.place(self.ev.positions(v).iter().copied().find(is_written)?)
    }

    /// A position as messages name it.
    pub(crate) fn place(&self, pos: Pos) -> Option<Position> {
        let location = self.ev.sources.locate(pos)?;
        Some(Position {
            file: self.file(pos)?.name.clone(),
            line: location.line,
            column: location.column,
        })
    }

    /// The file of a position.
    fn file(&self, pos: Pos) -> Option<RefMut<'_, File>> {
        let id = self.ev.sources.file_of(pos)?;
        let shown = || {
            let style = ReportStyle {
                directory: Some(&self.directory),
                ..ReportStyle::default()
            };
            let text = position_text(pos, &self.ev.sources, style);
            let name = text.rsplitn(3, ':').nth(2)?;
            Some(File {
                name: name.into(),
                is_generated: name.contains(GENERATED),
            })
        };
        let files = self.files.borrow_mut();
        RefMut::filter_map(files, |files| {
            files.entry(id).or_insert_with(shown).as_mut()
        })
        .ok()
    }

    /// What everything at and below a path refers to, definitions and hidden fields too.
    pub(crate) fn all_references(&mut self, path: &[Label]) -> Vec<Path> {
        let root = self.root();
        let found = self.ev.all_references(&self.guards, root, path);
        found.into_iter().map(|r| r.path).collect()
    }

    /// What decides which fields the value at a path has, and whether it is shared.
    pub(crate) fn own_references(&mut self, path: &[Label]) -> Vec<Path> {
        let root = self.root();
        let found = self.ev.own_references(&self.guards, root, path);
        found.into_iter().map(|r| r.path).collect()
    }

    /// What a value itself refers to, without its fields, and where.
    pub(crate) fn own_places(&mut self, path: &[Label]) -> Vec<(Path, Pos)> {
        let root = self.root();
        let found = self.ev.own_references(&self.guards, root, path);
        found.into_iter().map(|r| (r.path, r.pos)).collect()
    }

    /// What a value is as a whole, or has as a part of it, and where that is written.
    pub(crate) fn taken_from(&mut self, path: &[Label]) -> Vec<(Path, Pos)> {
        let root = self.root();
        let mut found = self.ev.own_references(&self.guards, root, path);
        found.retain(|reference| reference.own);
        found.into_iter().map(|r| (r.path, r.pos)).collect()
    }

    /// What a node refers to. Of what `$depends_on` and `replace_triggered_by` list the names alone
    /// count, not what the resources there refer to themselves.
    pub(crate) fn node_references(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let Some(v) = self.vertex(path) else {
            return self.references(path);
        };
        let lifecycle = self.named(v, LIFECYCLE);
        let lifecycle = lifecycle.and_then(|v| self.composite(v));
        let triggers = lifecycle.and_then(|v| self.named(v, TRIGGERS));
        if self.named(v, DEPENDS_ON).is_none() && triggers.is_none() {
            return self.references(path);
        }
        let mut found = self.shape_references(path);
        for below in self.below(path, v) {
            let last = below.last().map(|label| self.label(*label));
            match (last.as_deref(), lifecycle) {
                (Some(DEPENDS_ON), _) => found.extend(self.listed(&below)),
                (Some(LIFECYCLE), Some(lifecycle)) if triggers.is_some() => {
                    found.extend(self.shape_references(&below));
                    for field in self.below(&below, lifecycle) {
                        let last = field.last().map(|label| self.label(*label));
                        found.extend(match last.as_deref() {
                            Some(TRIGGERS) => self.listed(&field),
                            _ => self.references(&field),
                        });
                    }
                }
                _ => found.extend(self.references(&below)),
            }
        }
        found
    }

    /// What the elements of a list at a path refer to: one that is a name, that name alone.
    fn listed(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let Some(list) = self.vertex(path) else {
            return Vec::new();
        };
        let elements = self.below(path, list);
        let mut found = Vec::new();
        if elements.is_empty() || !self.ev.undecided(list).is_empty() {
            found.extend(self.references(path));
        }
        for element in elements {
            let own = self.shape_references(&element);
            found.extend(match own.is_empty() {
                true => self.references(&element),
                false => own,
            });
        }
        found
    }

    /// Whether something on the way to a path, below the first steps of it, is there only because
    /// an undecided part put it there.
    pub(crate) fn comes_with(&self, path: &[Label], first: usize, part: &Undecided) -> bool {
        let lengths = first.max(1)..=path.len();
        let mut vertices = lengths.filter_map(|length| self.vertex(&path[..length]));
        vertices.any(|v| self.ev.comes_with(&self.guards, v, part))
    }

    /// The undecided clauses of a body that are written in it, and not in a definition it takes.
    pub(crate) fn clauses_inside(&self, body: VId, part: &Undecided) -> Vec<Undecided> {
        let all = self.ev.undecided(body).iter().copied();
        let inside = |inner: &Undecided| {
            inner.error.is_some() && self.ev.is_inside(&self.guards, inner, part)
        };
        all.filter(inside).collect()
    }

    /// The clauses, decided by a test, that brought a value: those of the structs on the way to it,
    /// below the first steps of it.
    pub(crate) fn brought_by(&self, path: &[Label], first: usize) -> Vec<Undecided> {
        let mut found = Vec::new();
        for length in first..path.len() {
            let Some(v) = self.vertex(&path[..length]) else {
                break;
            };
            let parts = self.ev.undecided(v).iter().filter(|p| p.error.is_none());
            found.extend(parts.filter(|p| self.comes_with(path, length + 1, p)));
        }
        found
    }

    /// What the last step of a path is computed from, and the steps that are not decided there.
    pub(crate) fn labels_from(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let Some(v) = self.evaluated(path) else {
            return Vec::new();
        };
        let root = self.root();
        let mut found = self.ev.label_references(&self.guards, root, path);
        for part in self.ev.undecided(v).to_vec() {
            if matches!(part.part, Part::Label(_)) {
                found.extend(self.ev.deciding(&self.guards, root, &part));
            }
        }
        found.into_iter().map(converted).collect()
    }

    /// What decides an undecided part of a value.
    pub(crate) fn deciding(&mut self, part: &Undecided) -> Vec<Reference<Label>> {
        let root = self.root();
        let found = self.ev.deciding(&self.guards, root, part);
        found.into_iter().map(converted).collect()
    }

    /// What an undecided part is made of once it is decided, and what of that has no path.
    pub(crate) fn bringing(&mut self, part: &Undecided) -> (Vec<Reference<Label>>, Pathless) {
        let root = self.root();
        let (found, pathless) = self.ev.bringing(&self.guards, root, part);
        (found.into_iter().map(converted).collect(), pathless)
    }

    /// What the value at a path and everything below it is built from, and what of that has no
    /// path.
    pub(crate) fn made_of(&mut self, path: &[Label]) -> (Vec<Reference<Label>>, Pathless) {
        let root = self.root();
        let (found, pathless) = self.ev.made_of(&self.guards, root, path);
        (found.into_iter().map(converted).collect(), pathless)
    }

    /// The step of a path below another that names a field which the type there does not have.
    pub(crate) fn lacking(&self, path: &[Label], below: &[Label]) -> Option<Label> {
        let mut v = self.vertex(path)?;
        for label in below {
            let inner = self.composite(v)?;
            match self.ev.field(inner, *label) {
                Some(field) => v = field,
                None => {
                    let fixed = self.ev.is_closed(inner) && self.ev.patterns(inner).is_empty();
                    return (fixed && !self.ev.has_ellipsis(inner)).then_some(*label);
                }
            }
        }
        None
    }

    /// Whether a field takes its value from the command line.
    pub(crate) fn has_tag(&self, v: VId) -> bool {
        self.ev.attributes(v).iter().any(|a| a.name() == "tag")
    }

    /// The address a path stands for; nothing when a step is a definition or hidden.
    pub(crate) fn address(&self, path: &[Label]) -> Option<Address> {
        let step = |label: &Label| match label.kind() {
            LabelKind::String => Some(Step::Field(label_text(&self.ev.names, *label))),
            LabelKind::Int => Some(Step::Index(label.index())),
            _ => None,
        };
        let steps: Option<Vec<Step>> = path.iter().map(step).collect();
        steps.map(|steps| Address::from_steps(&steps))
    }

    /// The text of a label, without quotes.
    pub(crate) fn label(&self, label: Label) -> String {
        label_text(&self.ev.names, label)
    }

    /// The text of a path as the specification names it.
    pub(crate) fn text(&self, path: &[Label]) -> String {
        let mut text = String::new();
        for label in path {
            let name = label_text(&self.ev.names, *label);
            match label.kind() {
                LabelKind::Int => push_step(&mut text, &Step::Index(label.index())),
                LabelKind::String => push_step(&mut text, &Step::Field(name)),
                _ => {
                    if !text.is_empty() {
                        text.push('.');
                    }
                    text.push_str(&name);
                }
            }
        }
        text
    }
}

impl References<Label> for View {
    fn refresh(&mut self, path: &[Label]) {
        self.evaluated(path);
    }

    fn references(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let root = self.root();
        let found = self.ev.references(&self.guards, root, path);
        found.into_iter().map(converted).collect()
    }

    fn shape_references(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let root = self.root();
        let found = self.ev.shape_references(&self.guards, root, path);
        found.into_iter().map(converted).collect()
    }

    fn hides(&self, step: &Label) -> bool {
        !step.is_regular()
    }

    fn inherited(&mut self, path: &[Label], skipped: usize) -> Vec<Reference<Label>> {
        let root = self.root();
        let mut found = Vec::new();
        for length in skipped + 1..path.len().min(MAX_INHERITED) {
            let (above, below) = path.split_at(length);
            let own = self.ev.own_references(&self.guards, root, above);
            for mut reference in own.into_iter().filter(|r| r.own) {
                reference.path.extend_from_slice(below);
                reference.own = false;
                found.push(converted(reference));
            }
        }
        found
    }

    fn may_come(&self, path: &[Label]) -> bool {
        path.iter().all(|label| label.is_regular()) && !self.exists(path)
    }

    fn builds(&self, step: &Label) -> bool {
        self.builders.contains(step)
    }
}

fn converted(r: pravo_cue::eval::reference::Reference) -> Reference<Label> {
    Reference {
        path: r.path,
        position: r.pos,
        own: r.own,
        shape: r.shape,
    }
}
