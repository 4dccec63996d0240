//! Writes a file as a tar member, whose header states the size before the content is read.

use std::io::{self, Read, Seek as _, Write};

use disk::regular::RegularFile;
use storage_tool::ValueSource as _;

use crate::input::given::masking::Masker;
use crate::input::system_draws::SystemEntropy;

pub(super) fn append_member(
    tar: &mut tar::Builder<impl Write>,
    name: &str,
    size: u64,
    content: &mut dyn Read,
) -> io::Result<()> {
    let mut header = tar::Header::new_gnu();
    header.set_size(size);
    header.set_mode(0o600);
    header.set_uid(0);
    header.set_gid(0);
    header.set_mtime(SystemEntropy.now_ms().unsigned_abs() / 1000);
    tar.append_data(&mut header, name, content.take(size))
}

/// The size and the content that the archive gets of a file.
pub(super) fn stored_content<'a>(
    masker: Option<&'a mut Masker>,
    path: &str,
    open: RegularFile,
) -> io::Result<(u64, Box<dyn Read + 'a>)> {
    let (size, mut file) = (open.metadata.len(), open.file);
    let Some(masker) = masker else {
        return Ok((size, Box::new(file)));
    };
    // A compressed batch can change its size, and a segment may not fit into memory. So the file is masked twice.
    let masked_size = io::copy(&mut masker.mask(path, size, &file)?, &mut io::sink())?;
    if file.stream_position()? < size {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    file.rewind()?;
    Ok((masked_size, masker.mask(path, size, file)?))
}

pub(super) fn read_failure(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::UnexpectedEof => "it was truncated while it was read".to_owned(),
        _ => error.to_string(),
    }
}

/// Pads with zeros after a read error, because the member's header already states its size.
pub(super) struct ZeroPaddingReader<R> {
    pub(super) input: R,
    pub(super) failure: Option<String>,
}

impl<R: Read> Read for ZeroPaddingReader<R> {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        if self.failure.is_none() {
            self.failure = self.input.read_exact(buf).err().as_ref().map(read_failure);
        }
        if self.failure.is_some() {
            buf.fill(0);
        }
        Ok(buf.len())
    }
}
