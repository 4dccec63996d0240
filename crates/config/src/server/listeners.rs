//! The listeners of a process, with their names, addresses and security protocols.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, Ipv6Addr};

use releases::config::{ControllerListenerNames, ListenerMapDuplicates};

use super::error::{abbreviate, invalid_value, reject};
use super::quorum::unbracketed_host;
use super::values::{Values, trim};
use super::{ConfigError, ProcessRole};

const SECURITY_PROTOCOLS: [&str; 4] = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];
pub(super) const PROTOCOL_MAP: &str = "listener.security.protocol.map";

const ONLY_ONCE: &str = "a listener must stand once in it";
const LISTENER_SYNTAX: &str = "expected NAME://HOST:PORT";

/// One item of `listeners` or `advertised.listeners`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listener {
    /// Name in upper case.
    pub name: String,
    /// `PLAINTEXT`, `SSL`, `SASL_PLAINTEXT` or `SASL_SSL`.
    pub security_protocol: &'static str,
    /// `None` if the item has no host, which means that the process listens on all addresses.
    pub host: Option<String>,
    /// Not range-checked here, because Kafka rejects an invalid port only at startup.
    pub port: i32,
}

impl Listener {
    /// Whether the process listens on all addresses of its machine.
    pub fn binds_all_interfaces(&self) -> bool {
        self.host.as_deref().is_none_or(|host| host == "0.0.0.0")
    }
}

/// The security protocol of each listener name.
pub(super) type Protocols = BTreeMap<String, &'static str>;

/// Whether two listeners in the same list are allowed to share a port.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ports {
    Distinct,
    Any,
}

pub(super) fn security_protocol(
    key: &'static str,
    name: &str,
) -> Result<&'static str, ConfigError> {
    let protocol = SECURITY_PROTOCOLS
        .into_iter()
        .find(|protocol| protocol.eq_ignore_ascii_case(name));
    protocol.ok_or_else(|| {
        let expected = format!("a protocol: {}", SECURITY_PROTOCOLS.join(", "));
        invalid_value(key, &abbreviate(name), &expected)
    })
}

pub(super) fn normalize_name(key: &'static str, name: &str) -> Result<String, ConfigError> {
    if trim(name).is_empty() {
        return Err(listener_error(key, name, "a listener must have a name"));
    }
    Ok(name.to_uppercase())
}

/// Maps listener names to security protocols. Without an explicit map, controller listeners are added as `PLAINTEXT`, with their names not
/// upper-cased, unless any listener is named after a secure protocol, such as `SSL` (4.4:server/…/AbstractKafkaConfig.java).
pub(super) fn protocols(values: &Values, roles: &[ProcessRole]) -> Result<Protocols, ConfigError> {
    let duplicates = values.rules.listener_map_duplicates;
    let mut protocols = Protocols::new();
    for (name, protocol) in values.map(PROTOCOL_MAP)? {
        let protocol = security_protocol(PROTOCOL_MAP, &protocol)?;
        let previous = protocols.insert(normalize_name(PROTOCOL_MAP, &name)?, protocol);
        if previous.is_some() && duplicates == ListenerMapDuplicates::Refused {
            return Err(listener_error(PROTOCOL_MAP, &name, ONLY_ONCE));
        }
    }
    if values.is_set(PROTOCOL_MAP) || values.supports_zookeeper() && roles.is_empty() {
        return Ok(protocols);
    }
    let is_secure_protocol = |name: &str| name != "PLAINTEXT" && SECURITY_PROTOCOLS.contains(&name);
    let names = controller_names(values);
    if names.iter().any(|name| is_secure_protocol(name)) {
        return Ok(protocols);
    }
    for item in values.list("listeners").unwrap_or_default() {
        let Some((name, _)) = item.split_once(':') else {
            return Err(listener_error("listeners", &item, LISTENER_SYNTAX));
        };
        if is_secure_protocol(&name.to_uppercase()) {
            return Ok(protocols);
        }
    }
    let mut defaulted_names = BTreeSet::new();
    for name in names.into_iter().filter(|name| name != "PLAINTEXT") {
        if !defaulted_names.insert(name.clone()) && duplicates == ListenerMapDuplicates::Refused {
            return Err(listener_error(
                "controller.listener.names",
                &name,
                ONLY_ONCE,
            ));
        }
        protocols.insert(name, "PLAINTEXT");
    }
    Ok(protocols)
}

/// Parses `listeners` or `advertised.listeners`; `None` if the property has no value.
pub(super) fn parse(
    values: &Values,
    key: &'static str,
    protocols: &Protocols,
    ports: Ports,
) -> Result<Option<Vec<Listener>>, ConfigError> {
    let Some(items) = values.list(key) else {
        return Ok(None);
    };
    let mut listeners: Vec<Listener> = Vec::new();
    for item in items {
        let Some((name, host, port)) = split_listener(&item) else {
            return Err(listener_error(key, &item, LISTENER_SYNTAX));
        };
        let name = normalize_name(key, name)?;
        let Some(security_protocol) = protocols.get(&name) else {
            let name = abbreviate(&name);
            // Without a map of the user's, only the controller's listeners get a default protocol.
            let otherwise = if values.is_set(PROTOCOL_MAP)
                || controller_names(values).contains(&name)
            {
                ""
            } else {
                "if it is the controller's listener, name it in controller.listener.names; otherwise "
            };
            let expected = format!(
                "{PROTOCOL_MAP} gives no security protocol for {name}: {otherwise}add {name}:PLAINTEXT or another"
            );
            return Err(listener_error(key, &item, &expected));
        };
        listeners.push(Listener {
            name,
            security_protocol,
            host: (!host.is_empty()).then(|| host.to_owned()),
            port,
        });
    }
    for (index, listener) in listeners.iter().enumerate() {
        let earlier = &listeners[..index];
        let expected = if earlier.iter().any(|other| other.name == listener.name) {
            "each listener must have a name of its own"
        } else if ports == Ports::Distinct
            && !earlier.iter().all(|other| can_coexist(other, listener))
        {
            "each listener must have a port of its own, but for one IPv4 and one IPv6 address"
        } else {
            continue;
        };
        let label = format!("{}://…:{}", abbreviate(&listener.name), listener.port);
        return Err(listener_error(key, &label, expected));
    }
    Ok(Some(listeners))
}

/// Whether two listeners can both bind: their ports differ or are 0, or one is IPv4 and the other IPv6.
fn can_coexist(left: &Listener, right: &Listener) -> bool {
    let versions = || (ip_version(left), ip_version(right));
    left.port != right.port
        || left.port == 0
        || matches!(versions(), (Some(4), Some(6)) | (Some(6), Some(4)))
}

fn ip_version(listener: &Listener) -> Option<u8> {
    let host = listener.host.as_deref()?;
    let v4 = host.parse::<Ipv4Addr>().ok().map(|_| 4);
    // The zone after `%` can be any text.
    let address = host.split_once('%').map_or(host, |(address, _)| address);
    v4.or_else(|| address.parse::<Ipv6Addr>().ok().map(|_| 6))
}

/// Splits `NAME://HOST:PORT` into name, host and port. As in Kafka, brackets around the host need not be balanced.
fn split_listener(item: &str) -> Option<(&str, &str, i32)> {
    let (name, address) = item.rsplit_once("://")?;
    let (host, port) = address.rsplit_once(':')?;
    let host = unbracketed_host(host)?;
    let digits = port.strip_prefix('-').unwrap_or(port);
    let is_number = digits.bytes().all(|digit| digit.is_ascii_digit());
    Some((name, host, port.parse().ok().filter(|_| is_number)?))
}

fn listener_error(key: &'static str, found: &str, expected: &str) -> ConfigError {
    ConfigError::Listener {
        key,
        found: abbreviate(found),
        expected: expected.to_owned(),
    }
}

pub(super) fn controller_names(values: &Values) -> Vec<String> {
    const KEY: &str = "controller.listener.names";
    match values.rules.controller_listener_names {
        ControllerListenerNames::List => values.list(KEY).unwrap_or_default(),
        ControllerListenerNames::CutAtCommas => {
            // Java's `split` removes empty parts at the end.
            let text = values.text(KEY).unwrap_or("").trim_end_matches(',');
            let names = text.split(',').filter(|_| !text.is_empty());
            names.map(str::to_owned).collect()
        }
    }
}

/// Returns the name and security protocol of the inter-broker listener. Kafka validates them even on a controller-only node.
pub(super) fn inter_broker_listener(
    values: &Values,
) -> Result<(String, &'static str), ConfigError> {
    const KEY: &str = "inter.broker.listener.name";
    const PROTOCOL: &str = "security.inter.broker.protocol";
    let Some(name) = values.text(KEY) else {
        let protocol = security_protocol(PROTOCOL, values.text(PROTOCOL).unwrap_or(""))?;
        return Ok((protocol.to_owned(), protocol));
    };
    if values.is_set(PROTOCOL) {
        return reject(
            format!("{KEY} and {PROTOCOL} are both set"),
            "keep one of them",
        );
    }
    let name = normalize_name(KEY, name)?;
    // `protocols` uses the roles only to detect `ZooKeeper` mode, which makes no difference for this lookup.
    let protocols = protocols(values, &[ProcessRole::Broker])?;
    match protocols.get(&name) {
        Some(protocol) => Ok((name, protocol)),
        None => reject(
            format!("{KEY}={name}, but listener.security.protocol.map has no {name}"),
            "name a listener that the map has",
        ),
    }
}
