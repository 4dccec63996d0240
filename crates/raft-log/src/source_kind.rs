use std::fmt;

/// The source from which a controller takes the bootstrap records when it becomes active.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SourceKind {
    /// `bootstrap.checkpoint`
    LegacyFile,
    /// The snapshot at offset 0: `00000000000000000000-0000000000.checkpoint`.
    ZeroCheckpoint,
    /// No file: the default metadata.version of the release.
    Default,
    /// No file: the metadata.version that the setting `inter.broker.protocol.version`, or its default, implies (Kafka 3.9).
    Configured,
    /// No source: the log was not empty, so no bootstrap records were written.
    None,
}

impl SourceKind {
    /// All sources with their names in scenarios and reports.
    pub const NAMES: [(&str, SourceKind); 5] = [
        ("legacy-file", SourceKind::LegacyFile),
        ("zero-checkpoint", SourceKind::ZeroCheckpoint),
        ("default", SourceKind::Default),
        ("configured", SourceKind::Configured),
        ("none", SourceKind::None),
    ];

    /// The name in scenarios and reports.
    pub fn name(self) -> &'static str {
        let mut names = Self::NAMES.iter();
        let entry = names.find(|(_, source)| *source == self);
        entry.map_or("none", |(name, _)| name)
    }
}

impl fmt::Display for SourceKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
