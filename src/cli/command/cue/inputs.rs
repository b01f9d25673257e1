//! Loads and evaluates the instances and expressions that the arguments name.

use super::flags::{CueCommand, Flags};
use super::place::{Label, place};
use super::{CueContext, Failed};
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::kind::Code;
use pravo_cue::eval::package::PackageId;
use pravo_cue::eval::validate::Config;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::eval::vertex::VId;
use pravo_cue::print::{Report, ReportStyle, sort_reports, write_reports};
use pravo_cue::regexp::Regexp;
use pravo_cue::syntax::format::{Node, Style, format};
use pravo_cue::syntax::parser::{Options, parse_expr};
use pravo_cue::syntax::tree::Tree;
use pravo_cue_load::{Encoding, Request, Set};
use std::sync::Arc;

/// Everything a command works on.
pub(super) struct CueInputs {
    pub(super) ev: Evaluator,
    pub(super) set: Set,
    /// Expressions to be printed instead of the whole, with their texts.
    pub(super) expressions: Vec<(String, Arc<Tree>)>,
    /// The path that exported values are put at.
    pub(super) path: Vec<Label>,
    dir: String,
}

/// An instance as a value.
pub(super) struct BuiltInstance {
    pub(super) package: PackageId,
    pub(super) import_path: String,
    /// The value, with data that was given beside it.
    pub(super) root: VId,
}

/// A value to be printed.
pub(super) struct Item {
    pub(super) package: PackageId,
    pub(super) value: VId,
    /// The import path of its package, for headers.
    pub(super) import_path: String,
    /// The expression it is the value of.
    pub(super) expression: Option<String>,
}

impl CueInputs {
    /// Loads what the arguments name, and prints any errors.
    pub(super) fn load(
        command: CueCommand,
        flags: &Flags,
        context: &mut CueContext<'_>,
        stdin: Encoding,
    ) -> Result<CueInputs, Failed> {
        let mut ev = Evaluator::new(Arc::new(StandardLibrary));
        ev.eager_optional = command == CueCommand::Def || flags.shows_optional();
        let dir = context.dir.to_string_lossy().into_owned();
        let reads_stdin = flags.args.iter().any(|a| a == "-");
        let request = Request {
            tests: false,
            install_command: None,
            dir: context.dir.clone(),
            args: flags.args.clone(),
            tags: flags.inject.clone(),
            optional_tags: Vec::new(),
            variables: flags.inject_vars.then(context.variables),
            stdin: if reads_stdin {
                (context.stdin)()
            } else {
                Vec::new()
            },
            stdin_encoding: Some(stdin),
            modules: crate::system::plain_project(".").and_then(|it| it.module_cache_dir()),
            strict: false,
            no_registry: crate::system::has_no_registry(),
            data_needs_schema: command == CueCommand::Vet && flags.schema.is_none(),
        };
        let mut expressions = Vec::new();
        for text in &flags.expressions {
            let tree = expression(&mut ev, context, "--expression", text)?;
            let node = tree.root.map_or(Node::File, Node::Expr);
            let shown = format(&tree, &ev.names, node, Style::default());
            expressions.push((shown, tree));
        }
        match pravo_cue_load::load(&mut ev, &request) {
            Ok(set) => {
                let mut inputs = CueInputs {
                    ev,
                    set,
                    expressions,
                    path: Vec::new(),
                    dir,
                };
                inputs.check_flags(command, flags, context)?;
                place(&mut inputs, flags, context)?;
                Ok(inputs)
            }
            Err(reports) => {
                report(&ev, context, &reports, false);
                Err(Failed)
            }
        }
    }

    /// Refuses flags that do not fit what was loaded. The pattern of `-n` chooses among the data
    /// files of a folder, which are not read.
    fn check_flags(
        &self,
        command: CueCommand,
        flags: &Flags,
        context: &mut CueContext<'_>,
    ) -> Result<(), Failed> {
        let instances = &self.set.instances;
        let mut text = None;
        if let Some(name) = flags.name.as_ref().filter(|n| !n.is_empty()) {
            if instances.iter().all(|i| i.is_files) {
                text = Some("-n selects files in a directory, and none is given".to_owned());
            } else if let Err(e) = Regexp::new(name) {
                text = Some(e.to_string());
            }
        }
        if let (CueCommand::Def, Some(given), Some(instance)) =
            (command, &flags.package, instances.first())
            && !instance.name.is_empty()
            && instance.name != *given
        {
            text = Some(format!(
                "\"package\" flag clashes with existing package name ({given} vs {})",
                instance.name
            ));
        }
        let Some(text) = text else { return Ok(()) };
        context.report(&format!("{text}\n"));
        Err(Failed)
    }

    /// Hands all instances to the evaluator, and, unless errors are to be ignored, looks for fatal
    /// errors in those that are packages.
    pub(super) fn build(
        &mut self,
        flags: &Flags,
        context: &mut CueContext<'_>,
    ) -> Result<Vec<BuiltInstance>, Failed> {
        let mut out = Vec::new();
        let documents = self.documents();
        for i in 0..self.set.instances.len().max(1) {
            let instance = (!self.set.instances.is_empty()).then_some(i);
            let package = self.built(&documents, context, instance)?;
            let path = instance
                .map_or("", |i| &self.set.instances[i].import_path)
                .to_owned();
            let mut root = self.ev.root(package);
            if !documents.is_empty() && instance.is_some() && self.expressions.is_empty() {
                root = self.checked(flags, context, &documents, instance)?;
            }
            out.push(BuiltInstance {
                package,
                import_path: path,
                root,
            });
        }
        if flags.ignore {
            return Ok(out);
        }
        for (i, built) in out.iter_mut().enumerate() {
            let is_package = self.set.instances.get(i).is_some_and(|i| !i.is_files);
            if is_package || self.expressions.is_empty() || !self.path.is_empty() {
                self.ev.finalize(built.root);
            } else {
                let trees: Vec<_> = self.expressions.iter().map(|(_, t)| t.clone()).collect();
                built.root = self.ev.finalize_for(built.package, &trees);
            }
            if !is_package {
                continue;
            }
            if let Some(e) = self.fatal(built.root) {
                self.report_error(context, built.root, e, false);
                return Err(Failed);
            }
        }
        Ok(out)
    }

    /// Unifies all data, validates it, and then checks it against the instance.
    fn checked(
        &mut self,
        flags: &Flags,
        context: &mut CueContext<'_>,
        documents: &[Arc<Tree>],
        instance: Option<usize>,
    ) -> Result<VId, Failed> {
        let data = self.built(documents, context, None)?;
        let data = self.ev.root(data);
        self.ev.finalize(data);
        if !flags.ignore
            && let Some(e) = self.fatal(data)
        {
            self.report_error(context, data, e, false);
            return Err(Failed);
        }
        let package = self.built(&[], context, instance)?;
        let root = self.ev.root(package);
        Ok(self.both(data, root))
    }

    /// Unifies two values.
    fn both(&mut self, data: VId, schema: VId) -> VId {
        let (a, b) = (
            Val::bare(Data::Vertex(data)),
            Val::bare(Data::Vertex(schema)),
        );
        let v = self.ev.unify_values(a, b).unwrap_or(data);
        self.ev.finalize(v);
        v
    }

    /// Each document of the data files together with what it is checked against: the expression of
    /// `-d`, or the whole package.
    pub(super) fn checked_documents(
        &mut self,
        flags: &Flags,
        context: &mut CueContext<'_>,
    ) -> Result<Vec<Item>, Failed> {
        let instance = (!self.set.instances.is_empty()).then_some(0);
        let mut out = Vec::new();
        let schema = match &flags.schema {
            None => None,
            Some(text) => {
                let tree = expression(&mut self.ev, context, "--schema", text)?;
                let package = self.built(&[], context, instance)?;
                match self.ev.expression_in(package, tree) {
                    Ok(v) => Some(v),
                    Err(messages) => {
                        let reports = self.ev.message_reports(&messages);
                        self.report(context, &reports, false);
                        return Err(Failed);
                    }
                }
            }
        };
        let schema = match (schema, instance) {
            (None, Some(_)) => {
                let package = self.built(&[], context, instance)?;
                Some(self.ev.root(package))
            }
            (schema, _) => schema,
        };
        for document in self.documents() {
            let package = self.built(&[document], context, None)?;
            let root = self.ev.root(package);
            let value = match schema {
                None => root,
                Some(schema) => self.both(root, schema),
            };
            self.ev.finalize(value);
            let built = BuiltInstance {
                package,
                import_path: String::new(),
                root: value,
            };
            let (items, done) = self.items(&built, false, context);
            out.extend(items);
            done?;
        }
        Ok(out)
    }

    pub(super) fn built(
        &mut self,
        documents: &[Arc<Tree>],
        context: &mut CueContext<'_>,
        instance: Option<usize>,
    ) -> Result<PackageId, Failed> {
        match self.set.build_with(&mut self.ev, instance, documents) {
            Ok(package) => Ok(package),
            Err(e) => {
                self.report(context, &e.0, false);
                Err(Failed)
            }
        }
    }

    /// Returns the documents of all data files.
    pub(super) fn documents(&self) -> Vec<Arc<Tree>> {
        self.set
            .data
            .iter()
            .flat_map(|d| d.documents.iter().cloned())
            .collect()
    }

    /// Returns the values to print for a package: its root, or the requested expressions. An
    /// invalid expression is reported and ends the list.
    pub(super) fn items(
        &mut self,
        built: &BuiltInstance,
        several: bool,
        context: &mut CueContext<'_>,
    ) -> (Vec<Item>, Result<(), Failed>) {
        let package = built.package;
        let item = |value, expression| Item {
            package,
            value,
            import_path: built.import_path.clone(),
            expression,
        };
        if self.expressions.is_empty() {
            self.ev.finalize(built.root);
            return (vec![item(built.root, None)], Ok(()));
        }
        let mut out = Vec::new();
        for (text, tree) in self.expressions.clone() {
            match self.ev.expression_within(package, built.root, tree) {
                Ok(value) => {
                    self.ev.finalize(value);
                    out.push(item(value, Some(text)));
                }
                Err(messages) => {
                    if several {
                        context.report(&format!("// {}\n", built.import_path));
                    }
                    let reports = self.ev.message_reports(&messages);
                    self.report(context, &reports, false);
                    return (out, Err(Failed));
                }
            }
        }
        (out, Ok(()))
    }

    /// Returns the fatal error of a value, if it has one.
    pub(super) fn fatal(&mut self, v: VId) -> Option<ErrId> {
        self.validate(
            v,
            Config {
                all: true,
                ..Config::default()
            },
        )
    }

    /// Returns a value's own error, but not one that it only shares with another value. An error in
    /// a required field counts as a missing field.
    pub(super) fn broken(&mut self, v: VId) -> Option<ErrId> {
        if self.ev.is_shared(v) {
            return None;
        }
        self.ev.error_of_value(v)?;
        let config = Config {
            all: true,
            required: true,
            ..Config::default()
        };
        let e = self.ev.validate(v, config);
        (e != ErrId::default()).then_some(e)
    }

    /// Returns the error of a value, including that it is not concrete.
    pub(super) fn not_concrete(&mut self, v: VId) -> Option<ErrId> {
        let config = Config {
            all: true,
            concrete: true,
            required: true,
            ..Config::default()
        };
        self.validate(v, config)
    }

    fn validate(&mut self, v: VId, config: Config) -> Option<ErrId> {
        let e = self.ev.validate(v, config);
        if e != ErrId::default() {
            return Some(e);
        }
        // A value on its own stands for what is wrong beneath the error of a struct.
        self.ev
            .arcs(v)
            .is_empty()
            .then(|| self.ev.error_of_value(v))
            .flatten()
            .filter(|e| !matches!(self.ev.error_code(*e), Code::Incomplete | Code::Cycle))
    }

    /// Prints an error, with the value's path if it has none. If `own` is true, numbers are
    /// formatted for the locale.
    pub(super) fn report_error(&self, context: &mut CueContext<'_>, v: VId, e: ErrId, own: bool) {
        let reports = self.ev.reports_of(v, e);
        self.report(context, &reports, own);
    }

    pub(super) fn report(&self, context: &mut CueContext<'_>, reports: &[Report], own: bool) {
        debug_assert_eq!(self.dir, context.dir.to_string_lossy());
        report(&self.ev, context, reports, own);
    }
}

/// Parses the expression of a flag, and prints any errors.
pub(super) fn expression(
    ev: &mut Evaluator,
    context: &mut CueContext<'_>,
    name: &str,
    text: &str,
) -> Result<Arc<Tree>, Failed> {
    let Ok(file) = ev.sources.add(name, text) else {
        context.report("the expression is too long\n");
        return Err(Failed);
    };
    let parsed = parse_expr(&ev.sources, file, &mut ev.names, &Options::default());
    if parsed.errors.is_empty() {
        return Ok(Arc::new(parsed.tree));
    }
    let mut reports: Vec<Report> = parsed.errors.iter().map(Report::of_syntax).collect();
    sort_reports(&mut reports, &ev.sources);
    report(ev, context, &reports, false);
    Err(Failed)
}

/// Formats an error on one line, with its path.
pub(super) fn format_report(report: &Report) -> String {
    if report.path.is_empty() {
        return report.message.clone();
    }
    format!("{}: {}", report.path.join("."), report.message)
}

fn report(ev: &Evaluator, context: &mut CueContext<'_>, reports: &[Report], own: bool) {
    let dir = context.dir.to_string_lossy().into_owned();
    let group = if own {
        group_mark(&context.language)
    } else {
        None
    };
    let style = ReportStyle {
        directory: Some(&dir),
        group,
    };
    let text = write_reports(reports, &ev.sources, style);
    context.report(&text);
}

/// Returns the thousands separator of a language.
fn group_mark(language: &str) -> Option<char> {
    let language = language.split(['_', '.', '@']).next().unwrap_or("");
    Some(match language {
        "de" | "es" | "it" | "nl" | "pt" | "da" | "id" | "tr" | "el" => '.',
        "fr" | "ru" | "pl" | "cs" | "sv" | "nb" | "fi" | "uk" | "bg" | "hu" | "sk" => '\u{a0}',
        _ => ',',
    })
}
