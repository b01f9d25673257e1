//! Parses an RE2 pattern with `regex-syntax`, and checks the limits that only RE2 has.

use super::tokens::{Result, Token, Tokens};
use regex_syntax::ast::parse::ParserBuilder;
use regex_syntax::ast::{Ast, ErrorKind, RepetitionKind, RepetitionRange};
use regex_syntax::hir::Hir;
use regex_syntax::hir::translate::TranslatorBuilder;

/// The limit on the product of nested counts, as in `(a{10}){100}`.
const MAX_COPIES: u32 = 1000;

/// The limit on nested groups. Each takes up to four levels of the tree.
const MAX_GROUP_DEPTH: u32 = 1000;

const BAD_COUNT: &str = "want counts that ascend, and that multiply to at most 1000";
const TOO_DEEP: &str = "groups are nested too deeply";

/// Returns the expression, and the names of its groups.
pub(super) fn parse(source: &str) -> Result<(Hir, Vec<String>)> {
    let (pattern, names) = respell(source)?;
    let mut parser = ParserBuilder::new().nest_limit(4 * MAX_GROUP_DEPTH).build();
    let tree = parser.parse(&pattern).map_err(|error| match error.kind() {
        ErrorKind::GroupUnclosed | ErrorKind::GroupUnopened => "the parentheses are not balanced",
        ErrorKind::RepetitionMissing => "there is nothing to repeat",
        ErrorKind::NestLimitExceeded(_) => TOO_DEEP,
        _ => BAD_COUNT,
    })?;
    check_counts(&tree)?;

    let hir = TranslatorBuilder::new()
        .utf8(false)
        .build()
        .translate(&pattern, &tree);
    Ok((hir.map_err(|_| "it can't be compiled")?, names))
}

/// Joins the tokens of a pattern. The names of groups stay outside, since RE2 lets them repeat.
fn respell(source: &str) -> Result<(String, Vec<String>)> {
    let mut tokens = Tokens(source);
    let mut pattern = String::new();
    let mut names = vec![String::new()];

    // In `a(?i)*` the star repeats `a`, so flags wait for the next operand.
    let mut waiting_flags = String::new();
    let mut is_ungreedy = false;
    let mut ungreedy_outside = Vec::new();
    let mut follows_repeat = false;

    while !tokens.0.is_empty() {
        let token = tokens.next()?;
        if matches!(
            token,
            Token::Capture(_)
                | Token::Flags {
                    opens_group: true,
                    ..
                }
        ) {
            pattern += &std::mem::take(&mut waiting_flags);
            ungreedy_outside.push(is_ungreedy);
            if ungreedy_outside.len() > MAX_GROUP_DEPTH as usize {
                return Err(TOO_DEEP);
            }
        }

        match &token {
            Token::Plain(text) if text.is_empty() => {}
            Token::Plain(text) => {
                pattern.extend([&std::mem::take(&mut waiting_flags), text].map(String::as_str))
            }
            Token::Repeat { .. } if follows_repeat => {
                return Err("a repetition needs parentheses to be repeated");
            }
            Token::Repeat { counts, is_lazy } => {
                pattern.extend([
                    "{",
                    counts,
                    if *is_lazy == is_ungreedy { "}" } else { "}?" },
                ]);
            }
            Token::Capture(name) => {
                names.push((*name).to_owned());
                pattern.push('(');
            }
            Token::Flags {
                on,
                off,
                opens_group,
            } => {
                pattern.extend(opens_group.then_some("(?:"));
                is_ungreedy = (is_ungreedy || on.contains('U')) && !off.contains('U');
                for (sign, flags) in [("", on), ("-", off)] {
                    waiting_flags.extend(
                        flags
                            .matches(['i', 'm', 's'])
                            .map(|it| format!("(?{sign}{it})")),
                    );
                }
            }
            Token::Close => {
                waiting_flags.clear();
                is_ungreedy = ungreedy_outside.pop().unwrap_or_default();
                pattern.push(')');
            }
        }
        follows_repeat = matches!(token, Token::Repeat { .. });
    }
    Ok((pattern, names))
}

fn check_counts(tree: &Ast) -> Result<()> {
    use RepetitionRange::{AtLeast, Bounded, Exactly};

    let mut open = vec![(tree, 1_u32)];
    while let Some((node, copies)) = open.pop() {
        match node {
            _ if copies > MAX_COPIES => return Err(BAD_COUNT),
            Ast::Group(group) => open.push((&group.ast, copies)),
            Ast::Concat(all) => open.extend(all.asts.iter().map(|it| (it, copies))),
            Ast::Alternation(all) => open.extend(all.asts.iter().map(|it| (it, copies))),
            Ast::Repetition(repetition) => {
                let count = match repetition.op.kind {
                    RepetitionKind::Range(Exactly(count) | Bounded(_, count)) => count,
                    RepetitionKind::Range(AtLeast(count)) => count.max(1),
                    _ => 1,
                };
                open.push((&repetition.ast, copies.saturating_mul(count).max(1)));
            }
            _ => {}
        }
    }
    Ok(())
}
