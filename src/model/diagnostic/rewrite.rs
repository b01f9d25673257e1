//! Changes all texts or all positions of a diagnostic at once, causes included.

use super::{Diagnostic, Parts, Position};
use std::collections::HashMap;

impl Diagnostic {
    /// Replaces every text in it. All masking and escaping goes through here. Positions stay, even
    /// if a secret happens to equal a line number.
    pub fn map_texts(&mut self, change: &dyn Fn(&str) -> String) {
        let positions = self.positions();
        let is_position = |line: &str| positions.contains_key(line.trim());

        // Naming each field makes a new one an error here.
        let Self {
            summary,
            detail,
            attribute,
            parts,
            severity: _,
            address: _,
            position: _,
        } = self;
        let Parts {
            path,
            message,
            labels,
            help,
            causes,
            code: _,
            is_group: _,
        } = &mut **parts;

        // A secret may have several lines, so those between two positions are changed together.
        let lines = Vec::from_iter(detail.split_inclusive('\n'));
        let runs = lines.chunk_by(|a, b| is_position(a) == is_position(b));
        *detail = String::from_iter(runs.map(|run| {
            if is_position(run[0]) {
                run.concat()
            } else {
                change(&run.concat())
            }
        }));

        let mut texts = vec![summary];
        texts.extend(attribute);
        texts.extend(message);
        texts.extend(path);
        texts.extend(labels.iter_mut().map(|label| &mut label.text));
        for line in help {
            texts.push(&mut line.text);
            texts.extend(&mut line.command);
        }
        for text in texts {
            *text = change(text);
        }

        for cause in causes {
            cause.map_texts(change);
        }
    }

    /// Replaces every position in it, for a file that was loaded under another name.
    pub fn map_positions(&mut self, change: &dyn Fn(&Position) -> Position) {
        let positions = self.positions();
        let lines =
            self.detail
                .split_inclusive('\n')
                .map(|line| match positions.get(line.trim()) {
                    Some(old) => line.replace(line.trim(), &change(old).to_string()),
                    None => line.to_owned(),
                });
        self.detail = lines.collect();

        self.position = self.position.as_deref().map(change).map(Box::new);
        for label in &mut self.parts.labels {
            label.start = change(&label.start);
            label.end = label.end.as_ref().map(change);
        }
        for cause in &mut self.parts.causes {
            cause.map_positions(change);
        }
    }

    /// Returns the starts of its labels and of those of its causes, by their text.
    fn positions(&self) -> HashMap<String, Position> {
        let starts = self.labels().iter().map(|label| &label.start);
        let own = starts.map(|start| (start.to_string(), start.clone()));
        own.chain(self.causes().iter().flat_map(Self::positions))
            .collect()
    }
}
