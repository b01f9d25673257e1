//! The table of Terraform's functions, and the one wrapper around all of them.
//!
//! The wrapper converts the arguments, refuses null, returns a typed unknown, and puts the marks of
//! the arguments on the result. So a function sees only what its [`Parameter`]s say that it takes,
//! and most are a few lines. Each module adds its functions to the table in its `define`.

mod assumptions;
mod call;
mod conversions;
mod crypto;
mod csv;
mod encodings;
pub(crate) mod files;
mod format;
mod glob;
mod gzip;
pub(crate) mod json;
mod lists;
mod maps;
mod networks;
mod numbers;
mod patterns;
pub mod pure;
mod sets;
mod strings;
pub(crate) mod tfvars;
mod times;
mod yaml;

use crate::codes;
use crate::convert::{convert, require};
use crate::error::{Error, Result};
use crate::expression::{Scope, Site};
use crate::types;
use crate::value::{Marks, Value};
use call::Call;
use pravo_model::Type;
use std::collections::HashMap;
use std::sync::LazyLock;

static TABLE: LazyLock<Table> = LazyLock::new(|| {
    let mut table = Table::default();
    assumptions::define(&mut table);
    conversions::define(&mut table);
    crypto::define(&mut table);
    csv::define(&mut table);
    encodings::define(&mut table);
    files::define(&mut table);
    format::define(&mut table);
    json::define(&mut table);
    lists::define(&mut table);
    maps::define(&mut table);
    networks::define(&mut table);
    numbers::define(&mut table);
    patterns::define(&mut table);
    sets::define(&mut table);
    strings::define(&mut table);
    times::define(&mut table);
    yaml::define(&mut table);
    table
});

/// Returns the function of a name.
pub(crate) fn find(name: &str) -> Result<&'static Function> {
    TABLE.0.get(name).ok_or_else(|| match name {
        "list" | "map" => Error::invalid(format!("the function {name} was removed"))
            .with_help(format!("use to{name}")),

        _ => Error::new(codes::UNKNOWN_NAME, format!("there is no function {name}"))
            .suggesting(name, TABLE.0.keys().map(String::as_str)),
    })
}

/// Returns true if the same arguments may give another result. An apply may write a file, and a
/// template may call anything.
pub(crate) fn may_vary(name: &str) -> bool {
    name.starts_with("file")
        || name.starts_with("template")
        || TABLE.0.get(name).is_some_and(|it| it.is_impure)
}

/// Returns the signature of each function. The table has no names for parameters, so they are
/// numbered.
pub fn signatures() -> std::collections::BTreeMap<String, pravo_model::schema::Function> {
    let describe = |parameter: &Parameter, name| pravo_model::schema::Parameter {
        name,
        kind: parameter.kind.clone(),
        allow_null: parameter.takes_null,
        allow_unknown: matches!(parameter.unknowns, Unknowns::Any),
        description: String::new(),
    };

    let signatures = TABLE.0.iter().map(|(name, function)| {
        let numbered = function.parameters.iter().zip(1..);
        let parameters = numbered.map(|(it, number)| describe(it, format!("arg{number}")));
        let further = function.further.as_ref();
        let signature = pravo_model::schema::Function {
            parameters: parameters.collect(),
            variadic: further.map(|(it, _)| describe(it, "args".to_owned())),
            result: function.result.clone(),
            summary: String::new(),
        };
        (name.clone(), signature)
    });
    let mut signatures = std::collections::BTreeMap::from_iter(signatures);

    // These two evaluate their own arguments, so they are not in the table.
    let expression = describe(&AS_IT_IS, "expression".to_owned());
    let special = |parameters, variadic, result| pravo_model::schema::Function {
        parameters,
        variadic,
        result,
        summary: String::new(),
    };
    signatures.insert(
        "can".to_owned(),
        special(vec![expression.clone()], None, Type::Bool),
    );
    signatures.insert(
        "try".to_owned(),
        special(Vec::new(), Some(expression), Type::Dynamic),
    );
    signatures
}

/// Returns the names of all functions, each with the number of arguments that it needs.
#[cfg(test)]
pub(crate) fn arities() -> std::collections::BTreeMap<&'static str, usize> {
    TABLE
        .0
        .iter()
        .map(|(name, it)| (name.as_str(), it.parameters.len()))
        .collect()
}

#[derive(Default)]
struct Table(HashMap<String, Function>);

type Body = dyn Fn(&Call<'_>) -> Result<Value> + Send + Sync;

pub(crate) struct Function {
    parameters: Vec<Parameter>,
    /// The parameter of any further arguments, and the most that there may be.
    further: Option<(Parameter, usize)>,
    /// The type of an unknown result, unless `infer` knows better.
    result: Type,
    infer: fn(&Call<'_>) -> Option<Type>,
    /// Returns more than a bare unknown for some arguments that it has to wait for.
    refine: fn(&Call<'_>) -> Option<Value>,
    /// True if its result may be null.
    is_nullable: bool,
    /// True if each call gives another result, which is therefore unknown in a plan.
    is_impure: bool,
    body: Box<Body>,
}

#[derive(Clone)]
struct Parameter {
    kind: Type,
    /// The kind of collection that the argument must be, where `kind` allows any type.
    collection: Option<Collection>,
    takes_null: bool,
    unknowns: Unknowns,
    marks: Marking,
}

/// A kind of collection, whatever its elements are.
#[derive(Clone, Copy)]
enum Collection {
    /// A list, a tuple or a set.
    Sequence,
    /// A list or a tuple.
    Ordered,
    /// A map or an object.
    Mapping,
}

impl Collection {
    /// Fails for an unknown of another type. The function itself checks a known value.
    fn check_unknown(self, argument: &Value) -> Result<()> {
        let (fits, wanted) = match self {
            Self::Sequence => (argument.is_sequence(), "a list"),
            Self::Ordered => (argument.is_sequence() && !argument.is_set(), "a list"),
            Self::Mapping => (argument.is_mapping(), "a map"),
        };
        if fits || !argument.is_unknown() || argument.is_untyped() {
            return Ok(());
        }
        Err(argument.instead_of(wanted))
    }
}

/// The unknowns that a function is called with. Any others make its result unknown.
#[derive(Clone, Copy)]
enum Unknowns {
    None,
    Elements,
    Any,
}

/// The marks of an argument that the wrapper puts on the result. The function sees to the others.
#[derive(Clone, Copy)]
enum Marking {
    All,
    Outer,
    None,
}

const ANY: Parameter = Parameter::of(Type::Dynamic);
const NUMBER: Parameter = Parameter::of(Type::Number);
const STRING: Parameter = Parameter::of(Type::String);

/// A collection whose elements the function only moves, so that each stays as it is.
const MOVED: Parameter = ANY.unknowns(Unknowns::Elements).marks(Marking::Outer);

/// A value that the function is given whatever it is.
const AS_IT_IS: Parameter = ANY.nullable().unknowns(Unknowns::Any).marks(Marking::None);

impl Parameter {
    const fn of(kind: Type) -> Self {
        Self {
            kind,
            collection: None,
            takes_null: false,
            unknowns: Unknowns::None,
            marks: Marking::All,
        }
    }

    fn list(element: Type) -> Self {
        Self::of(types::list(element))
    }

    const fn nullable(mut self) -> Self {
        self.takes_null = true;
        self
    }

    const fn collection(mut self, collection: Collection) -> Self {
        self.collection = Some(collection);
        self
    }

    const fn unknowns(mut self, unknowns: Unknowns) -> Self {
        self.unknowns = unknowns;
        self
    }

    const fn marks(mut self, marks: Marking) -> Self {
        self.marks = marks;
        self
    }

    fn convert(&self, argument: &Value) -> Result<Value> {
        if let Some(collection) = self.collection {
            collection.check_unknown(argument)?;
        }
        if self.takes_null {
            convert(argument, &self.kind)
        } else {
            require(argument, &self.kind)
        }
    }

    fn waits_for(&self, argument: &Value) -> bool {
        match self.unknowns {
            Unknowns::None => argument.has_unknown(),
            Unknowns::Elements => argument.has_unknown_shape(),
            Unknowns::Any => false,
        }
    }

    fn marks_of(&self, argument: &Value) -> Marks {
        match self.marks {
            Marking::All => argument.all_marks(),
            Marking::Outer => argument.marks(),
            Marking::None => Marks::default(),
        }
    }
}

impl Table {
    fn add(
        &mut self,
        name: &str,
        parameters: &[Parameter],
        result: Type,
        body: impl Fn(&Call<'_>) -> Result<Value> + Send + Sync + 'static,
    ) -> &mut Function {
        let function = Function {
            parameters: parameters.to_vec(),
            further: None,
            result,
            infer: |_| None,
            refine: |_| None,
            is_nullable: false,
            is_impure: false,
            body: Box::new(body),
        };
        self.0
            .entry(name.to_owned())
            .insert_entry(function)
            .into_mut()
    }
}

impl Function {
    /// Lets it take any number of further arguments.
    fn variadic(&mut self, parameter: Parameter) -> &mut Self {
        self.optional(parameter, usize::MAX)
    }

    /// Lets it take up to so many further arguments.
    fn optional(&mut self, parameter: Parameter, most: usize) -> &mut Self {
        self.further = Some((parameter, most));
        self
    }

    /// Makes the type of an unknown result depend on the arguments.
    fn inferred(&mut self, infer: fn(&Call<'_>) -> Option<Type>) {
        self.infer = infer;
    }

    fn refined(&mut self, refine: fn(&Call<'_>) -> Option<Value>) {
        self.refine = refine;
    }

    fn nullable(&mut self) -> &mut Self {
        self.is_nullable = true;
        self
    }

    fn impure(&mut self) {
        self.is_impure = true;
    }

    pub(crate) fn call(&self, given: &[Value], scope: &dyn Scope, site: &Site) -> Result<Value> {
        self.check_count(given.len())?;
        let further = self.further.iter().map(|(parameter, _)| parameter).cycle();

        let mut arguments = Vec::with_capacity(given.len());
        let mut marks = Marks::default();
        let mut waits = false;
        let mut mixes_unknowns = false;
        for (argument, parameter) in given.iter().zip(self.parameters.iter().chain(further)) {
            let argument = parameter
                .convert(argument)
                .map_err(|error| error.in_argument(arguments.len()))?;
            marks = marks.union(parameter.marks_of(&argument));
            waits |= parameter.waits_for(&argument);
            mixes_unknowns |= matches!(parameter.marks, Marking::All) && argument.has_unknown();
            arguments.push(argument);
        }

        let call = Call {
            arguments,

            scope,
            site,
        };
        let result = if waits {
            (self.refine)(&call)
        } else if self.is_impure {
            scope.once(site, &|| (self.body)(&call))?
        } else {
            Some((self.body)(&call)?)
        };

        let mut result = result.unwrap_or_else(|| {
            Value::unknown((self.infer)(&call).unwrap_or_else(|| self.result.clone()))
        });
        if !self.is_nullable && (waits || self.result != Type::Dynamic) {
            result = result.not_null();
        }
        if mixes_unknowns {
            result = result.untraced();
        }
        Ok(result.marked(marks))
    }

    fn check_count(&self, count: usize) -> Result<()> {
        let least = self.parameters.len();
        let most = least.saturating_add(self.further.as_ref().map_or(0, |(_, most)| *most));
        if count < least {
            return Err(Error::invalid(format!(
                "too few arguments; want {least}, found {count}"
            )));
        }
        if count > most {
            return Err(Error::argument(
                most,
                format!("too many arguments; want {most}, found {count}"),
            ));
        }
        Ok(())
    }
}
