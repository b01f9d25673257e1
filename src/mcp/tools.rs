//! The list of tools. The doc comments on their arguments are what the agent reads.

mod plans;
mod specification;
mod state;

use crate::Access;
use crate::answer::{Answer, Window};
use pravo_engine::{Address, CancelToken, Error, Project};
use rmcp::schemars::{JsonSchema, generate::SchemaSettings};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

/// The context of one call.
pub(crate) struct Call {
    pub(crate) project: Project,
    pub(crate) cancel: CancelToken,
}

type Run = Box<dyn Fn(&Call, Map<String, Value>) -> Result<Answer, Error> + Send>;

pub(crate) struct Tool {
    pub(crate) name: &'static str,
    pub(crate) description: &'static str,
    pub(crate) access: Access,
    /// The JSON Schema of its arguments.
    pub(crate) schema: Map<String, Value>,
    pub(crate) run: Run,
}

#[derive(Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(deny_unknown_fields)]
struct Nothing {}

pub(crate) fn all() -> Vec<Tool> {
    let plan = "Plan the specification and store the plan for review. It calls the providers and \
                changes no infrastructure. Read the rest of a long answer with get_plan.";
    let apply = "Apply a stored plan, if the policies allow it and it has its approvals. This \
                 changes real infrastructure. If your call times out, the running changes \
                 still finish: read the outcome with log, and apply again for the rest.";
    let query = "Evaluate a CUE expression over resources (by address, each with addr, type, mode, \
                 dependencies and attributes), edges and outputs.";
    vec![
        tool(
            "estate_summary",
            "Count the recorded resources, by type.",
            state::summary,
        ),
        tool(
            "list_records",
            "List the recorded resources that match all filters.",
            state::list,
        ),
        tool(
            "get_record",
            "Show the attributes of a recorded resource.",
            state::record,
        ),
        tool(
            "graph",
            "List the dependencies and dependents of a resource.",
            state::graph,
        ),
        tool("query", query, state::query),
        tool("log", "List the transactions, newest first.", state::log),
        tool("locks", "List the locks and reservations.", state::locks),
        tool(
            "validate",
            "Check the .tf or .cue files, without the state.",
            specification::validate,
        ),
        tool(
            "schema",
            "Search the providers' types, or show one.",
            specification::schema,
        ),
        tool(
            "list_plans",
            "List the stored plans, according to the state alone.",
            plans::list,
        ),
        tool(
            "get_plan",
            "Show the changes of a stored plan, or explain one.",
            plans::get,
        ),
        Tool {
            access: Access::Plan,
            ..tool("plan", plan, plans::plan)
        },
        Tool {
            access: Access::Apply,
            ..tool("apply", apply, plans::apply)
        },
    ]
}

/// Returns a tool that only reads.
fn tool<A: DeserializeOwned + JsonSchema + 'static>(
    name: &'static str,
    description: &'static str,
    run: fn(&Call, A) -> Result<Answer, Error>,
) -> Tool {
    let settings = SchemaSettings::draft2020_12().with(|settings| {
        (settings.meta_schema, settings.inline_subschemas) = (None, true);
    });
    let mut schema = settings.into_generator().into_root_schema_for::<A>();
    let mut schema = std::mem::take(schema.ensure_object());
    schema.shift_remove("title");
    Window::describe(schema.entry("properties").or_insert(Value::Null));
    let run = move |call: &Call, arguments: Map<String, Value>| {
        let arguments = serde_json::from_value(arguments.into());
        run(
            call,
            arguments.map_err(|error| format!("the arguments of {name}: {error}"))?,
        )
    };
    Tool {
        name,
        description,
        access: Access::Read,
        schema,
        run: Box::new(run),
    }
}

impl Call {
    /// Reads an address. In a Terraform folder it may be spelt as in its files.
    fn address(&self, text: &str) -> Result<Address, Error> {
        match pravo_engine::parse_terraform_address(text).filter(|_| self.project.is_terraform()) {
            Some(address) => Ok(address),
            None => Ok(Address::parse(text)?),
        }
    }
}

/// Returns true if an address is at or below a path, or the path is empty.
fn is_under(address: &Address, path: &str) -> bool {
    path.is_empty() || address.is_in(path)
}
