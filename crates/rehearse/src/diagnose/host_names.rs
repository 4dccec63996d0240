//! Reports controller host names that match no service of a Compose project.

use std::collections::BTreeSet;

use super::cause::Cause;
use super::finding::Finding;

const ASSUME_VALUE: &str = crate::diagnose::Assumption::HOST_NAMES;
/// The maximum number of hosts in the headline. The description lists all of them.
const MAX_LISTED: usize = 3;

/// Reports unknown host names, each paired with the service that was probably intended. `None` if there are none.
pub(crate) fn finding<'a>(unknown: impl Iterator<Item = &'a (String, String)>) -> Option<Finding> {
    let unknown: BTreeSet<_> = unknown.collect();
    let hosts: Vec<&str> = unknown.iter().map(|(host, _)| host.as_str()).collect();
    let fixes: Vec<String> = unknown
        .iter()
        .map(|(host, service)| format!("{service} for {host}"))
        .collect();
    let headline = format!(
        "no service is named {}",
        hosts[..hosts.len().min(MAX_LISTED)].join(" or ")
    );
    let description = format!(
        "{headline}, where the nodes look for controllers: write {}; if your DNS resolves such names, add --assume {ASSUME_VALUE}",
        fixes.join(", ")
    );
    let finding = Finding::new(Cause::OtherAddress, description).with_tag(ASSUME_VALUE);
    (!hosts.is_empty()).then(|| finding.with_headline(headline))
}
