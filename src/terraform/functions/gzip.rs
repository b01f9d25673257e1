//! Compresses bytes to exactly those that OpenTofu's `base64gzip` gives.
//!
//! Any valid stream would unpack to the same text, but another byte in `user_data` can replace a
//! server. So every choice that RFC 1951 leaves open is made as Go's `compress/flate` makes it at
//! its default level. `matches` finds the repetitions, `block` writes them, and `huffman` builds
//! its codes.

mod block;
mod huffman;
mod matches;

use block::Writer;

/// A header without a name or a time, from an unknown operating system.
const HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];

pub(super) fn compress(input: &[u8]) -> Vec<u8> {
    compress_into(Writer::default(), input)
}

/// Gives a stream that unpacks to the same text, and has an empty block more.
pub(super) fn compress_otherwise(input: &[u8]) -> Vec<u8> {
    let mut writer = Writer::default();
    writer.stored(&[], false);
    compress_into(writer, input)
}

fn compress_into(mut writer: Writer, input: &[u8]) -> Vec<u8> {
    matches::for_each_block(input, |tokens, raw| writer.block(tokens, raw));

    // OpenTofu flushes the stream before it closes it, and each of the two adds an empty block.
    writer.stored(&[], false);
    writer.stored(&[], true);

    let mut checksum = flate2::Crc::new();
    checksum.update(input);
    [
        &HEADER[..],
        &writer.bytes,
        &checksum.sum().to_le_bytes(),
        &checksum.amount().to_le_bytes(),
    ]
    .concat()
}
