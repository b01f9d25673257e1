//! Parses a file's attributes, its package clause and its imports.

use super::{Options, Parser, Result, run_from};
use crate::syntax::chars::is_print;
use crate::syntax::literal::{Content, unquote};
use crate::syntax::source::Pos;
use crate::syntax::token::Tok;
use crate::syntax::tree::{Decl, DeclId, Import, ImportSpec, NodeId, Side, SpecId, Specs};

impl Parser<'_> {
    pub(super) fn file(&mut self, options: &Options) -> Result<()> {
        self.give_comments(NodeId::File, Side::Before);

        let mut experiments = Vec::new();
        while self.is_at(Tok::Attribute) {
            let names = self
                .word()
                .strip_prefix("@experiment(")
                .and_then(|it| it.strip_suffix(')'));
            experiments.extend(
                names
                    .into_iter()
                    .flat_map(|it| it.split(','))
                    .map(str::trim),
            );
            self.member(|it| Ok(Decl::Attribute(it.attribute())))?;
        }
        for name in experiments {
            if let Some(problem) = self.turn_on(name) {
                return self.stop(format!(
                    "parsing experiments for version {:?}: {problem}",
                    options.version
                ));
            }
        }

        if self.word() == "package" {
            self.member(Self::package)?;
        }
        while self.word() == "import" {
            self.member(Self::import)?;
        }
        self.members()?;
        self.expect(Tok::Eof).map(drop)
    }

    /// Turns an experiment on, or says why the file can't have it.
    fn turn_on(&mut self, name: &str) -> Option<String> {
        let all = &mut self.tree.experiments;
        let (switch, since) = match name {
            "" => return None,
            "testing" => (&mut all.testing, 13),
            "accepted_" => (&mut false, 13),
            "structcmp" => (&mut all.structcmp, 14),
            "explicitopen" => (&mut all.explicitopen, 15),
            "aliasv2" => (&mut all.aliasv2, 15),
            "try" => (&mut all.try_, 16),
            "shortcircuit" => (&mut all.shortcircuit, 17),
            _ => return Some(format!("unknown experiment {name:?}")),
        };

        *switch = true;
        (self.tree.minor < since)
            .then(|| format!("cannot set experiment {name:?} before version v0.{since}.0"))
    }

    fn package(&mut self) -> Result<Decl> {
        let pos = self.advance();
        let word = self.word();
        if !self.is_at(Tok::Ident) {
            return self.expected("'IDENT'");
        }

        let name = self.any_name();
        if is_definition(word) {
            self.report(self.pos(), format!("invalid package name {word}"));
        }
        self.end_header_line()?;
        Ok(Decl::Package { pos, name })
    }

    fn import(&mut self) -> Result<Decl> {
        let pos = self.advance();
        let first = self.tree.specs.len();
        let lparen = self.take(Tok::LParen);

        let mut rparen = Pos::NONE;
        if lparen.is_some() {
            while !self.is_at(Tok::RParen) && !self.is_at(Tok::Eof) {
                let id = self.with_comments(Self::import_spec, |_, id| NodeId::Spec(id))?;
                self.end_header_line()?;
                self.take(Tok::Comma);
                self.give_comments(NodeId::Spec(id), Side::After);
            }

            // The declaration gets the next ID.
            let id = DeclId(self.tree.decl_count() as u32);
            self.give_comments(NodeId::Decl(id), Side::Inside);
            rparen = self.expect(Tok::RParen)?;
        } else {
            self.import_spec()?;
        }

        self.end_header_line()?;
        Ok(Decl::Import(Import {
            pos,
            lparen: lparen.unwrap_or(Pos::NONE),
            specs: Specs(run_from(&self.tree.specs, first)),
            rparen,
        }))
    }

    fn import_spec(&mut self) -> Result<SpecId> {
        let word = self.word();
        let name = self
            .is_at(Tok::Ident)
            .then(|| self.new_name("'IDENT'"))
            .transpose()?;
        if name.is_some() && is_definition(word) {
            self.report(self.pos(), "cannot import package as definition identifier");
        }

        let literal = self.word();
        let path = self.token_text();
        let path_pos = self.expect(Tok::Str)?;
        if !is_import_path(literal) {
            self.report(path_pos, format!("invalid import path: {literal}"));
        }

        self.tree.specs.push(ImportSpec {
            name,
            path,
            path_pos,
        });
        Ok(SpecId(self.tree.specs.len() as u32 - 1))
    }

    fn end_header_line(&mut self) -> Result<()> {
        match self.token.tok {
            Tok::Comma | Tok::RParen => Ok(()),
            _ => self.expected("','"),
        }
    }
}

fn is_definition(name: &str) -> bool {
    name.starts_with('#') || name.starts_with("_#")
}

fn is_import_path(literal: &str) -> bool {
    let text = match unquote(literal) {
        Ok(Content::String(text)) => text,
        Ok(Content::Bytes(bytes)) => String::from_utf8_lossy(&bytes).into_owned(),
        Err(_) => return false,
    };

    let location = text.rsplit_once(':').map_or(&*text, |it| it.0);
    let is_allowed = |c| is_print(c) && !" !\"#$%&'()*,:;<=>?[\\]^`{|}\u{fffd}".contains(c);
    !location.is_empty() && location.chars().all(is_allowed)
}
