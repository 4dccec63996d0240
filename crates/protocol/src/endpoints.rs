use std::fmt;
use std::sync::Arc;

use determinism::java::{HashTable, hash_all, hash_string};

/// Name of a listener in upper case, as Kafka normalizes it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ListenerName(Arc<str>);

impl ListenerName {
    /// Converts `name` to upper case.
    pub fn normalised(name: &str) -> Self {
        ListenerName(name.to_uppercase().into())
    }

    fn hash_code(&self) -> i32 {
        hash_string(&self.0)
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for ListenerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Host and port. The host name is not resolved.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address {
    /// Host name or address as configured.
    pub host: Arc<str>,
    pub port: u16,
}

impl Address {
    /// Creates the address `host:port`.
    pub fn new(host: &str, port: u16) -> Self {
        Address {
            host: host.into(),
            port,
        }
    }

    /// Returns the same value as `InetSocketAddress.hashCode()` for an unresolved address.
    fn hash_code(&self) -> i32 {
        hash_string(&self.host.to_lowercase()).wrapping_add(self.port.into())
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.host, self.port)
    }
}

/// The addresses of a replica, one for each listener, in Kafka's iteration order. Cloning is cheap.
///
/// Source: `4.4:raft/…/Endpoints.java`.
#[derive(Clone, Debug, Default)]
pub struct Endpoints(pub(crate) Arc<[(ListenerName, Address)]>);

impl PartialEq for Endpoints {
    fn eq(&self, other: &Self) -> bool {
        let is_in_other = |(name, address)| other.address(name) == Some(address);
        self.len() == other.len() && self.iter().all(is_in_other)
    }
}

impl Eq for Endpoints {}

impl Endpoints {
    /// Creates endpoints in the iteration order of a Java `HashMap`. If a listener is repeated, its last address applies.
    pub fn new(addresses: impl IntoIterator<Item = (ListenerName, Address)>) -> Self {
        let mut entries: Vec<(ListenerName, Address)> = Vec::new();
        for (name, address) in addresses {
            match entries.iter_mut().find(|(other, _)| *other == name) {
                Some((_, existing)) => *existing = address,
                None => entries.push((name, address)),
            }
        }
        HashTable::with_capacity(entries.len()).sort(&mut entries, |(name, _)| name.hash_code());
        Endpoints(entries.into())
    }

    /// Creates endpoints that keep the order of `addresses`. Kafka holds the local node's configured listeners in a Scala map,
    /// which keeps the insertion order of up to four entries (`4.4:core/…/server/SharedServer.scala`).
    pub fn in_order(addresses: impl IntoIterator<Item = (ListenerName, Address)>) -> Self {
        Endpoints(addresses.into_iter().collect())
    }

    /// An empty set of endpoints, which stands for a replica whose addresses are unknown.
    pub fn empty() -> Self {
        Endpoints::default()
    }

    /// The address for `listener`; `None` if there is no such listener.
    pub fn address(&self, listener: &ListenerName) -> Option<&Address> {
        let mut endpoints = self.iter();
        endpoints.find_map(|(name, address)| (name == listener).then_some(address))
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&ListenerName, &Address)> {
        self.0.iter().map(|(name, address)| (name, address))
    }

    /// Returns the same value as Java's `Endpoints.hashCode()`. This value decides the iteration order of Kafka's hash
    /// tables of voters.
    pub fn hash_code(&self) -> i32 {
        let entries = self
            .iter()
            .map(|(name, address)| name.hash_code() ^ address.hash_code());
        hash_all([entries.fold(0, i32::wrapping_add)])
    }
}

impl fmt::Display for Endpoints {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut separator = "";
        for (listener, address) in self.iter() {
            write!(f, "{separator}{listener}://{address}")?;
            separator = ",";
        }
        Ok(())
    }
}

/// A range of supported feature levels.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct SupportedVersionRange {
    pub min: i16,
    pub max: i16,
}

impl SupportedVersionRange {
    /// Whether `level` is in the range, bounds included.
    pub fn contains(self, level: i16) -> bool {
        (self.min..=self.max).contains(&level)
    }
}
