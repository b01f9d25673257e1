//! The files of the page, which are part of the binary.

pub(crate) const INDEX: &str = include_str!("page/index.html");

macro_rules! files {
    ($($name:literal),* $(,)?) => {
        &[$(($name, include_str!(concat!("page/", $name)))),*]
    };
}

/// The name and the text of every file but the index.
pub(crate) const FILES: &[(&str, &str)] = files![
    "api.js",
    "dom.js",
    "focus.js",
    "format.js",
    "header.js",
    "icon.svg",
    "inspector.js",
    "log.js",
    "main.js",
    "marks.js",
    "picture.css",
    "picture.js",
    "plans.js",
    "resources.js",
    "route.js",
    "style.css",
    "viewport.js",
];

/// Returns the media type of a file.
pub(crate) fn media_type(name: &str) -> &'static str {
    match name.rsplit('.').next() {
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        _ => "text/javascript; charset=utf-8",
    }
}
