//! The place in a root at which the translation stands: its names, and what it has to remark.

use crate::code::{self, Code, comment, identifier, is_plain, quote};
use crate::folder::Folder;
use crate::{Job, Remark};
use pravo_hcl::{Comments, Expr};
use pravo_model::Type;
use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap, HashSet};

/// The fields and imports that translated expressions refer to, beside the types of resources.
const NAMES: &str = "var local data ephemeral module check secret call list strings math json yaml \
    base64 hex md5 sha1 sha256 strconv template filepath pravo terraform args inputs";

/// The longest chain of local values whose types are worked out.
const LONGEST_CHAIN: usize = 40;

/// The facts that are known about a local value.
#[derive(Clone)]
pub(crate) struct Known {
    pub(crate) kind: Type,
    pub(crate) may_be_null: bool,
    /// True if a part of it could not be translated.
    pub(crate) has_gap: bool,
}

/// The facts that all scopes share.
pub(crate) struct Shared<'a> {
    pub(crate) job: &'a Job<'a>,
    /// The names that no label may hide.
    reserved: HashSet<&'a str>,
    known: RefCell<HashMap<String, Known>>,
}

impl<'a> Shared<'a> {
    pub(crate) fn new(job: &'a Job<'a>) -> Self {
        let types = job
            .folder
            .all("resource")
            .map(|(_, block)| &*block.labels[0]);
        let reserved = types.chain(NAMES.split(' '));
        Self {
            job,
            reserved: reserved.collect(),
            known: RefCell::default(),
        }
    }
}

pub(crate) struct Scope<'a> {
    pub(crate) shared: &'a Shared<'a>,
    pub(crate) folder: &'a Folder,
    /// The file that is being translated, as remarks name it.
    pub(crate) file: String,
    /// The variables of the enclosing loops, innermost last. `each.key` counts as one name.
    pub(crate) bindings: Vec<(String, Code)>,
    /// Their names in CUE.
    variables: Vec<String>,
    /// True inside an interpolation, which has to stay on one line.
    pub(crate) is_inline: bool,
    /// The number of expressions so far that could not be translated.
    pub(crate) gaps: usize,
    /// True if the module refers to [`code::MISSING`].
    pub(crate) has_missing: bool,
    pub(crate) remarks: Vec<Remark>,
    commented: usize,
    /// The checks and the calls of providers' functions that stand beside the current block.
    pub(crate) further_fields: Vec<String>,
    /// The number of those calls so far.
    pub(crate) calls: usize,
    /// The files that are embedded, each with its type.
    pub(crate) embeds: BTreeSet<(String, &'static str)>,
    /// The number of local values and templates that are being translated around this place.
    pub(crate) depth: usize,
}

impl<'a> Scope<'a> {
    pub(crate) fn new(shared: &'a Shared<'a>) -> Self {
        Self {
            shared,
            folder: shared.job.folder,
            file: String::new(),
            bindings: Vec::new(),
            variables: Vec::new(),
            is_inline: false,
            gaps: 0,
            has_missing: false,
            remarks: Vec::new(),
            commented: 0,
            further_fields: Vec::new(),
            calls: 0,
            embeds: BTreeSet::new(),
            depth: 0,
        }
    }

    /// See [`Job::is_cautious`].
    pub(crate) fn is_cautious(&self) -> bool {
        self.shared.job.is_cautious
    }

    pub(crate) fn remark(&mut self, line: usize, code: &'static str, text: impl Into<String>) {
        let (file, text) = (self.file.clone(), text.into());
        self.remarks.push(Remark {
            file,
            line,
            code,
            text,
        });
    }

    /// Remarks on an expression that can't be translated, and returns a value that is left open.
    pub(crate) fn gap(&mut self, line: usize, what: &str) -> Code {
        self.gaps += 1;
        self.remark(
            line,
            "untranslated",
            format!("{what}. Write its value or an expression in CUE."),
        );
        Code::new(self.missing(), Type::Dynamic).or_null(true)
    }

    /// Returns the reference to a value that is not available.
    pub(crate) fn missing(&mut self) -> &'static str {
        self.has_missing = true;
        code::MISSING
    }

    /// Returns how many of the remarks stand as comments already.
    pub(crate) fn remarks_in_comments(&self) -> usize {
        self.commented
    }

    pub(crate) fn is_reserved(&self, name: &str) -> bool {
        self.shared.reserved.contains(name)
            || name.ends_with("_provider")
            || name.ends_with("_module")
            || self.variables.iter().any(|variable| variable == name)
    }

    /// Returns a label. One that would hide a name from the expressions below it is quoted.
    pub(crate) fn label(&self, name: &str) -> String {
        if is_plain(name) && !self.is_reserved(name) {
            name.to_owned()
        } else {
            quote(name)
        }
    }

    /// Returns the field of an output. That differs from its name if the name is taken.
    pub(crate) fn output_field(&self, name: &str) -> String {
        let is_field =
            |word: &&str| *word == name && !NAMES.split(' ').skip(8).any(|import| import == name);
        let is_taken = self.shared.reserved.get(name).is_some_and(is_field);
        if is_taken {
            format!("{name}_output")
        } else {
            name.to_owned()
        }
    }

    /// Declares a variable of CUE whose name is close to `wanted`, and hides no other.
    pub(crate) fn variable(&mut self, wanted: &str) -> String {
        let wanted = identifier(wanted);
        let wanted = if wanted.starts_with('_') {
            format!("v{wanted}")
        } else {
            wanted
        };
        let mut names = (1..).map(|n| {
            if n == 1 {
                wanted.clone()
            } else {
                format!("{wanted}{n}")
            }
        });
        let name = names.find(|name| is_plain(name) && !self.is_reserved(name) || name.len() > 200);
        self.variables.extend(name.clone());
        name.unwrap_or_default()
    }

    /// Runs `work`, and then forgets the variables that it has declared.
    pub(crate) fn nested<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        let (bindings, variables, is_inline) =
            (self.bindings.len(), self.variables.len(), self.is_inline);
        let result = work(self);
        self.bindings.truncate(bindings);
        self.variables.truncate(variables);
        self.is_inline = is_inline;
        result
    }

    pub(crate) fn bound(&self, name: &str) -> Option<Code> {
        self.bindings
            .iter()
            .rev()
            .find(|(known, _)| known == name)
            .map(|(_, code)| code.clone())
    }

    /// Returns what is known about a local value.
    pub(crate) fn known(&self, key: String, value: &Expr) -> Known {
        let all = &self.shared.known;
        if let Some(known) = all.borrow().get(&key) {
            return known.clone();
        }
        let mut known = Known {
            kind: Type::Dynamic,
            may_be_null: true,
            has_gap: false,
        };
        if self.depth < LONGEST_CHAIN {
            // This entry ends a cycle.
            all.borrow_mut().insert(key.clone(), known.clone());
            let mut scope = Self {
                depth: self.depth + 1,
                ..Self::new(self.shared)
            };
            let code = scope.value(value, &Type::Dynamic);
            known = Known {
                kind: code.kind().clone(),
                may_be_null: code.may_be_null,
                has_gap: scope.gaps > 0,
            };
            all.borrow_mut().insert(key, known.clone());
        }
        known
    }

    /// Returns the text of a field or an element, with its comments and the remarks about it.
    pub(crate) fn commented(&mut self, comments: &Comments, text: &str) -> String {
        if self.is_inline {
            return text.to_owned();
        }
        let mut remarks = Vec::from_iter(
            self.remarks[self.commented..]
                .iter()
                .map(ToString::to_string),
        );
        remarks.dedup();
        self.commented = self.remarks.len();
        // The formatter would align a comment after a field with its neighbours, far to the right.
        let lines = comments.above.iter().chain(&comments.after).chain(&remarks);
        let above = String::from_iter(lines.map(|line| comment(line)));
        format!(
            "{}{above}{text}",
            if comments.is_set_apart { "\n" } else { "" }
        )
    }
}
