//! ACLs (KIP-290), SCRAM credentials (KIP-554) and client quotas (KIP-546).

use std::collections::BTreeSet;
use std::net::IpAddr;

use protocol::api_error::ErrorCode;
use protocol::controller::{
    AclBinding, AclFilter, AlterScramCredentials, QuotaChanges, QuotaEntity,
};
use records::feature::Capability;
use releases::admin::AdminRules;

use super::metadata::{Acl, Credential};
use super::response::{Outcome, Response, Stop, acl_fields, only, require};
use super::step::Step;

const ANY: i8 = 1;
const MATCH: i8 = 2;
const CLUSTER: i8 = 4;
const PREFIXED: i8 = 4;
/// Java's `Long.MAX_VALUE` as a double.
const LONG_MAX: f64 = 9_223_372_036_854_775_808.0;
const MAX_RECORDS: usize = 10_000;

fn selects(filter: &AclFilter, (codes, texts): &Acl) -> bool {
    let (mut wanted_codes, mut wanted_texts) = acl_fields(filter);
    if filter.pattern_type == MATCH {
        let applies = |name: String| {
            if codes[1] == PREFIXED {
                name.starts_with(&texts[0])
            } else {
                name == texts[0] || texts[0] == "*"
            }
        };
        if !wanted_texts[0].take().is_none_or(applies) {
            return false;
        }
        wanted_codes[1] = ANY;
    }
    wanted_codes
        .iter()
        .zip(codes)
        .all(|(wanted, code)| *wanted == ANY || wanted == code)
        && wanted_texts
            .iter()
            .zip(texts)
            .all(|(wanted, text)| wanted.as_ref().is_none_or(|wanted| wanted == text))
}

impl Step<'_> {
    pub(super) fn create_acl(&mut self, acl: &AclBinding) -> Outcome {
        // Only the request handler of a real node refuses another name.
        require(
            acl.resource_type != CLUSTER || acl.resource_name == "kafka-cluster",
            Stop::NotModelled,
        )?;
        require(
            !acl.resource_name.is_empty() && acl.principal.contains(':'),
            ErrorCode::InvalidRequest,
        )?;
        if AdminRules::of(self.exchange.config.release).checks_host {
            require(!acl.host.is_empty(), ErrorCode::InvalidRequest)?;
            if let Some((address, bits)) = acl.host.split_once('/') {
                require(
                    self.supports(Capability::CidrAcl),
                    ErrorCode::UnsupportedVersion,
                )?;
                // Java and Rust differ on leading zeros, signs and mapped addresses.
                let is_plain = |number: &str| number == "0" || !number.starts_with(['0', '+']);
                require(
                    acl.host.split(['.', '/']).all(is_plain)
                        && !address.to_lowercase().contains("ffff"),
                    Stop::NotModelled,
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
        self.after.acls.entry(acl_fields(acl)).or_insert(1);
        Ok(Response::Done)
    }

    pub(super) fn delete_acls(&mut self, filter: &AclFilter) -> Outcome {
        let deleted: BTreeSet<Acl> = self
            .before
            .acls
            .keys()
            .filter(|acl| selects(filter, acl))
            .cloned()
            .collect();
        require(deleted.len() < MAX_RECORDS, Stop::NotModelled)?;
        self.after.acls.retain(|acl, _| !deleted.contains(acl));
        Ok(Response::DeletedAcls(deleted))
    }

    pub(super) fn alter_credential(&mut self, request: &AlterScramCredentials) -> Outcome {
        require(
            self.supports(Capability::Scram),
            ErrorCode::UnsupportedVersion,
        )?;
        if request.upsertions.is_empty() {
            let at = only(&request.deletions)?;
            require(!at.0.is_empty(), ErrorCode::UnacceptableCredential)?;
            return require(
                self.after.credentials.remove(at).is_some(),
                ErrorCode::ResourceNotFound,
            )
            .map(|()| Response::Done);
        }
        require(request.deletions.is_empty(), Stop::NotModelled)?;
        let new = only(&request.upsertions)?;
        require(
            !new.user.is_empty() && (4096..=16_384).contains(&new.iterations),
            ErrorCode::UnacceptableCredential,
        )?;
        let length = if new.mechanism == 1 { 32 } else { 64 };
        let credential = Credential {
            iterations: new.iterations,
            salt: new.salt.to_vec(),
            key_lengths: [length; 2],
        };
        self.after
            .credentials
            .insert((new.user.clone(), new.mechanism), credential);
        Ok(Response::Done)
    }

    pub(super) fn alter_quota(
        &mut self,
        (entity, changes): &(QuotaEntity, QuotaChanges),
    ) -> Outcome {
        let (key, value) = only(changes)?;
        let is_address = |name: &String| name == "localhost" || name.parse::<IpAddr>().is_ok();
        let is_valid = entity.values().flatten().all(|name| !name.is_empty())
            && entity
                .get("ip")
                .is_none_or(|name| entity.len() == 1 && name.as_ref().is_none_or(is_address));
        require(is_valid, ErrorCode::InvalidRequest)?;
        let at = (entity.clone(), key.clone());
        let Some(value) = value else {
            self.after.quotas.remove(&at);
            return Ok(Response::Done);
        };
        let is_whole_up_to = |max: f64| value.get().fract() <= 1e-6 && value.get() <= max;
        let fits = match (key.as_str(), entity.contains_key("ip")) {
            ("connection_creation_rate", true) => is_whole_up_to(i32::MAX.into()),
            ("producer_byte_rate" | "consumer_byte_rate", false) => is_whole_up_to(LONG_MAX),
            ("request_percentage" | "controller_mutation_rate", false) => true,
            _ => false,
        };
        require(fits && value.get() > 0.0, ErrorCode::InvalidRequest)?;
        self.after.quotas.insert(at, *value);
        Ok(Response::Done)
    }
}
