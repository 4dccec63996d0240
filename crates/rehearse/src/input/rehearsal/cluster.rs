//! Loads the user's node files, and builds the plans (sequences of upgrade steps) to simulate on them.

use config::ProcessRole;
use engine::run::BugOverrides;
use node::{AdvertisedRouting, NodeConfig};
use records::NodeId;
use releases::{Release, Rules};
use terminal::Diagnosis;

use super::plan_error::diagnosis;
use crate::diagnose::Assumption;
use crate::input::given::{InputNode, NodesArgs};
use crate::planning::{self, Assignment, Entry, NextConfigs, PathLine, Setup};
use crate::verdict::{AcceptError, Accepted, Inputs};
use crate::{Plan, PlannedNode};

/// The files of a cluster's nodes, what is known about them, and the steps to rehearse.
#[derive(Clone, Debug)]
pub struct ClusterFiles {
    pub nodes: NodesArgs,
    /// Archives of `kraftsim collect`, each with one more node.
    pub archives: Vec<String>,
    /// The releases of the first start.
    pub releases: Vec<Assignment>,
    pub steps: Vec<PathLine>,
    pub bugs: BugOverrides,
    /// The first seed.
    pub seed: u64,
    /// Whether the directories were copied from running nodes. Archives know that themselves.
    pub live_copies: bool,
    /// The kinds of assumptions that the user confirms.
    pub assumptions: Vec<String>,
    /// The names of the known bugs and problems that the user accepts.
    pub accepted: Vec<String>,
}

/// The nodes that the user has supplied, and the plans to rehearse on them.
pub struct LoadedCluster {
    pub sources: Vec<InputNode>,
    pub inputs: Inputs,
    pub copied_while_running: bool,
    /// Whether the user has stated that the nodes without an archive were stopped.
    pub is_stop_confirmed: bool,
}

impl LoadedCluster {
    /// Reads the nodes, and builds the plans that start them and then apply the steps. `warnings` may explain an error, too.
    pub fn read(files: &ClusterFiles, warnings: &mut Vec<String>) -> Result<Self, Diagnosis> {
        let accepted = files.accepted()?;
        let is_stop_confirmed = files.is_stop_confirmed()?;
        let (rules, setup) = (files.rules()?, files.setup()?);
        let mut sources = files
            .nodes
            .read_nodes(&files.archives, &rules, &setup, warnings)?;
        let ids = distinct_ids(&sources)?;
        let plan = files.first_start(&sources, &ids)?;
        let next_configs = files.read_next_configs(&mut sources, &rules)?;
        let plans = planning::plans(plan, &files.steps, &next_configs, &rules)
            .map_err(|error| diagnosis(error, &ids))?;
        let unverified_services =
            Vec::from_iter(sources.iter().flat_map(InputNode::unverified_services));
        let nodes = sources
            .iter_mut()
            .map(|source| {
                let mut node = source.take_input(&unverified_services, files.nodes.now);
                if source.collection.is_none() {
                    node.was_stopped = is_stop_confirmed;
                    node.is_state_assumed =
                        !(is_stop_confirmed || files.live_copies || node.is_formatted_in_memory);
                }
                (source.node(), node)
            })
            .collect();
        let mut collections = sources.iter().filter_map(|source| source.collection);
        let copied_while_running =
            files.live_copies || collections.any(|collection| collection.was_running);
        let mut inputs = if copied_while_running {
            Inputs::of_running(plans, nodes)
        } else {
            Inputs::of_stopped(plans, nodes)
        };
        planning::check_nodes(&inputs, &files.steps).map_err(|error| diagnosis(error, &ids))?;
        for name in &files.assumptions {
            inputs.confirm(name);
        }
        inputs.accept(accepted);
        Ok(LoadedCluster {
            sources,
            inputs,
            copied_while_running,
            is_stop_confirmed,
        })
    }
}

impl ClusterFiles {
    fn accepted(&self) -> Result<Accepted, Diagnosis> {
        let error = match Accepted::named(&self.accepted) {
            // A known bug would hit the user's own data, so each must be named.
            Ok(accepted) if accepted.has_all_bugs() && !self.nodes.new_cluster => Diagnosis::new(
                "on the files of real nodes, known bugs are accepted only by name",
            )
            .advice(
                "run it without `all`, and name the bugs that it prints; `all` needs --new-cluster",
            ),
            Ok(accepted) => return Ok(accepted),
            Err(error) => Diagnosis::new(&error).advice(match error {
                AcceptError::Unknown { nearest, .. } => {
                    format!("give a name that a rehearsal has printed, such as {nearest}")
                }
                _ => "give only that word, or only the names".to_owned(),
            }),
        };
        Err(error.at("--accept"))
    }

    fn setup(&self) -> Result<Setup, Diagnosis> {
        let setup = Setup::of(&self.steps);
        let Some((_, location)) = setup.formats.first().filter(|_| !self.nodes.new_cluster) else {
            return Ok(setup);
        };
        let error = Diagnosis::new("only a new cluster is formatted before its first start")
            .advice("add `new-cluster`, or remove this line");
        Err(location.iter().fold(error, Diagnosis::at))
    }

    fn is_stop_confirmed(&self) -> Result<bool, Diagnosis> {
        let is_confirmed = self.assumptions.contains(&Assumption::STOPPED.to_owned());
        if is_confirmed && self.live_copies {
            let error = Diagnosis::new("--live-copies and --assume stopped contradict each other");
            return Err(error.advice(
                "keep one of them; if only some nodes were running, use `kraftsim collect`",
            ));
        }
        Ok(is_confirmed)
    }

    /// The releases of the first start and of the steps.
    pub fn all_releases(&self) -> impl Iterator<Item = Release> {
        let initial = self.releases.iter().map(|entry| entry.release);
        initial.chain(self.steps.iter().flat_map(PathLine::releases))
    }

    fn rules(&self) -> Result<Vec<Rules>, Diagnosis> {
        let rules_of = |release| {
            let rules = self
                .bugs
                .rules(release)
                .map_err(|error| error.to_string())?;
            rules.check().map_err(|error| error.to_string())?;
            Ok(rules)
        };
        let all: Result<_, String> = self.all_releases().map(rules_of).collect();
        all.map_err(Diagnosis::new)
    }

    /// The plan that only starts the nodes.
    fn first_start(&self, sources: &[InputNode], ids: &[NodeId]) -> Result<Plan, Diagnosis> {
        let is_controller = |source: &InputNode| source.server().has_role(ProcessRole::Controller);
        if !sources.iter().any(is_controller) {
            return Err(Diagnosis::new("no node is a controller")
                .at(sources[0].config_path.as_str())
                .expected("process.roles with controller")
                .advice("add the configurations of the controllers with -c"));
        }
        let releases = planning::initial_releases(ids, &self.releases)
            .map_err(|error| diagnosis(error, ids))?;
        let nodes = sources.iter().map(|source| PlannedNode {
            config: source.loaded.config.clone(),
            disk: source.loaded.disk.clone(),
            release: releases[&source.node()],
        });
        let mut plan = Plan::new(nodes.collect());
        plan.seed = self.seed;
        plan.bug_overrides.clone_from(&self.bugs);
        let collections = sources.iter().filter_map(|source| source.collection);
        let last_collected_ms = collections.map(|collection| collection.time_ms).max();
        plan.clock_ms = match (self.nodes.now, last_collected_ms) {
            // Round up to whole seconds, so that `--now` can reproduce the run.
            (None, Some(ms)) => (ms + 999) / 1000 * 1000,
            _ => self.nodes.clock_ms(),
        };
        Ok(plan)
    }

    /// Reads the configurations that the steps give to nodes. Planning reports a step that names an unknown node.
    fn read_next_configs(
        &self,
        sources: &mut [InputNode],
        rules: &[Rules],
    ) -> Result<NextConfigs, Diagnosis> {
        let mut configs = NextConfigs::new();
        for step in &self.steps {
            if let Entry::Config { node: id, file, .. } = &step.entry
                && let Some(source) = sources.iter_mut().find(|source| source.node() == *id)
            {
                let config = source.next_configuration(file, self.nodes.image, rules)?;
                if config.node_id != *id {
                    let message = format!("this is not a configuration of node {id}");
                    return Err(Diagnosis::new(message)
                        .at(file.as_str())
                        .expected(format!("node.id={id}"))
                        .found(format!("node.id={}", config.node_id)));
                }
                let config = NodeConfig::new(config).with_advertised(AdvertisedRouting::AlsoMapped);
                configs.insert((*id, file.clone()), config);
            }
        }
        Ok(configs)
    }
}

fn distinct_ids(sources: &[InputNode]) -> Result<Vec<NodeId>, Diagnosis> {
    let mut nodes = Vec::new();
    for source in sources {
        let node = source.node();
        if let Some(first) = nodes.iter().position(|other| *other == node) {
            let files = format!("{} and {}", sources[first].config_path, source.config_path);
            let expected =
                "one server.properties for each node, with the node.id of its meta.properties";
            let error = Diagnosis::new(format!("two configurations are of node {node}"));
            return Err(error.at(files).expected(expected));
        }
        nodes.push(node);
    }
    Ok(nodes)
}
