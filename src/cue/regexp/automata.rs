//! Builds the automaton of an expression only for the characters that its texts have.
//!
//! An automaton reads bytes, so `\pL` has hundreds of states, and `\pL{0,256}` takes a fifth of a
//! second to build. For a text in ASCII, two ranges of that class are enough.

use regex_automata::meta::{Config, Regex};
use regex_syntax::hir::{Capture, Class, ClassUnicode, ClassUnicodeRange, Hir, HirKind};
use std::sync::OnceLock;

/// The limit on [`Automata::weight`]. The largest automaton takes about 250 MB.
pub(super) const MAX_WEIGHT: usize = 3_000_000;

/// The last character that UTF-8 writes in one, two, three and four bytes.
const LAST_CHARS: [char; 4] = ['\u{7f}', '\u{7ff}', '\u{ffff}', char::MAX];

#[derive(Debug)]
pub(super) struct Automata {
    hir: Hir,
    /// The number of bytes and ranges in the expression, with each repetition written out.
    pub(super) weight: usize,
    /// The automaton for the characters up to each of [`LAST_CHARS`], once a text has needed it.
    built: [OnceLock<Regex>; 4],
}

impl Automata {
    /// Returns `None` if the expression is too large.
    pub(super) fn new(hir: Hir) -> Option<Self> {
        let weight = weight_of(&hir);
        (weight <= MAX_WEIGHT).then(|| Self {
            hir,
            weight,
            built: Default::default(),
        })
    }

    pub(super) fn for_text(&self, text: &[u8]) -> &Regex {
        let index = match text.iter().max() {
            None | Some(..0x80) => 0,
            Some(..0xe0) => 1,
            Some(..0xf0) => 2,
            Some(_) => 3,
        };

        self.built[index].get_or_init(|| {
            let alphabet = ClassUnicode::new([ClassUnicodeRange::new('\0', LAST_CHARS[index])]);
            let config = Config::new()
                .utf8_empty(true)
                .nfa_size_limit(None)
                .onepass_size_limit(Some(1 << 20));
            Regex::builder()
                .configure(config)
                .build_from_hir(&within(&self.hir, &alphabet))
                .expect("only the size of an automaton can fail, and its weight limits that")
        })
    }
}

fn weight_of(hir: &Hir) -> usize {
    let mut weight: usize = 0;
    let mut open = vec![(hir, 1_usize)];
    while let Some((hir, mut copies)) = open.pop() {
        let own = match hir.kind() {
            HirKind::Literal(literal) => literal.0.len(),
            HirKind::Class(Class::Unicode(class)) => class.ranges().len(),
            HirKind::Repetition(repetition) => {
                copies *= repetition.max.unwrap_or(repetition.min).max(1) as usize;
                1
            }
            _ => 1,
        };
        weight = weight.saturating_add(own * copies);
        open.extend(hir.kind().subs().iter().map(|sub| (sub, copies)));
    }
    weight
}

/// Returns the expression with only these characters in its classes.
fn within(hir: &Hir, alphabet: &ClassUnicode) -> Hir {
    let narrow = |sub| stacker::maybe_grow(64 << 10, 1 << 20, || within(sub, alphabet));
    match hir.kind() {
        HirKind::Class(Class::Unicode(class)) => {
            let mut class = class.clone();
            class.intersect(alphabet);
            Hir::class(Class::Unicode(class))
        }
        HirKind::Repetition(it) => Hir::repetition(it.with(narrow(&it.sub))),
        HirKind::Capture(it) => Hir::capture(Capture {
            index: it.index,
            name: it.name.clone(),
            sub: Box::new(narrow(&it.sub)),
        }),
        HirKind::Concat(all) => Hir::concat(all.iter().map(narrow).collect()),
        HirKind::Alternation(all) => Hir::alternation(all.iter().map(narrow).collect()),
        _ => hir.clone(),
    }
}
