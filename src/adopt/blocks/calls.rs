//! Translates a `module` block into a call of the same module.

use super::field_if;

use crate::code::{import, quote};
use crate::scope::Scope;
use pravo_hcl::Block;
use pravo_model::Type;
use pravo_spec::generate::{module_import, package_name};

/// The arguments of a `module` block that are no inputs.
const META: [&str; 6] = [
    "source",
    "version",
    "count",
    "for_each",
    "providers",
    "depends_on",
];

impl Scope<'_> {
    pub(super) fn module_call(&mut self, block: &Block) -> String {
        let name = &block.labels[0];
        let label = self.label(name);
        let condition = self.enabled(block);
        let Some(entry) = self.folder.called.get(name).map(|it| &it.entry) else {
            self.remark(
                block.line,
                "module",
                format!("the module {name} is not installed. Run \"terraform init\" first."),
            );
            return format!("module: {label}: {}", self.missing());
        };

        let source = quote(&entry.source);
        let settings = match &entry.version {
            Some(version) => format!("{{source: {source}, version: {}}}", quote(version)),
            None => format!("source: {source}"),
        };
        self.further_fields.push(format!(
            "$settings: modules: {}: {settings}",
            self.label(&entry.key)
        ));

        let value = self.repeat(block, |scope| {
            let fields = scope.fields_of_call(block);
            if fields.is_empty() {
                return definition(&entry.key);
            }
            format!(
                "{} & {}",
                definition(&entry.key),
                scope.enclose(['{', '}'], &fields, true)
            )
        });
        format!("module: {}", field_if(condition, &label, &value))
    }

    fn fields_of_call(&mut self, block: &Block) -> Vec<String> {
        let mut fields = Vec::new();
        // Without an alias, each provider has only one instance.
        if self.folder.configured().iter().any(|it| it.alias.is_some()) {
            for passed in self.shared.job.passed(block) {
                fields.push(format!(
                    "$providers: {}: {}",
                    self.label(&passed.label),
                    passed.instance.key()
                ));
            }
        }

        let waits_for = self.depends_on(block);
        if !waits_for.is_empty() {
            fields.push(format!("$depends_on: [{}]", waits_for.join(", ")));
        }
        let inputs = self.inputs(block);
        if !inputs.is_empty() {
            fields.push(format!(
                "inputs: {}",
                self.enclose(['{', '}'], &inputs, true)
            ));
        }
        fields
    }

    fn inputs(&mut self, block: &Block) -> Vec<String> {
        let module = self.shared.job.modules.get(&block.labels[0]);
        let mut fields = Vec::new();
        for argument in block
            .body
            .attributes()
            .filter(|it| !META.contains(&it.name.as_str()))
        {
            let variable =
                module.and_then(|it| it.inputs.iter().find(|input| input.name == argument.name));
            let kind = variable.map_or(&Type::Dynamic, |it| &it.kind);
            let code = self.value(&argument.value, kind);
            let field = self.field(&self.label(&argument.name), &code, false);
            fields.push(self.commented(&argument.comments, &field));
        }
        fields
    }
}

/// Returns `#Module` of a module's package.
fn definition(name: &str) -> String {
    let package = package_name(name);
    let mut path = module_import(name);
    path.extend((package != name).then(|| format!(":{package}")));
    format!(
        "{}.#Module",
        import(&format!("{}_module", package.trim_end_matches('_')), &path)
    )
}
