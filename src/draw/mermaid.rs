//! Writes a graph as a Mermaid flowchart.

use crate::Graph;

impl Graph {
    /// Returns a Mermaid flowchart, with arrows from dependents to their dependencies.
    pub fn to_mermaid(&self) -> String {
        let mut out = "flowchart RL\n".to_owned();
        for (index, node) in self.nodes.iter().enumerate() {
            out.push_str(&format!("  n{index}[\"{}\"]\n", escape(&node.label)));
        }
        for (from, to) in &self.edges {
            out.push_str(&format!("  n{from} --> n{to}\n"));
        }
        out
    }
}

/// Writes all punctuation that Mermaid, Markdown or HTML could act on as character codes.
fn escape(text: &str) -> String {
    let character = |c: char| match c {
        _ if c.is_alphanumeric() || c == '.' || c == ' ' => c.to_string(),
        _ => format!("#{};", u32::from(c)),
    };
    text.chars().map(character).collect()
}
