//! Converts JSON Schema and OpenAPI documents to CUE files.
//!
//! Each schema becomes an expression (`schema`) from the constraints of its keywords (`keywords`).
//! A schema that others refer to becomes a definition. The expressions keep the positions of the
//! document.

mod keywords;
mod made;
mod object;
mod schema;
mod validation;
mod value;

use crate::syntax::error::SyntaxError;
use crate::syntax::literal::is_identifier;
use crate::syntax::names::Names;
use crate::syntax::source::Pos;
use crate::syntax::tree::{Constraint, Op, Tree};
use keywords::Version;
use made::{Label, Made, MadeField, Member, What, Writer};
use std::collections::{BTreeMap, BTreeSet};
use value::{ANY, Data, Value, below};

/// The kind of a document.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// A JSON Schema.
    JsonSchema,
    /// A document of OpenAPI 3.
    OpenApi,
}

/// Returns the kind that a data file declares itself to be, or `None` for plain data.
pub fn kind_of(tree: &Tree, names: &Names) -> Option<Kind> {
    let document = Value::of_file(tree, names);
    let text = |path: &str| document.at(path).and_then(Value::text);
    if text("/openapi").is_some_and(|version| version.starts_with("3.")) {
        let described = text("/info/title").is_some() && text("/info/version").is_some();
        return described.then_some(Kind::OpenApi);
    }
    let (_, address) = text("/$schema")?.split_once("://")?;
    let (host, path) = address.split_once('/')?;
    let path = path.split(['#', '?']).next()?;
    let is_schema = host == "json-schema.org" && path.rsplit('/').next() == Some("schema");
    is_schema.then_some(Kind::JsonSchema)
}

/// Converts a document to an equivalent CUE file.
///
/// # Errors
/// Fails if the document is not a valid schema.
pub fn read(tree: &Tree, names: &mut Names, kind: Kind) -> Result<Tree, Vec<SyntaxError>> {
    let document = Value::of_file(tree, names);
    let mut decoder = Decoder {
        root: &document,
        kind,
        wanted: BTreeSet::new(),
        addresses: BTreeMap::new(),
        defined: BTreeMap::new(),
        bases: vec![(NOWHERE.to_owned(), String::new())],
        refers_to_root: false,
        errors: Vec::new(),
    };
    let (members, doc) = match kind {
        Kind::JsonSchema => decoder.schema_file(),
        Kind::OpenApi => (decoder.openapi_file(), String::new()),
    };
    if !decoder.errors.is_empty() {
        return Err(decoder.errors);
    }
    let writer = Writer {
        tree: Tree {
            file: tree.file,
            base: tree.base,
            source: tree.source.clone(),
            minor: 17,
            ..Tree::default()
        },
        names,
        imports: Vec::new(),
    };
    Ok(writer.file(&members, &doc))
}

/// The address of a document that has none.
const NOWHERE: &str = "https://cue.jsonschema.invalid";

/// The location of the schemas in an OpenAPI document.
const SCHEMAS: &str = "/components/schemas";

struct Decoder<'a> {
    root: &'a Value,
    kind: Kind,
    /// The schemas that others refer to, by their pointers.
    wanted: BTreeSet<String>,
    /// The pointers of schemas that have addresses of their own.
    addresses: BTreeMap<String, String>,
    /// The definitions so far by the labels that lead to them, with their comments.
    defined: BTreeMap<Vec<String>, (Made, String)>,
    /// The addresses that references are relative to and their pointers, innermost last.
    bases: Vec<(String, String)>,
    refers_to_root: bool,
    errors: Vec<SyntaxError>,
}

impl<'a> Decoder<'a> {
    fn error(&mut self, pos: Pos, text: impl Into<String>) {
        let text = text.into();
        self.errors.push(SyntaxError { pos, text });
    }

    /// Reads the document repeatedly until no new reference appears. A schema that is referred to
    /// after it was read must be read again as a definition.
    fn settle<T>(&mut self, mut read: impl FnMut(&mut Self) -> T) -> T {
        loop {
            let before = (self.wanted.len(), self.addresses.len());
            self.errors.clear();
            self.defined.clear();
            let done = read(self);
            self.read_hidden();
            if before == (self.wanted.len(), self.addresses.len()) {
                return done;
            }
        }
    }

    /// Reads the schemas that only references lead to.
    fn read_hidden(&mut self) {
        let mut seen = BTreeSet::new();
        loop {
            let missing = self.wanted.iter().find(|pointer| {
                let path = self.place(pointer);
                !seen.contains(*pointer) && path.is_ok_and(|path| !self.defined.contains_key(&path))
            });
            let Some(pointer) = missing.cloned() else {
                return;
            };
            if let Some(value) = self.root.at(&pointer) {
                self.schema(value, &pointer, self.own_version(), ANY);
            }
            seen.insert(pointer);
        }
    }

    /// Returns the version of schemas that do not name theirs.
    fn own_version(&self) -> Version {
        let version = self.root.get("openapi").and_then(Value::text);
        match version {
            Some(version) if self.kind == Kind::OpenApi && version.starts_with("3.0.") => {
                Version::OpenApi
            }
            _ => Version::Draft2020,
        }
    }

    fn schema_file(&mut self) -> (Vec<Member>, String) {
        let (root, version) = (self.root, self.own_version());
        let schema = self.settle(|this| this.schema(root, "", version, ANY));
        if schema.kinds == 0 {
            self.error(root.pos, "no value can match this schema");
        }
        let mut members = schema.expr.into_members();
        members.extend(self.sorted());
        if self.refers_to_root {
            let all = Made::new(root.pos, What::Struct(members));
            let name = vec!["_schema".to_owned()];
            members = vec![
                Member::Embed(Made::new(root.pos, What::Definition(name.clone()))),
                self.definition(&name, all, String::new()),
            ];
        }
        if schema.is_deprecated {
            members.insert(0, Member::Attribute("@deprecated()".to_owned()));
        }
        if let Some(url) = root.get("$schema").and_then(Value::text) {
            let text = format!("@jsonschema(schema={url:?})");
            members.insert(0, Member::Attribute(text));
        }
        (members, schema.doc)
    }

    fn openapi_file(&mut self) -> Vec<Member> {
        let (root, version) = (self.root, self.own_version());
        let Some(schemas) = root.at(SCHEMAS) else {
            let text = format!("root value at path #{SCHEMAS}/ does not exist");
            self.error(root.pos, text);
            return Vec::new();
        };
        self.settle(|this| {
            for (name, schema) in schemas.fields() {
                let at = below(SCHEMAS, name);
                this.wanted.insert(at.clone());
                this.schema(schema, &at, version, ANY);
            }
        });
        let mut members = vec![self.info()];
        members.extend(self.sorted());
        members
    }

    /// Returns the information about a document of OpenAPI; its title and version can be others.
    fn info(&self) -> Member {
        let fields = self.root.get("info").map_or(&[][..], Value::fields).iter();
        let members = fields.map(|(name, value)| {
            let mut made = data(value);
            if matches!(name.as_str(), "title" | "version") {
                let default = Made::unary(Op::Multiply, made);
                made = Made::chain(Op::Or, vec![default, Made::name("string")]);
            }
            plain(Label::Text(name.clone()), made, String::new())
        });
        let info = Made::new(Pos::NONE, What::Struct(members.collect()));
        plain(Label::Name("info".to_owned()), info, String::new())
    }

    /// Returns the definitions as members of the file, sorted.
    fn sorted(&mut self) -> Vec<Member> {
        let defined = std::mem::take(&mut self.defined).into_iter().enumerate();
        let members = defined.map(|(i, (path, (made, doc)))| {
            let mut member = self.definition(&path, made, doc);
            if let Member::Field(field) = &mut member {
                field.apart = i > 0;
            }
            member
        });
        members.collect()
    }

    fn definition(&self, path: &[String], made: Made, doc: String) -> Member {
        let label = |name: &String| {
            if is_identifier(name) {
                Label::Name(name.clone())
            } else {
                Label::Text(name.clone())
            }
        };
        match path {
            [name] => plain(label(name), made, doc),
            [name, inner @ ..] => {
                let inner = vec![self.definition(inner, made, doc)];
                let inner = Made::new(Pos::NONE, What::Struct(inner));
                plain(label(name), inner, String::new())
            }
            [] => Member::Embed(made),
        }
    }

    /// Returns the labels of the definition that a schema becomes.
    fn place(&self, pointer: &str) -> Result<Vec<String>, String> {
        let parts: Vec<&str> = pointer.split('/').skip(1).collect();
        let (name, others) = match (self.kind, parts.as_slice()) {
            (Kind::JsonSchema, ["definitions" | "$defs", name]) => (name, "#"),
            (Kind::OpenApi, ["components", "schemas", name]) => (name, "#SchemaMap"),
            (Kind::JsonSchema, _) => return Ok(vec!["_#defs".to_owned(), pointer.to_owned()]),
            (Kind::OpenApi, _) => {
                return Err(format!(
                    "openapi: reference must be of the form \"#{SCHEMAS}/\"; found \"#{pointer}\""
                ));
            }
        };
        let name = name.replace("~1", "/").replace("~0", "~");
        let label = format!("#{name}");
        let is_reserved = label == "#" || label == others || label.starts_with("#_");
        Ok(if is_identifier(&label) && !is_reserved {
            vec![label]
        } else {
            vec![others.to_owned(), name]
        })
    }

    /// Handles `$id`, the address that the references inside are relative to.
    fn id(&mut self, pointer: &str, value: &Value) -> Option<String> {
        let (url, fragment) = self.resolve(value);
        if !fragment.is_empty() {
            return None;
        }
        self.addresses.insert(url.clone(), pointer.to_owned());
        if !pointer.is_empty() {
            self.wanted.insert(pointer.to_owned());
        }
        self.bases.push((url.clone(), pointer.to_owned()));
        Some(url)
    }

    fn resolve(&self, address: &Value) -> (String, String) {
        let base = self.bases.last().map_or(NOWHERE, |(base, _)| base);
        resolve(base, address.text().unwrap_or_default())
    }

    fn reference(&mut self, value: &Value) -> Result<Made, String> {
        let (url, fragment) = self.resolve(value);
        let known = self.bases.iter().rev().find(|(base, _)| *base == url);
        let start = known
            .map(|(_, pointer)| pointer)
            .or_else(|| self.addresses.get(&url));
        let Some(start) = start else {
            return Ok(self.elsewhere(&url, &fragment));
        };
        if !fragment.is_empty() && !fragment.starts_with('/') {
            return Err(format!(
                "#{fragment} is an anchor; only pointers such as #/$defs/a are supported"
            ));
        }

        let pointer = format!("{start}{fragment}");
        if pointer.is_empty() {
            self.refers_to_root = true;
            return Ok(Made::new(
                value.pos,
                What::Definition(vec!["_schema".to_owned()]),
            ));
        }
        if self.root.at(&pointer).is_none() {
            return Err(format!("the document has nothing at #{pointer}"));
        }

        let path = self.place(&pointer)?;
        self.wanted.insert(pointer);
        Ok(Made::new(value.pos, What::Definition(path)))
    }

    /// Refers to a schema of another document, as a definition in a package named after its
    /// address.
    fn elsewhere(&self, url: &str, fragment: &str) -> Made {
        let path = url.split_once("://").map_or(url, |(_, path)| path);
        let last = path.rsplit('/').next().unwrap_or(path);
        let name = match last.trim_end_matches(".json") {
            name if is_identifier(name) => name,
            _ => "schema",
        };
        let package = if name == last {
            path.to_owned()
        } else {
            format!("{path}:{name}")
        };
        let definition = fragment.rsplit('/').next().unwrap_or("");
        if is_identifier(definition) {
            Made::new(Pos::NONE, What::Of(package, Some(format!("#{definition}"))))
        } else {
            Made::new(Pos::NONE, What::Of(package, None))
        }
    }
}

/// Returns a regular field.
fn plain(label: Label, value: Made, doc: String) -> Member {
    Member::Field(MadeField {
        doc,
        ..MadeField::new(label, Constraint::None, value)
    })
}

/// Plain data.
fn data(value: &Value) -> Made {
    match &value.data {
        Data::List(items) => Made::new(
            value.pos,
            What::List(items.iter().map(data).collect(), None),
        ),
        Data::Struct(fields) => {
            let fields = fields.iter();
            let fields =
                fields.map(|(name, v)| plain(Label::Text(name.clone()), data(v), String::new()));
            Made::new(value.pos, What::Struct(fields.collect()))
        }
        _ => Made::exactly(value),
    }
}

/// Returns an address relative to another, without its fragment, and that fragment.
fn resolve(base: &str, text: &str) -> (String, String) {
    let (path, fragment) = text.split_once('#').unwrap_or((text, ""));
    let url = if path.is_empty() {
        base.to_owned()
    } else if path
        .split('/')
        .next()
        .is_some_and(|first| first.contains(':'))
    {
        path.to_owned()
    } else {
        let host = base.find("://").map_or(0, |i| i + 3);
        let root = base[host..].find('/').map_or(base.len(), |i| host + i);
        match path.strip_prefix('/') {
            Some(path) => format!("{}/{path}", &base[..root]),
            None => {
                let folder = base[root..].rfind('/').map_or(base.len(), |i| root + i);
                format!("{}/{path}", &base[..folder])
            }
        }
    };
    (url, fragment.to_owned())
}
