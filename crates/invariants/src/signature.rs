//! Computes failure signatures: short keys that identify the same failure across runs and across Kafka builds.

use node::ExitReason;
use raft::message::Errors;

use crate::breach::Breach;
use crate::violation::Violation;

/// The words that classify a difference, which [`Breach`] stores only as text.
const DIFFERENCE_KEYWORDS: &str = "feature features fencing broker controller controllers topic partition acl quota credential token producer \
                           missing another not exist";

/// Separates a signature from the record or key that differs.
const SUBJECT_SEPARATOR: &str = "/in/";

/// Returns a key that is equal for all runs with the same failure: the invariant, the symptom and stable details, such as
/// `LIN-2/wrong-response/delete-topic/UNKNOWN_TOPIC_ID`. The key needs no quoting in a shell.
pub fn signature(violation: &Violation) -> String {
    let general = general_signature(violation);
    match subject(violation).filter(|subject| !subject.is_empty()) {
        Some(subject) => format!("{general}{SUBJECT_SEPARATOR}{}", hyphenate(&subject)),
        None => general,
    }
}

/// The part of a violation's difference that does not depend on the seed.
fn subject(violation: &Violation) -> Option<String> {
    let difference = violation.difference.as_deref()?;
    let (first_word, rest) = difference.split_once(' ')?;
    match violation.breach {
        Breach::ImageDiffers { .. } => Some(difference_kind(difference)),
        Breach::FeaturesDiffer { .. } => Some(first_word.to_owned()),
        Breach::OtherBootstrapRecords { .. } => {
            let is_named = matches!(first_word, "FeatureLevelRecord" | "ConfigRecord");
            let mut fields = rest.split(['{', ',', '}']);
            let name = fields.find_map(|field| field.trim().strip_prefix("name: "));
            let name = name.filter(|_| is_named).unwrap_or_default();
            Some(format!("{first_word} {name}"))
        }
        _ => None,
    }
}

/// Whether the signature `accepted` covers `actual`. One that ends before `/in/` covers every record or key that can follow.
pub fn signature_covers(accepted: &str, actual: &str) -> bool {
    actual
        .strip_prefix(accepted)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with(SUBJECT_SEPARATOR))
}

/// Removes what compilers add to the names of Scala objects, anonymous classes and lambdas, once each `$` is a hyphen.
fn demangle(text: &str) -> String {
    ["-.", ".-anonfun-", ".lambda-"]
        .into_iter()
        .fold(text.to_owned(), |text, mark| text.replace(mark, "."))
}

/// The [`signature`] without the record or key that differs.
pub(crate) fn general_signature(violation: &Violation) -> String {
    let breach = &violation.breach;
    let mut parts = vec![violation.id.to_owned(), breach.symptom().name().to_owned()];
    parts.extend(details(breach).iter().map(|detail| hyphenate(detail)));
    parts.retain(|part| !part.is_empty());
    parts.join("/")
}

fn details(breach: &Breach) -> Vec<String> {
    // If a request wrongly succeeds, the expected error identifies the failure.
    let response_details = |request: String, found: String, expected: String| {
        let expected = (found == Errors::NONE.to_string()).then_some(expected);
        [request, found].into_iter().chain(expected).collect()
    };
    match breach {
        Breach::ProcessExits { reason, .. } | Breach::PermittedExit { reason, .. } => {
            vec![match reason {
                // Drop digits, because javac's numbering of lambdas varies between builds.
                ExitReason::Thrown(method) => method.replace(char::is_numeric, ""),
                ExitReason::Assertion(assertion) => assertion.name().to_owned(),
                _ => reason.name().to_owned(),
            }]
        }
        Breach::UnexpectedError { error, .. } => {
            let words: Vec<_> = error.split(' ').take(3).collect();
            vec![words.join(" ").replace(char::is_numeric, "")]
        }
        Breach::WrongResponse {
            request,
            found,
            expected,
        } => response_details(
            operation(request),
            found.to_string(),
            expected.first().map_or(String::new(), ToString::to_string),
        ),
        // `OtherResponse` and `OtherEffect` are mismatches with the reference model.
        Breach::OtherResponse {
            request,
            found,
            expected,
        } => response_details(operation(request), error_code(found), error_code(expected)),
        Breach::WrongResult { request } => vec![operation(request)],
        Breach::OtherEffect {
            request,
            difference,
        } => vec![operation(request), difference_kind(difference)],
        Breach::RecordDiffers { difference, .. }
        | Breach::ReplayDiffers { difference, .. }
        | Breach::SnapshotDiffers { difference, .. } => {
            vec![difference_kind(difference)]
        }
        Breach::RequestNotRefused { api, found, .. } | Breach::RequestRefused { api, found } => {
            vec![api.to_string(), found.to_string()]
        }
        Breach::RequestVersion { api, .. } => vec![api.to_string()],
        Breach::RecordVersion { record: detail, .. }
        | Breach::NotDurable { what: detail }
        | Breach::PartitionState { what: detail, .. }
        | Breach::FormatAccepted { reason: detail } => vec![(*detail).to_owned()],
        Breach::FeatureChangePending { unmet } => {
            // The text ends with a feature name and a level. The level is kept only for kraft.version, as other levels vary by run.
            let (name, level) = unmet
                .rsplit(": ")
                .next()
                .and_then(|found| found.split_once(' '))
                .unwrap_or_default();
            let level = (name == records::feature::KRAFT_VERSION).then_some(level);
            name.contains('.')
                .then_some(name)
                .into_iter()
                .chain(level)
                .map(str::to_owned)
                .collect()
        }
        Breach::FormattedLevel { name, .. } => vec![name.clone()],
        _ => Vec::new(),
    }
}

/// A request without its arguments: `delete topic orders` and `delete-topic orders` are both `delete-topic`.
pub(crate) fn operation(request: &str) -> String {
    let is_word = |word: &&str| word.chars().all(|c| c.is_ascii_alphabetic() || c == '-');
    let words: Vec<&str> = request.split(' ').take(2).take_while(is_word).collect();
    match words[..] {
        ["upgrade" | "downgrade", ..] => "update-features".to_owned(),
        [command, _] if command.contains('-') => command.to_owned(),
        _ => words.join("-"),
    }
}

/// The error code in the text of a response; `NONE` if the text describes a successful result.
fn error_code(response: &str) -> String {
    if response.chars().all(|c| c.is_ascii_uppercase() || c == '_') {
        response.to_owned()
    } else {
        Errors::NONE.to_string()
    }
}

/// Reduces the description of a difference to its record types and [`DIFFERENCE_KEYWORDS`], joined by hyphens.
fn difference_kind(difference: &str) -> String {
    // A record with other field values counts as one missing and one additional record, whichever of its fields differ.
    if let Some((kind, rest)) = difference.split_once(' ')
        && kind.ends_with("Record")
        && (rest.starts_with("has ") || rest.contains("} has "))
    {
        return format!("{kind}-missing-{kind}");
    }
    // Skip record fields, which are in braces. A word in backquotes is the resource name of a config, whose type does not count.
    let owners = [
        "config of topic `",
        "config of broker `",
        "config of all brokers",
    ];
    let difference = owners.iter().fold(difference.to_owned(), |text, owner| {
        text.replace(owner, "`")
    });
    let mut depth = 0;
    let words = difference.split(' ').filter_map(|word| {
        depth += word.matches('{').count();
        let is_kind = depth == 0
            && (word.ends_with("Record")
                || DIFFERENCE_KEYWORDS
                    .split(' ')
                    .any(|kind| kind.eq_ignore_ascii_case(word)));
        depth = depth.saturating_sub(word.matches('}').count());
        if word.starts_with('`') {
            Some("config")
        } else {
            is_kind.then_some(word)
        }
    });
    words.collect::<Vec<_>>().join("-")
}

/// Joins the words of `text` with hyphens. A method gets the name that it has in its source, where a lambda is a part of its method.
pub(crate) fn hyphenate(text: &str) -> String {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"._".contains(c));
    let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    demangle(&words.join("-"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record_difference::describe_pair;
    use crate::test_harness::check;
    use crate::testing::metadata_version;

    #[test]
    fn a_lambda_is_named_after_its_method() {
        for (frame, expected) in [
            ("A$.$anonfun$run$", "A.run"),
            ("A.$anonfun$run$", "A.run"),
            ("A$.run", "A.run"),
            ("A$B.lambda$run$", "A-B.run"),
        ] {
            assert_eq!(hyphenate(frame), expected);
        }
    }

    #[test]
    fn a_wrong_bootstrap_record_is_identified_by_its_type_and_name() {
        let signature_of = |record, actual: Option<_>| {
            let breach = Breach::OtherBootstrapRecords {
                epoch: 1,
                source: raft_log::SourceKind::ZeroCheckpoint,
                written: 1,
                expected: 2,
            };
            let difference = describe_pair(Some(&record), actual.as_ref(), &|_| None).unwrap();
            let breach = breach.with_difference(difference);
            signature(&Violation::new(
                determinism::Time::ZERO,
                None,
                check("BOOT-2"),
                breach,
            ))
        };
        for actual in [None, Some(metadata_version(21))] {
            assert_eq!(
                signature_of(metadata_version(20), actual),
                "BOOT-2/other-bootstrap-records/in/FeatureLevelRecord-metadata.version"
            );
        }
    }

    #[test]
    fn a_changed_record_has_the_signature_of_a_missing_and_an_additional_one() {
        let [expected, actual] = [20, 21].map(metadata_version);
        let difference = describe_pair(Some(&expected), Some(&actual), &|_| None).unwrap();
        assert_eq!(
            difference_kind(&difference),
            "FeatureLevelRecord-missing-FeatureLevelRecord"
        );
    }

    #[test]
    fn the_owner_of_a_config_is_no_part_of_a_signature() {
        for (kind, owner) in [(2, "orders"), (4, "11"), (4, "")] {
            let key = crate::entries::Key::Config(kind, owner.into(), "retention.ms".into());
            assert_eq!(
                difference_kind(&format!("{key} is missing")),
                "config-missing"
            );
        }
    }

    #[test]
    fn a_response_is_identified_by_its_request_and_code_but_not_by_its_arguments() {
        let details_of = |request: &str, found, expected| {
            details(&Breach::WrongResponse {
                request: request.to_owned(),
                found,
                expected: vec![expected],
            })
        };
        let none = Errors::NONE;
        let invalid = Errors::INVALID_REQUEST;
        let stale = Errors::STALE_BROKER_EPOCH;
        let first = details_of("delete topic a", invalid, none);
        assert_eq!(first, details_of("delete topic b", invalid, stale));
        assert_ne!(first, details_of("create topic a", invalid, none));
        assert_ne!(first, details_of("delete topic a", stale, none));
        assert_ne!(
            details_of("add voter 1", none, invalid),
            details_of("add voter 1", none, stale)
        );
    }
}
