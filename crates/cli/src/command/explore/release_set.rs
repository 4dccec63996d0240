use std::fmt;
use std::str::FromStr;

use jvm::Jars;
use releases::Release;

use crate::jars_args::PREFIX;

/// The releases that run together in one cluster: `4.3.1,4.4.0`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReleaseSet(pub Vec<Release>);

impl ReleaseSet {
    /// The latest patch of each minor release from 3.9 on, a release that models the KIP-1170 draft, and a mixed-version cluster.
    pub(super) fn table_defaults() -> Vec<ReleaseSet> {
        let uniform = [
            Release::V3_9_2,
            Release::V4_0_2,
            Release::V4_1_2,
            Release::V4_2_1,
            Release::V4_3_1,
            Release::V4_4_0,
            Release::Kip1170,
        ];
        let mixed = ReleaseSet(vec![Release::V4_3_1, Release::V4_4_0]);
        let uniform = uniform.into_iter().map(|release| ReleaseSet(vec![release]));
        uniform.chain([mixed]).collect()
    }
}

impl fmt::Display for ReleaseSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = |release: &Release| {
            Jars::for_release(*release).map_or(release.to_string(), |jars| {
                format!("{PREFIX}{}", jars.path().display())
            })
        };
        f.write_str(&itertools::join(self.0.iter().map(name), ","))
    }
}

impl FromStr for ReleaseSet {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let names = text.split(',').map(str::trim);
        names
            .map(crate::builds::parse_release)
            .collect::<Result<_, _>>()
            .map(ReleaseSet)
    }
}
