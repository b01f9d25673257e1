//! Carries the bytes of a comment that are not UTF-8 through the formatter, each as a character for
//! private use.

/// The character that stands for the byte 0.
const FIRST: u32 = 0x10_fe00;

/// Returns the text of a file, or `None` if a byte outside of the comments is not UTF-8.
pub(super) fn to_text(bytes: &[u8]) -> Option<String> {
    let mut text = String::with_capacity(bytes.len());
    let mut offsets = Vec::new();
    for chunk in bytes.utf8_chunks() {
        if chunk.valid().contains(|it| byte_of(it).is_some()) {
            return None;
        }
        text.push_str(chunk.valid());

        for byte in chunk.invalid() {
            offsets.push(text.len());
            text.push(char::from_u32(FIRST + u32::from(*byte))?);
        }
    }

    let comments = pravo_hcl::comment_ranges(&text).ok()?;
    let is_in_comment = |at: &usize| {
        let next = comments.partition_point(|comment| comment.end <= *at);
        comments.get(next).is_some_and(|it| it.contains(at))
    };
    offsets.iter().all(is_in_comment).then_some(text)
}

/// Undoes [`to_text`].
pub(super) fn to_bytes(text: &str) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(text.len());
    for character in text.chars() {
        match byte_of(character) {
            Some(byte) => bytes.push(byte),
            None => bytes.extend(character.encode_utf8(&mut [0; 4]).bytes()),
        }
    }
    bytes
}

fn byte_of(character: char) -> Option<u8> {
    u32::from(character).checked_sub(FIRST)?.try_into().ok()
}
