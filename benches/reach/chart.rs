//! Draws panels of lines side by side as SVG. All axes are logarithmic.

use std::collections::BTreeSet;
use std::fmt::{self, Write};

const WIDTH: usize = 330;
const HEIGHT: usize = 380;

/// The edges of the plot inside a panel.
const LEFT: f64 = 52.0;
const RIGHT: f64 = 308.0;
const TOP: f64 = 60.0;
const BOTTOM: f64 = 270.0;

/// Colours that people who are colour-blind can tell apart.
const COLOURS: [&str; 3] = ["#0072b2", "#d55e00", "#009e73"];

const STYLE: &str = "text{font:12px sans-serif;fill:#24292f}.title{font-weight:bold}\
    .middle{text-anchor:middle}.end{text-anchor:end}.grid{stroke:#dde1e6}\
    .line{fill:none;stroke-width:2}.peer{stroke-dasharray:5 4}";

pub struct Panel {
    pub title: &'static str,
    /// The captions of the axes.
    pub x: &'static str,
    pub y: &'static str,
    pub series: Vec<Series>,
}

pub struct Series {
    pub name: String,
    /// The number of its colour, which is also its row in the legend.
    pub colour: usize,
    /// True for OpenTofu, whose lines are dashed.
    pub is_peer: bool,
    pub points: Vec<(usize, f64)>,
}

/// Maps a range of powers of ten to a range of pixels.
struct Axis {
    powers: [f64; 2],
    pixels: [f64; 2],
}

impl Axis {
    fn around(values: impl Iterator<Item = f64> + Clone, pixels: [f64; 2]) -> Self {
        let powers = values.map(f64::log10);
        let low = powers.clone().fold(f64::INFINITY, f64::min);
        let high = powers.fold(low + 0.1, f64::max);
        Self {
            powers: [low, high],
            pixels,
        }
    }

    fn place(&self, value: f64) -> f64 {
        let [low, high] = self.powers;
        let [start, end] = self.pixels;
        (start + (end - start) * (value.log10() - low) / (high - low)).round()
    }
}

pub fn svg(panels: &[Panel]) -> Result<String, fmt::Error> {
    // Without a width of its own, a single panel would fill the page.
    let width = WIDTH * panels.len();
    let size = format!(r#"width="{width}" viewBox="0 0 {width} {HEIGHT}""#);
    let mut out = format!("<svg xmlns=\"http://www.w3.org/2000/svg\" {size}>\n");
    writeln!(out, "<style>{STYLE}</style>")?;
    writeln!(out, r#"<rect width="100%" height="100%" fill="white"/>"#)?;

    for (number, panel) in panels.iter().enumerate() {
        writeln!(out, r#"<g transform="translate({})">"#, number * WIDTH)?;
        draw_panel(&mut out, panel)?;
        writeln!(out, "</g>")?;
    }
    Ok(out + "</svg>\n")
}

fn draw_panel(out: &mut String, panel: &Panel) -> fmt::Result {
    let points = panel.series.iter().flat_map(|series| &series.points);
    let counts = BTreeSet::from_iter(points.clone().map(|(count, _)| *count));
    let across = Axis::around(counts.iter().map(|count| *count as f64), [LEFT, RIGHT]);
    let mut up = Axis::around(points.map(|(_, value)| *value), [BOTTOM, TOP]);
    up.powers = [up.powers[0].floor(), up.powers[1].ceil()];

    text(out, "title", 14.0, 22.0, panel.title)?;
    text(out, "", 14.0, TOP - 16.0, panel.y)?;
    text(out, "middle", (LEFT + RIGHT) / 2.0, BOTTOM + 36.0, panel.x)?;
    for count in counts {
        text(
            out,
            "middle",
            across.place(count as f64),
            BOTTOM + 18.0,
            &short(count),
        )?;
    }
    for power in up.powers[0] as i32..=up.powers[1] as i32 {
        let value = 10_f64.powi(power);
        let y = up.place(value);
        writeln!(out, r#"<path class="grid" d="M{LEFT} {y}H{RIGHT}"/>"#)?;

        let label = if power < 0 {
            value.to_string()
        } else {
            short(value as usize)
        };
        text(out, "end", LEFT - 8.0, y + 4.0, &label)?;
    }

    for series in &panel.series {
        let places = series
            .points
            .iter()
            .map(|(x, y)| (across.place(*x as f64), up.place(*y)));
        draw_series(out, series, &Vec::from_iter(places))?;
    }
    Ok(())
}

/// Draws a line with its points and its entry in the legend.
fn draw_series(out: &mut String, series: &Series, places: &[(f64, f64)]) -> fmt::Result {
    let colour = COLOURS[series.colour % COLOURS.len()];
    let class = if series.is_peer { "line peer" } else { "line" };
    let left = if series.is_peer { 165.0 } else { 22.0 };
    let row = BOTTOM + 58.0 + 17.0 * series.colour as f64;

    let line = Vec::from_iter(places.iter().map(|(x, y)| format!("{x} {y}"))).join("L");
    writeln!(
        out,
        r#"<path class="{class}" stroke="{colour}" d="M{line}M{left} {row}h23"/>"#
    )?;
    for (x, y) in places {
        writeln!(out, r#"<circle cx="{x}" cy="{y}" r="3" fill="{colour}"/>"#)?;
    }
    text(out, "", left + 30.0, row + 4.0, &series.name)
}

fn text(out: &mut String, class: &str, x: f64, y: f64, words: &str) -> fmt::Result {
    writeln!(
        out,
        r#"<text class="{class}" x="{x}" y="{y}">{words}</text>"#
    )
}

fn short(count: usize) -> String {
    match count {
        1_000_000.. => format!("{}M", count / 1_000_000),
        1000.. => format!("{}k", count / 1000),
        _ => count.to_string(),
    }
}

/// Writes a number with commas between its thousands.
pub fn grouped(count: usize) -> String {
    match count {
        1000.. => format!("{},{:03}", grouped(count / 1000), count % 1000),
        _ => count.to_string(),
    }
}
