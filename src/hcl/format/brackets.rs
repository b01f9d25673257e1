//! Matches the brackets of a file, and derives the indentation from that.
//!
//! A line that leaves brackets open indents the following lines by one level, however many they
//! are. That lasts up to the line which closes the last of them:
//!
//! ```text
//! a = merge({
//!   b = 1
//!   }, {        this line closes as many as it opens, so it matches nothing
//! })
//! ```

use super::tokens::Token;
use std::iter::repeat_n;

/// Returns the number of opening brackets minus that of closing ones.
pub(super) fn balance(tokens: &[Token<'_>]) -> isize {
    tokens.iter().map(Token::nesting).sum()
}

/// Returns the level of indentation for each line, given the [`balance`] of each.
pub(super) fn indentation(balances: &[isize]) -> Vec<usize> {
    let closing_lines = closing_lines(balances);
    let mut ending_at = vec![0; balances.len() + 1];
    for line in closing_lines.iter().flatten() {
        ending_at[*line] += 1;
    }

    let mut levels = Vec::with_capacity(balances.len());
    let mut level = 0;
    for (closing_line, ending) in closing_lines.iter().zip(ending_at) {
        level -= ending;
        levels.push(level);
        level += usize::from(closing_line.is_some());
    }
    levels
}

/// For each line that leaves brackets open, returns the line that closes the outermost of them.
/// The end of the file closes those without a match.
fn closing_lines(balances: &[isize]) -> Vec<Option<usize>> {
    let mut table = vec![None; balances.len()];

    // Read from the end, each closing bracket waits here until its opening one comes.
    let mut waiting = Vec::new();
    for (line, balance) in balances.iter().enumerate().rev() {
        if *balance < 0 {
            waiting.extend(repeat_n(line, balance.unsigned_abs()));
        }
        for _ in 0..*balance {
            table[line] = Some(waiting.pop().unwrap_or(balances.len()));
        }
    }
    table
}
