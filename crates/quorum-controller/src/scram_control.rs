//! Sets and removes SCRAM credentials (`4.4:…/controller/ScramControlManager.java`).

use std::ops::RangeInclusive;

use bytes::Bytes;
use determinism::java::HashTable;
use hmac::{EagerHash, Hmac, KeyInit as _, Mac as _};
use records::feature::Capability;
use records::metadata::{
    RemoveUserScramCredentialRecord, UserScramCredentialRecord, VersionedRecord,
};
use sha2::{Sha256, Sha512};

use crate::api_error::{ApiError, ErrorCode};
use crate::java_map::JavaMap;
use crate::request::{AlterScramCredentials, ControllerResponse, ScramUpsertion};
use crate::result::{ControllerResult, ItemResult, refuse};
use crate::view::View;

const SHA_256: i8 = 1;
const SHA_512: i8 = 2;
const ITERATION_RANGE: RangeInclusive<i32> = 4096..=16_384;

/// Writes the deletions, then the upsertions. If any change for a user is invalid, none of the changes for that user apply.
pub(crate) fn alter_credentials(
    view: View<'_>,
    request: &AlterScramCredentials,
) -> (ControllerResult, ControllerResponse) {
    let mut deletions = JavaMap::new(HashTable::new());
    let mut upsertions = JavaMap::new(HashTable::new());
    let mut errors = JavaMap::new(HashTable::new());
    let duplicate_user = || {
        ApiError::new(
            ErrorCode::DuplicateResource,
            "the request names the user twice",
        )
    };
    for (user, mechanism) in &request.deletions {
        match check_deletion(view, user, *mechanism) {
            _ if errors.contains(user) => {}
            _ if deletions.remove(user) => errors.insert(user, duplicate_user()),
            Err(error) => errors.insert(user, error),
            Ok(()) => deletions.insert(user, *mechanism),
        }
    }
    for upsertion in &request.upsertions {
        let user = &upsertion.user;
        match check_upsertion(view, upsertion) {
            _ if errors.contains(user) => {}
            _ if deletions.remove(user) || upsertions.remove(user) => {
                errors.insert(user, duplicate_user());
            }
            Err(error) => errors.insert(user, error),
            Ok(()) => upsertions.insert(user, upsertion),
        }
    }
    let (mut records, mut results) = (Vec::new(), Vec::new());
    for (user, mechanism) in deletions.into_ordered() {
        let record = RemoveUserScramCredentialRecord {
            name: user.to_owned(),
            mechanism,
            ..Default::default()
        };
        records.push(VersionedRecord::new(0, record));
        results.push((user.to_owned(), Ok(())));
    }
    for (user, upsertion) in upsertions.into_ordered() {
        // Java's HMAC throws an exception for an empty key.
        if upsertion.salted_password.is_empty() {
            let text = "the salted password is empty";
            errors.insert(user, ApiError::new(ErrorCode::UnknownServerError, text));
        } else {
            records.push(credential_record(upsertion));
            results.push((user.to_owned(), Ok(())));
        }
    }
    let errors = errors.into_ordered().into_iter();
    results.extend(errors.map(|(user, error)| (user.to_owned(), Err(error))));
    (
        ControllerResult::atomic(records),
        ControllerResponse::ScramCredentialsAltered(results),
    )
}

fn check_user(view: View<'_>, user: &str, mechanism: i8) -> ItemResult {
    if !view.supports(Capability::Scram) {
        refuse(
            ErrorCode::UnsupportedVersion,
            "the metadata.version is too old for SCRAM",
        )
    } else if user.is_empty() {
        refuse(ErrorCode::UnacceptableCredential, "the user name is empty")
    } else if ![SHA_256, SHA_512].contains(&mechanism) {
        refuse(
            ErrorCode::UnsupportedSaslMechanism,
            "the mechanism must be 1 (SHA-256) or 2 (SHA-512)",
        )
    } else {
        Ok(())
    }
}

fn check_deletion(view: View<'_>, user: &str, mechanism: i8) -> ItemResult {
    check_user(view, user, mechanism)?;
    if view.image().scram().has(mechanism, user) {
        return Ok(());
    }
    refuse(
        ErrorCode::ResourceNotFound,
        "the user has no credential for this mechanism",
    )
}

fn check_upsertion(view: View<'_>, upsertion: &ScramUpsertion) -> ItemResult {
    check_user(view, &upsertion.user, upsertion.mechanism)?;
    if ITERATION_RANGE.contains(&upsertion.iterations) {
        return Ok(());
    }
    let text = format!("the number of iterations must be in {ITERATION_RANGE:?}");
    refuse(ErrorCode::UnacceptableCredential, text)
}

fn credential_record(upsertion: &ScramUpsertion) -> VersionedRecord {
    let (stored_key, server_key) = match upsertion.mechanism {
        SHA_256 => derive_keys::<Sha256>(&upsertion.salted_password),
        _ => derive_keys::<Sha512>(&upsertion.salted_password),
    };
    let record = UserScramCredentialRecord {
        name: upsertion.user.clone(),
        mechanism: upsertion.mechanism,
        salt: upsertion.salt.clone(),
        stored_key,
        server_key,
        iterations: upsertion.iterations,
        ..Default::default()
    };
    VersionedRecord::new(0, record)
}

/// `StoredKey` and `ServerKey` of RFC 5802, section 3.
fn derive_keys<H: EagerHash>(salted_password: &[u8]) -> (Bytes, Bytes) {
    let sign = |text: &[u8]| {
        let mac =
            Hmac::<H>::new_from_slice(salted_password).expect("HMAC takes keys of any length");
        mac.chain_update(text).finalize().into_bytes()
    };
    (
        H::digest(sign(b"Client Key")).to_vec().into(),
        sign(b"Server Key").to_vec().into(),
    )
}
