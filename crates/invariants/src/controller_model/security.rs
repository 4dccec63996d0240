//! ACLs (KIP-290), SCRAM credentials (KIP-554) and client quotas (KIP-546).

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use protocol::api_error::ErrorCode;
use protocol::controller::{
    AclBinding, AclFilter, AlterScramCredentials, QuotaChanges, QuotaEntity, ScramUpsertion,
};
use records::feature::Capability;
use releases::admin::AdminRules;

use super::handler::{RequestHandler, group_by};
use super::plain_image::{Credential, set};
use super::response::ModelError::NotModelled;
use super::response::{Outcome, Response, acl_fields, require};
use crate::metadata::Acl;

// Kafka's codes: `ANY` in every ACL filter field, `PatternType.MATCH`, `ResourceType.CLUSTER` and `PatternType.PREFIXED`.
const ANY: i8 = 1;
const MATCH: i8 = 2;
const CLUSTER: i8 = 4;
const PREFIXED: i8 = 4;
/// The highest codes of any release, in the order of [`acl_fields`].
const HIGHEST_CODES: [i8; 4] = [7, PREFIXED, 15, 3];
/// Java's `Long.MAX_VALUE` as a double.
const LONG_MAX: f64 = 9_223_372_036_854_775_808.0;
const MAX_RECORDS_PER_OPERATION: usize = 10_000;

/// Refuses a code that no release knows (`validateNewAcl` and `validateFilter` in `4.4:metadata/…/AclControlManager.java`).
fn check_codes(codes: [i8; 4]) -> Outcome<()> {
    let is_known = |(code, highest): (i8, i8)| (ANY..=highest).contains(&code);
    require(
        codes.into_iter().zip(HIGHEST_CODES).all(is_known),
        ErrorCode::InvalidRequest,
    )
}

fn matches_filter(filter: &AclFilter, (codes, names): &Acl) -> bool {
    let (mut filter_codes, mut filter_names) = acl_fields(filter);
    if filter.pattern_type == MATCH {
        let matches_name = |name: String| {
            if codes[1] == PREFIXED {
                name.starts_with(&names[0])
            } else {
                name == names[0] || names[0] == "*"
            }
        };
        if !filter_names[0].take().is_none_or(matches_name) {
            return false;
        }
        filter_codes[1] = ANY;
    }
    filter_codes
        .iter()
        .zip(codes)
        .all(|(pattern, code)| *pattern == ANY || pattern == code)
        && filter_names
            .iter()
            .zip(names)
            .all(|(pattern, name)| pattern.as_ref().is_none_or(|pattern| pattern == name))
}

impl RequestHandler<'_> {
    pub(super) fn create_acl(&mut self, acl: &AclBinding) -> Outcome {
        check_codes(acl_fields(acl).0)?;
        // A server refuses any other name of the cluster, and a controller without one does not.
        require(
            acl.resource_type != CLUSTER || acl.resource_name == "kafka-cluster",
            NotModelled,
        )?;
        let rules = AdminRules::of(self.exchange.config.release);
        let checks_principal = self.rules().safeguards.principal_is_checked.is_present();
        require(
            !acl.resource_name.is_empty()
                && (acl.principal.contains(':') || !checks_principal)
                && acl.operation <= rules.highest_operation,
            ErrorCode::InvalidRequest,
        )?;
        if rules.checks_host {
            require(!acl.host.is_empty(), ErrorCode::InvalidRequest)?;
            if let Some((address, bits)) = acl.host.split_once('/') {
                require(
                    self.supports(Capability::CidrAcl),
                    ErrorCode::UnsupportedVersion,
                )?;
                // Java and Rust parse leading zeros, signs and IPv4-mapped addresses differently.
                let is_canonical = |number: &str| number == "0" || !number.starts_with(['0', '+']);
                require(
                    acl.host.split(['.', '/']).all(is_canonical)
                        && !address.to_lowercase().contains("ffff"),
                    NotModelled,
                )?;
                let max = address
                    .parse()
                    .map(|address: IpAddr| if address.is_ipv4() { 32 } else { 128 });
                require(
                    max.is_ok_and(|max| bits.parse().is_ok_and(|bits: u8| bits <= max)),
                    ErrorCode::InvalidRequest,
                )?;
            }
        }
        self.after
            .acls
            .entry(Arc::new(acl_fields(acl)))
            .or_insert(1);
        Ok(Response::Done)
    }

    pub(super) fn delete_acls(&mut self, filter: &AclFilter) -> Outcome {
        check_codes(acl_fields(filter).0)?;
        let highest_operation = AdminRules::of(self.exchange.config.release).highest_operation;
        require(filter.operation <= highest_operation, NotModelled)?;
        let deleted: BTreeSet<Acl> = self
            .before
            .acls
            .keys()
            .map(Arc::as_ref)
            .filter(|acl| matches_filter(filter, acl))
            .cloned()
            .collect();
        require(deleted.len() < MAX_RECORDS_PER_OPERATION, NotModelled)?;
        for acl in &deleted {
            self.after.acls.remove(acl);
        }
        Ok(Response::DeletedAcls(deleted))
    }

    pub(super) fn alter_credentials(&mut self, request: &AlterScramCredentials) -> Outcome {
        let deletions = request
            .deletions
            .iter()
            .map(|(user, mechanism)| (user.clone(), *mechanism, None));
        let upsertions = request
            .upsertions
            .iter()
            .map(|new| (new.user.clone(), new.mechanism, Some(new)));
        let changes: Vec<_> = deletions.chain(upsertions).collect();
        self.for_each(
            group_by(&changes, |(user, ..)| user).into_values(),
            |this, changes| {
                // Kafka validates a user's first change before it notices a second one (`4.4:metadata/…/ScramControlManager.java`).
                let (user, mechanism, upsertion) = changes[0];
                let key = (user.clone(), *mechanism);
                let credential = this.new_credential(&key, *upsertion)?;
                require(changes.len() == 1, ErrorCode::DuplicateResource)?;
                set(&mut this.after.credentials, key, credential);
                Ok(Response::Done)
            },
        )
    }

    /// Validates a change of the credential with this user and mechanism. Without an upsertion, it is deleted.
    fn new_credential(
        &self,
        key: &(String, i8),
        upsertion: Option<&ScramUpsertion>,
    ) -> Outcome<Option<Credential>> {
        require(
            self.supports(Capability::Scram),
            ErrorCode::UnsupportedVersion,
        )?;
        require(!key.0.is_empty(), ErrorCode::UnacceptableCredential)?;
        require(matches!(key.1, 1 | 2), ErrorCode::UnsupportedSaslMechanism)?;
        let Some(upsertion) = upsertion else {
            return require(
                self.before.credentials.contains_key(key),
                ErrorCode::ResourceNotFound,
            )
            .map(|()| None);
        };
        require(
            (4096..=16_384).contains(&upsertion.iterations),
            ErrorCode::UnacceptableCredential,
        )?;
        let key_length = if upsertion.mechanism == 1 { 32 } else { 64 }; // SCRAM-SHA-256 or SCRAM-SHA-512
        Ok(Some(Credential {
            iterations: upsertion.iterations,
            salt: upsertion.salt.to_vec(),
            key_lengths: [key_length; 2],
        }))
    }

    pub(super) fn alter_quotas(&mut self, entries: &[(QuotaEntity, QuotaChanges)]) -> Outcome {
        self.for_each(
            group_by(entries, |(entity, _)| entity).into_values(),
            |this, entries| {
                // A repeated entity is refused, but Kafka has applied its first entry by then (`4.4:metadata/…/ClientQuotaControlManager.java`).
                let (entity, changes) = entries[0];
                this.alter_quota(entity, changes)?;
                require(entries.len() == 1, ErrorCode::InvalidRequest).map(|()| Response::Done)
            },
        )
    }

    fn alter_quota(&mut self, entity: &QuotaEntity, changes: &QuotaChanges) -> Outcome<()> {
        let is_address = |name: &String| name == "localhost" || name.parse::<IpAddr>().is_ok();
        // Java also reads shortened and bracketed addresses, and resolves names whatever their case.
        let may_be_address = |name: &String| {
            let is_part =
                |character: char| character.is_ascii_hexdigit() || ".:[]%".contains(character);
            let is_plain = name.split('.').count() == 4
                && !name.split('.').any(|octet| octet.starts_with('0'));
            name.eq_ignore_ascii_case("localhost")
                || !name.is_empty() && !is_plain && name.chars().all(is_part)
        };
        let mut address = entity.get("ip").into_iter().flatten();
        require(
            address.all(|name| is_address(name) || !may_be_address(name)),
            NotModelled,
        )?;
        let is_known = |kind: &String| ["user", "client-id", "ip"].contains(&kind.as_str());
        let is_valid = entity.keys().all(is_known)
            && entity.values().flatten().all(|name| !name.is_empty())
            && entity
                .get("ip")
                .is_none_or(|name| entity.len() == 1 && name.as_ref().is_none_or(is_address))
            && group_by(changes, |(key, _)| key).len() == changes.len()
            && changes.iter().all(|(key, value)| {
                value.is_none_or(|value| is_valid_quota(entity, key, value.get()))
            });
        require(is_valid, ErrorCode::InvalidRequest)?;
        for (key, value) in changes {
            set(
                &mut self.after.quotas,
                Arc::new((entity.clone(), key.clone())),
                *value,
            );
        }
        Ok(())
    }
}

fn is_valid_quota(entity: &QuotaEntity, key: &str, value: f64) -> bool {
    let is_integer_up_to = |max: f64| value.fract() <= 1e-6 && value <= max;
    let is_in_range = match (key, entity.contains_key("ip")) {
        ("connection_creation_rate", true) => is_integer_up_to(i32::MAX.into()),
        ("producer_byte_rate" | "consumer_byte_rate", false) => is_integer_up_to(LONG_MAX),
        ("request_percentage" | "controller_mutation_rate", false) => true,
        _ => false,
    };
    is_in_range && value > 0.0
}
