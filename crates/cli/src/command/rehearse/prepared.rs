//! Gets from the arguments and the texts of their path files to the verdicts, without printing.

use std::path::Path;

use config::ProcessRole;
use records::NodeId;
use rehearse::input::given::{InputNode, no_such_node};
use rehearse::input::rehearsal::LoadedCluster;
use rehearse::planning::PathLine;
use rehearse::verdict::{ProblemKind, Verdict};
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
    /// Set if the steps depend on the version that a path file lacks.
    unknown_version: Option<ProblemKind>,
}

/// The steps of the command line and of its path files, in their order.
struct AllSteps {
    lines: Vec<PathLine>,
    /// The same, if each file without a version has the other one.
    other_lines: Vec<PathLine>,
    /// The locations of the lines that differ between the two.
    ambiguous: Vec<String>,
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
        let (mut args, mut steps) = with_path_files(args, text_of)?;
        // All uses of a real Kafka build (`jars:DIR`) get the same release name.
        let initial = args.copies.on.iter_mut().map(|entry| &mut entry.release);
        let all_lines = steps.lines.iter_mut().chain(&mut steps.other_lines);
        let builds = Builds::unify(initial.chain(all_lines.flat_map(PathLine::releases_mut)));
        let cluster = cluster::read(&args.copies, &steps.lines, warnings);
        let mut cluster = cluster.map_err(|error| steps.with_missing_version(error))?;
        let unknown_version = steps.unknown_version(&args, &cluster);
        if let Some(leader) = args.leader.map(NodeId) {
            let nodes: Vec<NodeId> = cluster.sources.iter().map(InputNode::node).collect();
            if !nodes.contains(&leader) {
                return Err(no_such_node(&nodes, leader));
            }
            cluster.inputs.repeat_election();
        }
        check_roles(&builds, &cluster.inputs.plans()[0])?;
        let initial = args.copies.on.iter().map(|entry| entry.release);
        let releases = initial.chain(steps.lines.iter().flat_map(PathLine::releases));
        let releases = releases.map(|release| Ok(args.copies.overrides.rules_of(release)?.release));
        Ok(Prepared {
            releases: releases.collect::<Result<_, Diagnosis>>()?,
            args,
            cluster,
            builds,
            unknown_version,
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
            let mut verdicts = runner.run_here(|| runs.verdicts(inputs))?;
            for verdict in &mut verdicts {
                verdict.add(self.unknown_version.clone().map(Into::into));
            }
            Some(Judged {
                runs,
                verdicts,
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

impl AllSteps {
    /// The problem, if the other version gives valid plans with other steps. A line that differs need not, as `start` of a formatted node.
    fn unknown_version(&self, args: &RehearseArgs, cluster: &LoadedCluster) -> Option<ProblemKind> {
        self.ambiguous.first()?;
        let other = cluster::read(&args.copies, &self.other_lines, &mut Vec::new()).ok()?;
        let plans = [cluster, &other].map(|cluster| cluster.inputs.plans().iter());
        let [own, others] = plans.map(|plans| plans.map(|plan| &plan.steps));
        own.ne(others)
            .then(|| ProblemKind::UnknownVersion(self.ambiguous.clone()))
    }

    fn with_missing_version(&self, error: Diagnosis) -> Diagnosis {
        match self.ambiguous.first() {
            Some(location) => error.found(format!(
                "no `version` line, on which the meaning of {location} depends: add `version 2`"
            )),
            None => error,
        }
    }
}

/// The options of the command line and of its path files, and the steps of both.
fn with_path_files(
    args: &RehearseArgs,
    text_of: TextOf<'_>,
) -> Result<(RehearseArgs, AllSteps), Diagnosis> {
    let (mut steps, mut other_steps) = (Steps::default(), Steps::default());
    let (mut settings, mut ambiguous) = (Vec::new(), Vec::new());
    for source in &args.path.sources {
        match source {
            Source::Option(name, value) => {
                for steps in [&mut steps, &mut other_steps] {
                    let result = steps.push_option(name, value);
                    result.map_err(|reason| Diagnosis::new(reason).at(format!("--{name}")))?;
                }
            }
            Source::File(file) => {
                let file = PathFile::parse(&text_of(file)?, file)?;
                let other = file.missing_version.and_then(|missing| {
                    ambiguous.extend(missing.locations);
                    missing.other_lines
                });
                other_steps.extend(other.unwrap_or_else(|| file.lines.clone()));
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
    let steps = AllSteps {
        lines: steps.lines,
        other_lines: other_steps.lines,
        ambiguous,
    };
    Ok((args, steps))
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
