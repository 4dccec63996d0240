//! Parts of the input that a rehearsal could not use.

use std::fmt;

/// Longer lists end with a count, so that the verdict fits on a screen.
const MAX_NAMES: usize = 8;

/// Something in the given files that the result does not cover. It holds names, never values, which may be secrets.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum NotChecked {
    /// Properties whose values come from a config provider that is not available here.
    ProviderValues { keys: Vec<String> },
    /// Variables that a file refers to and that have no value here.
    UnsetVariables { names: Vec<String> },
    /// Kafka services of a Compose file that are not controllers.
    BrokerServices { services: Vec<String> },
    /// A service replaces the command or the entry point of its image.
    CustomCommand { service: String },
    /// An image whose entry point is unknown.
    UnknownImage { image: String },
    /// Variables that the image or the JVM interprets, and kraftsim does not.
    ImageVariables { names: Vec<String> },
    /// An image whose validation and format options differ between its tags.
    ImageChecks { image: &'static str },
    /// Keys and files of a Compose project that could change a service.
    ComposeParts { parts: Vec<String> },
    /// The input has no cluster id, and the container exits unless it gets the stored one.
    ClusterId {
        variable: &'static str,
        stored: String,
    },
    /// The host of a voter is not among the names of its service.
    HostName { host: String, service: String },
    /// Like [`Self::HostName`], for the inter-broker listener.
    BrokerHostName { host: String, service: String },
    /// The host of a listener, which is not a known name or address of its service.
    BindAddress { host: String, service: String },
    /// A log directory that no volume of its service contains.
    NoVolume { dir: String },
    /// A log directory in a volume without a name. `docker compose up` keeps it, and `down` abandons it.
    AnonymousVolume { dir: String },
    /// A Kafka service with no replicas, or outside the active profiles. It is left out.
    NoContainer { service: String },
    /// The quorum flag with which a start script formats a new controller without static voters.
    QuorumFlag,
    /// Entries of a broker's log directory on which a real start can fail: directories of unfinished replica moves, and
    /// entries that have the name of a partition but are not directories.
    LogDirEntries { paths: Vec<String> },
    /// Like [`Self::HostName`], for a plain name that nothing in a self-contained project has. It is almost certainly a mistake.
    UnknownHost { host: String, service: String },
}

impl NotChecked {
    /// A stable name for JSON.
    pub fn name(&self) -> &'static str {
        match self {
            NotChecked::ProviderValues { .. } => "provider-values",
            NotChecked::UnsetVariables { .. } => "unset-variables",
            NotChecked::BrokerServices { .. } => "broker-services",
            NotChecked::CustomCommand { .. } => "custom-command",
            NotChecked::UnknownImage { .. } => "unknown-image",
            NotChecked::ImageVariables { .. } => "image-variables",
            NotChecked::ImageChecks { .. } => "image-checks",
            NotChecked::ComposeParts { .. } => "compose-parts",
            NotChecked::ClusterId { .. } => "container-cluster-id",
            NotChecked::HostName { .. }
            | NotChecked::UnknownHost { .. }
            | NotChecked::BrokerHostName { .. } => "service-host-name",
            NotChecked::BindAddress { .. } => "bind-address",
            NotChecked::NoVolume { .. } => "directory-without-volume",
            NotChecked::AnonymousVolume { .. } => "anonymous-volume",
            NotChecked::NoContainer { .. } => "service-without-container",
            NotChecked::QuorumFlag => "quorum-flag",
            NotChecked::LogDirEntries { .. } => "log-directory-entries",
        }
    }

    /// Whether it can determine whether a node starts, is reachable or finds its files. The simulation assumes that it does no harm.
    pub fn is_assumption(&self) -> bool {
        match self {
            NotChecked::UnsetVariables { .. }
            | NotChecked::CustomCommand { .. }
            | NotChecked::UnknownImage { .. }
            | NotChecked::ComposeParts { .. }
            | NotChecked::ClusterId { .. }
            | NotChecked::HostName { .. }
            | NotChecked::BrokerHostName { .. }
            | NotChecked::BindAddress { .. }
            | NotChecked::AnonymousVolume { .. }
            | NotChecked::NoContainer { .. }
            | NotChecked::LogDirEntries { .. }
            | NotChecked::QuorumFlag => true,
            NotChecked::ProviderValues { .. }
            | NotChecked::BrokerServices { .. }
            | NotChecked::ImageVariables { .. }
            | NotChecked::ImageChecks { .. }
            | NotChecked::UnknownHost { .. }
            | NotChecked::NoVolume { .. } => false,
        }
    }
}

impl fmt::Display for NotChecked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (what, names) = match self {
            NotChecked::ProviderValues { keys } => ("unresolved values of config providers", keys),
            NotChecked::UnsetVariables { names } => ("variables that are not set here", names),
            NotChecked::BrokerServices { services } => ("broker-only services", services),
            NotChecked::ImageVariables { names } => {
                ("variables that set no property of Kafka", names)
            }
            NotChecked::LogDirEntries { paths } => ("entries that can stop a broker", paths),
            NotChecked::ComposeParts { parts } => ("parts of the Compose project", parts),
            NotChecked::ClusterId { variable, stored } => {
                return write!(
                    f,
                    "that the container gets {variable}={stored} (it exits otherwise)"
                );
            }
            NotChecked::HostName { host, service }
            | NotChecked::UnknownHost { host, service }
            | NotChecked::BrokerHostName { host, service } => {
                return write!(f, "that the host name {host} reaches service {service}");
            }
            NotChecked::BindAddress { host, service } => {
                return write!(
                    f,
                    "that {host} is an address of the container of service {service} (it exits otherwise)"
                );
            }
            NotChecked::ImageChecks { image } => {
                return write!(
                    f,
                    "the startup checks of {image}, which differ between its tags"
                );
            }
            NotChecked::NoVolume { dir } => {
                return write!(
                    f,
                    "that {dir} survives a new container (it is on no volume)"
                );
            }
            NotChecked::AnonymousVolume { dir } => {
                return write!(
                    f,
                    "that {dir} survives `docker compose down` (it is in an anonymous volume)"
                );
            }
            NotChecked::NoContainer { service } => {
                return write!(
                    f,
                    "service {service}, which has no container (`deploy.replicas`, `scale` or `profiles`)"
                );
            }
            NotChecked::QuorumFlag => {
                return f.write_str("that the start script formats with --no-initial-controllers");
            }
            NotChecked::CustomCommand { service } => {
                return write!(f, "the custom command of service {service}");
            }
            NotChecked::UnknownImage { image } => {
                return write!(f, "the entry point of the image {image}");
            }
        };
        match names.split_at(names.len().min(MAX_NAMES)) {
            (all, []) => write!(f, "{what} ({})", all.join(", ")),
            (first, rest) => write!(f, "{what} ({} and {} more)", first.join(", "), rest.len()),
        }
    }
}
