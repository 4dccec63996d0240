//! Determines the name and kind of a tar member from its headers.

use std::io::{self, BufRead, BufReader, Read};

use disk::path;
use tar::{Entry, EntryType, Header};

use super::sparse::SparseLayout;

pub(super) enum Kind {
    File {
        size: u64,
        sparse: Option<SparseLayout>,
    },
    Directory,
    /// A hard link to the earlier member with this path.
    HardLink(String),
    /// A metadata-only member, such as a volume label or a global pax header.
    Header,
    /// A directory of an incremental archive, some of whose files are stored only in an earlier archive.
    IncrementalDirectory,
    /// Any other member, with its description.
    Other(String),
}

/// The header at the beginning of `bytes`, if its checksum is valid. V7 headers and volume labels have no magic bytes.
pub(super) fn parse_verified(bytes: &[u8]) -> Option<Header> {
    let mut header = Header::from_byte_slice(bytes.get(..512)?).clone();
    let stored = header.cksum().ok()?;
    header.set_cksum();
    (header.cksum().ok()? == stored).then_some(header)
}

/// Fills in the size of a volume label. GNU tar leaves the size blank, which the tar crate rejects.
pub(super) fn fix_volume_label(block: &mut [u8]) {
    if let Some(mut label) =
        parse_verified(block).filter(|header| header.entry_type().as_byte() == b'V')
    {
        label.set_size(0);
        label.set_cksum();
        block.copy_from_slice(label.as_bytes());
    }
}

pub(super) fn describe<R: Read>(entry: &mut Entry<R>) -> io::Result<(String, Kind)> {
    let other = |description: &str| Kind::Other(format!("{description}, not a regular file"));
    let Ok(mut name) = String::from_utf8(entry.path_bytes().into_owned()) else {
        let name = String::from_utf8_lossy(&entry.path_bytes()).into_owned();
        return Ok((name, Kind::Other("a name that is not UTF-8".to_owned())));
    };
    let target = entry.link_name_bytes().unwrap_or_default();
    let target = String::from_utf8_lossy(&target).into_owned();
    let kind = match entry.header().entry_type() {
        // macOS stores the extended attributes of NAME in an AppleDouble member `._NAME`.
        EntryType::Regular if path::file_name(&name).starts_with("._") => Kind::Header,
        EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse => {
            file_kind(entry, &mut name)?
        }
        EntryType::Directory => {
            let mut records = entry.pax_extensions()?.into_iter().flatten().flatten();
            let listing = records.find(|record| record.key_bytes() == b"GNU.dumpdir");
            directory_kind(listing.map_or(&[][..], |record| record.value_bytes()))?
        }
        // GNU extensions: `D` is a directory with a listing, `V` a volume label.
        kind if kind.as_byte() == b'D' => directory_kind(BufReader::new(entry))?,
        kind if kind.as_byte() == b'V' => Kind::Header,
        EntryType::Link => Kind::HardLink(path::clean(&target)),
        EntryType::Symlink => other(&format!("a symbolic link to {target}")),
        EntryType::Fifo => other("a FIFO"),
        EntryType::Char => other("a character device"),
        EntryType::Block => other("a block device"),
        EntryType::XGlobalHeader => global_header_problem(entry)?.map_or(Kind::Header, Kind::Other),
        kind => other(&format!(
            "a member of the type `{}`",
            kind.as_byte().escape_ascii()
        )),
    };
    Ok((name, kind))
}

/// Classifies a directory by its GNU tar listing, in which `N` marks the entries that an incremental archive omits.
fn directory_kind(listing: impl BufRead) -> io::Result<Kind> {
    let mut previous = 0;
    for byte in listing.bytes() {
        match (previous, byte?) {
            (0, b'N') => return Ok(Kind::IncrementalDirectory),
            (_, byte) => previous = byte,
        }
    }
    Ok(Kind::Directory)
}

/// Classifies a regular-file member by its pax records. For a sparse file, replaces the placeholder in `name` with the real name.
fn file_kind<R: Read>(entry: &mut Entry<R>, name: &mut String) -> io::Result<Kind> {
    const BAD_SPARSE: &str = "a sparse file whose header cannot be read";
    let unsupported = |reason: &str| Ok(Kind::Other(reason.to_owned()));
    let (mut sparse, mut path_record_count, mut may_be_xattr) = (None::<SparseLayout>, 0, false);
    for record in entry.pax_extensions()?.into_iter().flatten() {
        let Some((key, value)) = record
            .ok()
            .and_then(|record| Some((record.key().ok()?, record.value().ok())))
        else {
            // The tar crate cannot read values with line breaks. Skip the record if it may be an ACL or an extended attribute.
            if may_be_xattr {
                continue;
            }
            return unsupported("an extended header that cannot be read");
        };
        if let Some(key) = key.strip_prefix("GNU.sparse.")
            && value
                .and_then(|value| sparse.get_or_insert_default().add(key, value))
                .is_none()
        {
            return unsupported(BAD_SPARSE);
        }
        // tar writes ACLs and extended attributes after the timestamp records.
        may_be_xattr |= key.ends_with("time") || key.starts_with("LIBARCHIVE.");
        path_record_count += u32::from(key == "path");
    }
    if let Some(real_name) = sparse.as_mut().and_then(|sparse| sparse.name.take()) {
        *name = real_name;
    }
    match sparse
        .as_ref()
        .map_or(Some(entry.size()), |sparse| sparse.size)
    {
        _ if path_record_count > 1 => unsupported("an extended header with two paths"),
        Some(0) if name.ends_with('/') => Ok(Kind::Directory),
        Some(_) if name.ends_with('/') => unsupported("a file with the name of a directory"),
        // A name with `GNUSparseFile.` is still the placeholder of a sparse file: the record with the real name was not read.
        Some(size) if !name.contains("GNUSparseFile.") => Ok(Kind::File { size, sparse }),
        _ => unsupported(BAD_SPARSE),
    }
}

/// Why a global pax header is unsupported; `None` if it sets only harmless attributes such as times and owners.
fn global_header_problem<R: Read>(entry: &mut Entry<R>) -> io::Result<Option<String>> {
    const HARMLESS: [&str; 9] = [
        "comment",
        "atime",
        "ctime",
        "mtime",
        "uid",
        "gid",
        "uname",
        "gname",
        "GNU.volume.label",
    ];
    let Some(records) = entry.pax_extensions()? else {
        return Ok(None);
    };
    for record in records {
        let Ok(Ok(key)) = record.as_ref().map(tar::PaxExtension::key) else {
            return Ok(Some("a global header that cannot be read".to_owned()));
        };
        if !HARMLESS.contains(&key) {
            return Ok(Some(format!(
                "a global header that sets {key} of all members"
            )));
        }
    }
    Ok(None)
}
