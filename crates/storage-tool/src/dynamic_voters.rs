//! Parses the voters in `--initial-controllers`: `ID@HOST:PORT:DIRECTORY-ID`, separated by commas.

use std::collections::BTreeMap;
use std::net::Ipv6Addr;

use config::{parse_java_integer, parse_java_ipv4};
use determinism::java::HashTable;
use records::control::{KRaftVersionFeature, Voter, VoterEndpoint, VotersRecord};
use records::{NodeId, Uuid};

/// A voter of a new quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DynamicVoter {
    pub(crate) id: NodeId,
    /// The advertised host, as Java prints it. An IPv6 address has no brackets.
    pub(crate) host: String,
    /// Port of the first controller listener.
    pub(crate) port: u16,
    /// Id of the voter's metadata directory.
    pub(crate) directory_id: Uuid,
}

/// The initial voters of a dynamic quorum, sorted by node id. There is at least one.
pub(crate) type DynamicVoters = BTreeMap<NodeId, DynamicVoter>;

/// Why a list of voters cannot be parsed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DynamicVotersError {
    #[error("no voter given: expected ID@HOST:PORT:DIRECTORY-ID, and more after commas")]
    Empty,
    #[error("node {id} appears twice among the voters: give each id once")]
    DuplicateId { id: NodeId },
    /// The node id or the port of the voter `input` is not a valid number. `field` names which of the two.
    #[error("voter `{input}`: `{value}` is not a {field}; expected ID@HOST:PORT:DIRECTORY-ID")]
    InvalidNumber {
        input: String,
        field: &'static str,
        value: String,
    },
    #[error("voter `{input}`: {problem}; expected ID@HOST:PORT:DIRECTORY-ID")]
    Malformed { input: String, problem: String },
}

pub(crate) fn parse(text: &str) -> Result<DynamicVoters, DynamicVotersError> {
    let mut voters = BTreeMap::new();
    for item in text.trim().split(',').filter(|item| !item.is_empty()) {
        let voter = parse_voter(item.trim())?;
        let id = voter.id;
        if voters.insert(id, voter).is_some() {
            return Err(DynamicVotersError::DuplicateId { id });
        }
    }
    if voters.is_empty() {
        return Err(DynamicVotersError::Empty);
    }
    Ok(voters)
}

fn parse_voter(text: &str) -> Result<DynamicVoter, DynamicVotersError> {
    let malformed = |problem: &str| DynamicVotersError::Malformed {
        input: text.to_owned(),
        problem: problem.to_owned(),
    };
    let invalid = |field, value: &str| DynamicVotersError::InvalidNumber {
        input: text.to_owned(),
        field,
        value: value.to_owned(),
    };
    let (id, rest) = text
        .split_once('@')
        .ok_or_else(|| malformed("it has no `@` after the id"))?;
    let id: i32 = parse_java_integer(id).ok_or_else(|| invalid("node id", id))?;
    if id < 0 {
        return Err(malformed(&format!("the node id {id} is negative")));
    }
    let (host, rest) = match rest.strip_prefix('[') {
        Some(rest) => rest
            .split_once(']')
            .ok_or_else(|| malformed("its host begins with `[` but no `]` follows"))?,
        None => rest.split_at(rest.find(':').unwrap_or(rest.len())),
    };
    let rest = rest
        .strip_prefix(':')
        .ok_or_else(|| malformed("it has no `:` after the host"))?;
    let (port, directory_id) = rest
        .split_once(':')
        .ok_or_else(|| malformed("it has no `:` after the port"))?;
    let port = parse_java_integer::<i32>(port)
        .and_then(|number| u16::try_from(number).ok())
        .ok_or_else(|| invalid("port", port))?;
    let directory_id = directory_id
        .parse()
        .map_err(|error| malformed(&format!("its directory id cannot be read: {error}")))?;
    Ok(DynamicVoter {
        id: NodeId(id),
        host: normalize_host(host),
        port,
        directory_id,
    })
}

/// Normalizes a host like Java. A host name is unchanged, and an empty host becomes `localhost`. A numeric address is
/// reformatted: an IPv6 address gets all eight groups, followed by its zone number.
fn normalize_host(host: &str) -> String {
    if host.is_empty() {
        return "localhost".to_owned();
    }
    let zone = host
        .split_once('%')
        .filter(|(_, zone)| !zone.is_empty() && zone.bytes().all(|digit| digit.is_ascii_digit()));
    let (address, zone) = zone.map_or((host, String::new()), |(address, zone)| {
        // Leading zeros are dropped, but zone 0 keeps its digit.
        (address, format!("%{:0>1}", zone.trim_start_matches('0')))
    });
    if let Ok(address) = address.parse::<Ipv6Addr>() {
        if let Some(v4) = address.to_ipv4_mapped() {
            return v4.to_string();
        }
        let groups = address.segments().map(|group| format!("{group:x}"));
        return groups.join(":") + &zone;
    }
    parse_java_ipv4(host).map_or_else(|| host.to_owned(), |address| address.to_string())
}

/// The record for the zero checkpoint, with the voters in the order of Kafka's hash maps. Each has one endpoint, for the first controller listener.
pub(crate) fn voters_record(voters: &DynamicVoters, listener_name: &str) -> VotersRecord {
    let mut ordered: Vec<_> = voters.values().collect();
    // Kafka collects the voters into a `HashMap` and then copies it. Each sort reproduces the iteration order of one map.
    HashTable::new().sort(&mut ordered, |voter| voter.id.0);
    HashTable::copy_of_map(ordered.len()).sort(&mut ordered, |voter| voter.id.0);
    let voters = ordered.into_iter().map(|voter| Voter {
        voter_id: voter.id.0,
        voter_directory_id: voter.directory_id,
        endpoints: vec![VoterEndpoint {
            name: listener_name.to_uppercase(),
            host: voter.host.clone(),
            port: voter.port,
            ..VoterEndpoint::default()
        }],
        kraft_version_feature: KRaftVersionFeature {
            min_supported_version: 0,
            max_supported_version: 1,
            ..KRaftVersionFeature::default()
        },
        ..Voter::default()
    });
    VotersRecord {
        voters: voters.collect(),
        ..VotersRecord::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DIRECTORY: &str = "JEXY6aqzQY-32P5TStzaFg";

    #[test]
    fn a_list_is_read_and_ordered_by_id() {
        let text = format!("3@c.example.com:8084:{DIRECTORY},1@[::1]:8082:{DIRECTORY}");
        let voters = parse(&text).unwrap();
        let actual = voters
            .values()
            .map(|voter| (voter.id.0, &*voter.host, voter.port));
        assert!(actual.eq([(1, "0:0:0:0:0:0:0:1", 8082), (3, "c.example.com", 8084)]));
        assert_eq!(voters[&NodeId(3)].directory_id.to_string(), DIRECTORY);
        assert_eq!(voters[&NodeId(1)].directory_id.to_string(), DIRECTORY);
    }

    #[test]
    fn ipv6_zones_are_printed_as_numbers() {
        assert_eq!(normalize_host("::1%0"), "0:0:0:0:0:0:0:1%0");
        assert_eq!(normalize_host("::1%00"), "0:0:0:0:0:0:0:1%0");
        assert_eq!(normalize_host("::1%010"), "0:0:0:0:0:0:0:1%10");
    }

    #[test]
    fn errors_describe_the_problem() {
        for (text, expected) in [
            ("", "no voter given"),
            ("1:host:9093:x", "no `@`"),
            ("-1@host:9093:x", "negative"),
            ("1@host", "no `:` after the host"),
            ("1@[::1:9093", "no `]`"),
            ("1@host:70000:x", "not a port"),
            ("1@host:9093:x", "directory id"),
            (&format!("1@a:1:{DIRECTORY},1@b:2:{DIRECTORY}"), "twice"),
        ] {
            assert!(
                parse(text).unwrap_err().to_string().contains(expected),
                "{text}"
            );
        }
    }

    #[test]
    fn each_voter_has_the_endpoint_of_the_first_controller_listener() {
        let text = "8@b:2:JEXY6aqzQY-32P5TStzaFg,1@a:1:MvDxzVmcRsaTz33bUuRU6A";
        let voters = parse(text).unwrap();
        let record = voters_record(&voters, "controller");
        let actual: Vec<_> = record
            .voters
            .iter()
            .map(|v| (v.voter_id, v.endpoints[0].name.as_str()))
            .collect();
        assert_eq!(
            actual,
            [(8, "CONTROLLER"), (1, "CONTROLLER")],
            "in a hash table of four buckets, id 8 is in bucket 0 and id 1 in bucket 1"
        );
    }
}
