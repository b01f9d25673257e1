//! Loads only a part of a specification, so that state commands work even if the rest has errors.
//!
//! The files are split into their declarations. Those that the part does not need are blanked out,
//! which preserves lines and columns, and the result is loaded normally. This may keep too much,
//! and then its errors count. Anything that is needed but unreadable is an error.

use crate::cue::explain::load::LOADING;
use crate::{DeclaredTags, LoadOptions, SpecErrors, Specification};
use pravo_cue::syntax::names::Names;
use pravo_cue::syntax::parser::{Options, Parsed, parse_file};
use pravo_cue::syntax::source::{Pos, Sources};
use pravo_cue::syntax::tree::Decl;
use pravo_cue_load::{Disk, Head, decode, heads};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The part of a specification to load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoadScope {
    /// `$settings`: where the state is.
    Settings,
    /// `$settings` and the instances of providers: enough to destroy what the state records.
    Providers,
}

impl Specification {
    /// Loads a part of a specification, and whatever that part reads.
    ///
    /// # Errors
    /// Fails if the part has errors, or a file that may contain it does.
    pub fn load_part(options: &LoadOptions, part: LoadScope) -> Result<Self, SpecErrors> {
        let (disk, options) = part.cut_out(options)?;
        Self::load_from(&disk, &options)
    }
}

impl LoadScope {
    /// Returns a disk whose files hold only this part, and the options to load them with.
    pub(crate) fn cut_out(self, options: &LoadOptions) -> Result<(Disk, LoadOptions), SpecErrors> {
        let disk = options.disk();
        let directories = directories(options);
        let mut files: Vec<File> = Vec::new();
        for directory in &directories {
            let found = heads(&disk, directory);
            all_read(&disk, directory, &found)?;
            let found = found.into_iter();
            files.extend(
                found
                    .filter(Head::takes_part)
                    .map(|h| File::new(directory, &h)),
            );
        }
        keep(&mut files, self);
        let package = package(&files, &options.root);
        let mut given: BTreeMap<PathBuf, BTreeMap<String, Vec<u8>>> = BTreeMap::new();
        for directory in directories {
            given.insert(directory, BTreeMap::new());
        }
        let mut tags = DeclaredTags::default();
        for file in files {
            tags.add_file(&without_comments(&file.text));
            if file.pieces.iter().any(|p| p.kept) || file.package == package {
                let text = file.reduced_with_tags(&options.tags);
                if text.contains(char::REPLACEMENT_CHARACTER) {
                    let problem = format!("{} is not UTF-8", file.name);
                    return Err(SpecErrors::under(LOADING, problem));
                }
                let names = given.entry(file.directory).or_default();
                names.insert(file.name, text.into_bytes());
            }
        }

        // A tag that none of these files declares may be a condition in a package that only the
        // rest imports. The caller has refused any other.
        let mut options = options.clone();
        let others = options.tags.iter().filter(|tag| !tags.contains(tag));
        options.optional_tags = others.cloned().collect();
        Ok((disk.with_files(given), options))
    }
}

/// Fails if a file could not be read, because it may contain the part.
fn all_read(disk: &Disk, directory: &Path, found: &[Head]) -> Result<(), SpecErrors> {
    let names = disk.files(directory).unwrap_or_default().known;
    let takes_part = |name: &&String| name.ends_with(".cue") && !name.starts_with(['.', '_']);
    let mut names = names.iter().filter(takes_part);
    match names.find(|name| !found.iter().any(|head| head.name == **name)) {
        Some(name) => {
            let path = directory.join(name);
            let problem = format!("{} cannot be read", path.display());
            Err(SpecErrors::under(LOADING, problem))
        }
        None => Ok(()),
    }
}

/// Returns the directories whose files may belong to the package of a root: those above it, up to
/// the one of the module.
fn directories(options: &LoadOptions) -> Vec<PathBuf> {
    let root = &options.root;
    let is_module = |directory: &PathBuf| {
        let found = options.files.file_type(&directory.join("cue.mod"));
        found.is_ok_and(|it| it.is_dir())
    };

    let above: Vec<PathBuf> = root.ancestors().map(Path::to_owned).collect();
    match above.iter().position(is_module) {
        Some(module) => above[..=module].to_vec(),
        None => vec![root.to_owned()],
    }
}

/// A file, cut into pieces.
struct File {
    directory: PathBuf,
    name: String,
    package: Option<String>,
    text: String,
    pieces: Vec<Piece>,
}

/// A declaration at the top of a file, up to the next one.
struct Piece {
    range: Range<usize>,
    /// The names it declares.
    declares: BTreeSet<String>,
    /// Every word in it.
    words: BTreeSet<String>,
    /// True if it has no name of its own, and so may declare anything.
    embeds: bool,
    /// True for a package clause, an import or a file attribute.
    is_head: bool,
    kept: bool,
}

impl File {
    fn new(directory: &Path, head: &Head) -> Self {
        let text = decode(&head.bytes).text;
        let mut starts = declarations(&text).unwrap_or_else(|| lines(&text));
        starts.push(text.len());
        let pieces = starts
            .windows(2)
            .map(|pair| Piece::new(&text, pair[0]..pair[1]));
        Self {
            directory: directory.to_owned(),
            name: head.name.clone(),
            package: head.package.clone(),
            pieces: pieces.collect(),
            text,
        }
    }

    /// Like [`File::reduced`], with a field for each given tag that only the rest declares. The
    /// loader then takes that tag exactly if `@if` includes this file.
    fn reduced_with_tags(&self, given: &[String]) -> String {
        let mut text = self.reduced();
        let [whole, part] = [&self.text, &text].map(|code| {
            let mut tags = DeclaredTags::default();
            tags.add_file(&without_comments(code));
            tags
        });

        for (index, tag) in given.iter().enumerate() {
            if whole.contains(tag) && !part.contains(tag) {
                let arguments = match tag.split_once('=') {
                    Some((name, _)) => name.to_owned(),
                    None => format!("unreadTag{index},short={tag}"),
                };
                text += &format!("\n_unreadTag{index}: _ @tag({arguments})\n");
            }
        }
        text
    }

    /// Returns the text without what is not kept, and without imports that nothing needs any more.
    fn reduced(&self) -> String {
        let left_out = self.pieces.iter().filter(|p| !p.kept && !p.is_head);
        let text = blank(&self.text, left_out.map(|piece| piece.range.clone()));
        let Some((parsed, base)) = parse(&text) else {
            return text;
        };
        let tree = &parsed.tree;
        let at = |pos: Pos| pos.place().saturating_sub(base) as usize;
        let mut unused = Vec::new();
        for decl in tree.decl_list(tree.decls) {
            let Decl::Import(import) = tree.decl(*decl) else {
                continue;
            };
            for (id, spec) in tree.spec_list(import.specs) {
                if parsed.unused.contains(&id) {
                    let start = if import.lparen.is_valid() {
                        spec.name.map_or(spec.path_pos, |name| name.pos)
                    } else {
                        import.pos
                    };
                    let end = at(spec.path_pos) + tree.text(spec.path).len();
                    let after = text[end..].trim_start_matches([' ', '\t']);
                    let with_comma = after.strip_prefix(',').unwrap_or(after);
                    unused.push(at(start)..text.len() - with_comma.len());
                }
            }
        }
        blank(&text, unused.into_iter())
    }
}

impl Piece {
    fn new(text: &str, range: Range<usize>) -> Self {
        let text = without_comments(&text[range.clone()]);
        let text = text.trim_start();
        let first = words(text).next().unwrap_or_default();
        let is_head = text.starts_with('@') || ["package", "import"].contains(&first);
        let end = text.find([':', '{', '\n']).unwrap_or(text.len());
        let is_field = text[end..].starts_with(':');
        let (name, embeds) = match first {
            _ if is_head => ("", false),
            // A comprehension that yields no field embeds something.
            "for" | "if" => ("", !text.contains(':')),
            "let" => (words(text).nth(1).unwrap_or_default(), false),
            _ if is_field => (&text[..end], false),
            // Something that begins with punctuation, such as a conflict marker, is not a struct.
            _ => (
                "",
                text.starts_with(|c: char| is_inside(c) || matches!(c, '{' | '(')),
            ),
        };
        Self {
            range,
            declares: words(name).map(str::to_owned).collect(),
            words: words(text).map(str::to_owned).collect(),
            embeds,
            is_head,
            kept: false,
        }
    }

    /// Returns true if the piece may contain the part itself.
    fn holds(&self, part: LoadScope) -> bool {
        let provider = part == LoadScope::Providers && self.words.contains("#Provider");
        self.embeds || provider || self.words.contains("$settings")
    }
}

/// Marks the pieces that may contain the part, even through a definition, and everything that they
/// name.
fn keep(files: &mut [File], part: LoadScope) {
    let mut needed: BTreeSet<String> = BTreeSet::new();
    let mut holding: BTreeSet<String> = BTreeSet::new();
    loop {
        let before = needed.len() + holding.len();
        let pieces = files.iter_mut().flat_map(|file| &mut file.pieces);
        for piece in pieces.filter(|piece| !piece.is_head) {
            let holds = piece.holds(part) || !piece.words.is_disjoint(&holding);
            piece.kept |= holds || !piece.declares.is_disjoint(&needed);
            if piece.kept {
                needed.extend(piece.words.iter().cloned());
            }
            if holds {
                let hidden = piece
                    .declares
                    .iter()
                    .filter(|name| name.starts_with(['#', '_']));
                holding.extend(hidden.cloned());
            }
        }
        if needed.len() + holding.len() == before {
            return;
        }
    }
}

/// Returns the package of the root: that of the kept files, or else the most common one.
fn package(files: &[File], root: &Path) -> Option<String> {
    let mut counts: BTreeMap<&String, usize> = BTreeMap::new();
    for file in files.iter().filter(|file| file.directory == root) {
        let weight = if file.pieces.iter().any(|p| p.kept) {
            files.len()
        } else {
            1
        };
        if let Some(package) = &file.package {
            *counts.entry(package).or_default() += weight;
        }
    }
    let most = counts.into_iter().max_by_key(|(_, count)| *count);
    most.map(|(package, _)| package.clone())
}

/// Parses a text. Returns its tree and the offset of its first byte, or `None` if it exceeds a
/// limit.
fn parse(text: &str) -> Option<(Parsed, u32)> {
    let (mut sources, mut names) = (Sources::new(), Names::new());
    let file = sources.add("", text).ok()?;
    let base = sources.get(file).base();
    let parsed = parse_file(&sources, file, &mut names, &Options::default());
    Some((parsed, base))
}

/// Returns the offsets of a file's declarations, or `None` if it has syntax errors.
fn declarations(text: &str) -> Option<Vec<usize>> {
    let (parsed, base) = parse(text)?;
    let tree = &parsed.tree;
    let starts = tree.decl_list(tree.decls).iter();
    let starts = starts.map(|decl| tree.decl_pos(*decl).place().saturating_sub(base) as usize);
    parsed.errors.is_empty().then(|| starts.collect())
}

/// Guesses the offsets of the declarations in a file with syntax errors: they are the lines that
/// are not indented and close no bracket.
fn lines(text: &str) -> Vec<usize> {
    let mut starts = Vec::new();
    let mut at = 0;
    for line in text.split_inclusive('\n') {
        let inner = |c: char| c.is_whitespace() || matches!(c, '}' | ']' | ')' | '/');
        if !line.starts_with(inner) {
            starts.push(at);
        }
        at += line.len();
    }
    starts
}

/// Returns the text with spaces in place of some of it.
fn blank(text: &str, ranges: impl Iterator<Item = Range<usize>>) -> String {
    let mut bytes = text.as_bytes().to_vec();
    for range in ranges {
        for byte in &mut bytes[range] {
            if *byte != b'\n' {
                *byte = b' ';
            }
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Returns the text without comments to the end of a line.
pub(crate) fn without_comments(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let (mut in_text, mut before) = (false, ' ');
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        if character == '"' && before != '\\' {
            in_text = !in_text;
        }
        if character == '/' && before == '/' && !in_text {
            out.pop();
            before = ' ';
            if characters.any(|c| c == '\n') {
                out.push('\n');
            }
            continue;
        }
        out.push(character);
        before = character;
    }
    out
}

/// Returns the words of a text: names, keywords, numbers.
pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c| !is_inside(c))
        .filter(|word| !word.is_empty())
}

fn is_inside(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '_' | '$' | '#')
}

#[cfg(test)]
mod tests;
