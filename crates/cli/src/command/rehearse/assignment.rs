//! Parses `[ID=]RELEASE` arguments, and resolves them to a release for each node.

use std::collections::BTreeMap;
use std::str::FromStr;

use node_input::given::no_such_node;
use records::NodeId;
use releases::Release;
use terminal::Diagnosis;

/// Assigns a release to one node or to all nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    /// The node that it applies to; `None` for all nodes.
    pub node: Option<NodeId>,
    /// The release that the node runs.
    pub release: Release,
}

impl FromStr for Assignment {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (node, release) = match text
            .split_once('=')
            .filter(|(id, _)| !id.contains(['+', '/', ':']))
        {
            None => (None, text),
            Some((id, release)) => {
                let id = id.parse().map_err(|_| format!("`{id}` is not a node id"))?;
                (Some(NodeId(id)), release)
            }
        };
        let release = crate::builds::parse_release(release)?;
        Ok(Assignment { node, release })
    }
}

/// The comma-separated assignments of one option.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignments(pub Vec<Assignment>);

impl FromStr for Assignments {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        text.split(',')
            .map(str::parse)
            .collect::<Result<_, _>>()
            .map(Assignments)
    }
}

/// Returns each node's release after applying `assignments` to `current`. An assignment for one node overrides the one for all nodes.
pub(super) fn assign(
    nodes: &[NodeId],
    current: &BTreeMap<NodeId, Release>,
    assignments: &[Assignment],
) -> Result<BTreeMap<NodeId, Release>, Diagnosis> {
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
            return Err(no_such_node(nodes, node));
        }
        assigned.insert(node, assignment.release);
    }
    if let Some(Assignment { release, .. }) = default
        && !assigned.values().any(|other| other == release)
    {
        let message =
            format!("{release} is given for all nodes, but every node has its own release");
        return Err(Diagnosis::new(message)
            .expected("a node without a release of its own")
            .advice("remove one of them; for a release after a restart, add another --then"));
    }
    Ok(assigned)
}

fn check_no_conflict(assignments: &[Assignment]) -> Result<(), Diagnosis> {
    for (at, assignment) in assignments.iter().enumerate() {
        let mut earlier = assignments[..at].iter();
        let Some(other) = earlier.find(|other| other.node == assignment.node) else {
            continue;
        };
        if other.release != assignment.release {
            let target = match assignment.node {
                Some(node) => format!("node {node}"),
                None => "all nodes".to_owned(),
            };
            let message = format!(
                "two releases for {target} in one step: {} and {}",
                other.release, assignment.release
            );
            return Err(Diagnosis::new(message)
                .expected("one release for all nodes, and at most one for each node")
                .advice("for a release after a restart, add another --then"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_assignments(text: &str) -> Vec<Assignment> {
        text.parse::<Assignments>().unwrap().0
    }

    const NODES: [NodeId; 2] = [NodeId(1), NodeId(2)];

    fn assign_initial(text: &str) -> Result<BTreeMap<NodeId, Release>, Diagnosis> {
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
        let error = assign_initial("4.0.2,1=4.4.0,2=4.3.1")
            .unwrap_err()
            .to_string();
        assert!(error.contains("4.0.2 is given for all nodes"), "{error}");
        assert!(assign_initial("4.0.2,1=4.4.0,2=4.0.2").is_ok());
    }

    #[test]
    fn a_node_without_a_configuration_is_an_error() {
        let error = assign_initial("7=4.4.0").unwrap_err();
        assert!(error.to_string().contains("node 7"), "{error}");
    }

    #[test]
    fn unknown_releases_and_ids_are_errors() {
        assert!("x=4.4.0".parse::<Assignments>().is_err());
        assert!("4.9.9".parse::<Assignments>().is_err());
    }
}
