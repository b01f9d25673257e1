//! The public methods for reading values.

use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::{ArcType, Code};
use crate::eval::model::label::Label;
use crate::eval::model::program::{DId, SId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, Item, Pattern, VId};
use crate::syntax::source::Pos;
use crate::syntax::tree;

/// An attribute of a field.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Attribute {
    /// The whole text, as `@pravo(sensitive)`.
    pub text: String,
    /// The position of the attribute.
    pub pos: Pos,
}

impl Attribute {
    /// Returns the name, such as `pravo`.
    pub fn name(&self) -> &str {
        let text = self.text.trim_start_matches('@');
        text.split('(').next().unwrap_or_default()
    }

    /// Returns the text between the parentheses.
    pub fn body(&self) -> &str {
        let inner = self.text.split_once('(').map_or("", |(_, b)| b);
        inner.strip_suffix(')').unwrap_or(inner)
    }
}

impl Evaluator {
    /// Returns the fields of a vertex in the order of their creation. They may be shared or not
    /// evaluated yet. See [`Evaluator::deref`].
    pub fn arcs(&self, v: VId) -> &[VId] {
        &self.vertices[self.deref(v)].arcs
    }

    /// Returns the label of a vertex in its parent.
    pub fn label(&self, v: VId) -> Label {
        self.vertices[v].label
    }

    /// Returns the presence of a field: regular, required or optional.
    pub fn arc_type(&self, v: VId) -> ArcType {
        self.vertices[v].arc
    }

    /// Returns the parent of a vertex, if it has one.
    pub fn parent(&self, v: VId) -> Option<VId> {
        let p = self.vertices[v].parent;
        p.is_some().then_some(p)
    }

    /// Returns the value of a vertex without its fields: a scalar, a mark for a struct or list, an
    /// error, a disjunction, or another vertex that it shares.
    pub fn base(&self, v: VId) -> Val {
        self.vertices[v].base
    }

    /// Returns the conjuncts of a vertex, which are the values that were written for it.
    pub fn conjuncts(&self, v: VId) -> &[Conjunct] {
        &self.vertices[v].conjuncts
    }

    /// Returns the struct literals that contributed to a vertex.
    pub fn structs(&self, v: VId) -> &[SId] {
        self.vertices[v].structs()
    }

    /// Returns the pattern constraints of a vertex.
    pub fn patterns(&self, v: VId) -> &[Pattern] {
        self.vertices[v].patterns()
    }

    /// Returns true if a struct literal with `...` contributed.
    pub fn has_ellipsis(&self, v: VId) -> bool {
        self.vertices[v].has_ellipsis()
    }

    /// Returns true if a vertex is a closed struct.
    pub fn is_closed(&self, v: VId) -> bool {
        self.node(v).is_closed_struct()
    }

    /// Returns true if a vertex points at another that holds its value.
    pub fn is_shared(&self, v: VId) -> bool {
        self.vertices[v].is_shared()
    }

    /// Returns true if a list may have more elements.
    pub(crate) fn is_open_list(&self, v: VId) -> bool {
        self.vertices[self.deref(v)].base.data == Data::List(true)
    }

    /// Returns the field with this label, even if it is optional. The vertex must be evaluated.
    pub fn field(&self, v: VId, label: Label) -> Option<VId> {
        self.vertices.field(self.deref(v), label)
    }

    /// Returns the error of a vertex, if it has one. After an exceeded limit, every vertex has that
    /// error.
    pub fn error_of_value(&self, v: VId) -> Option<ErrId> {
        let over = self.over_limit();
        let e = if over.is_some() {
            over
        } else {
            self.vertices.error(v)
        };
        e.is_some().then_some(e)
    }

    /// Returns the code of an error.
    pub fn error_code(&self, e: ErrId) -> Code {
        self.errors.code(e)
    }

    /// Returns true if an error says that a field or element does not exist.
    pub fn is_missing(&self, e: ErrId) -> bool {
        let mut messages = self.errors[e].messages.iter();
        messages.any(|m| {
            let template = self.errors[*m].template;
            template.starts_with("undefined field") || template.starts_with("index out of range")
        })
    }

    /// Returns true if a vertex was evaluated with everything below it.
    pub fn is_final(&self, v: VId) -> bool {
        self.vertices[self.deref(v)].is_finished()
    }

    /// Returns the position at which the value of a field was written. A struct or list has none.
    pub fn value_pos(&self, v: VId) -> Pos {
        let v = self.deref(v);
        self.view().pos_of(Val::bare(Data::Vertex(v)))
    }

    /// Returns the positions of the conjuncts of a field, in the order of their arrival.
    pub fn positions(&self, v: VId) -> Vec<Pos> {
        let mut out = Vec::new();
        for c in &self.vertices[v].conjuncts {
            let pos = match c.item {
                Item::Decl(d) => self.program.decl_pos(d),
                Item::Expr(x) => self.program.pos(x),
                Item::Val(w) => self.view().pos_of(w),
            };
            if pos.is_valid() && !out.contains(&pos) {
                out.push(pos);
            }
        }
        out
    }

    /// Returns the attributes of a field across all its conjuncts, each text once, in order.
    pub fn attributes(&self, v: VId) -> Vec<Attribute> {
        let mut out: Vec<Attribute> = Vec::new();
        for c in &self.vertices[v].conjuncts {
            if let Item::Decl(d) = c.item {
                for a in self.decl_attributes(d) {
                    if !out.iter().any(|b| b.text == a.text) {
                        out.push(a);
                    }
                }
            }
        }
        out
    }

    /// Returns the attributes of one declaration of a field.
    pub(crate) fn decl_attributes(&self, d: DId) -> Vec<Attribute> {
        let Some((source, node)) = self.program.decl_origin(d) else {
            return Vec::new();
        };
        let tree::Decl::Field(f) = source.tree.decl(node) else {
            return Vec::new();
        };
        source
            .tree
            .attr_list(source.tree.extra(&f).attrs)
            .map(|(_, a)| Attribute {
                text: source.tree.text(a.text).to_owned(),
                pos: a.pos,
            })
            .collect()
    }

    /// Returns the references through which a conjunct arrived, innermost first.
    pub fn history(&self, c: &Conjunct) -> Vec<crate::eval::model::vertex::RefNode> {
        self.frames.trail(c.info.trail).copied().collect()
    }
}
