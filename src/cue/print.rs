//! Prints values as CUE, JSON, YAML and TOML, and formats errors.
//!
//! Start with [`print_value`] for CUE, [`to_data`] for the encoders and [`write_reports`] for
//! errors.

mod data;
mod order;
mod origin;
mod printer;
mod report;
mod toml;
mod yaml;
mod yaml_scalar;

pub use crate::data::json_writer::{JsonStyle, write_json};
pub use data::{DataError, DataStyle, NotData, to_data};
pub use order::Around;
pub use printer::{Profile, print_open, print_value};
pub use report::{
    BriefBlock, Explained, Reason, Report, ReportStyle, brief_blocks, position_file, position_text,
    sort_reports, write_brief, write_reports,
};
pub use toml::write_toml;
pub use yaml::write_yaml;

pub(crate) use crate::syntax::deeper;
