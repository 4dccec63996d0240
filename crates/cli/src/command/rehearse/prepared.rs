//! Gets from the arguments and the texts of their path files to the verdicts, without printing.

use std::path::Path;

use config::ProcessRole;
use records::NodeId;
use rehearse::input::given::{InputNode, no_such_node};
use rehearse::input::rehearsal::LoadedCluster;
use rehearse::planning::PathLine;
use rehearse::verdict::Verdict;
use rehearse::{Plan, RunSettings, Runs, Workers as _};
use releases::Release;
use terminal::Diagnosis;

use super::args::RehearseArgs;
use super::cluster;
use super::path_file::PathFile;
use super::runner::Runner;
use super::steps::{Source, Steps};
use crate::builds::Builds;

/// Gives the text of a path file.
pub(crate) type TextOf<'a> = &'a dyn Fn(&Path) -> Result<String, Diagnosis>;

/// A rehearsal whose input has been read.
pub(crate) struct Prepared {
    /// The command line with the options of its path files.
    pub(crate) args: RehearseArgs,
    pub(crate) cluster: LoadedCluster,
    pub(crate) builds: Builds,
    /// The releases of the first start and of the steps, with the changed rules.
    releases: Vec<Release>,
}

/// What the runs of a rehearsal have shown.
pub(crate) struct Judged<'a> {
    pub(crate) runs: &'a Runs,
    /// One for each order of a roll. The first is the worst, and decides.
    pub(crate) verdicts: Vec<Verdict<'a>>,
    /// The ids of the changed rules on which no run depends.
    pub(crate) unused_rules: Vec<String>,
}

impl Prepared {
    /// Reads the path files and the nodes. `warnings` may explain an error, too.
    pub(crate) fn read(
        args: &RehearseArgs,
        text_of: TextOf<'_>,
        warnings: &mut Vec<String>,
    ) -> Result<Self, Diagnosis> {
        let (mut args, mut lines) = with_path_files(args, text_of)?;
        // All uses of a real Kafka build (`jars:DIR`) get the same release name.
        let initial = args.copies.on.iter_mut().map(|entry| &mut entry.release);
        let builds =
            Builds::unify(initial.chain(lines.iter_mut().flat_map(PathLine::releases_mut)));
        let mut cluster = cluster::read(&args.copies, &lines, warnings)?;
        if let Some(leader) = args.leader.map(NodeId) {
            let nodes: Vec<NodeId> = cluster.sources.iter().map(InputNode::node).collect();
            if !nodes.contains(&leader) {
                return Err(no_such_node(&nodes, leader));
            }
            cluster.inputs.repeat_election();
        }
        check_roles(&builds, &cluster.inputs.plans()[0])?;
        let initial = args.copies.on.iter().map(|entry| entry.release);
        let releases = initial.chain(lines.iter().flat_map(PathLine::releases));
        let releases = releases.map(|release| Ok(args.copies.overrides.rules_of(release)?.release));
        Ok(Prepared {
            releases: releases.collect::<Result<_, Diagnosis>>()?,
            args,
            cluster,
            builds,
        })
    }

    /// Runs the rehearsal, and hands its verdicts to `then`. `None` if Ctrl-C has left no result.
    pub(crate) fn judge<T>(
        &self,
        then: impl FnOnce(Judged<'_>) -> T,
    ) -> Result<Option<T>, Diagnosis> {
        let (args, inputs) = (&self.args, &self.cluster.inputs);
        let _log_guard = args.log.begin();
        let runner = Runner::new(args.copies.jobs)?;
        let settings = RunSettings {
            leader: args.leader.map(NodeId),
            crash_each: args.crash_each,
            requirements: args.require.clone(),
            ..args.copies.run_settings()
        };
        let ran = runner.run_all(inputs, &settings, self.releases.clone());
        // Finding the cause of a violation takes further runs.
        let judged = ran.as_ref().and_then(|(runs, unused_rules)| {
            Some(Judged {
                runs,
                verdicts: runner.run_here(|| runs.verdicts(inputs))?,
                unused_rules: unused_rules.clone(),
            })
        });
        runner.finish();
        if judged.is_some() {
            self.builds.check()?;
        }
        Ok(judged.map(then))
    }
}

/// The options of the command line and of its path files, and the steps of both in their order.
fn with_path_files(
    args: &RehearseArgs,
    text_of: TextOf<'_>,
) -> Result<(RehearseArgs, Vec<PathLine>), Diagnosis> {
    let (mut steps, mut settings) = (Steps::default(), Vec::new());
    for source in &args.path.sources {
        match source {
            Source::Option(name, value) => steps
                .push_option(name, value)
                .map_err(|reason| Diagnosis::new(reason).at(format!("--{name}")))?,
            Source::File(file) => {
                let file = PathFile::parse(&text_of(file)?, file)?;
                steps.extend(file.lines);
                settings.extend(file.settings);
            }
        }
    }
    let mut args = args.clone();
    for earlier in settings.into_iter().rev() {
        args.merge(earlier);
    }
    args.check()?;
    Ok((args, steps.lines))
}

/// Fails if real jars are used and, at any step, a node is both broker and controller.
fn check_roles(builds: &Builds, plan: &Plan) -> Result<(), Diagnosis> {
    let roles = [ProcessRole::Broker, ProcessRole::Controller];
    let mut servers = plan.all_configs().map(node::NodeConfig::server);
    match servers.find(|server| roles.iter().all(|role| server.has_role(*role))) {
        Some(server) if !builds.is_empty() => {
            let message = format!(
                "node {} is a combined node, and jars can run only separate controllers",
                server.node_id
            );
            Err(Diagnosis::new(message)
                .found("process.roles=broker,controller")
                .advice("name a modelled release"))
        }
        _ => Ok(()),
    }
}
