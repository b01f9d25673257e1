//! Reads the blocks `resource`, `data` and `ephemeral`, as far as that needs no schema.

use super::action::ActionTrigger;
use super::condition::Condition;
use super::provider::ProviderRef;
use super::provisioner::Provisioner;
use crate::error::Result;
use crate::expression::references::{Key, Reference, Step};
use crate::source::Span;
use crate::syntax::{Block, Body, Expression};
use pravo_model::{AttributePath, OutputNames, PathStep};
use std::fmt;

/// The type of the block that declares a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Category {
    /// `resource`
    Managed,
    /// `data`
    Data,
    /// `ephemeral`
    Ephemeral,
    /// `data "terraform_remote_state"`, which the evaluation reads itself
    RemoteState,
}

impl Category {
    /// Returns true if the state has a record for such a node.
    pub fn has_record(self) -> bool {
        matches!(self, Self::Managed | Self::Data)
    }
}

#[derive(Clone)]
pub(crate) struct Resource {
    pub(crate) category: Category,
    pub(crate) kind: String,
    pub(crate) name: String,
    pub(crate) span: Span,
    pub(crate) repeat: Repeat,
    pub(crate) provider: ProviderRef,
    pub(crate) depends_on: Vec<Expression>,
    pub(crate) lifecycle: Lifecycle,
    pub(crate) preconditions: Vec<Condition>,
    pub(crate) postconditions: Vec<Condition>,
    pub(crate) provisioners: Vec<Provisioner>,
    /// The index of the `check` block that it is in.
    pub(crate) check: Option<usize>,
    /// True if it stands in for a block that is yet to be generated. It then needs no arguments.
    pub(crate) is_placeholder: bool,
    /// The part that belongs to the provider.
    pub(crate) body: Body,
}

/// The settings in `lifecycle` that only a managed resource has.
#[derive(Clone, Default)]
pub(crate) struct Lifecycle {
    pub(crate) prevent_destroy: Option<Expression>,
    /// True for `destroy = false`.
    pub(crate) forgets: bool,
    pub(crate) create_before_destroy: bool,
    /// The paths in `ignore_changes`. The empty path stands for `all`.
    pub(crate) ignored: Vec<(AttributePath, Span)>,
    pub(crate) replace_triggered_by: Vec<Expression>,
    pub(crate) action_triggers: Vec<ActionTrigger>,
}

/// The argument that says which instances a block has.
#[derive(Clone)]
pub(crate) enum Repeat {
    Once,
    Enabled(Expression),
    Count(Expression),
    ForEach(Expression),
}

impl Resource {
    /// Returns true for a `terraform_data` with a `store` block. In JSON that is an argument.
    pub(crate) fn has_store(&self) -> bool {
        let blocks = self.body.blocks.iter().map(Block::generated_name);
        let mut names = blocks.chain(self.body.arguments.iter().map(|it| it.name.as_str()));
        self.kind == "terraform_data" && names.any(|it| it == "store")
    }

    /// Returns the outputs that a reference to this `terraform_remote_state` reads.
    pub(crate) fn outputs_read_by(&self, reference: &Reference<'_>) -> OutputNames {
        // The first steps are the type, the name and the key of the block.
        let steps = reference
            .steps
            .iter()
            .skip(2 + usize::from(self.repeat.has_keys()));
        let mut names = steps
            .map_while(|step| match step {
                Step::Name(name) => Some(*name),
                Step::Index(key) => key.as_str(),
            })
            .fuse();

        let mut read = OutputNames::default();
        if names.next().is_none_or(|attribute| attribute == "outputs") {
            read.insert(names.next());
        }
        read
    }

    pub(super) fn read(block: Block) -> Result<Self> {
        let category = match block.name.as_str() {
            "data" if block.labels[0] == "terraform_remote_state" => Category::RemoteState,
            "data" => Category::Data,
            "ephemeral" => Category::Ephemeral,
            _ => Category::Managed,
        };
        let mut body = block.body;
        let mut lifecycle = body
            .take_block("lifecycle")?
            .map(|it| it.body)
            .unwrap_or_default();
        let provider = match body.take("provider") {
            Some(named) => ProviderRef::read(&named)?,
            None => ProviderRef::implied_by(&block.labels[0], &block.span),
        };

        let mut resource = Self {
            category,
            kind: block.labels[0].clone(),
            name: block.labels[1].clone(),
            span: block.span,
            repeat: Repeat::take(&mut body, &mut lifecycle)?,
            provider,
            depends_on: body.take_addresses("depends_on")?,
            lifecycle: Lifecycle::default(),
            preconditions: Condition::take(&mut lifecycle, "precondition")?,
            postconditions: Condition::take(&mut lifecycle, "postcondition")?,
            provisioners: Vec::new(),
            is_placeholder: false,
            check: None,
            body,
        };
        if category == Category::Managed {
            resource.lifecycle = Lifecycle::take(&mut lifecycle)?;
            resource.provisioners = Provisioner::take(&mut resource.body)?;
        }
        lifecycle.finish()?;

        resource.body.unescape()?;
        Ok(resource)
    }

    pub(crate) fn conditions(&self) -> impl Iterator<Item = &Condition> {
        self.preconditions.iter().chain(&self.postconditions)
    }
}

impl fmt::Display for Resource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let prefix = match self.category {
            Category::Managed => "",
            Category::Data | Category::RemoteState => "data.",
            Category::Ephemeral => "ephemeral.",
        };
        write!(f, "{prefix}{}.{}", self.kind, self.name)
    }
}

impl Lifecycle {
    /// Returns the expressions that are evaluated for each instance.
    pub(crate) fn expressions(&self) -> impl Iterator<Item = &Expression> {
        let conditions = self.action_triggers.iter().flat_map(|it| &it.condition);
        let own = self
            .prevent_destroy
            .iter()
            .chain(&self.replace_triggered_by);
        own.chain(conditions)
    }

    fn take(body: &mut Body) -> Result<Self> {
        let ignored = match body.take("ignore_changes") {
            None => Vec::new(),
            Some(all) if all.keyword() == Some("all") => {
                vec![(AttributePath::default(), all.span())]
            }
            Some(list) => list
                .unquoted()?
                .items()?
                .iter()
                .map(ignored_path)
                .collect::<Result<_>>()?,
        };

        Ok(Self {
            prevent_destroy: body.take_value("prevent_destroy")?,
            forgets: body.take_flag("destroy")? == Some(false),
            create_before_destroy: body.take_flag("create_before_destroy")?.unwrap_or(false),
            ignored,
            replace_triggered_by: body.take_addresses("replace_triggered_by")?,
            action_triggers: ActionTrigger::take(body)?,
        })
    }
}

fn ignored_path(item: &Expression) -> Result<(AttributePath, Span)> {
    let wrong = || {
        item.span()
            .invalid("want an argument, such as tags or tags[\"Name\"]")
    };
    let reference = Reference::of(&item.expr).ok_or_else(wrong)?;

    let mut keys = reference.literal_keys();
    if keys.len() < reference.steps.len() {
        return Err(wrong());
    }
    keys.insert(0, Key::Name(reference.root));
    Ok((attribute_path(&keys).ok_or_else(wrong)?, item.span()))
}

/// Returns the path that these keys take into an object, if all are known.
pub(crate) fn attribute_path(keys: &[Key<'_>]) -> Option<AttributePath> {
    let step = |key: &Key<'_>| match key {
        Key::Name(name) => Some(PathStep::Attribute((*name).to_owned())),
        Key::Value(value) => match value.as_number() {
            Some(index) => Some(PathStep::Index(index.to_i64()?.try_into().ok()?)),
            None => Some(PathStep::Key(value.as_str()?.to_owned())),
        },
    };
    keys.iter()
        .map(step)
        .collect::<Option<_>>()
        .map(AttributePath)
}

impl Repeat {
    pub(super) fn take(body: &mut Body, lifecycle: &mut Body) -> Result<Self> {
        match (
            body.take_value("count")?,
            body.take_value("for_each")?,
            lifecycle.take_value("enabled")?,
        ) {
            (None, None, None) => Ok(Self::Once),
            (Some(count), None, None) => Ok(Self::Count(count)),
            (None, Some(each), None) => Ok(Self::ForEach(each)),
            (None, None, Some(enabled)) => Ok(Self::Enabled(enabled)),
            (_, _, Some(second)) | (_, Some(second), _) => Err(second
                .span()
                .invalid("a block may have only one of count, for_each and enabled")),
        }
    }

    pub(crate) fn expression(&self) -> Option<&Expression> {
        match self {
            Self::Once => None,
            Self::Enabled(it) | Self::Count(it) | Self::ForEach(it) => Some(it),
        }
    }

    /// Returns the name under which an instance reads its key, if instances have keys.
    pub(crate) fn variable(&self) -> Option<&'static str> {
        match self {
            Self::Once | Self::Enabled(_) => None,
            Self::Count(_) => Some("count"),
            Self::ForEach(_) => Some("each"),
        }
    }

    pub(crate) fn has_keys(&self) -> bool {
        self.variable().is_some()
    }
}
