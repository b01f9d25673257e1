//! `text/tabwriter`: tabs to columns.

use crate::builtin::call::Call;
use crate::builtin::host::{Failure, Handle, Outcome, Scalar};
use crate::builtin::kind::Kind;
use crate::builtin::registry::{ANY, Member, Package, function};

/// Blanks between a cell and the next.
const PADDING: usize = 1;

pub(super) static PACKAGE: Package = Package {
    path: "text/tabwriter",
    members: MEMBERS,
    source: "",
};

static MEMBERS: &[Member] = &[function("Write", &[ANY], Kind::STRING, write)];

fn write(c: &mut Call<'_>) -> Outcome {
    let data = c.concrete(0)?;
    let mut text = String::new();
    if let Some(scalar) = c.host.scalar(data) {
        match piece(scalar) {
            Some(piece) => text.push_str(&piece),
            None => {
                let kind = c.host.kind(data);
                return Failure::fatal(format!(
                    "want a string, bytes or a list of them, found {kind}"
                ));
            }
        }
    } else if let Some(elements) = c.host.elements(data).map_err(Failure::Error)? {
        for item in elements.items {
            text.push_str(&line(c, item)?);
            text.push('\n');
        }
    } else {
        let kind = c.host.kind(data);
        return Failure::fatal(format!(
            "want a string, bytes or a list of them, found {kind}"
        ));
    }
    Ok(columns(&text).into())
}

fn piece(scalar: Scalar) -> Option<String> {
    match scalar {
        Scalar::String(text) => Some(text),
        Scalar::Bytes(bytes) => Some(String::from_utf8_lossy(&bytes).into_owned()),
        _ => None,
    }
}

fn line(c: &mut Call<'_>, item: Handle) -> Result<String, Failure> {
    if let Some(error) = c.host.error(item) {
        return Err(Failure::Error(error));
    }
    if let Some(text) = c.host.scalar(item).and_then(piece) {
        return Ok(text);
    }
    Err(c.misfit(item, Kind(Kind::STRING.0 | Kind::BYTES.0)))
}

/// Lays out a string. Cells end at tabs, and a form feed begins a new table.
fn columns(text: &str) -> String {
    let tables = text.split('\u{c}').flat_map(table);
    Vec::from_iter(tables).join("\n")
}

/// Returns the lines of a table, which grow by one column at a time.
fn table(text: &str) -> Vec<String> {
    let rows = Vec::from_iter(
        text.split('\n')
            .map(|it| Vec::from_iter(it.split(['\t', '\u{b}']))),
    );
    let mut lines = Vec::from_iter(rows.iter().map(|cells| cells[0].to_owned()));
    let mut unfinished = Vec::from_iter(0..rows.len());

    let mut column = 0;
    while !unfinished.is_empty() {
        unfinished.retain(|row| rows[*row].len() > column + 1);
        let width = |row: &usize| rows[*row][column].chars().count();

        // A shorter line interrupts the column, and the parts above and below align separately.
        for block in unfinished.chunk_by(|above, below| above + 1 == *below) {
            let widest = block.iter().map(width).max().unwrap_or(0);
            for row in block {
                lines[*row].extend(std::iter::repeat_n(' ', widest + PADDING - width(row)));
                lines[*row] += rows[*row][column + 1];
            }
        }
        column += 1;
    }
    lines
}
