//! Parses `[ID=]RELEASE` arguments, and resolves them to a release for each node.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use records::NodeId;
use releases::Release;

use super::error::PlanErrorKind;

/// Assigns a release to one node or to all nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    /// The node that it applies to; `None` for all nodes.
    pub node: Option<NodeId>,
    /// The release that the node runs.
    pub release: Release,
}

/// Parses a release. Only the caller can read rule-set files and jars.
type ReleaseParser = fn(&str) -> Result<Release, String>;

impl Assignment {
    /// Parses `[ID=]RELEASE`.
    pub fn parse(text: &str, parse_release: ReleaseParser) -> Result<Self, String> {
        let (node, release) = match text.split_once('=') {
            Some((id, release)) if !id.contains(['+', '/', ':']) => {
                let id = id.parse().map_err(|_| format!("`{id}` is not a node id"))?;
                (Some(NodeId(id)), release)
            }
            _ => (None, text),
        };
        let release = parse_release(release)?;
        Ok(Assignment { node, release })
    }
}

/// The comma-separated assignments of one option.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignments(pub Vec<Assignment>);

impl Assignments {
    /// Parses `[ID=]RELEASE,…`.
    pub fn parse(text: &str, parse_release: ReleaseParser) -> Result<Self, String> {
        let parse = |entry| Assignment::parse(entry, parse_release);
        text.split(',').map(parse).try_collect().map(Assignments)
    }
}

/// The release on which each node first starts.
pub fn initial_releases(
    nodes: &[NodeId],
    assignments: &[Assignment],
) -> Result<BTreeMap<NodeId, Release>, PlanErrorKind> {
    let releases = assign(nodes, &BTreeMap::new(), assignments)?;
    match nodes.iter().find(|node| !releases.contains_key(node)) {
        Some(node) => Err(PlanErrorKind::NoRelease(*node)),
        None => Ok(releases),
    }
}

/// Returns each node's release after applying `assignments` to `current`. An assignment for one node overrides the one for all nodes.
pub(super) fn assign(
    nodes: &[NodeId],
    current: &BTreeMap<NodeId, Release>,
    assignments: &[Assignment],
) -> Result<BTreeMap<NodeId, Release>, PlanErrorKind> {
    check_no_conflict(assignments)?;
    let mut assigned = current.clone();
    let default = assignments.iter().find(|entry| entry.node.is_none());
    if let Some(default) = default {
        assigned.extend(nodes.iter().map(|node| (*node, default.release)));
    }
    for assignment in assignments {
        let Some(node) = assignment.node else {
            continue;
        };
        if !nodes.contains(&node) {
            return Err(PlanErrorKind::NoSuchNode(node));
        }
        assigned.insert(node, assignment.release);
    }
    if let Some(Assignment { release, .. }) = default
        && !assigned.values().any(|other| other == release)
    {
        return Err(PlanErrorKind::UnusedRelease(*release));
    }
    Ok(assigned)
}

fn check_no_conflict(assignments: &[Assignment]) -> Result<(), PlanErrorKind> {
    for (at, assignment) in assignments.iter().enumerate() {
        let mut earlier = assignments[..at].iter();
        let (node, release) = (assignment.node, assignment.release);
        if let Some(other) = earlier.find(|other| other.node == node)
            && other.release != release
        {
            return Err(PlanErrorKind::TwoReleases(node, other.release, release));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Assignments, String> {
        Assignments::parse(text, |name| name.parse().map_err(|_| name.to_owned()))
    }

    fn parse_assignments(text: &str) -> Vec<Assignment> {
        parse(text).unwrap().0
    }

    const NODES: [NodeId; 2] = [NodeId(1), NodeId(2)];

    fn assign_initial(text: &str) -> Result<BTreeMap<NodeId, Release>, PlanErrorKind> {
        assign(&NODES, &BTreeMap::new(), &parse_assignments(text))
    }

    #[test]
    fn the_release_of_a_node_overrides_the_default() {
        let assigned = assign_initial("2=4.4.0,4.3.1").unwrap();
        assert_eq!(assigned[&NodeId(1)].to_string(), "4.3.1");
        assert_eq!(assigned[&NodeId(2)].to_string(), "4.4.0");
        let later = assign(&NODES, &assigned, &parse_assignments("1=4.4.0")).unwrap();
        assert_eq!(later[&NodeId(1)].to_string(), "4.4.0");
        assert_eq!(later[&NodeId(2)].to_string(), "4.4.0");
    }

    #[test]
    fn two_releases_for_one_node_are_an_error() {
        let is_rejected = |text: &str| assign_initial(text).is_err();
        assert!(is_rejected("4.0.2,4.4.0") && is_rejected("4.0.2,1=4.4.0,1=4.3.1"));
        assert!(is_rejected("1=4.4.0,2=4.4.0,1=4.3.1"));
        assert!(!is_rejected("4.0.2,1=4.4.0") && !is_rejected("4.4.0,4.4.0"));
    }

    #[test]
    fn an_unused_default_is_an_error() {
        assert_eq!(
            assign_initial("4.0.2,1=4.4.0,2=4.3.1"),
            Err(PlanErrorKind::UnusedRelease(Release::V4_0_2))
        );
        assert!(assign_initial("4.0.2,1=4.4.0,2=4.0.2").is_ok());
    }

    #[test]
    fn a_node_without_a_configuration_is_an_error() {
        let error = assign_initial("7=4.4.0").unwrap_err();
        assert_eq!(error, PlanErrorKind::NoSuchNode(NodeId(7)));
    }

    #[test]
    fn unknown_releases_and_ids_are_errors() {
        assert!(parse("x=4.4.0").is_err());
        assert!(parse("4.9.9").is_err());
    }
}
