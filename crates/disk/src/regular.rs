//! The only module that opens files of the real file system for reading.
//!
//! It opens only regular files, and links to them. Opening a FIFO would wait for its writer, and a device may never
//! reach EOF; a link can lead to both. The type is checked before the file is opened, and again after that, because the
//! file could have been replaced in between. `O_NONBLOCK` keeps `open` from blocking in that case.
#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "this is the real file system"
)]

use std::fs::{self, File, FileType, Metadata, OpenOptions};
use std::io::{self, Read};
#[cfg(unix)]
use std::os::unix::fs::{FileTypeExt as _, OpenOptionsExt as _};
use std::path::Path;

use bytes::Bytes;

use crate::Special;

/// Maximum size of a file that is read: 2 GiB, which no Kafka log segment exceeds.
pub const MAX_FILE_BYTES: u64 = 2 << 30;

/// A regular file that is open for reading.
#[derive(Debug)]
pub struct RegularFile {
    /// The file, positioned at its beginning.
    pub file: File,
    pub metadata: Metadata,
}

/// Opens a regular file for reading.
pub fn open(path: &Path) -> io::Result<RegularFile> {
    ensure_regular(&fs::metadata(path)?)?;
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    options.custom_flags(libc::O_NONBLOCK | libc::O_NOCTTY);
    let file = options.read(true).open(path)?;
    let metadata = file.metadata()?;
    ensure_regular(&metadata)?;
    Ok(RegularFile { file, metadata })
}

/// The content of a regular file of at most `max_bytes`. Bytes that are appended during the read are left out.
pub fn read(path: &Path, max_bytes: u64) -> io::Result<Bytes> {
    let RegularFile { file, metadata } = open(path)?;
    let size = metadata.len();
    if size > max_bytes {
        return Err(too_large(size, max_bytes));
    }
    let mut bytes = Vec::new();
    // Files such as those in `/proc` report size 0 although they have content.
    if size == 0 && (&file).read(&mut [0])? > 0 && file.metadata()?.len() == 0 {
        let message = "its size is 0, but it has content; copy it to a regular file first";
        return Err(io::Error::other(message));
    }
    bytes.try_reserve_exact(size as usize)?;
    file.take(size).read_to_end(&mut bytes)?;
    Ok(bytes.into())
}

/// The error for a file that exceeds the maximum size.
pub fn too_large(size: u64, max_bytes: u64) -> io::Error {
    io::Error::new(
        io::ErrorKind::FileTooLarge,
        format!("it has {size} bytes, and at most {max_bytes} are read"),
    )
}

fn ensure_regular(metadata: &Metadata) -> io::Result<()> {
    let file_type = metadata.file_type();
    if file_type.is_file() {
        return Ok(());
    }
    if file_type.is_dir() {
        let message = "a directory, not a regular file";
        return Err(io::Error::new(io::ErrorKind::IsADirectory, message));
    }
    Err(io::Error::other(special_kind(file_type).to_string()))
}

/// The type of an entry that is neither a directory nor a regular file.
#[cfg(unix)]
pub(crate) fn special_kind(file_type: FileType) -> Special {
    if file_type.is_fifo() {
        Special::Fifo
    } else if file_type.is_socket() {
        Special::Socket
    } else if file_type.is_char_device() {
        Special::CharacterDevice
    } else if file_type.is_block_device() {
        Special::BlockDevice
    } else {
        Special::Unknown
    }
}

#[cfg(not(unix))]
pub(crate) fn special_kind(_file_type: FileType) -> Special {
    Special::Unknown
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::symlink;
    use std::os::unix::net::UnixListener;
    use std::process::Command;

    use super::*;

    fn read_error(path: &Path) -> String {
        read(path, 10).expect_err("nothing to read").to_string()
    }

    #[test]
    fn only_regular_files_are_opened() {
        let temp = tempfile::tempdir().unwrap();
        let path_of = |name: &str| temp.path().join(name);
        fs::write(path_of("plain"), b"0123456789").unwrap();
        symlink(path_of("plain"), path_of("link")).unwrap();
        assert_eq!(read(&path_of("link"), 10).unwrap(), "0123456789");
        assert!(read(&path_of("plain"), 9).is_err());

        let status = Command::new("mkfifo").arg(path_of("fifo")).status();
        assert!(status.unwrap().success());
        let _socket = UnixListener::bind(path_of("socket")).unwrap();
        symlink("/dev/zero", path_of("zero")).unwrap();
        symlink("nowhere", path_of("broken")).unwrap();
        assert_eq!(read_error(&path_of("fifo")), "a FIFO, not a regular file");
        assert_eq!(
            read_error(&path_of("socket")),
            "a socket, not a regular file"
        );
        assert_eq!(
            read_error(&path_of("zero")),
            "a character device, not a regular file"
        );
        assert_eq!(read_error(temp.path()), "a directory, not a regular file");
        assert_eq!(
            read(&path_of("broken"), 10).unwrap_err().kind(),
            io::ErrorKind::NotFound
        );
    }
}
