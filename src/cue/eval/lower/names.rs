//! Lowers identifiers and labels.

use super::{Lowerer, Step};
use crate::eval::model::error::Arg;
use crate::eval::model::kind::Kind;
use crate::eval::model::label::{self, Label, LabelKind};
use crate::eval::model::program::{Expr, Import, XId};
use crate::eval::model::value::{Data, Val};
use crate::syntax::binding::{Declared, Reference};
use crate::syntax::literal::{Content, LiteralError, unquote};
use crate::syntax::names::Name;
use crate::syntax::tree::{self, DeclId, ExprId, LitKind};

/// The forms of a field's label.
pub(super) enum LabelForm {
    Fixed(ExprId),
    Computed(ExprId),
    Pattern(ExprId),
}

impl Lowerer<'_> {
    pub(super) fn identifier(&mut self, x: ExprId, name: Name) -> XId {
        let pos = self.tree.pos(x);
        let label = self.label_of(name);
        let Reference {
            target,
            frames: up,
            depth,
        } = self
            .resolution
            .references
            .get(&x)
            .copied()
            .unwrap_or_default();
        let field = |label| Expr::Field {
            up,
            label,
            optional: false,
        };
        let computed = |key| Expr::DynamicRef {
            up,
            label: key,
            name: label,
        };

        let expr = match target {
            // `_` is the top value, and can name no field.
            _ if label == Label::NONE => return self.val(Data::Kind(Kind::TOP), x),
            // Names are resolved for each file, so one without a target may be in another file.
            None if !self.is_in_package(label) => return self.undeclared(x, name),
            None | Some(Declared::Field) => field(label),
            Some(Declared::Import(spec)) => {
                return self.import(x, self.first_import + spec.0, label);
            }
            Some(Declared::Let(id)) => Expr::Let {
                up,
                label: self.let_label(id, name),
            },
            Some(Declared::ValueAlias(_)) => Expr::ValueRef { up, label },
            // The `X` of `X=name: value` stands for the field.
            Some(Declared::FieldAlias(id)) => match self.label_form(id) {
                LabelForm::Fixed(written) => field(self.fixed_label(written)),
                LabelForm::Computed(key) => computed(self.computed_label(key)),
                LabelForm::Pattern(_) => {
                    computed(self.add(Expr::LabelRef { up: 0, label }, pos, x))
                }
            },
            // The `X` of `[X=string]: value` stands for the text of the label.
            Some(Declared::LabelAlias(id)) => match self.label_form(id) {
                LabelForm::Fixed(written) => {
                    let label = self.fixed_label(written);
                    let pos = self.tree.pos(written);
                    if !label.is_string() {
                        return self.fail(
                            pos,
                            "label alias cannot reference definition or hidden field",
                            Vec::new(),
                        );
                    }
                    // A quoted label keeps its text, which the label has normalised.
                    return match self.tree.expr(written) {
                        tree::Expr::Ident(_) => self.val(Data::Str(label.name()), x),
                        _ => self.expr(written),
                    };
                }
                // Outside of its own field, `cue` takes such an alias for a label at the top of the
                // file.
                LabelForm::Computed(key) if !self.steps.contains(&Step::Label(key)) => {
                    Expr::LabelRef { up: depth, label }
                }
                _ => Expr::LabelRef { up, label },
            },
        };
        self.add(expr, pos, x)
    }

    /// A path without a domain is looked for among the standard packages when it is evaluated.
    fn import(&mut self, x: ExprId, index: u32, label: Label) -> XId {
        let pos = self.tree.pos(x);
        let Import { path, package } = &self.e.program.imports[index as usize];
        if package.is_none() && path.split('/').take(1).any(|it| it.contains('.')) {
            return self.fail(
                pos,
                "import {} not found",
                vec![Arg::Text(format!("{path:?}").into())],
            );
        }
        self.add(Expr::Import(index, label), pos, x)
    }

    /// Returns true if another file declares a field, or if the scope of an expression has it.
    fn is_in_package(&self, label: Label) -> bool {
        let has_field = |scope| self.e.field(self.e.chosen(scope), label).is_some();
        self.around.fields.contains(&label) || self.around.scope.is_some_and(has_field)
    }

    /// Lowers a predeclared name. A single expression may also name a standard package.
    fn undeclared(&mut self, x: ExprId, name: Name) -> XId {
        let pos = self.tree.pos(x);
        let label = self.label_of(name);
        let text = self.e.names.get(name).to_owned();

        if let Some(value @ Val { pos, .. }) = self.e.predeclared(&text, pos) {
            return self.add(Expr::Val(value), pos, x);
        }
        if let Some(path) = self.around.scope.and(self.e.library.import_path(&text)) {
            let index = self.e.program.imports.len() as u32;
            self.e.program.imports.push(Import {
                path: path.to_owned(),
                package: None,
            });
            return self.add(Expr::Import(index, label), pos, x);
        }

        let problem = match text.as_str() {
            "self" | "__self" if self.tree.experiments.aliasv2 => {
                return self.add(Expr::ValueRef { up: 1, label }, pos, x);
            }
            "self" | "__self" => "predeclared identifier {} requires @experiment(aliasv2)",
            _ => "reference {} not found",
        };
        self.fail(pos, problem, vec![self.quoted(name)])
    }

    pub(super) fn label_of(&mut self, name: Name) -> Label {
        label::identifier(&mut self.e.names, name, &self.around.id)
    }

    /// Returns a label that no other `let` has. Two structs that each say `let x` may be unified,
    /// and their values must not meet.
    pub(super) fn let_label(&mut self, id: DeclId, name: Name) -> Label {
        *self.let_labels.entry(id).or_insert_with(|| {
            self.e.let_count += 1;
            label::private(
                &mut self.e.names,
                LabelKind::Let,
                name,
                &format!("{:X}", self.e.let_count),
            )
        })
    }

    pub(super) fn label_form(&self, id: DeclId) -> LabelForm {
        let tree::Decl::Field(field) = self.tree.decl(id) else {
            unreachable!("only a field has a label");
        };
        let (_, label) = self.split_alias(field.label);
        match self.tree.expr(label) {
            tree::Expr::Paren(..) | tree::Expr::Interpolation(_) => LabelForm::Computed(label),
            tree::Expr::List { items, .. } if items.0.len == 1 => {
                LabelForm::Pattern(self.tree.list(items)[0])
            }
            _ => LabelForm::Fixed(label),
        }
    }

    /// Splits `X=expression`.
    pub(super) fn split_alias(&self, x: ExprId) -> (Option<Name>, ExprId) {
        match self.tree.expr(x) {
            tree::Expr::Alias(alias) => (Some(alias.name), alias.expr),
            _ => (None, x),
        }
    }

    /// Lowers a computed label once, for its field and all uses of its alias.
    pub(super) fn computed_label(&mut self, x: ExprId) -> XId {
        // The placeholder ends the recursion of a label that uses its own alias.
        let known = self.computed_labels.insert(x, XId::NONE);
        let lowered = known.unwrap_or_else(|| self.expr(x));
        self.computed_labels.insert(x, lowered);
        lowered
    }

    /// Returns the label of a field or a selector.
    pub(super) fn fixed_label(&mut self, x: ExprId) -> Label {
        if let tree::Expr::Ident(name) = self.tree.expr(x) {
            return self.label_of(name);
        }
        let text = self.literal_label(x).unwrap_or_else(|error| {
            self.fail(
                self.tree.pos(x),
                "invalid string label: {}",
                vec![Arg::Text(error.0.into())],
            );
            String::new()
        });
        Label::string(self.e.names.intern(&label::normalised(&text)))
    }

    pub(super) fn literal_label(&self, x: ExprId) -> Result<String, LiteralError> {
        match self.tree.expr(x) {
            tree::Expr::Literal(LitKind::String | LitKind::Bytes, text) => {
                Ok(match unquote(self.tree.text(text))? {
                    Content::String(text) => text,
                    Content::Bytes(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
                })
            }
            tree::Expr::Literal(LitKind::Null | LitKind::True | LitKind::False, text) => {
                Ok(self.tree.text(text).to_owned())
            }
            _ => Err(LiteralError("want a name or a string".to_owned())),
        }
    }
}
