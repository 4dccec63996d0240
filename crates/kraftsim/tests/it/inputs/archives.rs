//! Tests reading the archive formats that GNU tar and bsdtar write.

use crate::inputs::case::Case;
use crate::workdir::repo_root;

/// Reads the data of node 1 from the archive file `host`.
const OPTIONS: &str = "-c 1.properties --data 1=host";

fn case() -> Case {
    Case::new("strimzi-secret-provider")
}

#[test]
fn every_tar_format_gives_the_same_result_as_the_directory() {
    let case = case();
    let expected = case.report("-c 1.properties", 0).0;
    for command in [
        "tar --label=x -cf host data-1",
        "tar --label=x --format=pax -czf host data-1",
        "tar --format=v7 -cf host data-1",
        "tar --listed-incremental=gnu.snar -cf host data-1",
        "tar --listed-incremental=pax.snar --format=pax -cf host data-1",
        // bsdtar pads its standard output with zeros.
        "{ tar -czf - data-1; head -c 9000 /dev/zero; } > host",
    ] {
        case.sh(command);
        let report = case.report(OPTIONS, 0).0;
        assert_eq!(report["phases"], expected["phases"], "{command}");
    }
}

#[test]
fn a_partial_incremental_archive_is_refused() {
    let case = case();
    for format in ["gnu", "pax"] {
        let pack =
            format!("tar --listed-incremental={format}.snar --format={format} -cf host data-1");
        // The second archive omits a file only if it is older than the first archive, hence the `sleep`.
        let script = format!("sleep 0.1; {pack}; touch data-1/meta.properties; {pack}");
        case.sh(&script);
        case.rehearse(OPTIONS, 2, &["incremental archive"]);
    }
}

#[test]
fn an_unsupported_compression_format_is_reported() {
    let case = case();
    case.write("host", b"\x28\xb5\x2f\xfd\x04\x58");
    case.rehearse(OPTIONS, 2, &["unpack", "gzip or xz"]);
}

#[test]
fn exceeding_the_xz_memory_limit_is_reported() {
    let case = case();
    let mut archive =
        std::fs::read(repo_root().join("tests/inputs/stored-files/scenarios-0.tar.xz")).unwrap();
    // The first block header follows the 12 bytes of the stream header. The LZMA2 filter has one property, the size of
    // the dictionary, for which 31 means 192 MiB.
    let length = 4 * usize::from(archive[12]);
    let (header, checksum) = archive[12..].split_at_mut(length);
    let filter = header.windows(2).position(|pair| pair == [0x21, 1]);
    header[filter.unwrap() + 2] = 31;
    let mut crc = flate2::Crc::new();
    crc.update(header);
    checksum[..4].copy_from_slice(&crc.sum().to_le_bytes());
    case.write("host", archive);
    case.rehearse(OPTIONS, 2, &["128 MiB", "limit"]);
}
