//! `cue eval`, `cue export` and `cue def`.

use super::encode::{Output, encode};
use super::flags::{CueCommand, Flags};
use super::inputs::{CueInputs, Item};
use super::place::wrap;
use super::{CueContext, Failed};
use pravo_cue_load::Encoding;
use std::mem::ManuallyDrop;

/// Prints the values of all instances.
pub(super) fn run(
    command: CueCommand,
    flags: &Flags,
    context: &mut CueContext<'_>,
) -> Result<(), Failed> {
    let default = if command == CueCommand::Export {
        Encoding::Json
    } else {
        Encoding::Cue
    };
    let output = match Output::of(flags, default) {
        Ok(output) => output,
        Err(text) => {
            context.report(&format!("{text}\n"));
            return Err(Failed);
        }
    };
    if let Some(file) = &output.file
        && !flags.force
        && context.dir.join(file).exists()
    {
        context.report(&format!("\"{file}\" exists; -f overwrites it\n"));
        return Err(Failed);
    }
    // The process is about to exit, so freeing the memory would only take time.
    let mut inputs = ManuallyDrop::new(CueInputs::load(command, flags, context, Encoding::Cue)?);
    if flags.schema.is_some() || (!flags.merge && !inputs.set.data.is_empty()) {
        if inputs.set.data.is_empty() {
            context.report("-d checks data files, and none is given\n");
            return Err(Failed);
        }
        let items = inputs.checked_documents(flags, context)?;
        let mut printer = Printer::new(command, flags, output, false);
        for item in items {
            printer.item(&mut inputs, &item, context)?;
        }
        return printer.finish(context);
    }
    if inputs.set.instances.is_empty() && inputs.documents().is_empty() {
        return Ok(());
    }
    let packages = inputs.build(flags, context)?;
    let several = packages.len() > 1;
    let mut printer = Printer::new(command, flags, output, several);
    for built in packages {
        let (items, done) = inputs.items(&built, several && command == CueCommand::Eval, context);
        for mut item in items {
            if command == CueCommand::Export {
                wrap(&mut inputs, &mut item, context)?;
            }
            printer.item(&mut inputs, &item, context)?;
        }
        done?;
    }
    printer.finish(context)
}

struct Printer<'a> {
    command: CueCommand,
    flags: &'a Flags,
    output: Output,
    /// True if there are several packages, so that errors name the package.
    several: bool,
    first: bool,
    failed: bool,
    /// The output that is written to a file at the end.
    kept: Vec<u8>,
}

impl<'a> Printer<'a> {
    fn new(command: CueCommand, flags: &'a Flags, output: Output, several: bool) -> Printer<'a> {
        Printer {
            command,
            flags,
            output,
            several,
            first: true,
            failed: false,
            kept: Vec::new(),
        }
    }

    /// Prints one value, or why it cannot be printed.
    fn item(
        &mut self,
        inputs: &mut CueInputs,
        item: &Item,
        context: &mut CueContext<'_>,
    ) -> Result<(), Failed> {
        let is_cue = self.output.encoding == Encoding::Cue;
        let export = self.command != CueCommand::Eval;
        if self.command == CueCommand::Def
            && is_cue
            && let Some(e) = inputs.fatal(item.value)
        {
            inputs.report_error(context, item.value, e, false);
            return Err(Failed);
        }
        if !export
            && !self.flags.ignore
            && let Some(e) = inputs.broken(item.value)
        {
            inputs.report_error(context, item.value, e, false);
            return Err(Failed);
        }
        let concrete =
            self.command == CueCommand::Export || !is_cue || self.flags.concrete == Some(true);
        if concrete
            && !(self.flags.ignore && !export && is_cue)
            && let Some(e) = inputs.not_concrete(item.value)
        {
            self.header(item, context);
            inputs.report_error(context, item.value, e, !export);
            return self.fail(export);
        }
        match encode(inputs, self.command, self.flags, item, self.output.encoding) {
            Ok(text) => {
                self.separate(item, context);
                self.write(&text, context);
                Ok(())
            }
            Err(reports) => {
                self.header(item, context);
                inputs.report(context, &reports, !export);
                self.fail(export)
            }
        }
    }

    /// `export` and `def` stop at an error, `eval` goes on.
    fn fail(&mut self, stop: bool) -> Result<(), Failed> {
        self.failed = true;
        if stop { Err(Failed) } else { Ok(()) }
    }

    fn header(&self, item: &Item, context: &mut CueContext<'_>) {
        if self.several && self.command == CueCommand::Eval {
            context.report(&format!("// {}\n", item.import_path));
        }
    }

    fn separate(&mut self, item: &Item, context: &mut CueContext<'_>) {
        let first = std::mem::replace(&mut self.first, false);
        let several = self.flags.expressions.len() > 1;
        let text = match (self.output.encoding, &item.expression) {
            (Encoding::Cue, Some(e)) if several && self.command == CueCommand::Eval => {
                format!("// {}\n", e.rsplit('/').next().unwrap_or(e))
            }
            (Encoding::Cue, _) if !first => "// ---\n".to_owned(),
            (Encoding::Yaml, _) if !first => "---\n".to_owned(),
            _ => return,
        };
        self.write(text.as_bytes(), context);
    }

    fn write(&mut self, text: &[u8], context: &mut CueContext<'_>) {
        if self.output.file.is_some() {
            self.kept.extend_from_slice(text);
        } else {
            context.print(text);
        }
    }

    fn finish(self, context: &mut CueContext<'_>) -> Result<(), Failed> {
        if self.failed {
            return Err(Failed);
        }
        let Some(file) = &self.output.file else {
            return Ok(());
        };
        match std::fs::write(context.dir.join(file), &self.kept) {
            Ok(()) => Ok(()),
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => {
                context.report(&format!("open {file}: no such file or directory\n"));
                Err(Failed)
            }
            Err(e) => {
                context.report(&format!("open {file}: {e}\n"));
                Err(Failed)
            }
        }
    }
}
