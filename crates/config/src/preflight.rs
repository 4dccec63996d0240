//! What the configurations of a quorum decide by themselves, and what they leave open.
//!
//! A check reports a problem only if the properties prove it. Whatever depends on a key store, a JAAS file, a plug-in
//! or an unresolved variable is assumed to work, and [`not_checked`] lists it.
//!
//! Reading order: [`Problem`] and [`Cause`], `startup` (why a process exits), `security` (the settings of one
//! listener), `jaas`, [`rejection`] (why a request fails), `addresses`, `classes`, [`Fix`], [`NotChecked`],
//! [`RemovedProperty`].

mod addresses;
mod classes;
mod fix;
mod jaas;
mod not_checked;
mod problem;
mod removed;
mod requests;
mod security;
mod startup;

use releases::Rules;

use crate::{ProcessRole, ServerConfig};

pub use fix::{Fix, PropertyChange};
pub use not_checked::{NotChecked, not_checked};
pub use problem::{Cause, Effect, Problem};
pub use removed::{RemovedProperty, removed_properties};
pub use requests::{AclMatch, LoadedMetadata, may_reject, rejection};
pub(crate) use startup::exit_causes;

/// The problems of these nodes when all of them start, each on its release. A configuration that its release does not
/// parse is skipped: [`ServerConfig::read_by`] reports that.
pub fn problems(nodes: &[(&ServerConfig, &Rules)]) -> Vec<Problem> {
    problems_with(nodes, None)
}

/// The same, and also the requests that still fail after the controllers have loaded `metadata`.
pub fn problems_with(
    nodes: &[(&ServerConfig, &Rules)],
    metadata: Option<&dyn LoadedMetadata>,
) -> Vec<Problem> {
    let configs = nodes
        .iter()
        .filter_map(|(config, rules)| config.read_by(rules).ok());
    let configs: Vec<_> = configs
        .filter(|config| config.has_role(ProcessRole::Controller))
        .collect();
    let mut found: Vec<(Cause, Vec<&ServerConfig>)> = Vec::new();
    for config in &configs {
        let rejections = configs.iter().filter_map(|sender| {
            let port = sender.quorum_voter(config.node_id).map(|voter| voter.port);
            // A node needs no request for its own vote, but the leader registers through its own listener. If it is
            // the only given node of several voters, it stands for the others.
            let is_peer = sender.node_id != config.node_id
                || configs.len() == 1 && config.quorum_voters.len() > 1;
            let at_start = requests::security_rejection(sender, config, port, None);
            let at_start =
                at_start.filter(|cause| is_peer || !cause.ends_when_metadata_is_loaded());
            at_start.or_else(|| requests::security_rejection(sender, config, port, Some(metadata?)))
        });
        let causes = exit_causes(config)
            .into_iter()
            .chain(addresses::collisions(config, &configs));
        for cause in causes.chain(rejections) {
            match found.iter_mut().find(|(known, _)| *known == cause) {
                Some((_, affected)) => affected.push(config),
                None => found.push((cause, vec![config])),
            }
        }
    }
    let problems = found.into_iter().map(|(cause, mut affected)| {
        affected.sort_by_key(|config| config.node_id);
        affected.dedup_by_key(|config| config.node_id);
        Problem {
            nodes: affected.iter().map(|config| config.node_id).collect(),
            fix: Fix::of(&cause, &affected, &configs),
            cause,
        }
    });
    problems.collect()
}

/// The value of a line without surrounding blanks.
fn line<'a>(config: &'a ServerConfig, key: &str) -> Option<&'a str> {
    config.lines.get(key).map(|value| value.trim())
}

/// Whether a value still refers to a config provider or a variable, so that its real content is unknown.
fn is_unresolved(value: &str) -> bool {
    value.contains("${")
}

/// The items of a list that are not empty.
fn items(list: &str, separator: char) -> impl Iterator<Item = &str> {
    list.split(separator)
        .map(str::trim)
        .filter(|item| !item.is_empty())
}
