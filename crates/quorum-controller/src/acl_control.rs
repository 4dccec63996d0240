//! Creates and deletes ACLs (`4.4:…/controller/AclControlManager.java`).

use std::collections::BTreeSet;
use std::net::Ipv6Addr;

use determinism::java::{HashTable, hash_all};
use records::Uuid;
use records::feature::Capability;
use records::metadata::{
    AccessControlEntryRecord, RemoveAccessControlEntryRecord, VersionedRecord,
};
use releases::admin::AdminRules;

use crate::api_error::ErrorCode;
use crate::config::ControllerConfig;
use crate::control_state::acl_content;
use crate::request::{Acl, AclBinding, AclFilter, ControllerResponse};
use crate::result::{
    ControllerResult, ItemResult, OperationResult, api_failure, check_record_limit, refuse,
};
use crate::rng::IdSource;
use crate::view::View;

// Wire codes of the enums in `4.4:clients/…/common/acl` and `common/resource`. `UNKNOWN` and `ANY` are common to all four enums.
// `MATCH`, `LITERAL` and `PREFIXED` are pattern types.
const UNKNOWN: i8 = 0;
const ANY: i8 = 1;
const MATCH: i8 = 2;
const LITERAL: i8 = 3;
const PREFIXED: i8 = 4;
const CLUSTER: i8 = 4;
const HIGHEST_RESOURCE_TYPE: i8 = 7;
const HIGHEST_PERMISSION_TYPE: i8 = 3;

/// Which names a new ACL can give to the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClusterNames {
    /// A server refuses other names before it calls the controller (`handleCreateAcls` in `4.4:core/…/server/AclApis.scala`).
    OnlyKafkaCluster,
    Any,
}

impl ClusterNames {
    fn check(self, acl: &AclBinding) -> ItemResult {
        let has_other_name = acl.resource_type == CLUSTER && acl.resource_name != "kafka-cluster";
        if has_other_name && self == ClusterNames::OnlyKafkaCluster {
            let text = "as a resource, the cluster is always called kafka-cluster";
            return refuse(ErrorCode::InvalidRequest, text);
        }
        Ok(())
    }
}

pub(crate) fn create_acls(
    view: View<'_>,
    cluster_names: ClusterNames,
    ids: &mut IdSource,
    acls: &[AclBinding],
) -> OperationResult {
    let (mut records, mut results, mut new_acls) = (Vec::new(), Vec::new(), BTreeSet::new());
    for acl in acls {
        let outcome = cluster_names
            .check(acl)
            .and_then(|()| check_new_acl(view, acl));
        let mut record = AccessControlEntryRecord {
            resource_type: acl.resource_type,
            resource_name: acl.resource_name.clone(),
            pattern_type: acl.pattern_type,
            principal: acl.principal.clone(),
            host: acl.host.clone(),
            operation: acl.operation,
            permission_type: acl.permission_type,
            ..Default::default()
        };
        let content = acl_content(&record);
        if outcome.is_ok()
            && !view.state.acl_contents.contains(&content)
            && new_acls.insert(content)
        {
            record.id = ids.next_id(view.rules.release);
            while view.image().acls().get(record.id).is_some() {
                record.id = ids.next_id(view.rules.release);
            }
            records.push(VersionedRecord::new(0, record));
            records = check_record_limit(records)?;
        }
        results.push(outcome);
    }
    Ok((
        ControllerResult::atomic(records),
        ControllerResponse::AclsCreated(results),
    ))
}

/// Replaces each enum code (resource type, pattern type, operation, permission) that this Kafka release does not know with `UNKNOWN`.
fn normalize_codes<Text>(view: View<'_>, mut acl: Acl<Text>) -> Acl<Text> {
    for (code, highest) in [
        (&mut acl.resource_type, HIGHEST_RESOURCE_TYPE),
        (&mut acl.pattern_type, PREFIXED),
        (
            &mut acl.operation,
            AdminRules::of(view.rules.release).highest_operation,
        ),
        (&mut acl.permission_type, HIGHEST_PERMISSION_TYPE),
    ] {
        if !(0..=highest).contains(code) {
            *code = UNKNOWN;
        }
    }
    acl
}

fn enum_codes<Text>(acl: &Acl<Text>) -> [i8; 4] {
    [
        acl.resource_type,
        acl.pattern_type,
        acl.operation,
        acl.permission_type,
    ]
}

fn check_new_acl(view: View<'_>, acl: &AclBinding) -> ItemResult {
    let invalid = |text: &str| refuse(ErrorCode::InvalidRequest, text);
    let rules = AdminRules::of(view.rules.release);
    let acl = normalize_codes(view, acl.clone());
    if enum_codes(&acl).iter().any(|code| *code <= ANY) || acl.pattern_type == MATCH {
        return invalid(
            "an ACL needs a specific resource type, pattern type, operation and permission type",
        );
    }
    if acl.resource_name.is_empty() {
        return invalid("the resource name is empty");
    }
    if view.rules.safeguards.principal_is_checked.is_present() && !acl.principal.contains(':') {
        return invalid("the principal must have the form TYPE:NAME");
    }
    if !rules.checks_host {
        return Ok(());
    }
    match acl.host.split_once('/') {
        None if acl.host.is_empty() => invalid("the host is empty; `*` means all hosts"),
        Some(_) if !view.supports(Capability::CidrAcl) => refuse(
            ErrorCode::UnsupportedVersion,
            "the metadata.version is too old for a CIDR block as host",
        ),
        Some((address, prefix)) if !is_cidr_block(address, prefix) => {
            invalid("the host has a slash, but is not a CIDR block")
        }
        _ => Ok(()),
    }
}

/// Whether `address/prefix` is a CIDR block. IPv4 octets may have leading zeros (`4.4:…/server/authorizer/internals/CidrUtils.java`).
fn is_cidr_block(address: &str, prefix: &str) -> bool {
    if address.contains(':') {
        let address = address.parse::<Ipv6Addr>();
        return address.is_ok_and(|address| address.to_ipv4_mapped().is_none())
            && prefix.parse::<u8>().is_ok_and(|bits| bits <= 128);
    }
    let is_number = |text: &str, max_digits: usize, max: u8| {
        text.len() <= max_digits
            && !text.starts_with('+')
            && text.parse::<u8>().is_ok_and(|number| number <= max)
    };
    address.split('.').count() == 4
        && address.split('.').all(|part| is_number(part, 3, u8::MAX))
        && is_number(prefix, 2, 32)
}

pub(crate) fn delete_acls(view: View<'_>, filters: &[AclFilter]) -> OperationResult {
    let limit = ControllerConfig::MAX_RECORDS_PER_BATCH;
    let enforces_limit = view.rules.safeguards.large_deletion_is_refused.is_present();
    let all_acls = existing_acls(view);
    let (mut ids, mut seen_ids, mut results) = (Vec::new(), BTreeSet::new(), Vec::new());
    for filter in filters {
        let filter = normalize_codes(view, filter.clone());
        if enum_codes(&filter).contains(&UNKNOWN) {
            results.push(refuse(
                ErrorCode::InvalidRequest,
                "the filter has an unknown code",
            ));
            continue;
        }
        let mut deleted_acls = Vec::new();
        for (id, acl) in all_acls.iter().filter(|(_, acl)| matches(&filter, acl)) {
            if enforces_limit && ids.len() >= limit {
                let text = format!(
                    "the filters match more than {limit} ACLs; delete them in several requests"
                );
                return Err(api_failure(ErrorCode::InvalidRequest, text));
            }
            deleted_acls.push(acl.clone());
            if seen_ids.insert(*id) {
                ids.push(*id);
            }
        }
        results.push(Ok(deleted_acls));
    }
    // Kafka collects the records in a hash set, which hashes each record together with its version.
    HashTable::new().sort(&mut ids, |id| hash_all([id.hash_code(), 0]));
    let records = ids.into_iter().map(|id| {
        let record = RemoveAccessControlEntryRecord {
            id,
            ..Default::default()
        };
        VersionedRecord::new(0, record)
    });
    Ok((
        ControllerResult::atomic(records.collect()),
        ControllerResponse::AclsDeleted(results),
    ))
}

/// All ACLs in the iteration order of Kafka's `idToAcl` hash map.
fn existing_acls(view: View<'_>) -> Vec<(Uuid, AclBinding)> {
    let ids = view.state.acl_ids.in_order().into_iter();
    let acls = ids.filter_map(|(id, ())| view.image().acls().get(*id));
    acls.map(|record| {
        let (pattern, entry) = acl_content(record);
        (record.id, normalize_codes(view, Acl::new(pattern, entry)))
    })
    .collect()
}

/// Whether the filter selects the ACL.
/// See `matches` in `4.4:clients/…/common/resource/ResourcePatternFilter.java` and `acl/AccessControlEntryFilter.java`.
fn matches(filter: &AclFilter, acl: &AclBinding) -> bool {
    let code_matches = |expected: i8, actual: i8| expected == ANY || expected == actual;
    let text_matches = |expected: &Option<String>, actual: &str| {
        expected.as_ref().is_none_or(|expected| expected == actual)
    };
    let name = acl.resource_name.as_str();
    let pattern_matches = match (filter.pattern_type, &filter.resource_name) {
        (MATCH, None) => true,
        (MATCH, Some(expected)) if acl.pattern_type == LITERAL => expected == name || name == "*",
        (MATCH, Some(expected)) => acl.pattern_type == PREFIXED && expected.starts_with(name),
        (pattern_type, expected) => {
            code_matches(pattern_type, acl.pattern_type) && text_matches(expected, name)
        }
    };
    pattern_matches
        && code_matches(filter.resource_type, acl.resource_type)
        && text_matches(&filter.principal, &acl.principal)
        && text_matches(&filter.host, &acl.host)
        && code_matches(filter.operation, acl.operation)
        && code_matches(filter.permission_type, acl.permission_type)
}
