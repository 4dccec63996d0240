use std::io::Write as _;

use bytes::Bytes;
use proptest::prelude::*;
use raft_log::batch::{BATCH_OVERHEAD, Batch, BatchBuilder, first_unsupported, read_batches};
use raft_log::legacy::LegacyFile;
use raft_log::{Damage, FileKind};
use records::metadata::{
    ConfigRecord, DelegationTokenRecord, MetadataRecord, RemoveDelegationTokenRecord,
    UserScramCredentialRecord, VersionedRecord,
};

use super::{Masker, Masking};

const SEGMENT: &str = "00000000000000000000.log";
/// Every secret of these tests has this word.
const WORD: &[u8] = b"FAKE";

fn mask_as(masking: Masking, file: &str, content: &[u8]) -> Bytes {
    let masked = Masker::new(masking).unwrap().mask_bytes(file, content);
    let has_word = masked.windows(WORD.len()).any(|part| part == WORD);
    assert!(!has_word, "{masked:?}");
    masked
}

fn mask(file: &str, content: &[u8]) -> Bytes {
    mask_as(Masking::Blank, file, content)
}

fn encoded(record: impl Into<MetadataRecord>) -> Vec<u8> {
    let mut value = Vec::new();
    VersionedRecord::new(0, record).encode(&mut value).unwrap();
    value
}

fn config(name: &str, value: &str) -> Vec<u8> {
    encoded(ConfigRecord {
        name: name.to_owned(),
        value: Some(value.to_owned()),
        ..Default::default()
    })
}

fn batch(offset: i64, values: &[Vec<u8>]) -> Vec<u8> {
    let mut builder = BatchBuilder::data(offset, 1, 1_700_000_000_000);
    for value in values {
        builder.append_value(value);
    }
    builder.finish().bytes().to_vec()
}

/// Corrects the length and the checksum.
fn sealed(mut batch: Vec<u8>) -> Vec<u8> {
    let (length, crc) = (batch.len() as u32 - 12, crc32c::crc32c(&batch[21..]));
    batch[8..12].copy_from_slice(&length.to_be_bytes());
    batch[17..21].copy_from_slice(&crc.to_be_bytes());
    batch
}

fn secret_batch(offset: i64) -> Vec<u8> {
    let credential = UserScramCredentialRecord {
        name: "alice".to_owned(),
        salt: Bytes::from_static(b"salt-FAKE"),
        stored_key: Bytes::from_static(b"stored-FAKE"),
        server_key: Bytes::from_static(b"server-FAKE"),
        ..Default::default()
    };
    let password = config("ssl.key.password", "pw-FAKE-1");
    batch(offset, &[password, encoded(credential)])
}

fn records(masked: &Bytes) -> Vec<MetadataRecord> {
    let records = Batch::parse("", masked).unwrap().data_records().unwrap();
    records.into_iter().map(|record| record.record).collect()
}

fn masked_value(masking: Masking, name: &str, value: &str) -> String {
    let masked = mask_as(masking, SEGMENT, &batch(0, &[config(name, value)]));
    match records(&masked).remove(0) {
        MetadataRecord::Config(config) => config.value.unwrap(),
        other => panic!("{other:?}"),
    }
}

#[test]
fn only_secret_values_of_configs_change() {
    let url = "sasl.oauthbearer.token.endpoint.url";
    for (name, value, expected) in [
        ("min.insync.replicas", "2", "2"),
        ("ssl.key.password", "", ""),
        ("ssl.key.password", "FAKEä", "******"),
        (
            "listener.name.a.plain.sasl.jaas.config",
            "x p=FAKE;",
            "*********",
        ),
        ("key.of.a.plugin", "FAKE", "****"),
        (url, "https://u:FAKE@h/p", "https://******@h/p"),
    ] {
        assert_eq!(masked_value(Masking::Blank, name, value), expected);
    }
}

#[test]
fn a_checksum_tells_two_passwords_apart_and_can_be_removed() {
    let masked = |value| masked_value(Masking::Hashed, "ssl.key.password", value);
    assert_ne!(masked("old-FAKE"), masked("new-FAKE"));
    assert_eq!(masked("old-FAKE").matches('*').count(), 4);
    assert_eq!(masked("FAKE").matches('*').count(), 2);
    let with_checksums = mask_as(Masking::Hashed, SEGMENT, &secret_batch(0));
    let blank = mask(SEGMENT, &secret_batch(0));
    assert_ne!(with_checksums, blank);
    assert_eq!(mask(SEGMENT, &with_checksums), blank);
}

#[test]
fn a_removal_still_names_its_token() {
    let created = |id: &str| {
        encoded(DelegationTokenRecord {
            token_id: id.to_owned(),
            ..Default::default()
        })
    };
    let removed = encoded(RemoveDelegationTokenRecord {
        token_id: "FAKE-token-2".to_owned(),
        ..Default::default()
    });
    let values = [created("FAKE-token-1"), created("FAKE-token-2"), removed];
    let masked = mask(SEGMENT, &batch(0, &values));
    assert_eq!(mask(SEGMENT, &masked), masked);
    let ids = records(&masked).into_iter().map(|record| match record {
        MetadataRecord::DelegationToken(token) => token.token_id,
        MetadataRecord::RemoveDelegationToken(token) => token.token_id,
        other => panic!("{other:?}"),
    });
    let ids: Vec<_> = ids.collect();
    assert!(ids[0] != ids[1] && ids[1] == ids[2], "{ids:?}");
}

#[test]
fn what_no_schema_describes_is_erased_in_a_batch_that_stays_valid() {
    let mut tagged = config("retention.ms", "1");
    tagged.pop();
    tagged.extend(b"\x01\x63\x04FAKE");
    let trailing = [config("ssl.key.password", "FAKE"), WORD.to_vec()].concat();
    let mut keyed = BatchBuilder::data(0, 1, 0);
    keyed.append(Some(WORD), Some(&config("retention.ms", "1")));
    let mut control = BatchBuilder::control(0, 1, 0);
    control.append(Some(b"\0\0\0\x63FAKE"), Some(WORD));
    let mut with_header = batch(0, &[config("retention.ms", "1")]);
    with_header.pop();
    with_header.extend(b"\x02\x08FAKE\x08FAKE");
    with_header[BATCH_OVERHEAD] += 20;
    for original in [
        batch(0, &[tagged]),
        batch(0, &[trailing]),
        batch(0, &[b"\x01\x63\x00FAKE".to_vec(), config("a.b", "FAKE")]),
        batch(0, &[b"aFAKE".to_vec()]),
        keyed.finish().bytes().to_vec(),
        control.finish().bytes().to_vec(),
        sealed(with_header),
        sealed([secret_batch(0), WORD.to_vec()].concat()),
    ] {
        let outcome = |bytes: Bytes| {
            let batch = Batch::parse("", &bytes).unwrap();
            let is_legacy_file = LegacyFile::parse("", &bytes).is_ok();
            (batch.size(), batch.is_valid_data(), is_legacy_file)
        };
        assert_eq!(outcome(mask(SEGMENT, &original)), outcome(original.into()));
    }
}

#[test]
fn a_compressed_batch_keeps_its_records_or_stays_unsupported() {
    let plain = secret_batch(0);
    let (header, body) = plain.split_at(BATCH_OVERHEAD);
    let expected = records(&mask(SEGMENT, &plain));
    for level in [0, 9] {
        let level = flate2::Compression::new(level);
        let mut encoder = flate2::write::GzEncoder::new(header.to_vec(), level);
        encoder.write_all(body).unwrap();
        let mut gzip = encoder.finish().unwrap();
        gzip[22] = 1;
        let masked = mask(SEGMENT, &sealed(gzip.clone()));
        assert_eq!(
            (records(&masked), masked.len()),
            (expected.clone(), gzip.len())
        );
    }
    let mut snappy = plain;
    snappy[22] = 2;
    assert!(first_unsupported(FileKind::Segment, &mask(SEGMENT, &sealed(snappy))).is_some());
}

#[test]
fn the_legacy_file_is_readable_despite_a_wrong_checksum() {
    let mut file = secret_batch(0);
    file[17] ^= 1;
    for name in ["bootstrap.checkpoint", "bootstrap.checkpoint.bak"] {
        let masked = mask(name, &file);
        assert_eq!(LegacyFile::parse("", &masked).unwrap().records().count(), 2);
        assert!(Batch::parse("", &masked).is_err());
    }
}

/// From each byte: the offsets of a valid batch that begins there. And how a reader from the first byte ends.
#[expect(clippy::type_complexity, reason = "it is only compared")]
fn findings(file: &Bytes) -> (Vec<(usize, i64, i64)>, Option<(u64, Damage)>) {
    let batches = (0..file.len()).filter_map(|at| {
        let batch = read_batches("", file, at as u64).next()?.ok()?;
        Some((at, batch.base_offset(), batch.last_offset()))
    });
    let error = read_batches("", file, 0).find_map(Result::err);
    (
        batches.collect(),
        error.map(|error| (error.position, error.damage)),
    )
}

fn assert_same_damage(original: Vec<u8>) {
    let masked = mask(SEGMENT, &original);
    assert_eq!(masked.len(), original.len());
    assert_eq!(findings(&masked), findings(&original.into()));
}

fn three_batches() -> Vec<u8> {
    [0, 2, 4].map(secret_batch).concat()
}

#[test]
fn a_torn_zeroed_or_flipped_file_has_the_same_damage() {
    let file = three_batches();
    for at in file.len() / 3..file.len() {
        assert_same_damage(file[..at].to_vec());
        assert_same_damage([&file[..at], &vec![0; file.len() - at]].concat());
        let mut flipped = file.clone();
        flipped[at] ^= 1 << (at % 8);
        assert_same_damage(flipped);
    }
    assert_same_damage([&file[..], b"password=FAKE\npassword=FAKE\n"].concat());
}

#[test]
fn a_whole_batch_with_a_wrong_length_does_not_become_a_torn_one() {
    let mut file = secret_batch(0);
    file[10] += 1;
    let mut masked = mask(SEGMENT, &file).to_vec();
    masked[10] -= 1;
    assert!(Batch::parse("", &masked.into()).is_ok());
}

#[test]
fn a_file_can_be_larger_than_the_window() {
    let large = batch(0, &[config("retention.ms", &"1".repeat(30_000))]);
    let part = [large, secret_batch(1)].concat();
    let mut masker = Masker::new(Masking::Blank).unwrap();
    let content = masker.mask_bytes(SEGMENT, &part.repeat(1_200));
    assert!(content == mask(SEGMENT, &part).repeat(1_200));
}

#[test]
fn text_files_keep_only_what_kafka_writes() {
    for (name, kept) in [
        (
            "meta.properties",
            "#\n#Tue Dec 29 13:00:00 UTC 2026\ncluster.id : a\\\nb\nnode.id=1\n",
        ),
        ("quorum-state", "{\"leaderId\":-1,\"clusterId\":\"a.b\"}\n"),
        ("leader-epoch-checkpoint", "0\r\n1\r\n1 0\r\n\0\0"),
        (
            "partition.metadata",
            "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ\n",
        ),
        ("replication-offset-checkpoint", "0\n1\nmy.topic-1 0 -1\n"),
    ] {
        let masked = mask(name, format!("{kept}ssl.key.password=FAKE\n").as_bytes());
        assert_eq!(masked, format!("{kept}{}\n", "*".repeat(21)));
    }
    let masked = mask("meta.properties.bak", b" #a=FAKE\nFAKE=\\uXY\n");
    assert_eq!(masked, " #******\n\\u*******\n");
    mask("00000000000000000000.snapshot", &secret_batch(0));
}

proptest! {
    #[test]
    fn any_records_are_masked_without_a_panic(edits in prop::collection::vec((0..500_usize, any::<u8>()), 1..4)) {
        let mut file = secret_batch(0);
        for (at, byte) in edits {
            let at = 21 + at % (file.len() - 21);
            file[at] = byte;
        }
        let original = Batch::parse("", &sealed(file).into()).unwrap();
        let masked = Masker::new(Masking::Blank).unwrap().mask_bytes(SEGMENT, original.bytes());
        let masked = Batch::parse("", &masked).unwrap();
        prop_assert_eq!((masked.size(), masked.is_valid_data()), (original.size(), original.is_valid_data()));
    }
}
