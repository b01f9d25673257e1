//! Draws a graph as an SVG image.

use crate::layout::BOX_PADDING;
use crate::{Graph, Point, Rect, TooLarge};

/// The styles, for light and dark screens, and the arrowhead.
const DEFINITIONS: &str = r#"<style>
.page{fill:#fff}.box{fill:#f6f8fa;stroke:#8c959f}.edge{fill:none;stroke:#8c959f}marker{fill:#8c959f}
text{font:13px ui-monospace,Menlo,Consolas,monospace;fill:#1f2328}
.detail{font-size:11px;fill:#59636e}
@media(prefers-color-scheme:dark){.page{fill:#0d1117}.box{fill:#161b22}
text{fill:#e6edf3}.detail{fill:#9198a1}}
</style>
<marker id="arrow" markerWidth="8" markerHeight="8" refX="8" refY="4" orient="auto"><path d="M0 0L8 4L0 8z"/></marker>
"#;

impl Graph {
    /// Returns an SVG image, with arrows from dependents to their dependencies.
    ///
    /// # Errors
    /// Fails if the graph is too large to lay out.
    pub fn to_svg(&self) -> Result<String, TooLarge> {
        let layout = self.layout(0.0)?;
        let (width, height) = layout.size;
        let mut out = format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" \
             viewBox=\"0 0 {width} {height}\">\n{DEFINITIONS}\
             <rect class=\"page\" width=\"100%\" height=\"100%\"/>\n"
        );
        for points in &layout.edges {
            let path = path(points);
            out.push_str(&format!(
                "<path class=\"edge\" marker-end=\"url(#arrow)\" d=\"{path}\"/>\n"
            ));
        }
        for (
            node,
            Rect {
                x,
                y,
                width,
                height,
            },
        ) in self.nodes.iter().zip(layout.nodes)
        {
            let (label, detail) = (escape(&node.label), escape(&node.detail));
            out.push_str(&format!(
                "<g transform=\"translate({x} {y})\">\
                 <rect class=\"box\" width=\"{width}\" height=\"{height}\" rx=\"6\"/>\
                 <text x=\"{BOX_PADDING}\" y=\"20\">{label}</text>\
                 <text class=\"detail\" x=\"{BOX_PADDING}\" y=\"36\">{detail}</text></g>\n"
            ));
        }
        Ok(out + "</svg>\n")
    }
}

/// Returns the SVG path of an edge: a curve that passes each point horizontally.
pub fn path(points: &[Point]) -> String {
    let mut out = format!("M{} {}", points[0].0, points[0].1);
    for (&(x0, y0), &(x1, y1)) in points.iter().zip(&points[1..]) {
        let middle = (x0 + x1) / 2.0;
        out.push_str(&format!("C{middle} {y0} {middle} {y1} {x1} {y1}"));
    }
    out
}

/// Escapes the text of an element. Characters that XML forbids become U+FFFD.
fn escape(text: &str) -> String {
    let is_forbidden = |c: char| c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}');
    let text = text
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;");
    text.replace(is_forbidden, "\u{fffd}")
}
