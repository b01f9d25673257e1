//! Resolves every reference, and lists the items that each item uses.

use super::Program;
use super::content::Content;
use super::graph::{Need, Symbol, Use, Uses};
use super::unset::UnsetRead;
use crate::codes;
use crate::configuration::ROOT;
use crate::error::{Error, Errors, Result};
use crate::expression::references::{self, Key, Reference, Step};
use crate::expression::unknown_functions;
use crate::module::Module;
use crate::module::condition::Condition;
use crate::module::names::{Item, Target};
use crate::module::resource::Category;
use crate::syntax::Expression;
use pravo_hcl::Expr;
use pravo_model::{Diagnostic, OutputNames, Type};
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Found {
    pub(super) uses: Uses,
    /// The uses of deprecated variables and outputs, and the mistakes that may never be reached.
    pub(super) warnings: Vec<Diagnostic>,
    /// The outputs that each item names, with their `terraform_remote_state`.
    pub(super) outputs_read: BTreeMap<Symbol, Vec<(Symbol, OutputNames)>>,
    errors: Errors,
}

/// Returns the uses of all items.
pub(super) fn find(program: &Program) -> Result<Found, Vec<Diagnostic>> {
    let mut found = Found::default();
    for (module, called) in program.configuration.modules.iter().enumerate() {
        for item in items(&called.text) {
            let mut finder = Finder {
                program,
                module,
                uses: Vec::new(),
                outputs_read: Vec::new(),
                iterators: Vec::new(),
                found: &mut found,
            };
            if let Some((parent, call)) = called.caller {
                finder.add(parent, Item::CallKeys(call), Need::Value);
            }
            finder.item(item);

            let Finder {
                uses, outputs_read, ..
            } = finder;
            if !outputs_read.is_empty() {
                found
                    .outputs_read
                    .insert(Symbol::new(module, item), outputs_read);
            }
            found.uses.insert(Symbol::new(module, item), uses);
        }
    }
    found.errors.check()?;
    Ok(found)
}

/// Checks the references of an expression that is typed into the console.
pub(crate) fn check(program: &Program, expression: &Expression) -> Result<(), Vec<Diagnostic>> {
    let mut found = Found::default();
    Finder {
        program,
        module: ROOT,
        uses: Vec::new(),
        outputs_read: Vec::new(),
        iterators: Vec::new(),
        found: &mut found,
    }
    .read([expression], &[], Need::Value);
    found.errors.check()
}

/// Returns all items of a module, its resources and calls first.
pub(super) fn items(module: &Module) -> impl Iterator<Item = Item> {
    let each = |count: usize, item: fn(usize) -> Item| (0..count).map(item);
    [
        each(module.resources.len(), Item::Resource),
        each(module.resources.len(), Item::ResourceKeys),
        each(module.calls.len(), Item::Call),
        each(module.calls.len(), Item::CallKeys),
        each(module.variables.len(), Item::Given),
        each(module.variables.len(), Item::Variable),
        each(module.locals.len(), Item::Local),
        each(module.outputs.len(), Item::Output),
        each(module.providers.len(), Item::Provider),
        each(module.checks.len(), Item::Check),
        each(module.imports.len(), Item::Import),
    ]
    .into_iter()
    .flatten()
}

/// Collects the uses of one item.
struct Finder<'a> {
    program: &'a Program,
    /// The module in which references are resolved.
    module: usize,
    uses: Vec<Use>,
    outputs_read: Vec<(Symbol, OutputNames)>,
    /// The iterators of the `dynamic` blocks around the current expression.
    iterators: Vec<&'a str>,
    found: &'a mut Found,
}

impl<'a> Finder<'a> {
    fn item(&mut self, item: Item) {
        let text = self.text();
        match item {
            Item::Given(index) => self.argument(index),
            Item::Variable(index) => self.validation(index),
            Item::Local(index) => self.read([&text.locals[index]], &[], Need::Value),
            Item::Output(index) => {
                let output = &text.outputs[index];
                self.read([&output.value], &[], Need::Value);
                self.read(expressions(&output.preconditions), &[], Need::Whole);
                self.depends_on(&output.depends_on);
            }
            Item::ResourceKeys(index) => {
                self.read(text.resources[index].repeat.expression(), &[], Need::Value);
                for import in &self.program.resources[self.module][index].imports {
                    self.add(import.module, import.item, Need::Whole);
                }
            }
            Item::Resource(index) => self.resource(index),
            Item::CallKeys(index) => {
                self.read(text.calls[index].repeat.expression(), &[], Need::Value);
                self.depends_on(&text.calls[index].depends_on);
            }
            Item::Call(index) => self.whole_call(index),
            Item::Provider(index) => self.provider(index),
            Item::Check(index) => self.read(expressions(&text.checks[index]), &[], Need::Value),
            Item::Import(index) => {
                let import = &text.imports[index];
                let keys = import.to.iter().filter_map(|it| it.key.as_ref());
                self.read(&import.for_each, &[], Need::Value);
                self.read(
                    keys.chain([&import.id]),
                    import.for_each.as_ref().map(|_| "each").as_slice(),
                    Need::Value,
                );
            }
        }
        self.refuse_scoped_data(item);
    }

    fn argument(&mut self, variable: usize) {
        let variable = &self.text().variables[variable];
        if let Some((parent, call)) = self.program.configuration.call_of(self.module)
            && let Some(argument) = call.arguments.get(&variable.name)
        {
            self.module = parent;
            self.read(
                [&argument.value],
                call.repeat.variable().as_slice(),
                Need::Value,
            );
            self.warn_if_deprecated(
                variable.deprecated.as_deref(),
                &variable.name,
                &argument.value,
            );
        }
    }

    /// A validation reads variables as they were given, so that two may check each other.
    fn validation(&mut self, variable: usize) {
        self.read(
            expressions(&self.text().variables[variable].validations),
            &[],
            Need::Whole,
        );
        self.uses
            .retain(|it| it.symbol.item != Item::Variable(variable));
        for Use { symbol, .. } in &mut self.uses {
            if let Item::Variable(other) = symbol.item {
                symbol.item = Item::Given(other);
            }
        }
        self.add(self.module, Item::Given(variable), Need::Value);
    }

    fn resource(&mut self, index: usize) {
        let resource = &self.text().resources[index];
        let linked = &self.program.resources[self.module][index];
        let mut bound = Vec::from_iter(resource.repeat.variable());

        self.read(resource.repeat.expression(), &[], Need::Value);
        self.content(&linked.content, &bound);
        self.read(resource.lifecycle.expressions(), &bound, Need::Value);
        self.read(expressions(&resource.preconditions), &bound, Need::Value);
        bound.push("self");
        self.read(expressions(&resource.postconditions), &bound, Need::Value);

        self.provisioners(index, &bound);

        // A data source waits for the changes of each resource that it names itself.
        if matches!(resource.category, Category::Data | Category::RemoteState) {
            for named in Vec::from_iter(self.uses.iter().map(|it| it.symbol)) {
                if named.category(&self.program.configuration) == Some(Category::Managed) {
                    self.add(named.module, named.item, Need::Changes);
                }
            }
        }

        self.depends_on(&resource.depends_on);
        self.add(self.module, Item::ResourceKeys(index), Need::Value);
        if let Some((provider, _)) = self.program.providers[linked.provider.block].written {
            self.add(provider.module, provider.item, Need::Whole);
        }
        if let Some((key, owner)) = &linked.provider.key {
            self.module = owner.module;
            self.read([key], &["count", "each"], Need::Value);
        }
    }

    /// A provisioner runs once its object exists, so it may name its own block.
    fn provisioners(&mut self, resource: usize, bound: &[&str]) {
        let own = Symbol::new(self.module, Item::Resource(resource));
        let first = self.uses.len();
        for provisioner in &self.text().resources[resource].provisioners {
            self.read(provisioner.expressions(), bound, Need::Whole);
        }
        let added = self.uses.split_off(first);
        self.uses
            .extend(added.into_iter().filter(|it| it.symbol != own));
    }

    fn whole_call(&mut self, index: usize) {
        let configuration = &self.program.configuration;
        let child = configuration.modules[self.module].children[index];
        let text = configuration.text(child);

        self.add(self.module, Item::CallKeys(index), Need::Value);
        for item in items(text) {
            match item {
                Item::Check(_) => {}
                Item::Resource(at) if text.resources[at].check.is_some() => {}
                _ => self.add(child, item, Need::Value),
            }
        }
    }

    fn provider(&mut self, index: usize) {
        let for_each = &self.text().providers[index].for_each;
        let mut bound = Vec::new();
        if self.module == ROOT && self.program.configuration.scenario.is_some() {
            // The block may be from a test file, which has names of its own.
            bound.extend(["run", "var"]);
        }
        self.read(for_each, &bound, Need::Value);

        let symbol = Symbol::new(self.module, Item::Provider(index));
        let mut blocks = self.program.providers.iter();
        if let Some(block) =
            blocks.find(|it| it.written.as_ref().is_some_and(|(own, _)| *own == symbol))
        {
            bound.extend(for_each.as_ref().map(|_| "each"));
            self.content(&block.content, bound.as_slice());
        }
    }

    /// Adds the references in a body. The content of a `dynamic` block may never be evaluated, so
    /// a mistake in it is only a warning here.
    fn content(&mut self, content: &'a Content, bound: &[&'a str]) {
        content.visit(bound, &mut |expression, inner| {
            self.iterators = inner[bound.len()..].to_vec();
            self.read([expression], inner, Need::Value);
        });
        self.iterators.clear();

        for mistake in content.mistakes() {
            self.warn(mistake.clone());
        }
    }

    fn depends_on(&mut self, entries: &[Expression]) {
        for entry in entries {
            if Reference::of(&entry.expr).is_none_or(|it| it.literal_keys().len() < it.steps.len())
            {
                self.found.errors.add(
                    entry
                        .span()
                        .invalid("want the address of a resource or a module"),
                );
            }
        }
        self.read(entries, &[], Need::Changes);
    }

    /// Adds the references of some expressions, except those to the names that are bound there.
    fn read<'e>(
        &mut self,
        all: impl IntoIterator<Item = &'e Expression>,
        bound: &[&str],
        need: Need,
    ) {
        for expression in all {
            // Each wrong name costs a search for a similar one.
            if self.found.errors.is_full() {
                return;
            }

            let references = references::find(&expression.expr);
            for reference in references.iter().filter(|it| !bound.contains(&it.root)) {
                let span = expression.source.span(&reference.expr.range);
                if let Err(error) = self.check_attribute(reference) {
                    self.report(error.at(span.clone()));
                }
                match self.resolve(reference) {
                    Ok(None) => {}
                    Ok(Some(symbol)) => {
                        if let Item::Resource(index) = symbol.item
                            && need != Need::Changes
                        {
                            self.note_remote_output(index, reference);
                        }
                        if let Item::Output(index) = symbol.item {
                            let output =
                                &self.program.configuration.text(symbol.module).outputs[index];
                            self.warn_if_deprecated(
                                output.deprecated.as_deref(),
                                &output.name,
                                expression,
                            );
                        }
                        self.uses.push(Use {
                            symbol,
                            need,
                            written_in: self.module,
                            span: Some(span),
                            unset: UnsetRead::of(self.program, symbol, reference),
                            key: self
                                .call_key(reference, &references)
                                .map(|it| expression.part(it)),
                        });
                    }
                    Err(error) => self.report(error.at(span)),
                }
            }

            for (call, error) in unknown_functions(&expression.expr) {
                self.warn(error.at(expression.source.span(&call.range)));
            }
        }
    }

    /// Notes the output that a reference reads, if it is to a `terraform_remote_state`.
    fn note_remote_output(&mut self, index: usize, reference: &Reference<'_>) {
        let resource = &self.text().resources[index];
        if resource.category == Category::RemoteState {
            let block = Symbol::new(self.module, Item::Resource(index));
            self.outputs_read
                .push((block, resource.outputs_read_by(reference)));
        }
    }

    /// Returns the key in a reference such as `module.a[KEY]`, unless it may read the variable of a
    /// loop or of a `dynamic` block. `free` are the references of its expression that read none.
    fn call_key<'e>(&self, reference: &Reference<'e>, free: &[Reference<'e>]) -> Option<&'e Expr> {
        let ("module", [_, Step::Index(key), ..]) = (reference.root, &reference.steps[..]) else {
            return None;
        };

        let is_free = |inner: &Reference<'_>| {
            !self.iterators.contains(&inner.root)
                && free.iter().any(|it| std::ptr::eq(it.expr, inner.expr))
        };
        references::find(key).iter().all(is_free).then_some(key)
    }

    fn report(&mut self, error: Error) {
        if self.iterators.is_empty() {
            self.found.errors.add(error);
        } else {
            self.warn(error);
        }
    }

    fn warn(&mut self, error: Error) {
        let warning = error.into_warning();
        if !self.found.warnings.contains(&warning) {
            self.found.warnings.push(warning);
        }
    }

    fn resolve(&self, reference: &Reference<'_>) -> Result<Option<Symbol>> {
        let keys = reference.literal_keys();
        let (Target::Item(item), taken) = self.text().names.find(reference.root, &keys)? else {
            return Ok(None);
        };

        if let Item::Call(index) = item
            && let Some(name) = keys
                .get(taken + usize::from(self.text().calls[index].repeat.has_keys()))
                .and_then(Key::as_str)
        {
            let child = self.program.configuration.modules[self.module].children[index];
            return Ok(Some(
                match self.program.configuration.text(child).names.output(name) {
                    Some(output) => Symbol::new(child, output),
                    None => Symbol::new(self.module, Item::CallKeys(index)),
                },
            ));
        }
        Ok(Some(Symbol::new(self.module, item)))
    }

    /// Checks the steps after the name of a resource against its schema.
    fn check_attribute(&self, reference: &Reference<'_>) -> Result<()> {
        let keys = reference.literal_keys();
        let found = self.text().names.find(reference.root, &keys);
        let Ok((Target::Item(Item::Resource(index)), taken)) = found else {
            return Ok(());
        };

        let steps = &reference.steps[taken..keys.len()];
        let resource = &self.text().resources[index];
        let name = match (resource.repeat.has_keys(), steps) {
            (true, [Step::Name(name), ..]) => {
                let error = Error::invalid(format!(
                    "{resource} has count or for_each, so it needs a key"
                ));
                return Err(error.with_help(format!("write {resource}[KEY].{name}")));
            }
            (true, [_, Step::Name(name), ..]) | (false, [Step::Name(name), ..]) => *name,
            _ => return Ok(()),
        };

        match &*self.program.resources[self.module][index].schema.kind {
            Type::Object(attributes, _) if !attributes.contains_key(name) => {
                let error = Error::new(
                    codes::UNDEFINED_FIELD,
                    format!("{resource} has no attribute {name}"),
                );
                Err(error.suggesting(name, attributes.keys().map(String::as_str)))
            }
            _ => Ok(()),
        }
    }

    /// Refuses a use of the data source in a `check` block from outside of it, since its read may
    /// fail.
    fn refuse_scoped_data(&mut self, user: Item) {
        for Use { symbol, span, .. } in &self.uses {
            if let (Item::Resource(index), Some(span)) = (symbol.item, span)
                && let Some(check) =
                    self.program.configuration.text(symbol.module).resources[index].check
                && user != Item::Check(check)
            {
                self.found
                    .errors
                    .add(span.invalid("only its own check block can read this data source"));
            }
        }
    }

    fn warn_if_deprecated(&mut self, advice: Option<&str>, name: &str, place: &Expression) {
        if let Some(advice) = advice
            && !self.ignores_deprecations()
        {
            self.warn(
                place
                    .span()
                    .invalid(format!("{name} is deprecated: {advice}")),
            );
        }
    }

    /// Returns true if a call that leads to the module sets `ignore_nested_deprecations`.
    fn ignores_deprecations(&self) -> bool {
        let configuration = &self.program.configuration;
        let mut calls = std::iter::successors(configuration.call_of(self.module), |(parent, _)| {
            configuration.call_of(*parent)
        });
        calls.any(|(_, call)| call.ignores_deprecations)
    }

    fn add(&mut self, module: usize, item: Item, need: Need) {
        self.uses.push(Use {
            symbol: Symbol::new(module, item),
            need,
            written_in: self.module,
            span: None,
            key: None,
            unset: UnsetRead::No,
        });
    }

    fn text(&self) -> &'a Module {
        self.program.configuration.text(self.module)
    }
}

fn expressions(conditions: &[Condition]) -> impl Iterator<Item = &Expression> {
    conditions.iter().flat_map(Condition::expressions)
}
