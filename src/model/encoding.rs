//! Turns the bytes of a file into text, however an editor has saved it.

/// Bytes as text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decoded {
    /// The text. Each invalid sequence of bytes is one U+FFFD.
    pub text: String,
    /// The offset of the first U+FFFD, if any bytes were invalid.
    pub bad: Option<usize>,
}

/// Decodes UTF-8, or UTF-16 that has a byte order mark. The mark is dropped.
pub fn decode(bytes: impl AsRef<[u8]>) -> Decoded {
    let (text, _, is_invalid) = encoding_rs::UTF_8.decode(bytes.as_ref());
    let bad = is_invalid.then(|| text.find(char::REPLACEMENT_CHARACTER).unwrap_or_default());
    Decoded {
        text: text.into_owned(),
        bad,
    }
}

#[cfg(test)]
mod tests {
    use super::decode;

    #[test]
    fn marks_are_dropped_and_invalid_bytes_are_found() {
        let cases: [(&[u8], &str, Option<usize>); 6] = [
            (b"a\r\n", "a\r\n", None),
            (b"\xef\xbb\xbfa", "a", None),
            (b"\xff\xfea\0", "a", None),
            (b"\xfe\xff\0a", "a", None),
            (b"\xff\xfea\0b", "a\u{fffd}", Some(1)),
            (b"x\xe2\x82y", "x\u{fffd}y", Some(1)),
        ];
        for (bytes, text, bad) in cases {
            let decoded = decode(bytes);
            assert_eq!((&*decoded.text, decoded.bad), (text, bad), "{bytes:?}");
        }
    }
}
