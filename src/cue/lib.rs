//! An implementation of the [CUE](https://cuelang.org) language: parser, evaluator, standard
//! packages and printers. It does no input or output, and needs no other crate of pravo.
//!
//! # Evaluate a text and look up a path
//!
//! An [`Evaluator`](eval::Evaluator) owns all sources and values. Evaluation is lazy, so a lookup
//! computes only what its path needs.
//!
//! ```
//! use pravo_cue::{builtin::StandardLibrary, compile, eval::Evaluator};
//! use std::sync::Arc;
//!
//! let mut ev = Evaluator::new(Arc::new(StandardLibrary));
//! let text = r#"web: {port: *8080 | int, url: "http://localhost:\(port)"}"#;
//! let package = compile(&mut ev, "web.cue", text).unwrap();
//!
//! let path = [ev.string_label("web"), ev.string_label("url")];
//! let url = ev.eval_path(ev.root(package), &path).unwrap();
//! assert_eq!(ev.str(ev.value(url)), Some("http://localhost:8080"));
//! ```
//!
//! # Fill in a value and print the result
//!
//! A fill is unified with the package, as if another file declared it. The package then has a new
//! root.
//!
//! ```
//! # use pravo_cue::{builtin::StandardLibrary, compile, eval::Evaluator};
//! # let mut ev = Evaluator::new(std::sync::Arc::new(StandardLibrary));
//! use pravo_cue::eval::value::{Data, Val};
//! use pravo_cue::print::{DataStyle, JsonStyle, Profile, print_value, to_data, write_json};
//! use pravo_cue::syntax::format::Style;
//!
//! let package = compile(&mut ev, "size.cue", "zones: int\nhosts: zones * 2").unwrap();
//! let (zones, three) = (ev.string_label("zones"), ev.new_int(3));
//! let three = ev.data_scalar(three);
//! ev.fill(package, &[zones], three);
//!
//! let root = ev.root(package);
//! ev.finalize(root);
//! let value = Val::bare(Data::Vertex(root));
//! let cue = print_value(&mut ev, value, &Profile::eval("_"), Style::default()).unwrap();
//! assert_eq!(cue, "zones: 3\nhosts: 6\n");
//!
//! let data = to_data(&ev, value, DataStyle::default()).unwrap();
//! assert_eq!(write_json(&data, JsonStyle::default()), r#"{"zones":3,"hosts":6}"#);
//! ```
//!
//! # Read errors with their positions
//!
//! Errors are values. [`validate`](eval::Evaluator::validate) collects those of a whole tree.
//!
//! ```
//! # use pravo_cue::{builtin::StandardLibrary, compile, eval::Evaluator};
//! # let mut ev = Evaluator::new(std::sync::Arc::new(StandardLibrary));
//! use pravo_cue::eval::validate::Config;
//!
//! let syntax_errors = compile(&mut ev, "broken.cue", "port: {").unwrap_err();
//! assert_eq!(syntax_errors[0].message, "expected '}', found 'EOF'");
//!
//! let package = compile(&mut ev, "port.cue", "port: >1024\nport: 80").unwrap();
//! let root = ev.root(package);
//! ev.finalize(root);
//! let error = ev.validate(root, Config { all: true, ..Config::default() });
//!
//! let report = &ev.reports(error)[0];
//! assert_eq!(report.headline(), "port: invalid value 80 (out of bound >1024)");
//! let positions = report.positions(&ev.sources).into_iter();
//! let lines = positions.map(|pos| ev.sources.locate(pos).unwrap().line);
//! assert_eq!(Vec::from_iter(lines), [1, 2]);
//! ```
//!
//! # Modules
//!
//! [`syntax`] parses and formats source, [`eval`] evaluates it, and [`print`](mod@print) writes
//! values and errors. [`builtin`] has the standard packages, and [`decode`] reads YAML, TOML and
//! JSON Schema.

pub mod builtin;
mod compile;
mod data;
pub mod decode;
pub mod eval;
pub mod number;
mod openapi;
pub mod print;
pub mod regexp;
pub mod syntax;
mod text;

pub use compile::compile;
