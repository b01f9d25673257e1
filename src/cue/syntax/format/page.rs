//! Collects lines, and aligns their columns.
//!
//! A line is a row of cells and a rest. The cells at one index of adjoining lines form a column.
//! Each level of indentation is an empty cell. The widths are known when a section ends.

#[derive(Default)]
pub(super) struct Page {
    has_spaces: bool,
    done: String,
    /// The text of the section, without padding.
    section: String,
    cells: Vec<Cell>,
    /// The width of each column of the section.
    widths: Vec<usize>,
    /// The columns that the current line has joined or may join, by the index of the cell.
    open: Vec<usize>,
    cells_in_line: usize,
    cell_start: usize,
}

struct Cell {
    end: usize,
    width: usize,
    column: usize,
}

impl Page {
    pub(super) fn new(has_spaces: bool) -> Self {
        Self {
            has_spaces,
            ..Self::default()
        }
    }

    pub(super) fn last(&self) -> Option<char> {
        self.section.chars().next_back()
    }

    pub(super) fn push(&mut self, text: &str) {
        self.section += text;
    }

    pub(super) fn end_cell(&mut self) {
        if self.open.len() == self.cells_in_line {
            self.open.push(self.widths.len());
            self.widths.push(0);
        }

        let column = self.open[self.cells_in_line];
        let width = self.section[self.cell_start..].chars().count();
        self.widths[column] = self.widths[column].max(width + 1);
        self.cell_start = self.section.len();
        self.cells.push(Cell {
            end: self.cell_start,
            width,
            column,
        });
        self.cells_in_line += 1;
    }

    pub(super) fn end_line(&mut self, ends_section: bool) {
        self.section.push('\n');
        self.open.truncate(std::mem::take(&mut self.cells_in_line));
        if ends_section || self.open.is_empty() {
            self.end_section();
        }
        self.cell_start = self.section.len();
    }

    fn end_section(&mut self) {
        let (unit, unit_width) = if self.has_spaces {
            ("    ", 4)
        } else {
            ("\t", 8)
        };
        let mut start = 0;
        for cell in self.cells.drain(..) {
            let width = self.widths[cell.column];
            self.done += &self.section[start..cell.end];
            self.done.extend(match cell.width {
                0 => std::iter::repeat_n(unit, width.div_ceil(unit_width)),
                used => std::iter::repeat_n(" ", width - used),
            });
            start = cell.end;
        }

        self.done += &self.section[start..];
        self.section.clear();
        self.widths.clear();
        self.open.clear();
    }

    pub(super) fn finish(mut self) -> String {
        self.end_section();
        if self.has_spaces && self.done.contains('\t') {
            self.done.replace('\t', "    ")
        } else {
            self.done
        }
    }
}
