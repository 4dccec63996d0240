//! Tests how log directories and archives are loaded: file selection, size limits and compressed batches.

use disk::tree::{Budget, ReadPolicy};
use files::archive;
use raft_log::batch::read_batches;

use crate::inputs::case::Case;
use crate::workdir::repo_file;

const SEGMENT: &str = "data/__cluster_metadata-0/00000000000000000000.log";

/// A combined node with the topic `orders`. Its properties file is named `c`.
fn combined_node() -> Case {
    let case = Case::new("moved-metadata-dir");
    case.sh("grep -v metadata.log.dir 1.properties > c");
    case
}

#[test]
fn sparse_files_and_hard_links_are_read_from_archives() {
    let case = Case::new("sparse-tar");
    case.expect("kraftsim inspect sparse.tar", 0, &["no damage"]);
    case.sh(
        "for i in $(seq 60); do truncate -s +20K a; echo $i >> a; done; truncate -s +20K a; ln a b",
    );
    let expected = case.0.read_bytes("a");
    for format in [
        "gnu",
        "oldgnu",
        "pax --sparse-version=0.0",
        "pax --sparse-version=0.1",
        "pax -z",
    ] {
        case.sh(&format!("tar -S --format={format} -cf t ./a ./b ./a"));
        for names in ["a", "b", "ab"] {
            let result = archive::open(&case.path("t"), &mut Budget::default(), &mut |entry| {
                if names.contains(entry.path) {
                    ReadPolicy::File
                } else {
                    ReadPolicy::Ignore
                }
            });
            let files = result.unwrap().unwrap().1.into_complete_files().unwrap();
            assert_eq!(files.len(), names.len());
            for file in &files {
                assert!(file.content.as_deref() == Some(&expected), "{format}");
            }
        }
    }
}

#[test]
fn the_documented_collect_commands_preserve_the_verdict() {
    let manual = repo_file("docs/rehearsal.md");
    let line = |start: &str| manual.lines().find(|line| line.starts_with(start)).unwrap();
    let case = combined_node();
    let report = |data: &str| case.report(&format!("-c c --data 1={data}"), 0).0;
    let expected = report("data-1");
    for start in ["kraftsim collect ", "kubectl exec ", "docker exec "] {
        let (_, arguments) = line(start).split_once("kraftsim collect -c ").unwrap();
        let (_config, output) = arguments.split_once(' ').unwrap();
        case.sh(&format!("kraftsim collect -c c {output}"));
        let actual = report("host-1.tar.gz");
        assert_eq!(actual["verdict"], expected["verdict"]);
        assert_eq!(actual["verdict"]["messages"]["state"], "kept");
        case.sh("rm host-1.tar.gz");
    }
}

#[test]
fn topic_data_is_neither_loaded_nor_counted() {
    let case = combined_node();
    case.sh("rm -f data-1/.kafka_cleanshutdown; truncate -s 20G data-1/orders-0/00000000000000000000.log; tar -Sczf t data-1");
    for (index, data) in ["data-1", "t"].into_iter().enumerate() {
        let inspect = format!("kraftsim inspect {data}");
        case.expect(&inspect, 0, &["not inspected: 1", "no damage"]);
        // Without its shutdown marker, the disk looks restored.
        let options = format!("-c c --data 1={data} --keep kept-{index} --accept restored-disks");
        case.rehearse(&options, 0, &[]);
        assert_eq!(
            case.sh(&format!("ls $(find kept-{index} -name orders-0)")),
            "leader-epoch-checkpoint partition.metadata"
        );
    }
}

#[test]
fn a_metadata_log_in_a_folder_named_like_a_partition_is_inspected() {
    let case = combined_node();
    case.sh(
        "mkdir -p logs/node-1; echo garbage > logs/node-1/00000000000000000000.log; tar -cf t logs",
    );
    case.expect("kraftsim inspect logs", 1, &["1 damaged"]);
    case.expect("kraftsim inspect t", 1, &["1 damaged"]);
}

#[test]
fn a_metadata_log_outside_the_configured_directories_is_checked_for_losses() {
    let case = combined_node();
    case.sh("mkdir host; mv data-1 host/old; kraftsim format --kafka 4.4.0 -c c -t id; mv data-1 host; tar -C host -cf t .");
    case.rehearse("-c c --data 1=host", 1, &["orders"]);
    case.rehearse("-c c --data 1=t", 1, &["orders"]);
    case.sh("echo node.id=2 >> host/old/meta.properties");
    case.rehearse("-c c --data 1=host", 0, &[]);
}

#[test]
fn a_nested_or_renamed_metadata_log_is_checked_for_losses() {
    for log_dir in ["data/__cluster_metadata-0", "__cluster_metadata-0.bak"] {
        let case = combined_node();
        case.sh(&format!("cd data-1; rm -r orders-0; mkdir -p $(dirname {log_dir}); mv __cluster_metadata-0 {log_dir}; tar -cf ../t ."));
        case.rehearse("-c c", 1, &["orders"]);
        case.rehearse("-c c --data 1=t", 1, &["orders"]);
    }
}

#[test]
fn five_nodes_with_full_segments_fit_the_size_budget() {
    let mut budget = Budget::default();
    for size in [1 << 30, 400 << 20, 400 << 20, 400 << 20].repeat(5) {
        assert_eq!(budget.charge_file(size), Ok(()));
    }
}

#[test]
fn oversized_input_is_refused_before_loading() {
    let case = Case::new("release-outside-range");
    case.sh("for d in data-?; do mkdir $d/__cluster_metadata-0; for i in 1 2 3; do truncate -s 2G $d/__cluster_metadata-0/$i.log; done; done
        tar -Sczf t data-?");
    let rehearse = "rehearse --on 4.4.0 -c 1.properties -c 2.properties -c 3.properties";
    for command in [
        "inspect .",
        "inspect t",
        rehearse,
        &format!("{rehearse} --data 1=t --data 2=t --data 3=."),
    ] {
        // Limit virtual memory, so that the command fails differently if it loads even one of the files.
        let limited = format!("ulimit -v 2000000; kraftsim {command}");
        let text = case.expect(&limited, 2, &["which is the limit"]);
        assert!(!text.contains("out of memory"), "{text}");
    }
}

fn update_crc(batch: &mut [u8]) {
    let checksum = crc32c::crc32c(&batch[21..]);
    batch[17..21].copy_from_slice(&checksum.to_be_bytes());
}

#[test]
fn gzip_is_read_and_other_codecs_are_bad_input() {
    let case = Case::new("gzip-batch");
    case.rehearse("-c server.properties", 0, &[]);
    case.expect("kraftsim inspect data", 0, &["no damage"]);
    case.write("s.scenario", "controllers 1\nload 1 from data\n");
    let log = case.0.read_bytes(SEGMENT).into();
    let set_codec = |codec: u8| {
        let batches = read_batches("", &log, 0).flat_map(|batch| {
            let mut bytes = batch.unwrap().bytes().to_vec();
            // The low three bits of the attributes are the codec; 1 is gzip.
            if bytes[22] & 7 == 1 {
                bytes[22] += codec - 1;
                update_crc(&mut bytes);
            }
            bytes
        });
        case.write(SEGMENT, batches.collect::<Vec<_>>());
    };
    for (codec, name) in [(2, "snappy"), (3, "lz4"), (4, "zstd")] {
        set_codec(codec);
        case.rehearse("-c server.properties", 2, &[name]);
        case.expect("kraftsim inspect data", 2, &[name]);
        case.expect("kraftsim run s.scenario", 2, &[name]);
    }
    set_codec(7);
    case.expect("kraftsim inspect data", 1, &["codec 7"]);
}

#[test]
fn inspect_groups_no_op_batches_until_a_corrupt_batch_or_a_new_epoch() {
    let case = Case::new("gzip-batch");
    let batches = (0..100).flat_map(|offset: u8| {
        let mut batch = [&[0; 61][..], &[20, 0, 0, 0, 1, 8, 1, 20, 0, 0, 0]].concat();
        // Set the low bytes of the base offset, batch length and leader epoch, the magic byte, and the record count.
        (batch[7], batch[11], batch[15], batch[16], batch[60]) =
            (offset, 60, 1 + offset / 70, 2, 1);
        update_crc(&mut batch);
        batch[17] ^= u8::from(offset == 40);
        batch
    });
    case.write(SEGMENT, batches.collect::<Vec<_>>());
    let parts = [
        "40 batches of no-op records, offsets 0 to 39",
        "checksum wrong",
        "41 to 69, epoch 1",
        "70 to 99, epoch 2",
    ];
    let text = case.expect(&format!("kraftsim inspect {SEGMENT}"), 1, &parts);
    assert_eq!(text.matches("data batch").count(), 1);
}
