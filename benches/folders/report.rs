//! Prints the figures of both tools with their ratios.

use crate::common::process::{Figure, middle};
use std::fmt;

/// One command in one folder at one size.
pub struct Row {
    pub name: String,
    pub ours: Figure,
    /// The figures of OpenTofu, if it has got this far.
    pub theirs: Option<Figure>,
    /// The figures of pravo at a tenth of the size.
    pub smaller: Option<Figure>,
}

impl Row {
    /// Returns OpenTofu's CPU time, elapsed time and memory as multiples of pravo's.
    fn ratios(&self) -> Option<[f64; 3]> {
        let (ours, theirs) = (self.ours, self.theirs?);
        Some([
            theirs.cpu_seconds / ours.cpu_seconds,
            theirs.seconds / ours.seconds,
            theirs.mebibytes / ours.mebibytes,
        ])
    }

    fn worst_ratio(&self) -> f64 {
        let ratios = self.ratios().into_iter().flatten();
        ratios.fold(f64::INFINITY, f64::min)
    }

    /// Returns the factor by which the CPU time or the memory has grown, whichever is more.
    fn growth(&self) -> Option<f64> {
        let (large, small) = (self.ours, self.smaller?);
        Some((large.cpu_seconds / small.cpu_seconds).max(large.mebibytes / small.mebibytes))
    }
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let figures = |it: Figure| [it.cpu_seconds, it.seconds, it.mebibytes];
        let columns = [
            self.ratios(),
            Some(figures(self.ours)),
            self.theirs.map(figures),
        ];
        for column in columns {
            match column {
                Some([cpu, elapsed, memory]) => write!(f, "{cpu:7.2}{elapsed:8.2}{memory:7.1} |")?,
                None => write!(f, "{:22} |", "")?,
            }
        }

        let growth = self.growth().map(|it| format!("{it:.1}"));
        write!(f, "{:>7} | {}", growth.unwrap_or_default(), self.name)
    }
}

/// Prints the rows, the worst first, and then sums them up.
pub fn print(mut rows: Vec<Row>) {
    println!("{:22} |{:22} |{:22} |", " ratio", " pravo", " OpenTofu");
    let units = "  CPU s elapsed    MiB |";
    println!("    CPU elapsed memory |{units}{units} growth |");
    rows.sort_by(|one, other| one.worst_ratio().total_cmp(&other.worst_ratio()));
    for row in &rows {
        println!("{row}");
    }

    let ratios = Vec::from_iter(rows.iter().filter_map(Row::ratios));
    for (at, what) in ["CPU time", "elapsed time", "memory"].iter().enumerate() {
        let all = Vec::from_iter(ratios.iter().map(|it| it[at]));
        if let Some(worst) = all.iter().copied().reduce(f64::min) {
            println!("{what}: worst ratio {worst:.1}, median {:.1}", middle(all));
        }
    }

    let grown = rows.iter().filter_map(|it| Some((it.growth()?, &it.name)));
    if let Some((growth, name)) = grown.max_by(|one, other| one.0.total_cmp(&other.0)) {
        println!("greatest growth: {growth:.1}, in {name}");
    }
}
