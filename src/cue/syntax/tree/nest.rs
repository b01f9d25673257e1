//! Nests a document at a path, or as an element of a list.

use super::{
    Constraint, Decl, DeclId, Decls, Expr, ExprId, Exprs, Field, ListCommas, LitKind, Run, Text,
    Tree,
};
use crate::syntax::literal::quote_string;
use crate::syntax::names::Name;
use crate::syntax::source::Pos;

impl Tree {
    /// Makes the file hold its value below labels, the outermost first.
    pub fn nest(&mut self, labels: &[String]) {
        for label in labels.iter().rev() {
            let quoted = quote_string(label);
            let text = Text {
                start: (self.source.len() + self.own.len()) as u32,
                len: quoted.len() as u32,
            };
            self.own.push_str(&quoted);
            self.nest_in(Expr::Literal(LitKind::String, text));
        }
    }

    /// Makes the file hold its value below a label without quotes, such as `#Service`.
    pub fn nest_in_identifier(&mut self, name: Name) {
        self.nest_in(Expr::Ident(name));
    }

    /// Makes the file a list whose only element is its value.
    pub fn enlist(&mut self) {
        self.wrap(|tree, value| {
            let start = tree.expr_lists.len() as u32;
            tree.expr_lists.push(value);
            let list = Expr::List {
                items: Exprs(Run { start, len: 1 }),
                commas: ListCommas::All,
                rbrack: Pos::NONE,
            };
            Decl::Embed(tree.push_expr(list, Pos::NONE))
        });
    }

    fn nest_in(&mut self, label: Expr) {
        self.wrap(|tree, value| {
            Decl::Field(Field {
                label: tree.push_expr(label, Pos::NONE),
                constraint: Constraint::None,
                colon: Pos::NONE,
                value,
                extra: 0,
            })
        });
    }

    /// Replaces the members by one that holds their value. The imports, which a converted JSON
    /// Schema has, stay at the top of the file.
    fn wrap(&mut self, holder: impl FnOnce(&mut Self, ExprId) -> Decl) {
        let is_header =
            |id: &&DeclId| matches!(self.decl(**id), Decl::Package { .. } | Decl::Import(_));
        let (mut top, members): (Vec<_>, Vec<_>) =
            self.decl_list(self.decls).iter().partition(is_header);

        let value = self.value_of(&members);
        let holder = holder(self, value);
        top.push(self.push_decl(holder));
        self.decls = self.push_members(&top);
    }

    /// Returns members as one value: what they embed if that is all, else a struct.
    fn value_of(&mut self, members: &[DeclId]) -> ExprId {
        if let [only] = *members
            && let Decl::Embed(x) = self.decl(only)
        {
            return x;
        }

        let pos = members.first().map_or(Pos::NONE, |it| self.decl_pos(*it));
        let value = Expr::Struct {
            decls: self.push_members(members),
            braces: true,
            rbrace: Pos::NONE,
        };
        self.push_expr(value, pos)
    }

    fn push_members(&mut self, members: &[DeclId]) -> Decls {
        let start = self.decl_lists.len() as u32;
        self.decl_lists.extend(members);
        Decls(Run {
            start,
            len: members.len() as u32,
        })
    }
}
