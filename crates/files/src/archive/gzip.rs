//! Decompresses gzip files with any number of gzip members (concatenated compressed streams, RFC 1952).

use std::io::{self, BufRead, Read};

use flate2::bufread::GzDecoder;

/// A decoder that, unlike flate2's `MultiGzDecoder`, accepts the zero padding that bsdtar writes after the last member.
/// The inner decoder reads the current member, and is `None` at the end of the input.
pub(super) struct Gzip<R>(Option<GzDecoder<R>>);

impl<R: BufRead> Gzip<R> {
    pub(super) fn new(compressed: R) -> Self {
        Gzip(Some(GzDecoder::new(compressed)))
    }
}

impl<R: BufRead> Read for Gzip<R> {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        while let Some(member) = self.0.as_mut().filter(|_| !buf.is_empty()) {
            let read = member.read(buf)?;
            if read > 0 {
                return Ok(read);
            }
            if let [1..=u8::MAX, ..] = member.get_mut().fill_buf()? {
                self.0 = self.0.take().map(GzDecoder::into_inner).map(GzDecoder::new);
                continue;
            }
            for byte in member.get_mut().bytes() {
                if byte? != 0 {
                    return Err(io::ErrorKind::InvalidData.into());
                }
            }
            self.0 = None;
        }
        Ok(0)
    }
}
