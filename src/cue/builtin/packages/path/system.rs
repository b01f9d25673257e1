//! The path rules of each operating system.

/// A family of operating systems.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum System {
    Unix,
    Windows,
    Plan9,
}

impl System {
    fn separator(self) -> char {
        if self == Self::Windows { '\\' } else { '/' }
    }

    pub(super) fn separates(self, c: char) -> bool {
        c == '/' || (self == Self::Windows && c == '\\')
    }

    pub(super) fn with_separators(self, path: String) -> String {
        if self == Self::Windows {
            path.replace('/', "\\")
        } else {
            path
        }
    }

    /// Returns the length of `C:` or `\\host\share`.
    pub(super) fn volume_length(self, path: &str) -> usize {
        let is_name = |part: &str| !part.is_empty() && !part.starts_with('.');
        match (
            path.as_bytes(),
            &Vec::from_iter(path.split(['/', '\\']).take(4))[..],
        ) {
            _ if self != Self::Windows => 0,
            ([drive, b':', ..], _) if drive.is_ascii_alphabetic() => 2,
            (_, ["", "", host, share]) if is_name(host) && is_name(share) => {
                3 + host.len() + share.len()
            }
            _ => 0,
        }
    }

    fn parse(self, path: &str) -> Path<'_> {
        let (volume, rest) = path.split_at(self.volume_length(path));
        let mut path = Path {
            system: self,
            volume,
            has_root: rest.starts_with(|c| self.separates(c)),
            parts: Vec::new(),
        };

        for part in rest.split(|c| self.separates(c)) {
            let is_undone =
                part == ".." && (path.parts.pop_if(|it| *it != "..").is_some() || path.has_root);
            if !is_undone && !matches!(part, "" | ".") {
                path.parts.push(part);
            }
        }
        path
    }

    pub(super) fn is_absolute(self, path: &str) -> bool {
        let Path {
            volume, has_root, ..
        } = self.parse(path);
        match self {
            Self::Unix => has_root,
            Self::Plan9 => has_root || path.starts_with('#'),
            Self::Windows => has_root && !volume.is_empty() || is_device(path),
        }
    }

    pub(super) fn clean(self, path: &str) -> String {
        self.parse(path).text()
    }

    /// Returns the offset of the last name in a path.
    pub(super) fn split_at(self, path: &str) -> usize {
        let directory = path.trim_end_matches(|c| !self.separates(c));
        directory.len().max(self.volume_length(path))
    }

    /// Splits the value of a variable such as `PATH`.
    pub(super) fn split_list(self, list: &str) -> Vec<String> {
        let mut is_quoted = false;
        let is_bare_semicolon = |c| {
            is_quoted ^= c == '"';
            c == ';' && !is_quoted
        };
        match self {
            _ if list.is_empty() => Vec::new(),
            Self::Unix => list.split(':').map(str::to_owned).collect(),
            Self::Plan9 => list.split('\0').map(str::to_owned).collect(),
            Self::Windows => list
                .split(is_bare_semicolon)
                .map(|it| it.replace('"', ""))
                .collect(),
        }
    }

    pub(super) fn join(self, elements: &[String]) -> String {
        let mut elements = elements
            .iter()
            .map(String::as_str)
            .skip_while(|it| it.is_empty());
        let Some(first) = elements.next() else {
            return String::new();
        };

        // `C:` and `a` give the relative path `C:a`.
        let is_drive = self == Self::Windows && matches!(first.as_bytes(), [_, b':']);
        let others = Vec::from_iter(elements.filter(|it| !(is_drive && it.is_empty())));
        let separator = if is_drive || others.is_empty() {
            ""
        } else {
            "/"
        };
        let joined = [first, separator, &others.join("/")].concat();

        // Only the first element can name a share.
        if self.volume_length(&joined) > self.volume_length(first) {
            return [
                self.clean(first).trim_end_matches('\\'),
                &self.clean(&others.join("/")),
            ]
            .join("\\");
        }
        self.clean(&joined)
    }

    pub(super) fn relative(self, base: &str, target: &str) -> Option<String> {
        let same = |a: &str, b: &str| match self {
            Self::Windows => a.to_lowercase() == b.to_lowercase(),
            _ => a == b,
        };
        let (base, mut target) = (self.parse(base), self.parse(target));
        if same(&base.text(), &target.text()) {
            return Some(".".to_owned());
        }
        if base.has_root != target.has_root || !same(base.volume, target.volume) {
            return None;
        }

        // The reference goes from `a` to `.` by `../.`.
        if target.parts.is_empty() && !target.has_root {
            target.parts.push(".");
        }
        let shared = base
            .parts
            .iter()
            .zip(&target.parts)
            .take_while(|(a, b)| same(a, b))
            .count();
        let left = &base.parts[shared..];
        let steps = [&vec![".."; left.len()], &target.parts[shared..]].concat();
        (!left.contains(&"..")).then(|| self.with_separators(steps.join("/")))
    }

    pub(super) fn base(self, path: &str) -> String {
        let mut names = path[self.volume_length(path)..].rsplit(|c| self.separates(c));
        match names.find(|it| !it.is_empty()) {
            Some(name) => name.to_owned(),
            None if path.is_empty() => ".".to_owned(),
            None => self.separator().into(),
        }
    }

    /// Returns the cleaned directory of a path. Its volume stays as it is written.
    pub(super) fn dir(self, path: &str) -> String {
        match path[..self.split_at(path)].split_at(self.volume_length(path)) {
            (share, "") if share.len() > 2 => share.to_owned(),
            (volume, directory) => volume.to_owned() + &self.clean(directory),
        }
    }
}

/// A path without any `.` or `..` that can be left out.
struct Path<'a> {
    system: System,
    volume: &'a str,
    has_root: bool,
    parts: Vec<&'a str>,
}

impl Path<'_> {
    fn text(&self) -> String {
        let is_share = self.volume.len() > 2;
        let start = match (self.has_root, self.parts.is_empty()) {
            (true, _) => "/",
            (false, true) if !is_share => ".",
            _ => "",
        };
        self.system
            .with_separators([self.volume, start, &self.parts.join("/")].concat())
    }
}

fn is_device(name: &str) -> bool {
    match name.to_ascii_uppercase().as_bytes() {
        [port @ .., b'1'..=b'9'] => matches!(port, b"COM" | b"LPT"),
        other => matches!(other, b"AUX" | b"CON" | b"NUL" | b"PRN"),
    }
}
