//! Describes the parts of the user's input that the simulation could not verify.

/// The maximum number of names printed per list. Further names are only counted.
const MAX_NAMES: usize = 8;

/// A part of the input that the simulation does not verify. Variants omit property values that may be secrets. Their names are stable, for JSON.
#[derive(Clone, Debug, PartialEq, Eq, strum::IntoStaticStr, thiserror::Error)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum UncheckedInput {
    /// Properties whose values come from a config provider that is not available on this machine.
    #[error("unresolved values of config providers ({})", list(.0))]
    ProviderValues(Vec<String>),
    /// Variables that a file refers to and that have no value on this machine.
    #[error("variables that are not set here ({})", list(.0))]
    UnsetVariables(Vec<String>),
    /// Kafka services of a Compose file that are not controllers, and were not simulated.
    #[error("broker-only services ({})", list(.0))]
    BrokerServices(Vec<String>),
    /// A service replaces the command or the entry point of its image.
    #[error("the custom command of service {0}")]
    CustomCommand(String),
    /// A container image whose entry point is unknown.
    #[error("the entry point of the image {image}")]
    UnknownImage { image: String },
    /// Variables that the image or the JVM interprets, and kraftsim does not.
    #[error("variables that set no property of Kafka ({})", list(.0))]
    ImageVariables(Vec<String>),
    /// An image whose validation and format options differ between its tags.
    #[error("the startup checks of {image}, which differ between its tags")]
    ImageChecks { image: &'static str },
    /// Keys and files of a Compose project that could change a service, but that kraftsim does not evaluate.
    #[error("parts of the Compose project ({})", list(.0))]
    ComposeParts(Vec<String>),
    /// The input's cluster id is missing or unresolved. The container exits unless `variable` equals `stored`, the id in `meta.properties`.
    #[error("that the container gets {variable}={stored} (it exits otherwise)")]
    #[strum(serialize = "container-cluster-id")]
    ClusterId {
        variable: &'static str,
        stored: String,
    },
    /// The host of a voter is not among the names of its service.
    #[error("that the host name {host} reaches service {service}")]
    #[strum(serialize = "service-host-name")]
    HostName { host: String, service: String },
    /// Like [`Self::HostName`], for the inter-broker listener.
    #[error("that the host name {host} reaches service {service}")]
    #[strum(serialize = "service-host-name")]
    BrokerHostName { host: String, service: String },
    /// Like [`Self::HostName`], but no service of the Compose project has this unqualified name, so it is almost certainly a mistake.
    #[error("that the host name {host} reaches service {service}")]
    #[strum(serialize = "service-host-name")]
    UnknownHost { host: String, service: String },
    /// The host of a listener, which is not a known name or address of its service.
    #[error("that {host} is an address of the container of service {service} (it exits otherwise)")]
    BindAddress { host: String, service: String },
    /// A log directory that no volume of its service contains.
    #[error("that {dir} survives a new container (it is on no volume)")]
    #[strum(serialize = "directory-without-volume")]
    NoVolume { dir: String },
    /// A log directory in a volume without a name. `docker compose up` keeps it, and `down` abandons it.
    #[error("that {dir} survives `docker compose down` (it is in an anonymous volume)")]
    AnonymousVolume { dir: String },
    /// A Kafka service with no replicas, or outside the active profiles. It is left out.
    #[error("service {service}, which has no container (`deploy.replicas`, `scale` or `profiles`)")]
    #[strum(serialize = "service-without-container")]
    NoContainer { service: String },
    /// A start script is assumed to format a new controller that has no static voters with `--no-initial-controllers`.
    #[error("that the start script formats with --no-initial-controllers")]
    QuorumFlag,
    /// Entries of a broker's log directory on which a real start can fail: directories of unfinished replica moves, and
    /// entries that have the name of a partition but are not directories.
    #[error("entries that can stop a broker ({})", list(.0))]
    #[strum(serialize = "log-directory-entries")]
    LogDirEntries(Vec<String>),
    /// Properties that a check reads, and whose values `collect` has left out because of their form.
    #[error(
        "values of an unusual form, which collect has left out ({})",
        list(.0)
    )]
    WithheldValues(Vec<String>),
    /// An unformatted directory on the host, whose owner and mode do not let the image's user write. Docker may map the users.
    #[error(
        "that the image's user can write {dir}, although its owner and mode forbid it (the container exits otherwise: give it to uid {uid})"
    )]
    UnwritableMount { dir: String, uid: u32 },
}

impl UncheckedInput {
    /// Whether the simulation assumes that this part does not prevent a node from starting, being reached or finding its files.
    pub(crate) fn is_assumption(&self) -> bool {
        !matches!(
            self,
            Self::ProviderValues(_)
                | Self::BrokerServices(_)
                | Self::ImageVariables(_)
                | Self::ImageChecks { .. }
                | Self::UnknownHost { .. }
                | Self::NoVolume { .. }
        )
    }
}

fn list(names: &[String]) -> String {
    match names.split_at(names.len().min(MAX_NAMES)) {
        (all, []) => all.join(", "),
        (first, rest) => format!("{} and {} more", first.join(", "), rest.len()),
    }
}
