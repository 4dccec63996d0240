//! Generates fuzz inputs by mutating the bytes, headers and blocks of real tar archives.

use std::io::{Read as _, Write as _};
use std::sync::LazyLock;

use flate2::Compression;
use flate2::read::MultiGzDecoder;
use flate2::write::GzEncoder;

use super::Sampler;
use crate::repository::golden;

const BLOCK_SIZE: usize = 512;

/// Uncompressed tar archives of log directories that real Kafka wrote.
static CORPUS: LazyLock<Vec<Vec<u8>>> = LazyLock::new(|| {
    let cases = [
        "c-restart-static-4.4.0",
        "a-standalone-f3.9.2-s3.9.2",
        "a-static-f4.3.1-s4.4.0",
    ];
    let decompress = |case: &&str| {
        let compressed = std::fs::read(golden().join(case).join("input.tar.gz"));
        let compressed = compressed.expect("the golden case is readable");
        let mut tar = Vec::new();
        let read = MultiGzDecoder::new(compressed.as_slice()).read_to_end(&mut tar);
        read.expect("a recorded archive is valid");
        tar
    };
    cases.iter().map(decompress).collect()
});

/// The tar header fields name, size, typeflag, linkname and prefix, as (offset, length, replacement values).
const HEADER_FIELDS: [(usize, usize, &[&[u8]]); 5] = [
    (
        0,
        100,
        &[
            b"../../outside",
            b"/tmp/kraftsim-outside",
            b"..",
            b"data/../../x",
            b"\x1b[2J",
            b"",
            b"meta.properties",
            b"data/__cluster_metadata-0/00000000000000000000.log",
            b"\xff\xfe",
        ],
    ),
    (
        124,
        12,
        &[
            b"77777777777\0",
            b"00000000000\0",
            b"\x80\0\0\0\x7f\xff\xff\xff\xff\xff\xff\xff",
            b"-0000000001\0",
            b"99999999999\0",
        ],
    ),
    (
        156,
        1,
        &[
            b"1", b"2", b"3", b"4", b"5", b"6", b"7", b"L", b"K", b"S", b"x", b"g", b"\0", b"Z",
        ],
    ),
    (
        157,
        100,
        &[b"../../outside", b"/etc/passwd", b"meta.properties"],
    ),
    (345, 155, &[b"..", b"/", b"a/b/c", b"\x1b]0;x\x07"]),
];

/// Generates a mutated archive, possibly compressed.
pub fn archive(sampler: &mut Sampler<'_>) -> Vec<u8> {
    let mut tar = sampler.pick(&CORPUS).clone();
    for _ in 0..sampler.below(6) {
        mutate(sampler, &mut tar);
    }
    match sampler.below(4) {
        0 => tar,
        1 => {
            let mut compressed = gzip(&tar);
            if !compressed.is_empty() {
                let offset = sampler.below(compressed.len());
                compressed[offset] ^= 1 << sampler.below(8);
            }
            compressed
        }
        _ => gzip(&tar),
    }
}

fn mutate(sampler: &mut Sampler<'_>, tar: &mut Vec<u8>) {
    let block_count = tar.len() / BLOCK_SIZE;
    if block_count == 0 {
        return;
    }
    let offset = sampler.below(block_count) * BLOCK_SIZE;
    match sampler.below(8) {
        0 => tar.truncate(offset + sampler.below(BLOCK_SIZE)),
        1 => {
            let block = tar[offset..offset + BLOCK_SIZE].to_vec();
            let to = sampler.below(block_count) * BLOCK_SIZE;
            tar.splice(to..to, block);
        }
        2 => {
            let byte = sampler.below(tar.len());
            tar[byte] = sampler.below(256) as u8;
        }
        3 => {
            let raw = sampler.take_bytes(BLOCK_SIZE);
            tar[offset..offset + raw.len()].copy_from_slice(raw);
        }
        _ => mutate_header(sampler, tar),
    }
}

/// Overwrites one field of a random tar header, and usually recomputes the header checksum.
fn mutate_header(sampler: &mut Sampler<'_>, tar: &mut [u8]) {
    let is_header = |offset: &usize| tar.get(offset + 257..offset + 262) == Some(b"ustar");
    let headers: Vec<usize> = (0..tar.len())
        .step_by(BLOCK_SIZE)
        .filter(is_header)
        .collect();
    if headers.is_empty() {
        return;
    }
    let offset = *sampler.pick(&headers);
    let Some(header) = tar.get_mut(offset..offset + BLOCK_SIZE) else {
        return;
    };
    let (start, length, values) = sampler.pick(&HEADER_FIELDS);
    let value = sampler.pick(values);
    header[*start..start + length].fill(0);
    header[*start..start + value.len()].copy_from_slice(value);
    if !sampler.one_in(8) {
        header[148..156].fill(b' ');
        let sum: u32 = header.iter().map(|byte| u32::from(*byte)).sum();
        header[148..156].copy_from_slice(format!("{sum:06o}\0 ").as_bytes());
    }
}

fn gzip(tar: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    let written = encoder.write_all(tar).and_then(|()| encoder.finish());
    written.expect("writing to a Vec cannot fail")
}
