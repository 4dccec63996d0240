//! Builds the error message and the suggestions for a release name that cannot be simulated.

use std::cmp::Reverse;

use super::Release;

/// The oldest `(major, minor)` whose log directories kraftsim can read: `KRaft` became ready for production in 3.3.
const OLDEST_READABLE: (u32, u32) = (3, 3);

/// There is no release with this name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct UnknownRelease {
    /// The name that the user entered.
    pub given: String,
    /// The release with the most similar name. Suggest it only if [`Self::not_modelled`] is `None`.
    pub nearest: Release,
}

impl UnknownRelease {
    pub(crate) fn new(input: &str) -> Self {
        let version = input.trim_start_matches(['v', 'V']);
        let base = version.split('+').next().unwrap_or(input);
        let nearest = Release::built_in(nearest(base, Release::ALL.map(Release::name)));
        UnknownRelease {
            given: input.to_owned(),
            nearest: nearest.expect("nearest picks one of the names"),
        }
    }

    /// An explanation if the name is a version that is not modelled; `None` if it is a misspelling. The text does not recommend the
    /// nearest release, because even patch releases differ in what they accept (KAFKA-18281).
    pub fn not_modelled(&self) -> Option<String> {
        let input = self.given.split('+').next()?;
        let version = input.trim_start_matches(['v', 'V']);
        let matches_version =
            |release: Release| release.name() == version || release.rule_set().name() == version;
        if Release::ALL.into_iter().any(matches_version) {
            return None;
        }
        let version = version.trim_start_matches("cp-");
        let (major, minor) = major_minor(version)?;
        let (line, confluent_note) = match confluent_to_kafka(major, minor) {
            Some(line @ (kafka_major, kafka_minor)) => (
                line,
                format!(
                    " (Confluent Platform {major}.{minor} is based on Kafka {kafka_major}.{kafka_minor})"
                ),
            ),
            None => ((major, minor), String::new()),
        };
        Some(format!(
            "release `{input}` is not modelled{confluent_note}{}",
            advice_for_line(line)
        ))
    }
}

fn major_minor(version: &str) -> Option<(u32, u32)> {
    let mut numbers = version.split(['.', '-']).map(str::parse::<u32>);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
}

/// The Kafka `(major, minor)` on which a Confluent Platform version is based. Their patch numbers are unrelated.
fn confluent_to_kafka(major: u32, minor: u32) -> Option<(u32, u32)> {
    match (major, minor) {
        (6, 0..=2) => Some((2, minor + 6)),
        (7, 0..=9) | (8, _) => Some((major - 4, minor)),
        _ => None,
    }
}

/// The advice that ends the error message for an unmodelled release. `line` is its release line, as `(major, minor)`.
fn advice_for_line(line: (u32, u32)) -> String {
    let names = Release::ALL.map(Release::name);
    let same_line: Vec<&str> = names
        .into_iter()
        .filter(|name| major_minor(name) == Some(line))
        .collect();
    let (major, minor) = line;
    if !same_line.is_empty() {
        let same_line = same_line.join(", ");
        format!(
            ", and another release of Kafka {major}.{minor} ({same_line}) may behave differently"
        )
    } else if line < OLDEST_READABLE {
        ": before Kafka 3.3, KRaft was a preview, and kraftsim does not support its directories"
            .to_owned()
    } else if Some(line) < major_minor(names[0]) {
        format!(
            ", but kraftsim reads the directories of Kafka {major}.{minor}. Such a cluster can be rehearsed from a restart \
             on a modelled release: name the release to which you upgrade. A rolling upgrade from {major}.{minor} is not simulated"
        )
    } else {
        ", and an earlier release may behave differently".to_owned()
    }
}

/// The name with the smallest edit distance to `input`. Ties go to the longest common prefix, and then to the last (newest) name.
pub fn nearest<'a>(input: &str, names: impl IntoIterator<Item = &'a str>) -> &'a str {
    let prefix_len = |name: &str| {
        input
            .chars()
            .zip(name.chars())
            .take_while(|(a, b)| a == b)
            .count()
    };
    let closeness = |name: &&str| (Reverse(strsim::levenshtein(input, name)), prefix_len(name));
    names.into_iter().max_by_key(closeness).unwrap_or("")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn explanation(name: &str) -> String {
        UnknownRelease::new(name).not_modelled().unwrap()
    }

    #[test]
    fn only_releases_of_the_same_minor_version_are_listed() {
        for (input, line) in [
            ("7.9.0", "3.9"),
            ("cp-7.7.1", "3.7"),
            ("8.0.1-ccs", "4.0"),
            ("3.8.0", "3.8"),
            ("3.5.2", "3.5"),
            ("7.4.0", "3.4"),
            ("6.2.1", "2.8"),
            ("4.9.0", "4.9"),
        ] {
            let explanation = explanation(input).replace(input, "");
            for release in Release::ALL {
                let is_same_line = release.rule_set().name() == line;
                assert_eq!(
                    explanation.contains(release.name()),
                    is_same_line,
                    "{input}: {explanation}"
                );
            }
        }
    }

    #[test]
    fn a_restart_is_offered_only_for_readable_directories() {
        for (input, is_offered) in [
            ("3.2.3", false),
            ("3.3.2", true),
            ("7.6.1", true),
            ("3.7.0", false),
            ("7.2.0", false),
            ("5.0.0", false),
        ] {
            assert_eq!(
                explanation(input).contains("from a restart"),
                is_offered,
                "{input}"
            );
        }
        assert!(explanation("7.6.1").contains("Confluent Platform 7.6 is based on Kafka 3.6"));
    }
}
