//! The addresses of the quorum: static voters and bootstrap servers.

use std::fmt;

use determinism::java::HashTable;
use itertools::Itertools as _;
use records::NodeId;
use releases::config::HostPrefix;

use super::error::abbreviate;
use crate::parse_java_integer;

pub(super) const VOTERS: &str = "controller.quorum.voters";
pub(super) const BOOTSTRAP_SERVERS: &str = "controller.quorum.bootstrap.servers";

/// A configured address. The host name is not resolved.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct HostAndPort {
    /// Host name or address without brackets; can be empty.
    pub host: String,
    pub port: u16,
}

impl HostAndPort {
    /// Reads `host:port` or `[v6]:port`. `prefix` is the release's rule for what may precede the host, such as `PLAINTEXT://`
    /// (4.4:clients/…/utils/Utils.java, `getHost`, `getPort`).
    fn parse(text: &str, prefix: HostPrefix) -> Option<Self> {
        let (host_part, port) = text.rsplit_once(':')?;
        if port.is_empty() || !port.bytes().all(|digit| digit.is_ascii_digit()) {
            return None;
        }
        let host = match prefix {
            HostPrefix::AnyText => {
                let stripped = host_part.strip_suffix(']').unwrap_or(host_part);
                stripped
                    .rsplit(|character| !is_host_char(character))
                    .next()?
            }
            HostPrefix::Protocol => {
                let is_protocol = |name: &str| name.chars().all(|c| is_host_char(c) && c != ':');
                let stripped = host_part
                    .split_once("://")
                    .filter(|(name, _)| is_protocol(name));
                unbracketed_host(stripped.map_or(host_part, |(_, address)| address))?
            }
        };
        Some(HostAndPort {
            host: host.to_owned(),
            port: port.parse().ok()?,
        })
    }
}

/// Removes a leading `[` and a trailing `]`; `None` if the remaining host has an invalid character.
pub(super) fn unbracketed_host(text: &str) -> Option<&str> {
    let host = text.strip_prefix('[').unwrap_or(text);
    let host = host.strip_suffix(']').unwrap_or(host);
    host.chars().all(is_host_char).then_some(host)
}

impl fmt::Display for HostAndPort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.host.contains(':') {
            write!(f, "[{}]:{}", self.host, self.port)
        } else {
            write!(f, "{}:{}", self.host, self.port)
        }
    }
}

pub(super) fn is_host_char(character: char) -> bool {
    character.is_ascii_alphanumeric() || matches!(character, '-' | '.' | '_' | '%' | ':')
}

/// Parses the static voters, in Java's `HashMap` order (`4.4:raft/…/QuorumConfig.java`, `parseVoterConnections`). If an id
/// appears several times, its last address applies. The error describes the expected syntax.
pub(super) fn voters(
    entries: Vec<String>,
    prefix: HostPrefix,
) -> Result<Vec<(NodeId, HostAndPort)>, String> {
    let mut voters: Vec<(NodeId, HostAndPort)> = Vec::new();
    for item in entries {
        // Java's `split` removes empty parts at the end.
        let parts = item.trim_end_matches('@').split('@').collect_tuple();
        let voter = parts.and_then(|(id, address)| {
            parse_java_integer(id)
                .map(NodeId)
                .zip(HostAndPort::parse(address, prefix))
        });
        let (id, address) = voter.ok_or_else(|| expected_list_of("ID@HOST:PORT", &item))?;
        match voters.iter_mut().find(|(known, _)| *known == id) {
            Some((_, old_address)) => *old_address = address,
            None => voters.push((id, address)),
        }
    }
    HashTable::with_capacity(voters.len()).sort(&mut voters, |(id, _)| id.0);
    Ok(voters)
}

/// Parses the bootstrap servers, in file order. The error describes the expected syntax.
pub(super) fn bootstrap_servers(
    list: &[String],
    prefix: HostPrefix,
) -> Result<Vec<HostAndPort>, String> {
    let servers = list.iter().map(|item| {
        let server = HostAndPort::parse(item, prefix);
        server.ok_or_else(|| expected_list_of("HOST:PORT", item))
    });
    servers.collect()
}

fn expected_list_of(syntax: &str, found: &str) -> String {
    format!(
        "{syntax} and more after commas, not `{}`",
        abbreviate(found)
    )
}
