//! The error for a file of Terraform that can't be read.

use pravo_model::{Diagnostic, Label, Position};

/// A file that can't be read, or that is not valid.
#[derive(Debug)]
pub struct ReadError(pub Diagnostic);

impl ReadError {
    /// Creates the error for wrong syntax in the text of a file.
    pub(crate) fn syntax(file: &str, text: &str, error: &pravo_hcl::Error) -> Self {
        let before = &text.strip_prefix('\u{feff}').unwrap_or(text)[..error.offset];
        let column = before.rsplit('\n').next().map_or(0, str::len) + 1;
        let position = Position {
            file: file.into(),
            line: u32::try_from(error.line).unwrap_or(u32::MAX),
            column: u32::try_from(column).unwrap_or(u32::MAX),
        };

        let mut diagnostic = Diagnostic::error(&error.message).with_code(pravo_spec::codes::SYNTAX);
        diagnostic.add_subject(&format!("{file}:{}:{}", error.line, error.column));
        diagnostic.add_label(Label::new(position, None));
        Self(diagnostic)
    }
}

impl From<String> for ReadError {
    fn from(summary: String) -> Self {
        Self(Diagnostic::error(summary))
    }
}
