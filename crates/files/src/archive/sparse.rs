//! Sparse files in GNU tar's pax formats 0.0, 0.1 and 1.0 (the default on macOS). The tar crate reads only the older GNU format.

use std::io::{self, Read};

use disk::tree::MAX_ENTRIES;

const BLOCK_BYTES: usize = 512;

/// The content of the `GNU.sparse.` records of an extended header.
#[derive(Default)]
pub(super) struct SparseLayout {
    pub(super) name: Option<String>,
    /// The file size including holes.
    pub(super) size: Option<u64>,
    /// Offset and length of each stored region, alternating.
    map: Vec<u64>,
    map_precedes_data: bool,
}

impl SparseLayout {
    /// Adds a record, whose `key` lacks the `GNU.sparse.` prefix. Returns `None` if the record is unknown or malformed.
    pub(super) fn add(&mut self, key: &str, value: &str) -> Option<()> {
        match (key, value) {
            ("name", _) => self.name = Some(value.to_owned()),
            ("size" | "realsize", _) => self.size = Some(value.parse().ok()?),
            ("major", "1") => self.map_precedes_data = true,
            ("major", "0") | ("minor" | "numblocks", _) => {}
            ("map" | "offset" | "numbytes", _) => {
                for number in value.split(',') {
                    self.map.push(number.parse().ok()?);
                }
            }
            _ => return None,
        }
        Some(())
    }

    /// Reads the stored regions into `content`, and fills the holes with zeros.
    pub(super) fn expand(
        self,
        reader: &mut impl Read,
        size: u64,
        content: &mut Vec<u8>,
    ) -> io::Result<()> {
        let map = if self.map_precedes_data {
            read_leading_map(reader)?
        } else {
            self.map
        };
        let (regions, []) = map.as_chunks() else {
            return Err(io::ErrorKind::InvalidData.into());
        };
        for &[offset, length] in regions {
            if offset < content.len() as u64 || offset.saturating_add(length) > size {
                return Err(io::ErrorKind::InvalidData.into());
            }
            content.resize(offset as usize, 0);
            if (reader.take(length).read_to_end(content)? as u64) < length {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
        if reader.read(&mut [0])? > 0 {
            return Err(io::ErrorKind::InvalidData.into());
        }
        content.resize(size as usize, 0);
        Ok(())
    }
}

/// Reads the number of regions and the map: one decimal number per line, padded to whole blocks.
fn read_leading_map(reader: &mut impl Read) -> io::Result<Vec<u64>> {
    let (mut numbers, mut number) = (Vec::new(), 0_u64);
    loop {
        let mut block = [0; BLOCK_BYTES];
        reader.read_exact(&mut block)?;
        for byte in block {
            match byte {
                b'0'..=b'9' => {
                    number = number
                        .saturating_mul(10)
                        .saturating_add(u64::from(byte - b'0'));
                }
                b'\n' if numbers.len() < MAX_ENTRIES => numbers.push(std::mem::take(&mut number)),
                _ => return Err(io::ErrorKind::InvalidData.into()),
            }
            if numbers
                .first()
                .is_some_and(|count| numbers.len() as u64 > count.saturating_mul(2))
            {
                return Ok(numbers.split_off(1));
            }
        }
    }
}
