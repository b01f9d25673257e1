//! Translates the functions that read a file. Its path has to be a constant.

use crate::code::{Code, member, quote, select};
use crate::folder::read_text;
use crate::scope::Scope;
use pravo_hcl::{Expr, Kind, Part};
use pravo_model::Type;
use pravo_model::file_path::clean;

/// The maximum number of template files that include each other.
const DEEPEST: usize = 50;

impl Scope<'_> {
    /// Returns the value of a string that depends on nothing but `path` and constant local values.
    fn constant(&self, expr: &Expr, depth: usize) -> Option<String> {
        match &*expr.kind {
            Kind::Template(parts) => parts
                .iter()
                .map(|part| match part {
                    Part::Text(text) => Some(text.clone()),
                    Part::Value(value) => self.constant(value, depth),
                    _ => None,
                })
                .collect(),
            Kind::Get(inner, name) => match (&*inner.kind, name.as_str()) {
                (Kind::Name(root), "module" | "root" | "cwd") if root == "path" => {
                    Some(".".to_owned())
                }
                (Kind::Name(root), _) if root == "local" && depth < 8 => {
                    self.constant(self.folder.local(name)?, depth + 1)
                }
                _ => None,
            },
            _ => None,
        }
    }

    /// Translates a call if it is one of these functions.
    pub(super) fn file_function(
        &mut self,
        name: &str,
        arguments: &[Expr],
        line: usize,
    ) -> Option<Code> {
        let wrappers: &[&str] = match name {
            "file" | "fileexists" | "templatefile" => &[],
            "filebase64" => &["base64"],
            "filemd5" => &["crypto/md5.Sum", "encoding/hex.Encode"],
            "filesha1" => &["crypto/sha1.Sum", "encoding/hex.Encode"],
            "filesha256" => &["crypto/sha256.Sum256", "encoding/hex.Encode"],
            "filebase64sha256" => &["crypto/sha256.Sum256", "base64"],
            _ => return None,
        };
        let Some(path) = self
            .constant(arguments.first()?, 0)
            .filter(|path| !path.starts_with(['/', '~']))
        else {
            return Some(self.gap(
                line,
                &format!("{name} is translated only for a constant, relative path"),
            ));
        };
        let path = clean(&path);
        let absolute = self.folder.dir.join(&path);
        Some(match (name, arguments) {
            ("fileexists", _) => {
                self.remark(
                    line,
                    "file",
                    format!("fileexists is fixed to what it gives now for {path}."),
                );
                Code::new(absolute.is_file().to_string(), Type::Bool)
            }
            _ if !absolute.is_file() => self.gap(line, &format!("{path} does not exist")),
            ("templatefile", [_, variables]) => self.template_file(&path, variables, line),
            _ => {
                let Some(mut text) = self.embed(
                    &path,
                    if wrappers.is_empty() {
                        "text"
                    } else {
                        "binary"
                    },
                ) else {
                    return Some(self.gap(
                        line,
                        &format!(
                            "{path} can't be embedded, as it is outside the package or hidden"
                        ),
                    ));
                };
                for wrapper in wrappers {
                    text = match *wrapper {
                        "base64" => format!("{}(null, {text})", member("encoding/base64.Encode")),
                        function => format!("{}({text})", member(function)),
                    };
                }
                Code::new(text, Type::String)
            }
        })
    }

    /// Returns the reference to an embedded file. CUE embeds only files below their package.
    fn embed(&mut self, path: &str, kind: &'static str) -> Option<String> {
        if path.split('/').any(|step| step.starts_with('.')) {
            return None;
        }
        self.embeds.insert((path.to_owned(), kind));
        Some(format!("_{kind}_files[{}]", quote(path)))
    }

    /// Writes a template in the place of its call, with the given values for its variables.
    fn template_file(&mut self, path: &str, variables: &Expr, line: usize) -> Code {
        let text = read_text(&self.folder.dir.join(path), path);
        let parsed = text.and_then(|text| {
            pravo_hcl::parse_template(&text).map_err(|error| format!("{path}:{error}"))
        });
        let template = match parsed {
            Ok(template) if self.depth < DEEPEST => template,
            Ok(_) => return self.gap(line, &format!("{path} includes itself")),
            Err(problem) => return self.gap(line, &problem),
        };
        self.nested(|scope| {
            let bindings = match &*variables.kind {
                Kind::Object(entries) if entries.iter().all(|it| it.key.as_str().is_some()) => {
                    let named = entries
                        .iter()
                        .filter_map(|it| Some((it.key.as_str()?.to_owned(), &it.value)));
                    Vec::from_iter(
                        named.map(|(name, value)| (name, scope.inline(value, &Type::Dynamic))),
                    )
                }
                _ => {
                    let (all, mut names) = (scope.inline(variables, &Type::Dynamic), Vec::new());
                    free_names(&template, &mut names);
                    let field = |name: &String| {
                        Code::new(
                            all.operand(crate::code::PRIMARY) + &select(name),
                            super::field_of(all.kind(), name).clone(),
                        )
                    };
                    Vec::from_iter(names.into_iter().map(|name| (name.clone(), field(&name))))
                }
            };
            scope.bindings.extend(bindings);
            let outer = std::mem::replace(&mut scope.file, path.to_owned());
            scope.depth += 1;
            let code = scope.value(&template, &Type::Dynamic);
            (scope.file, scope.depth) = (outer, scope.depth - 1);
            code
        })
    }
}

fn free_names(expr: &Expr, names: &mut Vec<String>) {
    if let Kind::Name(name) = &*expr.kind {
        names.push(name.clone());
    }
    expr.kind
        .for_each_child(&mut |child| free_names(child, names));
}
