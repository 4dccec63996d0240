//! Validates listener settings, and restricts `kraftsim live` to loopback addresses unless remote access is allowed.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use config::{ProcessRole, ServerConfig};
use protocol::Address;

use crate::error::LiveError;

/// The keys that name Java plugin classes. A live node cannot load these, so it accepts only empty values.
pub(crate) const PLUGIN_KEYS: [&str; 3] = [
    "authorizer.class.name",
    "create.topic.policy.class.name",
    "alter.config.policy.class.name",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NetworkPolicy {
    Loopback,
    Any,
}

/// The loopback addresses of `host`; empty for other hosts. Avoids DNS, because a lookup could send traffic off the machine.
fn loopback_addresses(host: &str) -> Vec<IpAddr> {
    if host.eq_ignore_ascii_case("localhost") {
        return vec![Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()];
    }
    host.parse()
        .into_iter()
        .filter(IpAddr::is_loopback)
        .collect()
}

impl NetworkPolicy {
    /// The socket addresses to try. Peers can advertise any address, so the loopback restriction is checked for each connection.
    pub(crate) async fn resolve(
        self,
        Address { host, port }: &Address,
    ) -> io::Result<Vec<SocketAddr>> {
        let loopback = loopback_addresses(host);
        match self {
            _ if !loopback.is_empty() => Ok(loopback
                .into_iter()
                .map(|ip| SocketAddr::new(ip, *port))
                .collect()),
            NetworkPolicy::Any => Ok(tokio::net::lookup_host((&**host, *port)).await?.collect()),
            NetworkPolicy::Loopback => Err(io::Error::new(
                io::ErrorKind::PermissionDenied,
                "it is not a loopback address; see --allow-remote",
            )),
        }
    }

    /// Rejects unsupported roles, plugins and listeners, and hosts that this policy forbids. Returns the address to listen on.
    pub(crate) fn validate_config(self, config: &ServerConfig) -> Result<Address, LiveError> {
        let unsupported = |key, supported| Err(LiveError::Unsupported { key, supported });
        if config.has_role(ProcessRole::Broker) {
            return unsupported("process.roles", "the role controller");
        }
        let is_set =
            |key: &&str| matches!(config.lines.get(*key), Some(name) if !name.trim().is_empty());
        if let Some(key) = PLUGIN_KEYS.into_iter().find(is_set) {
            return unsupported(key, "clusters without an authorizer or a policy");
        }
        let [listener] = config.controller_listeners().collect::<Vec<_>>()[..] else {
            return unsupported("listeners", "one controller listener");
        };
        if listener.security_protocol != "PLAINTEXT" {
            return unsupported("listener.security.protocol.map", "PLAINTEXT");
        }
        let Ok(port @ 1..) = u16::try_from(listener.port) else {
            return unsupported("listeners", "the ports 1 to 65535");
        };
        let host = match listener.host.as_deref() {
            _ if self == NetworkPolicy::Loopback && listener.binds_all_interfaces() => "127.0.0.1",
            host => host.unwrap_or("0.0.0.0"),
        };
        self.check_host("listeners", host)?;
        for listener in config.advertised_listeners.iter().flatten() {
            if let Some(host) = &listener.host {
                self.check_host("advertised.listeners", host)?;
            }
        }
        for (_, address) in &config.quorum_voters {
            self.check_host("controller.quorum.voters", &address.host)?;
        }
        for address in &config.quorum_bootstrap_servers {
            self.check_host("controller.quorum.bootstrap.servers", &address.host)?;
        }
        Ok(Address::new(host, port))
    }

    fn check_host(self, key: &'static str, host: &str) -> Result<(), LiveError> {
        if self == NetworkPolicy::Loopback && loopback_addresses(host).is_empty() {
            let host = host.escape_debug().to_string();
            return Err(LiveError::NotLoopback { key, host });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn resolve(policy: NetworkPolicy, host: &str) -> io::Result<Vec<SocketAddr>> {
        policy.resolve(&Address::new(host, 9)).await
    }

    #[tokio::test]
    async fn only_loopback_is_resolved_without_allow_remote() {
        for host in ["127.0.0.1", "127.9.9.9", "::1", "LocalHost"] {
            let addresses = resolve(NetworkPolicy::Loopback, host).await.unwrap();
            assert!(
                !addresses.is_empty() && addresses.iter().all(|address| address.ip().is_loopback()),
                "{host}"
            );
        }
        for host in [
            "192.0.2.1",
            "0.0.0.0",
            "::",
            "localhost.invalid",
            "127.0.0.1.invalid",
            "",
        ] {
            let error = resolve(NetworkPolicy::Loopback, host).await.unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::PermissionDenied, "{host}");
        }
        let allowed = resolve(NetworkPolicy::Any, "192.0.2.1").await.unwrap();
        assert_eq!(allowed, ["192.0.2.1:9".parse().unwrap()]);
    }
}
