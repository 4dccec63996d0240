//! Maps the version of a Kafka build to the nearest release that the simulator models.

use itertools::Itertools as _;
use node::external::DriverError;
use releases::Release;

const OLDEST_LINE: (u32, u32) = (3, 9);

/// The release whose behaviour is expected of a build with this version.
pub(crate) fn base_release(version: &str) -> Result<Release, DriverError> {
    nearest_release(version).ok_or_else(|| {
        DriverError(format!(
            "its jars are of Kafka {version}, and real nodes need 3.9 or later"
        ))
    })
}

fn parse_version(version: &str) -> Option<(u32, u32, u32)> {
    let numbers = version
        .split(['.', '-'])
        .map_while(|part| part.parse().ok());
    numbers.take(3).collect_tuple()
}

/// The newest modelled release that is not newer than `version`; `None` if `version` is malformed or older than 3.9.
fn nearest_release(version: &str) -> Option<Release> {
    let target = match parse_version(version)? {
        // Confluent's major version is Kafka's plus four, and its patch numbers are unrelated to Kafka's.
        (major, minor, _) if version.ends_with("-ccs") => (major.checked_sub(4)?, minor, u32::MAX),
        target => target,
    };
    let mut releases = Release::ALL.into_iter();
    releases
        .rfind(|release| parse_version(release.name()).is_some_and(|candidate| candidate <= target))
        .filter(|_| (target.0, target.1) >= OLDEST_LINE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_version_maps_to_the_newest_release_that_is_not_newer() {
        for (version, expected) in [
            ("4.0.2", Some(Release::V4_0_2)),
            ("4.1.9-SNAPSHOT", Some(Release::V4_1_2)),
            ("4.5.0-SNAPSHOT", Some(Release::V4_4_0)),
            ("8.0.1-0-ccs", Some(Release::V4_0_2)),
            ("3.8.1", None),
            ("trunk", None),
        ] {
            assert_eq!(nearest_release(version), expected, "{version}");
        }
    }
}
