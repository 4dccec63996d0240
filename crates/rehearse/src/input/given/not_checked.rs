//! Describes the parts of the user's input that the simulation could not verify.

use std::fmt;

/// The maximum number of names printed per list. Further names are only counted.
const MAX_NAMES: usize = 8;

/// A part of the input that the simulation does not verify. Variants omit property values that may be secrets.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum UncheckedInput {
    /// Properties whose values come from a config provider that is not available on this machine.
    ProviderValues { keys: Vec<String> },
    /// Variables that a file refers to and that have no value on this machine.
    UnsetVariables { names: Vec<String> },
    /// Kafka services of a Compose file that are not controllers, and were not simulated.
    BrokerServices { services: Vec<String> },
    /// A service replaces the command or the entry point of its image.
    CustomCommand { service: String },
    /// A container image whose entry point is unknown.
    UnknownImage { image: String },
    /// Variables that the image or the JVM interprets, and kraftsim does not.
    ImageVariables { names: Vec<String> },
    /// An image whose validation and format options differ between its tags.
    ImageChecks { image: &'static str },
    /// Keys and files of a Compose project that could change a service, but that kraftsim does not evaluate.
    ComposeParts { parts: Vec<String> },
    /// The input's cluster id is missing or unresolved. The container exits unless `variable` equals `stored`, the id in `meta.properties`.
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
    /// A start script is assumed to format a new controller that has no static voters with `--no-initial-controllers`.
    QuorumFlag,
    /// Entries of a broker's log directory on which a real start can fail: directories of unfinished replica moves, and
    /// entries that have the name of a partition but are not directories.
    LogDirEntries { paths: Vec<String> },
    /// Like [`Self::HostName`], but no service of the Compose project has this unqualified name, so it is almost certainly a mistake.
    UnknownHost { host: String, service: String },
    /// Properties that a check reads, and whose values `collect` has left out because of their form.
    WithheldValues { keys: Vec<String> },
    /// An unformatted directory on the host, whose owner and mode do not let the image's user write. Docker may map the users.
    UnwritableMount { dir: String, uid: u32 },
}

impl UncheckedInput {
    /// A stable name for JSON.
    pub fn name(&self) -> &'static str {
        match self {
            UncheckedInput::ProviderValues { .. } => "provider-values",
            UncheckedInput::UnsetVariables { .. } => "unset-variables",
            UncheckedInput::BrokerServices { .. } => "broker-services",
            UncheckedInput::CustomCommand { .. } => "custom-command",
            UncheckedInput::UnknownImage { .. } => "unknown-image",
            UncheckedInput::ImageVariables { .. } => "image-variables",
            UncheckedInput::ImageChecks { .. } => "image-checks",
            UncheckedInput::ComposeParts { .. } => "compose-parts",
            UncheckedInput::ClusterId { .. } => "container-cluster-id",
            UncheckedInput::HostName { .. }
            | UncheckedInput::UnknownHost { .. }
            | UncheckedInput::BrokerHostName { .. } => "service-host-name",
            UncheckedInput::BindAddress { .. } => "bind-address",
            UncheckedInput::NoVolume { .. } => "directory-without-volume",
            UncheckedInput::AnonymousVolume { .. } => "anonymous-volume",
            UncheckedInput::NoContainer { .. } => "service-without-container",
            UncheckedInput::QuorumFlag => "quorum-flag",
            UncheckedInput::LogDirEntries { .. } => "log-directory-entries",
            UncheckedInput::WithheldValues { .. } => "withheld-values",
            UncheckedInput::UnwritableMount { .. } => "unwritable-mount",
        }
    }

    /// Whether the simulation assumes that this part does not prevent a node from starting, being reached or finding its files.
    pub fn is_assumption(&self) -> bool {
        match self {
            UncheckedInput::UnsetVariables { .. }
            | UncheckedInput::CustomCommand { .. }
            | UncheckedInput::UnknownImage { .. }
            | UncheckedInput::ComposeParts { .. }
            | UncheckedInput::ClusterId { .. }
            | UncheckedInput::HostName { .. }
            | UncheckedInput::BrokerHostName { .. }
            | UncheckedInput::BindAddress { .. }
            | UncheckedInput::AnonymousVolume { .. }
            | UncheckedInput::NoContainer { .. }
            | UncheckedInput::LogDirEntries { .. }
            | UncheckedInput::WithheldValues { .. }
            | UncheckedInput::UnwritableMount { .. }
            | UncheckedInput::QuorumFlag => true,
            UncheckedInput::ProviderValues { .. }
            | UncheckedInput::BrokerServices { .. }
            | UncheckedInput::ImageVariables { .. }
            | UncheckedInput::ImageChecks { .. }
            | UncheckedInput::UnknownHost { .. }
            | UncheckedInput::NoVolume { .. } => false,
        }
    }
}

impl fmt::Display for UncheckedInput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |label: &str, names: &[String]| match names.split_at(names.len().min(MAX_NAMES))
        {
            (all, []) => format!("{label} ({})", all.join(", ")),
            (first, rest) => format!("{label} ({} and {} more)", first.join(", "), rest.len()),
        };
        let text = match self {
            Self::ProviderValues { keys } => list("unresolved values of config providers", keys),
            Self::UnsetVariables { names } => list("variables that are not set here", names),
            Self::BrokerServices { services } => list("broker-only services", services),
            Self::ImageVariables { names } => {
                list("variables that set no property of Kafka", names)
            }
            Self::LogDirEntries { paths } => list("entries that can stop a broker", paths),
            Self::WithheldValues { keys } => list(
                "values of an unusual form, which collect has left out",
                keys,
            ),
            Self::UnwritableMount { dir, uid } => format!(
                "that the image's user can write {dir}, although its owner and mode forbid it (the container exits otherwise: give it to uid {uid})"
            ),
            Self::ComposeParts { parts } => list("parts of the Compose project", parts),
            Self::ClusterId { variable, stored } => {
                format!("that the container gets {variable}={stored} (it exits otherwise)")
            }
            Self::HostName { host, service }
            | Self::UnknownHost { host, service }
            | Self::BrokerHostName { host, service } => {
                format!("that the host name {host} reaches service {service}")
            }
            Self::BindAddress { host, service } => {
                format!(
                    "that {host} is an address of the container of service {service} (it exits otherwise)"
                )
            }
            Self::ImageChecks { image } => {
                format!("the startup checks of {image}, which differ between its tags")
            }
            Self::NoVolume { dir } => {
                format!("that {dir} survives a new container (it is on no volume)")
            }
            Self::AnonymousVolume { dir } => {
                format!("that {dir} survives `docker compose down` (it is in an anonymous volume)")
            }
            Self::NoContainer { service } => {
                format!(
                    "service {service}, which has no container (`deploy.replicas`, `scale` or `profiles`)"
                )
            }
            Self::QuorumFlag => {
                "that the start script formats with --no-initial-controllers".to_owned()
            }
            Self::CustomCommand { service } => {
                format!("the custom command of service {service}")
            }
            Self::UnknownImage { image } => {
                format!("the entry point of the image {image}")
            }
        };
        f.write_str(&text)
    }
}
