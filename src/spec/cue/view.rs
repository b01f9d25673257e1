//! The view of the evaluator that this crate uses: one package, with its values, positions and
//! references by path.

mod advice;
mod answers;
mod declarations;
mod references;

pub(crate) use advice::{meant, nearest};

use crate::cue::explain::{Invocation, evaluating};
use crate::cue::fill::{Ambiguous, Filling};
use crate::cue::waits::SeenReads;
use crate::{Position, SpecErrors};
use advice::explained;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::kind::{ArcType, Kind};
use pravo_cue::eval::label::{Label, LabelKind, text as label_text};
use pravo_cue::eval::package::PackageId;
use pravo_cue::eval::reference::{Guards, Part, Undecided};
use pravo_cue::eval::validate::Config;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::eval::vertex::VId;
use pravo_cue::print::{ReportStyle, position_file};
use pravo_cue::syntax::source::{FileId, Pos};
use pravo_model::address::push_step;
use pravo_model::{Address, AttributePath, Name, PathStep, Step};
use rustc_hash::{FxHashMap, FxHashSet};
use std::cell::{RefCell, RefMut};

/// A path in the specification, from the root of its package.
pub(crate) type Path = Vec<Label>;

/// The top level of a value, without its fields or elements.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Shape {
    Null,
    Bool(bool),
    Number(String),
    String(String),
    Struct(VId),
    List(VId),
    /// A concrete value that has no data form, such as bytes or a function.
    Foreign(&'static str),
    /// Not concrete.
    Open,
    /// A fatal error.
    Error(ErrId),
}

/// The name of a typed expression among the sources.
pub(crate) const EXPRESSION: &str = "--expression";

/// The evaluated package of a root.
pub(crate) struct View {
    pub(crate) ev: Evaluator,
    pub(crate) package: PackageId,
    guards: Guards,
    builders: Vec<Label>,
    invocation: Invocation,
    /// Cached, because every extracted attribute needs its file.
    files: RefCell<FxHashMap<FileId, Option<File>>>,
    /// True if resources may lack required fields.
    pub(crate) unfinished: bool,
    /// True if the package is loaded with its tests.
    pub(crate) has_tests: bool,
    /// The `root` of the test that is run, from which the addresses of nodes start.
    pub(crate) test_root: Path,
    /// False if every undecided path is assumed to hold nodes, whatever its source shows.
    pub(crate) guesses: bool,
    /// The answers that are filled in, by the path of their node.
    answers: FxHashMap<Path, Filling>,
    /// The paths of the nodes whose answers were set or removed, oldest first.
    pub(crate) answer_log: Vec<Path>,
    /// The paths of the calls of Terraform modules.
    pub(crate) calls: FxHashSet<Path>,
    /// For nodes that have any, the parts of their answers that can't be read.
    pub(crate) ambiguous: FxHashMap<Path, Vec<Ambiguous>>,
    /// True if answers include `$state`, because some text may read it.
    pub(crate) keeps_states: bool,
    /// For structs that were asked about, what they are built from.
    built_from: FxHashMap<Path, references::BuiltFrom>,
    /// For structs that were asked about, the references in the calls that they are built from.
    arguments: FxHashMap<Path, Vec<crate::cue::graph::Reference<Label>>>,
    /// The dependencies of nodes, outputs and providers that were seen in evaluation but have no
    /// reference.
    pub(crate) seen_reads: SeenReads,
}

/// A file as messages name it.
struct File {
    name: Name,
    is_generated: bool,
}

/// The definitions of a provider's package that nodes are built from.
const BUILDERS: [&str; 4] = ["#Resource", "#Data", "#Ephemeral", "#Function"];

/// The directory of generated packages, as it appears in positions.
pub(crate) const GENERATED: &str = "cue.mod/gen/";

impl View {
    /// Wraps a loaded package. Positions are relative to the directory of `invocation`.
    pub(crate) fn new(mut ev: Evaluator, package: PackageId, invocation: Invocation) -> Self {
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
            invocation,
            files: RefCell::default(),
            unfinished: false,
            has_tests: false,
            test_root: Path::new(),
            guesses: true,
            answers: FxHashMap::default(),
            answer_log: Vec::new(),
            calls: FxHashSet::default(),
            ambiguous: FxHashMap::default(),
            keeps_states: false,
            built_from: FxHashMap::default(),
            arguments: FxHashMap::default(),
            seen_reads: SeenReads::default(),
        }
    }

    /// Returns a copy that has the same answers, and is evaluated from the start at its next use.
    /// Labels that exist by now are the same in both.
    pub(crate) fn fork(&self) -> Self {
        let mut fork = Self::new(self.ev.clone(), self.package, self.invocation.clone());
        fork.answers = self.answers.clone();
        fork.calls = self.calls.clone();
        fork.has_tests = self.has_tests;
        fork.test_root.clone_from(&self.test_root);
        fork.ev.discard_values();
        fork
    }

    /// Translates a label of a fork, or of the view that this one is a fork of.
    pub(crate) fn label_from(&mut self, other: &Self, label: Label) -> Label {
        if label.is_string() {
            self.ev.string_label(other.ev.names.get(label.name()))
        } else {
            label
        }
    }

    /// Translates a path like [`Self::label_from`].
    pub(crate) fn path_from(&mut self, other: &Self, path: &[Label]) -> Path {
        path.iter()
            .map(|label| self.label_from(other, *label))
            .collect()
    }

    /// Returns true if a text stands in a CUE file or a typed expression, other than as a part of a
    /// longer word.
    pub(crate) fn is_in_source(&self, text: &str) -> bool {
        let files = self
            .ev
            .sources
            .iter()
            .filter(|source| source.name().ends_with(".cue") || source.name() == EXPRESSION);
        files.map(|file| file.text().as_str()).any(|source| {
            source.match_indices(text).any(|(at, _)| {
                !source[..at].ends_with(char::is_alphanumeric)
                    && !source[at + text.len()..].starts_with(char::is_alphanumeric)
            })
        })
    }

    /// Returns the vertex of the whole package.
    pub(crate) fn root(&self) -> VId {
        self.ev.root(self.package)
    }

    /// Evaluates the whole package with all answers, and fails on any fatal error.
    pub(crate) fn evaluate(&mut self) -> Result<(), SpecErrors> {
        let root = self.root();
        if self.ev.is_fresh() {
            self.ev.finalize(root);
        } else {
            self.ev.evaluate_from_start();
        }
        self.built_from.clear();
        self.check(root)
    }

    /// Returns the directory that positions are relative to, and the flags for suggested commands.
    pub(crate) fn invocation(&self) -> &Invocation {
        &self.invocation
    }

    /// # Errors
    /// Returns the fatal errors at or below a vertex.
    pub(crate) fn check(&mut self, v: VId) -> Result<(), SpecErrors> {
        let config = Config {
            all: true,
            ..Config::default()
        };
        let error = self.ev.validate(v, config);
        if error == ErrId::default() {
            return Ok(());
        }
        let reports = explained(self, self.ev.explain(error));
        Err(evaluating(&self.ev, reports, &self.invocation))
    }

    /// Formats an evaluation error as the `cue` command does.
    pub(crate) fn errors(&self, error: ErrId) -> SpecErrors {
        evaluating(&self.ev, self.ev.explain(error), &self.invocation)
    }

    /// Does the same for the error of a value, adding the value's position if the error has none.
    pub(crate) fn errors_of(&mut self, v: VId, error: ErrId) -> SpecErrors {
        let reports = self.ev.explain_at(v, error);
        let reports = explained(self, reports);
        evaluating(&self.ev, reports, &self.invocation)
    }

    /// Returns the vertex at a path.
    pub(crate) fn vertex(&self, path: &[Label]) -> Option<VId> {
        self.ev.vertex_at(self.root(), path)
    }

    /// Returns the vertex at a path, evaluating it first if needed, as for an optional field or a
    /// `let`.
    pub(crate) fn evaluated(&mut self, path: &[Label]) -> Option<VId> {
        let found = self.vertex(path);
        if found.is_some_and(|v| self.ev.is_final(v)) {
            return found;
        }
        let root = self.root();
        self.ev.eval_path(root, path).ok().or(found)
    }

    /// Returns the vertex of a field, by its name.
    pub(crate) fn named(&mut self, v: VId, name: &str) -> Option<VId> {
        let label = self.ev.string_label(name);
        let field = self.ev.field(v, label)?;
        (self.ev.arc_type(field) == ArcType::Member).then_some(field)
    }

    /// Returns the shape of a vertex with defaults applied. It is open while an answer may change
    /// it.
    pub(crate) fn shape(&self, v: VId) -> Shape {
        match self.shape_so_far(v) {
            Shape::Error(error) => Shape::Error(error),
            _ if self.ev.noted_unknown(v).is_some() => Shape::Open,
            shape => shape,
        }
    }

    /// Returns the shape of a vertex, ignoring answers that are still to come.
    pub(crate) fn shape_so_far(&self, v: VId) -> Shape {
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

    /// Returns the error that keeps a value from being concrete, where it is one.
    pub(crate) fn incomplete(&self, v: VId) -> Option<SpecErrors> {
        let v = self.ev.deref(v);
        let error = self.ev.error_of_value(v)?;
        Some(self.errors(error))
    }

    /// Returns the error of a value that could not be evaluated, because something that it is built
    /// from is missing or unknown.
    pub(crate) fn unmade(&self, v: VId) -> Option<ErrId> {
        match self.ev.base(self.ev.deref(v)).data {
            Data::Err(error) if self.ev.error_code(error).is_incomplete() => Some(error),
            Data::Struct | Data::List(false) => self.ev.noted_unknown(v),
            _ => None,
        }
    }

    /// Returns true if a value that is not concrete is a struct with some decided parts.
    pub(crate) fn is_partial(&self, v: VId) -> bool {
        let inner = self.ev.deref(v);
        let clause =
            |part: &Undecided| matches!(part.part, Part::Comprehension(_) | Part::Label(_));
        !self.ev.structs(inner).is_empty() && self.ev.undecided(inner).iter().any(clause)
    }

    /// Returns the paths of the regular fields or elements below a value.
    pub(crate) fn below(&self, path: &[Label], v: VId) -> Vec<Path> {
        let with_path = |child: VId| {
            let mut path = path.to_vec();
            path.push(self.ev.label(child));
            path
        };
        self.children(v).into_iter().map(with_path).collect()
    }

    /// Returns the alternatives of a value that are structs or lists, where no single one is
    /// chosen.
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

    /// Returns true if a path exists.
    pub(crate) fn exists(&self, path: &[Label]) -> bool {
        let found = self.vertex(path);
        found.is_some_and(|v| self.ev.arc_type(v) == ArcType::Member)
    }

    /// Returns the type name of a nullable unknown value, if it has only one other type.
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

    /// Returns true if a value is the default of a disjunction.
    pub(crate) fn is_default(&self, v: VId) -> bool {
        matches!(self.ev.base(self.ev.deref(v)).data, Data::Disj(_))
    }

    /// Returns the vertex that holds the fields or elements of a struct or list. This works even if
    /// it has an error, so that cycles can be diagnosed.
    pub(crate) fn composite(&self, v: VId) -> Option<VId> {
        // Most values are texts, which `shape` would copy.
        if matches!(self.ev.base(self.ev.deref(v)).data, Data::Str(_))
            && self.ev.arcs(self.ev.deref(v)).is_empty()
        {
            return None;
        }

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

    /// Returns the regular fields of a struct or the elements of a list, in printed order.
    pub(crate) fn printed(&self, v: VId) -> Vec<VId> {
        let Some(v) = self.composite(v) else {
            return Vec::new();
        };
        self.present(self.ev.printed_arcs(v))
    }

    /// Returns the same in creation order, which is cheaper.
    pub(crate) fn children(&self, v: VId) -> Vec<VId> {
        let Some(v) = self.composite(v) else {
            return Vec::new();
        };
        self.present(self.ev.arcs(v).to_vec())
    }

    /// Returns the hidden fields below a value.
    pub(crate) fn hidden_children(&self, v: VId) -> Vec<VId> {
        let arcs = self
            .composite(v)
            .into_iter()
            .flat_map(|it| self.ev.arcs(it));
        let is_hidden = |arc: &VId| {
            let label = self.ev.label(*arc);
            label.is_hidden() && !label.is_definition() && self.ev.arc_type(*arc) == ArcType::Member
        };
        arcs.copied().filter(is_hidden).collect()
    }

    /// Returns true if a field of `v` is the `$depends_on` of a resource that could not be made.
    /// It declares nothing, and a search through it would follow each chain of dependencies.
    pub(crate) fn only_refers(&self, v: VId, field: VId) -> bool {
        self.name(field) == references::DEPENDS_ON
            && (self.unmade(v).is_some() || !matches!(self.shape(v), Shape::Struct(_)))
    }

    /// Returns the fields or elements below a value in which something may be declared.
    pub(crate) fn searched(&self, v: VId) -> Vec<VId> {
        let mut children = self.children(v);
        children.retain(|child| !self.only_refers(v, *child));
        children
    }

    fn present(&self, mut arcs: Vec<VId>) -> Vec<VId> {
        arcs.retain(|arc| {
            self.ev.label(*arc).is_regular() && self.ev.arc_type(*arc) == ArcType::Member
        });
        arcs
    }

    /// Returns the first position of a value outside generated packages.
    pub(crate) fn position(&self, v: VId) -> Option<Position> {
        let is_written = |pos: &Pos| self.file(*pos).is_some_and(|file| !file.is_generated);
        self.locate(self.ev.positions(v).iter().copied().find(is_written)?)
    }

    /// Converts an evaluator position to one for messages.
    pub(crate) fn locate(&self, pos: Pos) -> Option<Position> {
        let location = self.ev.sources.locate(pos)?;
        Some(Position {
            file: self.file(pos)?.name.clone(),
            line: location.line,
            column: location.column,
        })
    }

    /// Returns the file of a position.
    fn file(&self, pos: Pos) -> Option<RefMut<'_, File>> {
        let id = self.ev.sources.file_of(pos)?;
        let shown = || {
            let style = ReportStyle {
                directory: Some(&self.invocation.directory),
                ..ReportStyle::default()
            };
            let name = &*position_file(&self.ev.sources.locate(pos)?.name, style);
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

    /// Returns the step of a path that names a field which the type there lacks.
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

    /// Returns true if a field has a `@tag` attribute.
    pub(crate) fn has_tag(&self, v: VId) -> bool {
        self.ev.attributes(v).iter().any(|a| a.name() == "tag")
    }

    /// Returns the address a path stands for; `None` if a step is a definition or hidden.
    pub(crate) fn address(&self, path: &[Label]) -> Option<Address> {
        let step = |label: &Label| match label.kind() {
            LabelKind::String => Some(Step::Field(label_text(&self.ev.names, *label))),
            LabelKind::Int => Some(Step::Index(label.index())),
            _ => None,
        };
        let path = path.strip_prefix(&self.test_root[..]).unwrap_or(path);
        let steps: Option<Vec<Step>> = path.iter().map(step).collect();
        steps.map(|steps| Address::from_steps(&steps))
    }

    /// Returns the path that an address stands for.
    pub(crate) fn path_of(&mut self, address: &Address) -> Path {
        let label = |step| match step {
            Step::Field(name) => self.ev.string_label(&name),
            Step::Index(index) => Label::index_of(index),
        };
        let path: Path = address.steps().into_iter().map(label).collect();
        if self.test_root.is_empty() {
            return path;
        }

        let first = [&self.test_root, path.get(..1).unwrap_or_default()].concat();
        if self.vertex(&first).is_some() {
            [&self.test_root[..], &path].concat()
        } else {
            path
        }
    }

    /// Returns the path of an attribute of the node or provider at `top`.
    pub(crate) fn path_below(&mut self, top: &[Label], attribute: &AttributePath) -> Path {
        let mut path = top.to_vec();
        path.extend(attribute.0.iter().map(|step| match step {
            PathStep::Attribute(name) | PathStep::Key(name) => self.ev.string_label(name),
            PathStep::Index(index) => Label::index_of(*index),
        }));
        path
    }

    /// Converts the labels below a node or provider to the path of an attribute.
    pub(crate) fn attribute_path(&self, labels: &[Label]) -> AttributePath {
        let step = |label: &Label| match label.kind() {
            LabelKind::Int => PathStep::Index(label.index()),
            _ => PathStep::Attribute(self.label(*label)),
        };
        AttributePath(labels.iter().map(step).collect())
    }

    /// Returns the text of a label, without quotes.
    pub(crate) fn label(&self, label: Label) -> String {
        label_text(&self.ev.names, label)
    }

    /// Returns the name of a regular field, and an empty text for anything else.
    pub(crate) fn name(&self, field: VId) -> &str {
        let label = self.ev.label(field);
        if label.is_string() {
            self.ev.names.get(label.name())
        } else {
            ""
        }
    }

    /// Returns true for one of pravo's own fields, such as `$depends_on`.
    pub(crate) fn is_meta_field(&self, field: VId) -> bool {
        self.name(field).starts_with('$')
    }

    /// Returns the text of a path as the specification names it.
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
