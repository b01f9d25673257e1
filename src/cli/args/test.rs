//! The arguments of `test`.

use clap::{ArgAction, Args};
use std::path::PathBuf;

/// Arguments of `test`.
#[derive(Debug, Args)]
pub(crate) struct Test {
    /// Run only this file, or this test in CUE; may be repeated
    #[arg(long, value_name = "PATH")]
    pub(crate) filter: Vec<String>,
    /// The directory with the .tftest.hcl files, beside the root [default: tests]
    #[arg(long, value_name = "DIR")]
    pub(crate) test_directory: Option<String>,
    /// Show the plan of each run
    #[arg(long = "verbose")]
    pub(crate) shows_plans: bool,
    /// Run nothing, and only destroy what earlier tests have left
    #[arg(long, conflicts_with_all = ["keep", "filter"])]
    pub(crate) cleanup: bool,
    /// Leave the real objects until the next test or cleanup
    #[arg(long)]
    pub(crate) keep: bool,
    /// Record real objects in this directory, or in s3://BUCKET/PREFIX [default: .pravo/tests]
    #[arg(long, value_name = "PLACE")]
    pub(crate) state: Option<String>,
    /// Run files with real providers at the same time too
    #[arg(long)]
    pub(crate) parallel: bool,
    /// Have the real plugins validate mocked resources
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set)]
    pub(crate) validate: bool,
    /// When the values of mocks are known: at plan as in OpenTofu, or at apply as in Terraform
    #[arg(long, value_name = "WHEN", value_parser = ["plan", "apply"])]
    pub(crate) override_during: Option<String>,
    /// Write the results to this file in the format of JUnit
    #[arg(long, value_name = "FILE")]
    pub(crate) junit_xml: Option<PathBuf>,
    /// List the blocks without instances, and the conditions and policies that never refused
    #[arg(long)]
    pub(crate) coverage: bool,
    /// Write the coverage to this file in the format of lcov
    #[arg(long, value_name = "FILE")]
    pub(crate) lcov: Option<PathBuf>,
}
