//! Masks the secret fields of the records in a batch, and erases what no schema describes.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;

use raft_log::batch::{BATCH_OVERHEAD, Batch, RecordRules};
use records::control::ControlRecord;
use records::metadata::{ConfigRecord, MetadataRecord, RecordKind, VersionedRecord};
use records::visit::{Secrecy, Visitor};
use records::wire::{FieldTrace, Path, Reader};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::erase::{MASK, erase};
use crate::input::given::redaction::checksum_digits;

/// The version and the type of a control record.
const CONTROL_KEY_BYTES: usize = 4;
const VARINT: Path<'static> = Path::Root("varint");

/// What is left of the secrets in a node's files. Each level can be derived from those before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Masking {
    /// The files are unchanged.
    #[default]
    None,
    /// A secret keeps its length and a checksum of up to 16 bits, which shows that it has changed or was lost.
    Hashed,
    /// A secret keeps only its length.
    Blank,
}

/// Masks the files of one or more nodes.
pub(crate) struct Masker {
    has_checksums: bool,
    /// Whether the values of secret fields and the credentials in URLs are masked already. A second checksum would differ.
    has_masked_fields: bool,
    /// The checksum for each config and value, which is slow to compute on purpose.
    password_checksums: BTreeMap<(String, Vec<u8>), String>,
}

impl Masker {
    /// `None` if nothing is to be masked.
    pub(crate) fn new(masking: Masking) -> Option<Self> {
        (masking != Masking::None).then(|| Masker {
            has_checksums: masking == Masking::Hashed,
            has_masked_fields: false,
            password_checksums: BTreeMap::new(),
        })
    }

    /// Masks only the secrets in public values: joined lines, and the ids of tokens.
    pub(crate) fn of_public_values(masking: Masking) -> Option<Self> {
        Masker::new(masking).map(|masker| Masker {
            has_masked_fields: true,
            ..masker
        })
    }

    /// Whether a checksum of a config's value was written.
    pub(crate) fn has_password_checksums(&self) -> bool {
        !self.password_checksums.is_empty()
    }

    /// The bytes of an uncompressed batch with its records masked, and its header unchanged.
    pub(super) fn mask_records(&mut self, batch: &Batch) -> Vec<u8> {
        let (mut masked, mut end) = (batch.bytes().to_vec(), BATCH_OVERHEAD);
        for record in batch.records_with(RecordRules::Plain).map_while(Result::ok) {
            let key = record.key.as_deref().unwrap_or_default();
            if !key.is_empty() {
                let known = usize::from(batch.is_control()) * CONTROL_KEY_BYTES;
                let key_start = record.frame_fields(batch)[4].bytes.end;
                erase(&mut masked[key_start..][known.min(key.len())..key.len()]);
            }
            end = record.value_position + record.value.as_deref().map_or(0, <[u8]>::len);
            let value = &mut masked[record.value_position..end];
            if batch.is_control() {
                mask_control_record(key, value);
            } else {
                self.mask_data_record(value);
            }
            end += erase_headers(&mut masked[end..]);
        }
        erase(&mut masked[end..]);
        masked
    }

    fn mask_data_record(&mut self, value: &mut [u8]) {
        let trace = Trace::default();
        let decoded = VersionedRecord::decode_traced(value, &trace);
        let fields = trace.0.into_inner();
        let record = match decoded {
            Ok(decoded) => decoded.record,
            Err(error) => return erase_unreadable_record(value, error.position()),
        };
        erase_unknown_tagged_fields(value, &fields);
        let token_id = releases::secrets::token_id_field(&record);
        for (role, bytes) in fields {
            match (role, &record) {
                (Role::Secret, MetadataRecord::Config(config)) => {
                    self.mask_config(config, without_length(&mut value[bytes]));
                }
                (Role::Secret, _) if !self.has_masked_fields => {
                    self.mask_key(without_length(&mut value[bytes]));
                }
                (Role::Public(name), _) if name.is_some() && name == token_id => {
                    mask_token_id(without_length(&mut value[bytes]));
                }
                _ => {}
            }
        }
    }

    fn mask_config(&mut self, config: &ConfigRecord, value: &mut [u8]) {
        let text = config.value.as_deref().unwrap_or_default();
        if value.is_empty() || !releases::secrets::is_secret(&config.name, text) {
            return;
        }
        let is_whole = releases::may_be_secret(&config.name) || text.len() != value.len();
        let masked = if is_whole {
            vec![MASK; value.len()]
        } else {
            releases::secrets::mask_urls(text).into_bytes()
        };
        if !self.has_masked_fields && (is_whole || masked != value) {
            self.replace(&config.name, value, &masked);
        }
        let start = releases::secrets::secret_start(text);
        if let Some(start) = start.filter(|start| !is_whole && *start < value.len()) {
            let rest = &mut value[start..];
            self.replace(&config.name, rest, &vec![MASK; rest.len()]);
        }
    }

    /// Overwrites a value of the config `name`, and adds its checksum.
    fn replace(&mut self, name: &str, value: &mut [u8], masked: &[u8]) {
        let checksum = self.has_checksums.then(|| {
            let entry = self
                .password_checksums
                .entry((name.to_owned(), value.to_vec()));
            entry.or_insert_with(|| checksum_digits(name, value))
        });
        value.copy_from_slice(masked);
        add_checksum(value, checksum.map_or("", |digits| digits));
    }

    /// Masks a SCRAM salt or key. A plain hash is enough: without the salt, it confirms no guess of the password.
    fn mask_key(&self, key: &mut [u8]) {
        let checksum = hex_hash(key);
        key.fill(MASK);
        if self.has_checksums {
            add_checksum(key, &checksum[..4]);
        }
    }
}

/// Writes `digits` over the last asterisks. A short secret gets fewer of them, or they would reveal it.
fn add_checksum(masked: &mut [u8], digits: &str) {
    let asterisks = masked.iter_mut().filter(|byte| **byte == MASK);
    let asterisks: Vec<_> = asterisks.collect();
    let count = asterisks.len() / 2;
    for (byte, digit) in asterisks.into_iter().rev().take(count).zip(digits.bytes()) {
        *byte = digit;
    }
}

fn hex_hash(bytes: &[u8]) -> String {
    let hash = Sha256::digest(bytes);
    let start = hash.first_chunk().expect("a hash has 32 bytes");
    format!("{:032x}", u128::from_be_bytes(*start))
}

/// The id of a delegation token is its login name, and the input of its HMAC. Records refer to a token by it, so the ids must stay
/// distinct. They are random, so a hash does not reveal them. Only a masked id begins with an asterisk.
fn mask_token_id(id: &mut [u8]) {
    if id.first() != Some(&MASK) {
        let hash = hex_hash(id);
        id.fill(MASK);
        for (byte, digit) in id.iter_mut().skip(1).zip(hash.bytes()) {
            *byte = digit;
        }
    }
}

/// The content of a string or of a byte array.
fn without_length(field: &mut [u8]) -> &mut [u8] {
    let length_size = 1 + field.iter().take_while(|byte| **byte >= 0x80).count();
    &mut field[length_size..]
}

/// Keeps the type and the version, and the fields before the error if no record of this type has secrets.
fn erase_unreadable_record(value: &mut [u8], error_at: usize) {
    use RecordKind::{
        AccessControlEntry, Config, DelegationToken, RemoveDelegationToken, UserScramCredential,
    };
    let mut reader = Reader::new(value);
    let [_, api_key, _] = [(); 3].map(|()| reader.uvarint(&VARINT).ok());
    let kept = match api_key.and_then(RecordKind::from_api_key) {
        // The frame version is wrong.
        _ if error_at == 0 => 1,
        None
        | Some(
            AccessControlEntry
            | Config
            | UserScramCredential
            | DelegationToken
            | RemoveDelegationToken,
        ) => reader.position(),
        Some(_) => reader.position().max(error_at),
    };
    let kept = kept.min(value.len());
    erase(&mut value[kept..]);
    if VersionedRecord::decode(value).is_ok() {
        value[kept..].fill(0xff); // No record ends with this byte.
    }
}

fn mask_control_record(key: &[u8], value: &mut [u8]) {
    let trace = Trace::default();
    match ControlRecord::decode_traced(key, value, &trace) {
        Ok(ControlRecord::Unknown { .. }) => erase(value),
        Ok(_) => erase_unknown_tagged_fields(value, &trace.0.into_inner()),
        Err(error) => erase(value.get_mut(error.position()..).unwrap_or_default()),
    }
}

/// Reads a varint at `at`, and moves `at` past it. A decoder has accepted these bytes.
fn next_varint(bytes: &[u8], at: &mut usize) -> usize {
    let mut reader = Reader::new(&bytes[*at..]);
    let value = reader.uvarint(&VARINT).unwrap_or_default();
    *at += reader.position();
    value as usize
}

fn erase_unknown_tagged_fields(value: &mut [u8], fields: &[(Role, Range<usize>)]) {
    for (_, count) in fields.iter().filter(|(role, _)| *role == Role::TagCount) {
        let mut at = count.start;
        for _ in 0..next_varint(value, &mut at) {
            let [_tag, size] = [(); 2].map(|()| next_varint(value, &mut at));
            if fields.iter().all(|(_, known)| known.start != at) {
                erase(&mut value[at..at + size]);
            }
            at += size;
        }
    }
}

/// Erases the keys and values of the headers with which a record ends, and returns their size. Their numbers are in zigzag encoding.
fn erase_headers(rest: &mut [u8]) -> usize {
    let mut at = 0;
    let count = next_varint(rest, &mut at) / 2;
    for _ in 0..2 * count {
        let length = next_varint(rest, &mut at);
        let size = if length.is_multiple_of(2) {
            length / 2
        } else {
            0
        };
        erase(&mut rest[at..at + size]);
        at += size;
    }
    at
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    /// It has a name if it is a field of a struct.
    Public(Option<&'static str>),
    Secret,
    /// The number of a struct's tagged fields, which follow it.
    TagCount,
}

/// The fields of a record, with their positions.
#[derive(Debug, Default)]
struct Trace(RefCell<Vec<(Role, Range<usize>)>>);

impl FieldTrace for Trace {
    fn field(
        &self,
        path: &Path<'_>,
        bytes: Range<usize>,
        secrecy: Secrecy,
        _: &dyn Fn(&mut dyn Visitor),
    ) {
        let role = match path {
            _ if secrecy == Secrecy::Secret => Role::Secret,
            Path::Field(_, "tagged fields") => Role::TagCount,
            Path::Field(_, name) => Role::Public(Some(name)),
            _ => Role::Public(None),
        };
        self.0.borrow_mut().push((role, bytes));
    }
}
