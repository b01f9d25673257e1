//! A schema object, and the order in which its keywords are written.

use std::collections::BTreeMap;

use crate::data::Data as Json;

/// These keywords come first, in this order. The others follow as they were added. The order is
/// that of `cue`, and shows in the output. See `NOTICE`.
const ORDER: [&str; 18] = [
    "description",
    "type",
    "format",
    "required",
    "properties",
    "minProperties",
    "maxProperties",
    "minimum",
    "exclusiveMinimum",
    "maximum",
    "exclusiveMaximum",
    "minItems",
    "maxItems",
    "minLength",
    "maxLength",
    "items",
    "enum",
    "default",
];

#[derive(Clone, Default, PartialEq)]
pub(super) struct Schema {
    pub(super) keywords: Vec<(&'static str, Content)>,
    /// True for a field on which alternatives disagree. Its schema then allows anything.
    is_disputed: bool,
    /// True for a field that is the same in all alternatives that have it.
    is_agreed: bool,
}

/// The value of a keyword.
#[derive(Clone, PartialEq)]
pub(super) enum Content {
    Plain(Json),
    One(Schema),
    Many(Vec<Schema>),
    Fields(Vec<(String, Schema)>),
}

impl Content {
    pub(super) const TRUE: Content = Content::Plain(Json::Bool(true));

    pub(super) fn text(text: &str) -> Self {
        Content::Plain(Json::String(text.to_owned()))
    }

    fn schemas(&mut self) -> Vec<&mut Schema> {
        match self {
            Content::Plain(_) => Vec::new(),
            Content::One(schema) => vec![schema],
            Content::Many(schemas) => schemas.iter_mut().collect(),
            Content::Fields(fields) => fields.iter_mut().map(|(_, schema)| schema).collect(),
        }
    }
}

impl Schema {
    pub(super) fn of(keyword: &'static str, content: Content) -> Self {
        Self {
            keywords: vec![(keyword, content)],
            ..Schema::default()
        }
    }

    pub(super) fn has(&self, keyword: &str) -> bool {
        self.keywords.iter().any(|known| known.0 == keyword)
    }

    fn entry(&mut self, keyword: &'static str, empty: Content) -> &mut Content {
        let index = self
            .keywords
            .iter()
            .take_while(|known| known.0 != keyword)
            .count();
        if index == self.keywords.len() {
            self.keywords.push((keyword, empty));
        }
        &mut self.keywords[index].1
    }

    pub(super) fn set(&mut self, keyword: &'static str, content: Content) {
        *self.entry(keyword, Content::TRUE) = content;
    }

    pub(super) fn property(&mut self, name: &str) -> Option<&mut Schema> {
        let Content::Fields(fields) = self.entry("properties", Content::Fields(Vec::new())) else {
            return None;
        };
        let index = fields.iter().take_while(|field| field.0 != name).count();
        if index == fields.len() {
            fields.push((name.to_owned(), Schema::default()));
        }
        Some(&mut fields[index].1)
    }

    pub(super) fn sort(&mut self) {
        self.keywords
            .sort_by_key(|(keyword, _)| ORDER.iter().take_while(|known| *known != keyword).count());
    }

    /// Moves the types and fields of all alternatives up, so that these keep only their demands.
    /// Kubernetes calls the result a structural schema.
    pub(super) fn lift_structure(&mut self) {
        // Alternatives of different types have no structure in common.
        if !self.has("type") {
            for alternative in self
                .keywords
                .iter_mut()
                .flat_map(|(_, content)| content.schemas())
            {
                alternative
                    .keywords
                    .retain(|(keyword, _)| *keyword != "type");
            }
            return;
        }

        let (mut logic, own) = std::mem::take(&mut self.keywords)
            .into_iter()
            .partition::<Vec<_>, _>(|(keyword, _)| is_logic(keyword));
        self.keywords = own;
        for schema in self
            .keywords
            .iter_mut()
            .flat_map(|(_, content)| content.schemas())
        {
            crate::syntax::deeper(|| schema.lift_structure());
        }

        mark_agreed(
            logic
                .iter_mut()
                .flat_map(|(_, content)| content.schemas())
                .collect(),
        );

        // Fields come in the order of the combinations, in which the last choice changes first.
        for (keyword, content) in &mut logic {
            let mut choices = content.schemas();
            choices.retain(|_| *keyword == "allOf");
            let mut choices: Vec<_> = choices
                .into_iter()
                .flat_map(|all| &mut all.keywords)
                .filter(|entry| entry.0 == "oneOf")
                .map(|entry| entry.1.schemas())
                .collect();
            choices
                .iter_mut()
                .filter_map(|choice| choice.first_mut())
                .filter(|first| !first.has("not"))
                .for_each(|first| self.take_fields(first));
            choices
                .into_iter()
                .rev()
                .flatten()
                .for_each(|alternative| self.take_fields(alternative));
        }
        for alternative in logic.iter_mut().flat_map(|(_, content)| content.schemas()) {
            self.take_fields(alternative);
        }

        let end = self
            .keywords
            .iter()
            .take_while(|known| !matches!(known.0, "nullable" | "deprecated"))
            .count();
        self.keywords.splice(end..end, logic);
        self.sort();
    }

    fn take_fields(&mut self, alternative: &mut Schema) {
        alternative
            .keywords
            .retain_mut(|(keyword, content)| match content {
                Content::Fields(fields) => {
                    fields.retain_mut(|(name, field)| {
                        self.property(name)
                            .into_iter()
                            .for_each(|own| own.take_structure(field));
                        !field.keywords.is_empty()
                    });
                    !fields.is_empty()
                }
                Content::One(inner) if !is_logic(keyword) && self.has("type") => {
                    self.entry(keyword, Content::One(Schema::default()))
                        .schemas()
                        .into_iter()
                        .for_each(|own| own.take_structure(inner));
                    !inner.keywords.is_empty()
                }
                _ if is_logic(keyword) => {
                    content
                        .schemas()
                        .into_iter()
                        .for_each(|inner| self.take_fields(inner));
                    true
                }
                _ => *keyword != "type",
            });

        if let [("allOf", Content::Many(parts))] = &mut alternative.keywords[..]
            && let [own, excluded] = &mut parts[..]
            && own.keywords.is_empty()
        {
            *alternative = std::mem::take(excluded);
        }
    }

    fn take_structure(&mut self, field: &mut Schema) {
        if field.is_agreed && (self.keywords.is_empty() || self.keywords == field.keywords) {
            self.keywords = std::mem::take(&mut field.keywords);
            return;
        }

        let is_own = |(keyword, content): &mut (&str, Content)| {
            matches!(content, Content::Plain(_)) && *keyword != "required"
        };
        let stated = Schema {
            keywords: field.keywords.extract_if(.., is_own).collect(),
            ..Schema::default()
        };
        if self.keywords.is_empty() {
            self.keywords.clone_from(&stated.keywords);
        }
        self.is_disputed |= stated
            .keywords
            .iter()
            .any(|entry| entry.0 != "description" && !self.keywords.contains(entry));

        crate::syntax::deeper(|| self.take_fields(field));
        if self.is_disputed {
            self.keywords.clear();
        }
        self.sort();
    }

    fn has_choice(&mut self) -> bool {
        self.has("oneOf")
            || self
                .keywords
                .iter_mut()
                .flat_map(|(_, content)| content.schemas())
                .any(|inner| crate::syntax::deeper(|| inner.has_choice()))
    }

    pub(super) fn into_json(self) -> Json {
        let json = |content| match content {
            Content::Plain(json) => json,
            Content::One(schema) => Self::into_json(schema),
            Content::Many(schemas) => {
                Json::List(schemas.into_iter().map(Self::into_json).collect())
            }
            Content::Fields(fields) => Json::Struct(
                fields
                    .into_iter()
                    .map(|(name, schema)| (name, schema.into_json()))
                    .collect(),
            ),
        };
        let keywords = self.keywords.into_iter();
        crate::syntax::deeper(|| {
            Json::Struct(
                keywords
                    .map(|(keyword, content)| (keyword.to_owned(), json(content)))
                    .collect(),
            )
        })
    }
}

/// Marks the fields that can be moved out of their alternatives as they are.
fn mark_agreed(mut alternatives: Vec<&mut Schema>) {
    let mut by_name: BTreeMap<&str, Vec<&mut Schema>> = BTreeMap::new();
    while let Some(alternative) = alternatives.pop() {
        for (keyword, content) in &mut alternative.keywords {
            if let Content::Fields(fields) = content {
                for (name, field) in fields {
                    by_name.entry(name).or_default().push(field);
                }
            } else if is_logic(keyword) {
                alternatives.extend(content.schemas());
            }
        }
    }

    for mut fields in by_name.into_values() {
        if fields.iter().all(|field| *field == fields[0]) && !fields[0].has_choice() {
            fields.into_iter().for_each(|field| field.is_agreed = true);
        } else {
            crate::syntax::deeper(|| mark_agreed(fields));
        }
    }
}

fn is_logic(keyword: &str) -> bool {
    matches!(keyword, "allOf" | "anyOf" | "oneOf" | "not")
}

/// A schema that is being collected from the parts of a value.
#[derive(Default)]
pub(super) struct Draft {
    /// The keywords that stand once, at the top.
    pub(super) top: Schema,
    /// The demands. Several of them are written as `allOf`.
    demands: Vec<Schema>,
    /// True if `null` is the first alternative. `nullable` then precedes the demands.
    pub(super) is_null_first: bool,
}

impl Draft {
    /// Adds a keyword. A reference stands alone, and so does a keyword that is there already.
    pub(super) fn demand(&mut self, keyword: &'static str, content: Content) {
        let entry = (keyword, content);
        if self
            .demands
            .iter()
            .any(|known| known.keywords.contains(&entry))
        {
            return;
        }
        let (keyword, content) = entry;
        let is_alone = |keyword| matches!(keyword, "$ref" | "not");
        let shared = self
            .demands
            .iter_mut()
            .rfind(|known| !is_alone(known.keywords[0].0));
        match shared.filter(|shared| !is_alone(keyword) && !shared.has(keyword)) {
            Some(shared) => shared.set(keyword, content),
            None => self.demands.push(Schema::of(keyword, content)),
        }
    }

    pub(super) fn finish(mut self) -> Schema {
        let has_more = self.top.keywords.iter().any(|known| known.0 != "type");
        let mut schema = match &self.demands[..] {
            [] => Schema::default(),
            [only] if !(only.has("$ref") && has_more) => self.demands.remove(0),
            _ => Schema::of("allOf", Content::Many(self.demands)),
        };
        let at = if self.is_null_first && !schema.has("allOf") {
            0
        } else {
            schema.keywords.len()
        };
        schema.keywords.splice(at..at, self.top.keywords);
        schema.sort();
        schema
    }
}
