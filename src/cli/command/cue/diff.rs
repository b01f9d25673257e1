//! Writes the difference between two texts as a unified diff, for `fmt`.

use similar::{Algorithm, ChangeTag, DiffOp, capture_diff_slices, group_diff_ops};
use std::ops::Range;

/// The number of unchanged lines around a change.
const CONTEXT_LINES: usize = 3;

/// Returns the diff of two texts, which is empty if they are equal.
pub(crate) fn unified(old_name: &str, old: &[u8], new_name: &str, new: &[u8]) -> Vec<u8> {
    if old == new {
        return Vec::new();
    }

    let old = lines(old);
    let new = lines(new);
    let edits = capture_diff_slices(Algorithm::Patience, &old, &new);

    let heading = format!("diff {old_name} {new_name}\n--- {old_name}\n+++ {new_name}\n");
    let mut out = heading.into_bytes();
    for hunk in group_diff_ops(edits, CONTEXT_LINES) {
        let before = extent(&hunk, DiffOp::old_range);
        let after = extent(&hunk, DiffOp::new_range);
        out.extend(format!("@@ -{before} +{after} @@\n").bytes());

        for line in hunk.iter().flat_map(|it| it.iter_changes(&old, &new)) {
            out.push(match line.tag() {
                ChangeTag::Equal => b' ',
                ChangeTag::Delete => b'-',
                ChangeTag::Insert => b'+',
            });
            out.extend(line.value());
            if !out.ends_with(b"\n") {
                out.extend(b"\n\\ No newline at end of file\n");
            }
        }
    }
    out
}

fn lines(text: &[u8]) -> Vec<&[u8]> {
    text.split_inclusive(|byte| *byte == b'\n').collect()
}

/// Returns the first line and the number of lines of one side of a hunk.
fn extent(hunk: &[DiffOp], side: fn(&DiffOp) -> Range<usize>) -> String {
    let mut lines = hunk.iter().flat_map(side);
    match lines.next() {
        Some(first) => format!("{},{}", first + 1, lines.count() + 1),
        None => "0,0".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::unified;

    fn shown(old: &str, new: &str) -> String {
        let text = unified("a", old.as_bytes(), "b", new.as_bytes());
        String::from_utf8(text).expect("text")
    }

    #[test]
    fn changes_far_apart_are_hunks_of_their_own() {
        let old = "1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n";
        let new = "1\nx\n3\n4\n5\n6\n7\n8\n9\n10\ny\n";
        let want = "diff a b\n--- a\n+++ b\n@@ -1,5 +1,5 @@\n 1\n-2\n+x\n 3\n 4\n 5\n\
                    @@ -8,3 +8,4 @@\n 8\n 9\n 10\n+y\n";
        assert_eq!(shown(old, new), want);
    }

    #[test]
    fn a_missing_last_newline_is_told() {
        let want =
            "diff a b\n--- a\n+++ b\n@@ -1,1 +1,1 @@\n-x\n\\ No newline at end of file\n+x\n";
        assert_eq!(shown("x", "x\n"), want);
        assert_eq!(shown("x\n", "x\n"), "");
        assert_eq!(
            shown("", "x\n"),
            "diff a b\n--- a\n+++ b\n@@ -0,0 +1,1 @@\n+x\n"
        );
    }
}
