//! Sets and removes client quotas (`4.4:…/controller/ClientQuotaControlManager.java`).

use std::collections::BTreeMap;
use std::net::Ipv6Addr;

use config::parse_java_ipv4;
use determinism::java::HashTable;
use records::metadata::{ClientQuotaRecord, EntityData, VersionedRecord};

use crate::api_error::ErrorCode;
use crate::java_map::in_map_order;
use crate::request::{AlterClientQuotas, ControllerResponse, Outcomes, QuotaChanges, QuotaEntity};
use crate::result::{ControllerResult, ItemResult, OperationResult, check_record_limit, refuse};
use crate::view::View;

/// A quota name, with `Some(maximum)` if values must be whole numbers, or else `None` (`4.4:server-common/…/config/QuotaConfig.java`).
type QuotaKey = (&'static str, Option<f64>);

const LONG_MAX: f64 = 9_223_372_036_854_775_808.0; // Java's `Long.MAX_VALUE` as a double.
const CLIENT_KEYS: &[QuotaKey] = &[
    ("producer_byte_rate", Some(LONG_MAX)),
    ("consumer_byte_rate", Some(LONG_MAX)),
    ("request_percentage", None),
    ("controller_mutation_rate", None),
];
const IP_KEYS: &[QuotaKey] = &[("connection_creation_rate", Some(2_147_483_647.0))];

pub(crate) fn alter_quotas(view: View<'_>, request: &AlterClientQuotas) -> OperationResult {
    let (mut records, mut positions) = (Vec::new(), BTreeMap::new());
    let mut results: Outcomes<QuotaEntity> = Vec::new();
    for (entity, changes) in &request.entries {
        let position = *positions.entry(entity).or_insert(results.len());
        if let Some((_, outcome)) = results.get_mut(position) {
            // A duplicate entity gets an error. As in Kafka, the records for its first occurrence are still written.
            *outcome = invalid("the request names the entity twice");
            continue;
        }
        let outcome = quota_records(view, entity, changes).map(|added| records.extend(added));
        results.push((entity.clone(), outcome));
    }
    Ok((
        ControllerResult::for_execution(check_record_limit(records)?, request.execution),
        ControllerResponse::ClientQuotasAltered(results),
    ))
}

fn invalid<T>(text: impl Into<String>) -> ItemResult<T> {
    refuse(ErrorCode::InvalidRequest, text)
}

fn quota_records(
    view: View<'_>,
    entity: &QuotaEntity,
    changes: &QuotaChanges,
) -> ItemResult<Vec<VersionedRecord>> {
    let table = HashTable::with_capacity(changes.len());
    let new_values = in_map_order(
        table,
        changes.iter().map(|(key, value)| (key.as_str(), *value)),
    );
    if new_values.len() < changes.len() {
        return invalid("the entry names a key twice");
    }
    let keys = allowed_keys(entity)?;
    let parts = entity.iter().map(|(kind, name)| (kind.as_str(), name));
    let parts = in_map_order(HashTable::with_capacity(3), parts);
    let quotas = view.image().client_quotas();
    let mut records = Vec::new();
    for (key, value) in new_values {
        if let Some(value) = value {
            check_value(keys, key, value.get())?;
        }
        if quotas.get(entity.clone().into_iter().collect(), key) != value {
            let parts = parts.iter().map(|&(kind, name)| EntityData {
                entity_type: kind.to_owned(),
                entity_name: name.clone(),
                ..Default::default()
            });
            let record = ClientQuotaRecord {
                entity: parts.collect(),
                key: key.to_owned(),
                value: value.unwrap_or_default(),
                remove: value.is_none(),
                ..Default::default()
            };
            records.push(VersionedRecord::new(0, record));
        }
    }
    Ok(records)
}

/// Checks an entity, and returns the quotas that it can have.
fn allowed_keys(entity: &QuotaEntity) -> ItemResult<&'static [QuotaKey]> {
    for (kind, name) in entity {
        if !["user", "client-id", "ip"].contains(&kind.as_str()) {
            return invalid(format!(
                "the entity type `{kind}` is not user, client-id or ip"
            ));
        }
        if name.as_deref() == Some("") {
            return invalid(format!(
                "the name for `{kind}` is empty; null means the default"
            ));
        }
    }
    match entity.get("ip") {
        None if entity.is_empty() => invalid("the entity is empty"),
        None => Ok(CLIENT_KEYS),
        Some(_) if entity.len() > 1 => {
            invalid("an ip cannot be combined with a user or a client id")
        }
        Some(Some(host)) if !is_address(host) => invalid(format!("`{host}` is not an IP address")),
        Some(_) => Ok(IP_KEYS),
    }
}

/// Whether Java's `InetAddress.getByName` accepts the text (`isValidIpEntity` in `4.4:…/controller/ClientQuotaControlManager.java`).
/// The simulator has no DNS and no network interfaces, so the only host name is `localhost`, and a zone must be a number.
fn is_address(host: &str) -> bool {
    let in_brackets = host.strip_circumfix('[', ']');
    let ipv6 = in_brackets.unwrap_or(host);
    let (ipv6, zone) = ipv6.split_once('%').unwrap_or((ipv6, "0"));
    let is_zone_valid = !zone.starts_with(['+', '-']) && zone.parse::<i32>().is_ok();
    host.eq_ignore_ascii_case("localhost")
        || parse_java_ipv4(host).is_some()
        || ipv6.parse::<Ipv6Addr>().is_ok() && is_zone_valid
}

fn check_value(keys: &[QuotaKey], key: &str, value: f64) -> ItemResult {
    match keys.iter().find(|(name, _)| *name == key) {
        None => invalid(format!("this type of entity has no quota `{key}`")),
        Some(_) if value <= 0.0 => invalid(format!("{key} must be positive")),
        Some((_, Some(max))) if value > *max || value.fract() > 1e-6 => {
            invalid(format!("{key} must be a whole number up to {max}"))
        }
        Some(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::is_address;

    #[test]
    fn addresses_have_javas_syntax() {
        let accepted =
            "10.0.0.1 010.0.0.1 127.1 1.2.65535 1.16777215 4294967295 0 ::1 [::1] ::1%1 LOCALHOST";
        for host in accepted.split(' ') {
            assert!(is_address(host), "{host}");
        }
        for host in "[1.2.3.4] [::1 1::2::3 256.1 1.2.65536 1.2.3.4.5 1..2 +1 host".split(' ') {
            assert!(!is_address(host), "{host}");
        }
    }
}
