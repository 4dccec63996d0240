use std::io::Write;

use disk::tree::SkippedEntry;
use tar::EntryType::{self, Regular};

use super::*;

fn tar_of(members: &[(&str, &[u8])]) -> Vec<u8> {
    let mut builder = tar::Builder::new(Vec::new());
    for (path, content) in members {
        append(&mut builder, path, Regular, content);
    }
    builder.into_inner().unwrap()
}

/// Writes the name verbatim, bypassing the validation of the tar crate.
fn append(builder: &mut tar::Builder<Vec<u8>>, path: &str, kind: EntryType, content: &[u8]) {
    let mut header = tar::Header::new_gnu();
    header.as_gnu_mut().unwrap().name[..path.len()].copy_from_slice(path.as_bytes());
    header.set_size(content.len() as u64);
    header.set_mode(0o644);
    header.set_entry_type(kind);
    header.set_cksum();
    builder.append(&header, content).unwrap();
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn read_all(bytes: &[u8]) -> TreeContents {
    let compression = detect_compression(bytes).unwrap_or(Compression::Plain);
    let (input, limit) = (
        decompress(compression, bytes),
        unpacked_limit(bytes.len() as u64),
    );
    let select = &mut |_: &Candidate| ReadPolicy::Whole;
    run_pass(input, limit, u64::MAX, &mut Budget::default(), select).tree
}

fn files_and_errors(bytes: &[u8]) -> (Vec<String>, Vec<String>) {
    let (files, errors) = read_all(bytes).into_parts();
    let names = files.into_iter().map(|file| file.path).collect();
    (names, errors.iter().map(SkippedEntry::to_string).collect())
}

fn is_complete(bytes: &[u8]) -> bool {
    files_and_errors(bytes).1.is_empty()
}

#[track_caller]
fn assert_reported(errors: &[String], text: &str) {
    let is_reported = errors.iter().any(|error| error.contains(text));
    assert!(is_reported, "{text}: {errors:?}");
}

#[test]
fn plain_and_compressed_archives_have_the_same_content() {
    let plain = tar_of(&[("./a", b"first"), ("d/b", b"second")]);
    assert_eq!(detect_compression(&plain), Some(Compression::Plain));
    let files = read_all(&plain).into_complete_files().unwrap();
    assert_eq!(files[1].content.as_deref(), Some(&b"second"[..]));
    let compressed = gzip(&plain);
    assert_eq!(detect_compression(&compressed), Some(Compression::Gzip));
    assert_eq!(read_all(&compressed), read_all(&plain));
    let concatenated = [gzip(&plain[..700]), gzip(&plain[700..])].concat();
    assert_eq!(read_all(&concatenated), read_all(&plain));
    assert_eq!(detect_compression(b"quorum-state"), None);
}

#[test]
fn an_archive_truncated_anywhere_is_incomplete() {
    let plain = tar_of(&[("a", b"first"), ("d/b", b"second")]);
    let compressed = gzip(&plain);
    // Zeros at the end of a tar are only padding.
    for length in 0..2048 + 512 {
        assert!(!is_complete(&plain[..length]), "{length}");
    }
    assert!(is_complete(&plain[..2048 + 512]));
    for length in 2..compressed.len() {
        assert!(!is_complete(&compressed[..length]), "{length}");
    }
    let (files, errors) = files_and_errors(&plain[..512 + 512 + 512 + 3]);
    assert_eq!(files, ["a"]);
    assert_reported(&errors, "d/b: the archive ends after 3 of its 6 bytes");
}

#[test]
fn data_after_the_end_marker_is_reported() {
    let archive = tar_of(&[("a", b"first")]);
    let concatenated = [archive.clone(), tar_of(&[("b", b"second")])].concat();
    let (files, errors) = files_and_errors(&concatenated);
    assert_eq!(files, ["a"]);
    assert_eq!(errors, ["data follows the end-of-archive marker"]);
    let padded = [archive, vec![0; 20_000]].concat();
    assert!(is_complete(&padded));
}

#[test]
fn only_zeros_may_follow_the_last_gzip_member() {
    let compressed = gzip(&tar_of(&[("a", b"first")]));
    for (tail, expected) in [(&[0; 9000][..], true), (&[0, 0, 1], false), (&[1], false)] {
        assert_eq!(is_complete(&[&compressed, tail].concat()), expected);
    }
}

#[test]
fn members_that_are_not_regular_files_are_reported() {
    let mut builder = tar::Builder::new(Vec::new());
    let kinds = [
        (EntryType::Link, "hard", "a hard link to"),
        (EntryType::Symlink, "soft", "a symbolic link to"),
        (EntryType::Fifo, "fifo", "a FIFO"),
        (EntryType::Char, "char", "a character device"),
        (EntryType::Block, "block", "a block device"),
        (
            EntryType::new(b'M'),
            "continued",
            "a member of the type `M`",
        ),
    ];
    append(&mut builder, "plain", Regular, b"x");
    for (kind, name, _) in kinds {
        append(&mut builder, name, kind, b"");
    }
    let sparse = b"22 GNU.sparse.major=1\n";
    append(&mut builder, "x", EntryType::XHeader, sparse);
    append(&mut builder, "GNUSparseFile.0/s", Regular, b"1\n");
    let (files, errors) = files_and_errors(&builder.into_inner().unwrap());
    assert_eq!(files, ["plain"]);
    for (_, name, reason) in kinds {
        assert_reported(&errors, &format!("{name}: {reason}"));
    }
    assert_reported(&errors, "a sparse file");
    assert_eq!(errors.len(), kinds.len() + 1);
}

#[test]
fn escaping_and_duplicate_names_are_reported() {
    let (files, errors) = files_and_errors(&tar_of(&[
        ("../up", b"1"),
        ("d/../../up", b"1"),
        ("/etc/absolute", b"1"),
        ("twice", b"1"),
        ("./twice", b"2"),
        ("both", b"1"),
        ("both/inside", b"1"),
        ("fine", b"1"),
    ]));
    assert_eq!(files, ["both", "both/inside", "fine", "twice"]);
    assert_eq!(errors.len(), 5, "{errors:?}");
    for reason in [
        "../up: a path with `..`",
        "d/../../up: a path with `..`",
        "/etc/absolute: an absolute path",
        "twice: it appears in the archive twice",
        "both: it is a file and a directory",
    ] {
        assert!(
            errors.iter().any(|entry| entry.starts_with(reason)),
            "{reason}: {errors:?}"
        );
    }
}

#[test]
fn a_name_in_an_extended_header_is_validated_too() {
    let mut builder = tar::Builder::new(Vec::new());
    append(&mut builder, "x", EntryType::XHeader, b"14 path=../up\n");
    append(&mut builder, "harmless", Regular, b"1");
    append(&mut builder, "x", EntryType::XHeader, b"9 path=a\nb\n");
    append(&mut builder, "other", Regular, b"1");
    let (files, errors) = files_and_errors(&builder.into_inner().unwrap());
    assert_eq!(files, Vec::<String>::new());
    assert!(errors[0].contains("`..`"), "{errors:?}");
    assert_reported(&errors[1..2], "an extended header that cannot be read");
}

#[test]
fn a_decompression_bomb_is_rejected() {
    let mut header = tar::Header::new_gnu();
    header.set_path("0.log").unwrap();
    header.set_size(1 << 33);
    header.set_cksum();
    let zeros = gzip(&vec![0; 1 << 20]).repeat(300);
    let (files, errors) = files_and_errors(&[gzip(header.as_bytes()), zeros].concat());
    assert_eq!(files, Vec::<String>::new());
    assert_reported(&errors, "the limit of one file");
    assert_reported(&errors, "unpacks to more than 268435456");
}

#[test]
fn macos_attribute_members_are_ignored() {
    let mut builder = tar::Builder::new(Vec::new());
    append(&mut builder, "./d/._0.log", Regular, b"\0\x05\x16\x07");
    let attributes = b"27 LIBARCHIVE.xattr.a=AQr/\n22 SCHILY.xattr.a=\x01\n\xff\n";
    append(&mut builder, "x", EntryType::XHeader, attributes);
    append(&mut builder, "./d/0.log", Regular, b"1");
    assert_eq!(
        files_and_errors(&builder.into_inner().unwrap()),
        (vec!["d/0.log".to_owned()], Vec::new())
    );
}

#[test]
fn a_sparse_map_must_fit_its_data() {
    let content = |map: &str| {
        let mut builder = tar::Builder::new(Vec::new());
        let records = [
            ("GNU.sparse.size", &b"5"[..]),
            ("GNU.sparse.map", map.as_bytes()),
        ];
        builder.append_pax_extensions(records).unwrap();
        append(&mut builder, "s", Regular, b"ab");
        let files = read_all(&builder.into_inner().unwrap()).into_complete_files();
        files.ok()?.remove(0).content
    };
    assert_eq!(content("1,1,3,1").unwrap(), "\0a\0b\0");
    for map in [
        "3,1,1,1",
        "4,2",
        "0,1",
        "0,3",
        "0",
        "x",
        "18446744073709551615,2",
    ] {
        assert_eq!(content(map), None, "{map}");
    }
}

#[test]
fn partitions_do_not_count_against_the_unpacked_size() {
    let is_within_limit = |name: &str| {
        let archive = tar_of(&[(name, &vec![0; 100_000])]);
        let input = decompress(Compression::Plain, archive.as_slice());
        let select = &mut |_: &Candidate| ReadPolicy::Ignore;
        let pass = run_pass(input, 10_000, 0, &mut Budget::default(), select);
        pass.tree.into_complete_files().is_ok()
    };
    assert!(
        is_within_limit("d/orders-0/0.log")
            && is_within_limit("d/a.b-1.0f-delete/0.index")
            && is_within_limit("__cluster_metadata-0/0.log")
    );
    assert!(!is_within_limit("d/other/0.log"));
}

#[test]
fn damage_never_causes_a_panic() {
    let compressed = gzip(&tar_of(&[("a", b"first"), ("d/b", b"second")]));
    for at in 0..compressed.len() {
        let mut flipped = compressed.clone();
        flipped[at] ^= 0x10;
        drop(read_all(&flipped));
    }
}
