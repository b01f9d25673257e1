//! Plans and applies infrastructure from a Terraform folder or a specification in CUE.
//!
//! A [`Project`] does what the `pravo` command does, and enforces the same policies, approvals and
//! checks for stale plans. It prints nothing and never exits. Sensitive values are redacted, except
//! by the methods whose names end in `with_secrets`.
//!
//! ```standalone_crate
//! use pravo::{InitOptions, PlanOptions, Project, ProjectOptions};
//! use std::process::ExitCode;
//!
//! const SPECIFICATION: &str = r#"
//! package demo
//!
//! import "pravo.dev/providers/hashicorp/random"
//!
//! $random: random.#Provider
//! pet: $random.#Resource.random_pet & {length: 2}
//! "#;
//!
//! fn main() -> Result<ExitCode, Box<dyn std::error::Error>> {
//!     // pravo starts this program again for each provider that it has built in.
//!     if let Some(code) = pravo::serve_bundled_provider() {
//!         return Ok(code);
//!     }
//!     let dir = tempfile::tempdir()?;
//!     std::fs::write(dir.path().join("main.cue"), SPECIFICATION)?;
//!
//!     let mut options = ProjectOptions::default();
//!     options.provider_host = Some(std::env::current_exe()?);
//!     let project = Project::open(dir.path(), options)?;
//!     project.init(&InitOptions::default())?;
//!
//!     let planned = project.plan(&PlanOptions::default())?;
//!     assert_eq!(planned.document()["summary"]["add"], 1);
//!     assert_eq!(planned.apply()?.added, 1);
//!
//!     assert_eq!(project.state()?.addresses()?[0].as_str(), "pet");
//!     assert!(!project.plan(&PlanOptions::default())?.has_changes());
//!     Ok(ExitCode::SUCCESS)
//! }
//! ```

#[doc(inline)]
pub use pravo_engine::*;
#[doc(inline)]
pub use pravo_mcp as mcp;
#[doc(inline)]
pub use pravo_view as view;
