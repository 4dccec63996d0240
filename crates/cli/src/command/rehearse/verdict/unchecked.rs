//! What a verdict says nothing about, for this input.

use std::collections::BTreeSet;
use std::fmt;

use records::NodeId;
use rehearse::{Step, Timings, sequence};

use super::super::words;
use super::given::Given;

/// More brokers than this are counted, not named.
const MAX_NAMED_BROKERS: usize = 6;

/// A part of the real cluster that can fail although the simulation passes.
pub(in crate::command) struct Unchecked {
    /// Its kind in JSON.
    pub(super) name: &'static str,
    what: String,
    /// Empty for a matter of the whole cluster.
    nodes: BTreeSet<NodeId>,
}

impl fmt::Display for Unchecked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.what)?;
        match self.nodes.iter().copied().collect::<Vec<_>>().as_slice() {
            [] => Ok(()),
            nodes => write!(f, " ({})", words::nodes(nodes)),
        }
    }
}

pub(super) fn all(given: &Given, timings: &Timings) -> Vec<Unchecked> {
    let mut all: Vec<Unchecked> = Vec::new();
    let mut add = |name: &'static str, what: String, node: Option<NodeId>| match all
        .iter_mut()
        .find(|known| known.what == what)
    {
        Some(known) => known.nodes.extend(node),
        None => all.push(Unchecked {
            name,
            what,
            nodes: node.into_iter().collect(),
        }),
    };
    let plan = &given.plans[0];
    let later = plan.steps.iter().filter_map(|step| match step {
        Step::Restart(exchange, _) | Step::Roll(exchange, _) => Some(exchange.configs.values()),
        _ => None,
    });
    for config in plan
        .nodes
        .iter()
        .map(|node| &node.config)
        .chain(later.flatten())
    {
        let all = config::preflight::not_checked(config.server()).into_iter();
        // The broker runs here.
        for one in all.filter(|one| *one != config::preflight::NotChecked::BrokerHalf) {
            add(one.name(), one.to_string(), Some(config.node_id()));
        }
    }
    for subject in &given.subjects {
        for one in &subject.not_checked {
            add(one.name(), one.to_string(), Some(subject.node()));
        }
    }
    let is_absent = |id: &NodeId| given.subjects.iter().all(|subject| subject.node() != *id);
    let phases = timings
        .endings
        .iter()
        .flat_map(|ending| &ending.example.phases);
    let voters = phases
        .flat_map(|phase| &phase.facts)
        .flat_map(|facts| facts.voters.clone());
    let listed = given
        .subjects
        .iter()
        .flat_map(|subject| &subject.server().quorum_voters);
    for id in voters.chain(listed.map(|(id, _)| *id)).filter(is_absent) {
        add(
            "voters-not-given",
            "voters that are not given, whose logs may hold more".to_owned(),
            Some(id),
        );
    }
    add_brokers(given, &mut add);
    for id in given.inventory.nodes_with_strays() {
        let what = "the messages in folders named -stray, which a broker has given up because the metadata did not know them";
        add("stray-partitions", what.to_owned(), Some(id));
    }
    if given.inventory.is_new_cluster() {
        let what = "directories that are not given: no given log has content, so this counts as a new cluster";
        add("other-directories", what.to_owned(), None);
    }
    add(
        "environment",
        "topic data, clients, DNS, firewalls, file permissions and the Java version".to_owned(),
        None,
    );
    all
}

fn of_brokers(brokers: &[NodeId]) -> Option<String> {
    match brokers.len() {
        0 => None,
        1 => Some(format!(
            "the release, configuration and disks of broker {}",
            brokers[0]
        )),
        2..=MAX_NAMED_BROKERS => Some(format!(
            "the releases, configurations and disks of brokers {}",
            sequence(brokers)
        )),
        count => Some(format!(
            "the releases, configurations and disks of {count} brokers"
        )),
    }
}

/// The simulation matches an address by its port if a listener has no host.
fn with_other_voters(given: &Given) -> impl Iterator<Item = NodeId> {
    let servers = || given.subjects.iter().map(files::given::Subject::server);
    let is_listed = move |voter| {
        servers().any(|server| {
            server.has_role(config::ProcessRole::Controller) && server.quorum_voters.contains(voter)
        })
    };
    servers()
        .filter(move |server| !server.quorum_voters.iter().all(is_listed))
        .map(|server| server.node_id)
}

fn add_brokers(given: &Given, add: &mut impl FnMut(&'static str, String, Option<NodeId>)) {
    let is_absent = |id: &NodeId| given.subjects.iter().all(|subject| subject.node() != *id);
    let brokers: Vec<NodeId> = given
        .inventory
        .brokers()
        .into_iter()
        .filter(is_absent)
        .collect();
    if let Some(what) = of_brokers(&brokers) {
        add("brokers", what, None);
    }
    let mut given_brokers = given.inventory.brokers();
    given_brokers.retain(|id| !is_absent(id) && given.inventory.lacks_partitions(*id));
    for id in given_brokers {
        let what = "the partitions of brokers whose given directories have none: if the real ones are empty too, their messages are gone";
        add("no-partitions", what.to_owned(), Some(id));
    }
    for id in with_other_voters(given) {
        let what = "whether brokers reach the voters at addresses that no controller lists";
        add("voter-addresses", what.to_owned(), Some(id));
    }
}
