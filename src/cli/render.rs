//! Renders diagnostics and progress for the terminal. Plans and values are in `pravo_render`.

pub(crate) mod download;
pub(crate) mod live;
pub(crate) mod progress;
pub(crate) mod steps;
