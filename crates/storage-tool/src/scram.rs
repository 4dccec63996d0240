//! `--add-scram`: client credentials, made from a password or from a salted password (RFC 5802).

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::alphabet::STANDARD;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use bytes::Bytes;
use hmac::{EagerHash, Hmac, KeyInit as _, Mac as _};
use records::metadata::{UserScramCredentialRecord, VersionedRecord};
use sha2::{Digest, Sha256, Sha512};

/// Java's decoder accepts text with and without padding, and ignores the bits that do not fill a byte.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &STANDARD,
    GeneralPurposeConfig::new()
        .with_decode_allow_trailing_bits(true)
        .with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

const DEFAULT_ITERATIONS: i32 = 4096;
const ITERATION_RANGE: std::ops::RangeInclusive<i32> = 4096..=16_384;

const CLIENT_KEY: &[u8] = b"Client Key";
const SERVER_KEY: &[u8] = b"Server Key";

/// It does not implement `Debug`, so that it cannot be printed.
enum Secret {
    Password(String),
    SaltedPassword(Vec<u8>),
}

/// Why an `--add-scram` argument is refused. A *part* is one `key=value` pair in its brackets. No error contains a secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ScramError {
    #[error("--add-scram: expected MECHANISM=[name=…,…], but {problem}")]
    Syntax { problem: &'static str },
    #[error("--add-scram: unknown mechanism `{found}`: expected SCRAM-SHA-256 or SCRAM-SHA-512")]
    Mechanism { found: String },
    #[error("--add-scram: `{part}` is missing: {reason}")]
    Missing {
        part: &'static str,
        reason: &'static str,
    },
    #[error("--add-scram: `{part}` is not {expected}")]
    Unreadable {
        part: &'static str,
        expected: &'static str,
    },
    /// An unknown part. Its key is not reported, because it may be the tail of a password that contains a comma.
    #[error(
        "--add-scram: an unknown part: expected name, salt, iterations, password or saltedpassword"
    )]
    UnknownPart,
    #[error("--add-scram: {found} iterations for {name}: expected {} to {}", ITERATION_RANGE.start(), ITERATION_RANGE.end())]
    Iterations {
        /// Name of the user.
        name: String,
        found: i32,
    },
}

/// The record for `SCRAM-SHA-256=[name=alice,password=…]`, with the optional parts `salt="…"` (base64) and `iterations=N`.
/// `saltedpassword="…"` (base64) can replace the password. `random_salt` is called if the argument has no salt.
pub(crate) fn credential(
    text: &str,
    random_salt: impl FnOnce() -> Vec<u8>,
) -> Result<VersionedRecord, ScramError> {
    let syntax_error = |problem| ScramError::Syntax { problem };
    let (mechanism, parts) = text
        .trim()
        .split_once('=')
        .ok_or(syntax_error("there is no `=`"))?;
    let (mechanism, derive_keys): (i8, fn(_, &[u8], _) -> _) = match mechanism {
        "SCRAM-SHA-256" => (1, derive_keys::<Sha256>),
        "SCRAM-SHA-512" => (2, derive_keys::<Sha512>),
        found => {
            return Err(ScramError::Mechanism {
                found: found.to_owned(),
            });
        }
    };
    let parts = parts
        .strip_prefix('[')
        .ok_or(syntax_error("no `[` follows the `=`"))?;
    let parts = parts
        .strip_suffix(']')
        .ok_or(syntax_error("it does not end with `]`"))?;
    let mut parts = split_parts(parts)?;
    let name = parts
        .remove("name")
        .ok_or(missing_part("name", "a credential is someone's"))?;
    let salt = parts
        .remove("salt")
        .map(|salt| decode_base64("salt", &salt))
        .transpose()?;
    let iterations = match parts.remove("iterations") {
        Some(text) => text.parse().map_err(|_| ScramError::Unreadable {
            part: "iterations",
            expected: "a whole number",
        })?,
        None => DEFAULT_ITERATIONS,
    };
    let secret = take_secret(&mut parts, salt.is_some())?;
    if !parts.is_empty() {
        return Err(ScramError::UnknownPart);
    }
    if !ITERATION_RANGE.contains(&iterations) {
        return Err(ScramError::Iterations {
            name,
            found: iterations,
        });
    }
    let salt = salt.unwrap_or_else(random_salt);
    let (stored_key, server_key) = derive_keys(secret, &salt, iterations.unsigned_abs());
    let record = UserScramCredentialRecord {
        name,
        mechanism,
        salt: Bytes::from(salt),
        stored_key: Bytes::from(stored_key),
        server_key: Bytes::from(server_key),
        iterations,
        ..UserScramCredentialRecord::default()
    };
    Ok(VersionedRecord::new(0, record))
}

/// Returns the `(StoredKey, ServerKey)` of RFC 5802 for the hash function `H`.
fn derive_keys<H: EagerHash>(secret: Secret, salt: &[u8], rounds: u32) -> (Vec<u8>, Vec<u8>) {
    let salted_password = match secret {
        Secret::SaltedPassword(bytes) => bytes,
        Secret::Password(password) => {
            let mut bytes = vec![0; <H as Digest>::output_size()];
            pbkdf2::pbkdf2_hmac::<H>(password.as_bytes(), salt, rounds, &mut bytes);
            bytes
        }
    };
    let mac = Hmac::<H>::new_from_slice(&salted_password).expect("HMAC accepts any key length");
    let hmac = |text: &[u8]| mac.clone().chain_update(text).finalize().into_bytes();
    let stored_key = H::digest(hmac(CLIENT_KEY));
    (stored_key.to_vec(), hmac(SERVER_KEY).to_vec())
}

/// Splits comma-separated `name=value` parts into a map. If a name appears several times, the last one applies. Quotation marks around a
/// value are removed.
fn split_parts(parts: &str) -> Result<BTreeMap<String, String>, ScramError> {
    let mut values = BTreeMap::new();
    // Java's `split` removes empty parts at the end, but keeps all others.
    for part in parts.trim_end_matches(',').split(',') {
        let (name, value) = part.split_once('=').ok_or(ScramError::Syntax {
            problem: "a part of it has no `=`",
        })?;
        let quoted = value.strip_circumfix('"', '"');
        values.insert(name.to_owned(), quoted.unwrap_or(value).to_owned());
    }
    Ok(values)
}

fn take_secret(parts: &mut BTreeMap<String, String>, has_salt: bool) -> Result<Secret, ScramError> {
    let salted = parts.remove("saltedpassword");
    if let Some(password) = parts.remove("password") {
        if password.is_empty() {
            return Err(missing_part("password", "it is empty"));
        }
        return Ok(Secret::Password(password));
    }
    let reason = "one of password and saltedpassword must be given";
    let salted = salted.ok_or(missing_part("password", reason))?;
    if !has_salt {
        return Err(missing_part("salt", "saltedpassword was made with one"));
    }
    let bytes = decode_base64("saltedpassword", &salted)?;
    if bytes.is_empty() {
        return Err(missing_part("saltedpassword", "it is empty"));
    }
    Ok(Secret::SaltedPassword(bytes))
}

fn missing_part(part: &'static str, reason: &'static str) -> ScramError {
    ScramError::Missing { part, reason }
}

fn decode_base64(part: &'static str, text: &str) -> Result<Vec<u8>, ScramError> {
    BASE64.decode(text).map_err(|_| ScramError::Unreadable {
        part,
        expected: "base64",
    })
}

#[cfg(test)]
mod tests {
    use records::metadata::MetadataRecord;

    use super::*;

    fn record(argument: &str) -> UserScramCredentialRecord {
        match credential(argument, || b"random".to_vec()).unwrap().record {
            MetadataRecord::UserScramCredential(record) => record,
            other => panic!("not a credential: {other:?}"),
        }
    }

    #[test]
    fn keys_match_kafka() {
        let record = record(
            "SCRAM-SHA-256=[name=alice,iterations=8192,salt=\"MWx2NHBkbnc0ZndxN25vdGN4bTB5Y2o=\",password=alice-secret]",
        );
        assert_eq!(
            (record.name.as_str(), record.mechanism, record.iterations),
            ("alice", 1, 8192)
        );
        assert_eq!(record.salt, &b"1lv4pdnw4fwq7notcxm0ycj"[..]);
        assert_eq!(
            BASE64.encode(&record.stored_key),
            "quQywk/e1All1ehW7TZ3eDNopcZHpXuF5cGIAgckZ1E="
        );
        assert_eq!(
            BASE64.encode(&record.server_key),
            "oCxR00R5stmNfqoA7zCsnTnlVKO1Ys0AXt5vJ4PquyQ="
        );
    }

    #[test]
    fn missing_parts_are_generated_or_defaulted() {
        let record = record("SCRAM-SHA-512=[name=bob,password=p]");
        assert_eq!(record.salt, &b"random"[..]);
        assert_eq!(
            (record.mechanism, record.iterations, record.stored_key.len()),
            (2, 4096, 64)
        );
    }

    #[test]
    fn errors_identify_the_invalid_part() {
        let error = |text: &str| credential(text, Vec::new).unwrap_err().to_string();
        for (text, expected) in [
            ("SCRAM-SHA-256", "there is no `=`"),
            ("SCRAM-SHA-1=[name=a,password=b]", "SCRAM-SHA-1"),
            ("SCRAM-SHA-256=name=a", "no `[`"),
            ("SCRAM-SHA-256=[name=a", "does not end"),
            ("SCRAM-SHA-256=[]", "has no `=`"),
            ("SCRAM-SHA-256=[password=b]", "`name` is missing"),
            ("SCRAM-SHA-256=[name=a]", "one of password"),
            ("SCRAM-SHA-256=[name=a,password=]", "empty"),
            (
                "SCRAM-SHA-256=[name=a,saltedpassword=YCE=]",
                "`salt` is missing",
            ),
            (
                "SCRAM-SHA-256=[name=a,password=b,iterations=x]",
                "a whole number",
            ),
            (
                "SCRAM-SHA-256=[name=a,password=b,iterations=4095]",
                "4095 iterations for a",
            ),
            (
                "SCRAM-SHA-256=[name=a,password=b,iterations=16385]",
                "4096 to 16384",
            ),
            (
                "SCRAM-SHA-256=[name=a,password=b,salt=*]",
                "`salt` is not base64",
            ),
            (
                "SCRAM-SHA-256=[name=a,password=b,colour=red]",
                "an unknown part",
            ),
        ] {
            assert!(error(text).contains(expected), "{text}: {}", error(text));
        }
    }
}
