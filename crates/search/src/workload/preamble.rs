//! The first commands of a run: its declarations, and the formatting of its nodes.

use std::convert::Infallible;
use std::rc::Rc;

use determinism::{RecentResults, Rng, Time};
use engine::run::setting::{DIRECTORY, address};
use engine::run::{ClusterSpec, Run};
use itertools::Itertools;
use records::NodeId;
use releases::{KnownBug, Release};
use scenario::action::{
    Declaration, DiskAction, EnvironmentKind, Format, FormatVoters, QuorumKind,
};
use scenario::{Command, Spanned};

use crate::workload::cluster::Cluster;
use crate::workload::commands::set_config;
use crate::workload::director::Supervision;
use crate::workload::environment::environment_declarations;
use crate::workload::shape::ClusterShape;

/// After this time, the kernel has written back all that the storage tool left unsynced.
const WRITEBACK_TIME: Time = Time::from_secs(40);

/// The time between `format` and the first start. After an older tool, nearly every power loss of a short run would end in
/// UNSYNCED-BOOTSTRAP and hide other bugs, so most seeds wait for the kernel. That costs no event, and works on Kafka's jars too.
pub fn time_after_format(tool: Release, environment: EnvironmentKind, seed: u64) -> Option<Time> {
    let is_at_risk =
        environment != EnvironmentKind::Ideal && KnownBug::UNSYNCED_BOOTSTRAP.is_in(tool);
    let waits = Rng::from_seed(seed).fork("writeback").chance(5, 6);
    (is_at_risk && waits).then_some(WRITEBACK_TIME)
}

impl ClusterShape {
    /// Creates the cluster with formatted nodes, and starts none of them.
    pub(crate) fn cluster(&self) -> Cluster {
        let preamble = self.preamble();
        self.wrap_run(run_preamble(&preamble), preamble)
    }

    /// Like [`Self::cluster`], but copies a cached, already formatted run. All seeds with this shape then have the same directory ids.
    pub(crate) fn forked_cluster(&self) -> Cluster {
        thread_local!(static FORMATTED: RecentResults<Rc<Run>> = const { RecentResults::new() });
        let mut preamble = self.preamble();
        preamble.insert(1, Command::Declaration(Declaration::FormatSeed(1)));
        let without_seed = &preamble[1..];
        let key = without_seed.iter().join("\n");
        // Runs with real jars bypass the cache: its key has only release names, and different jars can share a name.
        if self.releases().any(Release::runs_on_jars) {
            let run = run_preamble(without_seed).fork(self.world_seed);
            return self.wrap_run(run, preamble);
        }
        let format = || Ok::<_, Infallible>(Rc::new(run_preamble(without_seed)));
        let Ok(run) = FORMATTED.with(|recent| recent.get_or_try_compute(key.as_bytes(), format));
        self.wrap_run(run.fork(self.world_seed), preamble)
    }

    fn wrap_run(&self, mut run: Run, preamble: Vec<Command>) -> Cluster {
        if self.releases().any(Release::runs_on_jars) {
            run.stop_at_endless_loop();
        }
        let releases = self.all_nodes().into_iter();
        let mut cluster =
            Cluster::from_run(run, preamble, releases.collect(), Supervision::RestartAll);
        cluster.time_before_start =
            time_after_format(self.formatting_tool(), self.environment, self.seed);
        cluster
    }

    pub(crate) fn preamble(&self) -> Vec<Command> {
        let spanned = |ids: &[NodeId]| ids.iter().copied().map(Spanned::unspanned).collect();
        let mut voters = self.ids();
        let observers = voters.split_off(self.voters);
        let mut declarations = vec![
            Declaration::Seed(self.world_seed),
            Declaration::Controllers(spanned(&voters)),
        ];
        // Some config keys differ between releases, so the scenario declares the release whose keys it uses.
        declarations.push(Declaration::Release(self.initial_release()));
        if !observers.is_empty() {
            declarations.push(Declaration::Observers(spanned(&observers)));
        }
        let brokers = self.broker_ids();
        if !brokers.is_empty() {
            declarations.push(Declaration::Brokers(spanned(&brokers)));
        }
        declarations.push(Declaration::Quorum(self.quorum));
        let brokers = self.separate_broker_ids();
        let all = [&self.ids()[..], &brokers].concat();
        declarations.extend(environment_declarations(
            self.environment,
            self.start_time,
            self.zone_latency,
            &all,
        ));
        declarations.extend(self.is_pedantic.then_some(Declaration::Pedantic));
        declarations.extend(self.bootstrap_batch_size.map(Declaration::SmallAppends));
        if self.first_release.is_none() {
            declarations.extend(self.bugs.declarations());
        }
        declarations.extend(self.properties(&observers));
        let mut commands: Vec<Command> = declarations.into_iter().map(Command::from).collect();
        commands.push(self.format(voters, self.format_voters()));
        if !observers.is_empty() {
            commands.push(self.format(observers, Some(FormatVoters::NoInitialControllers)));
        }
        if !brokers.is_empty() {
            commands.push(self.format(brokers, None));
        }
        commands
    }

    /// The option of the storage tool that the initial voters need.
    pub(crate) fn format_voters(&self) -> Option<FormatVoters> {
        (self.quorum == QuorumKind::Dynamic).then_some(FormatVoters::InitialControllers)
    }

    fn properties(&self, observers: &[NodeId]) -> Vec<Declaration> {
        let settings = self.settings.iter();
        let mut lines: Vec<Declaration> = settings
            .map(|(key, value)| set_config(None, key, value))
            .collect();
        for (id, directories) in self.log_dirs() {
            lines.push(set_config(Some(id), "log.dirs", directories));
            if !directories.starts_with(DIRECTORY) {
                lines.push(set_config(Some(id), "metadata.log.dir", DIRECTORY));
            }
        }
        // Up to 4.1, an observer that lost its leader contacts only its bootstrap servers, so they must include the next leader.
        let servers = self.ids().into_iter().map(address).join(",");
        let mut clients = observers.to_vec();
        if self.quorum == QuorumKind::Dynamic && !observers.is_empty() {
            clients.extend(self.separate_broker_ids());
        }
        for id in clients {
            let key = "controller.quorum.bootstrap.servers";
            lines.push(set_config(Some(id), key, &servers));
        }
        let joiners = match self.quorum {
            QuorumKind::Static => observers.to_vec(),
            QuorumKind::Dynamic => self.ids(),
        };
        if self.has_auto_join {
            for id in joiners.into_iter().filter(|id| self.can_auto_join(*id)) {
                let key = "controller.quorum.auto.join.enable";
                lines.push(set_config(Some(id), key, "true"));
            }
        }
        lines
    }

    fn can_auto_join(&self, id: NodeId) -> bool {
        self.nodes[id.0 as usize - 1].raft.auto_join == releases::raft::AutoJoin::Configurable
    }

    /// The release on which the cluster first starts. The default is the oldest release of any node.
    fn initial_release(&self) -> Release {
        let brokers = self.brokers.iter().copied();
        self.first_release
            .unwrap_or(brokers.fold(self.oldest_release(), Release::min))
    }

    fn formatting_tool(&self) -> Release {
        self.tool.unwrap_or(self.initial_release())
    }

    fn format(&self, ids: Vec<NodeId>, voters: Option<FormatVoters>) -> Command {
        let mut format = Format::new(ids, Some(self.formatting_tool()), voters);
        format.metadata_version.clone_from(&self.release_version);
        DiskAction::Format(format).into()
    }
}

impl Cluster {
    /// Creates a cluster by running `preamble`. A killed node is restarted only if it was started with [`Self::start`].
    pub fn from_preamble(preamble: Vec<Command>) -> Self {
        let run = run_preamble(&preamble);
        Cluster::from_run(run, preamble, [].into(), Supervision::RestartKilled)
    }
}

fn run_preamble(preamble: &[Command]) -> Run {
    let mut spec = ClusterSpec::default();
    for declaration in preamble.iter().filter_map(Command::as_declaration) {
        spec.apply(declaration, &(0..0));
    }
    let mut run = Run::new(spec).expect("every release takes a plain configuration");
    run.ignore_outages();
    for format in preamble.iter().filter_map(Command::action) {
        run.perform(format, &(0..0))
            .expect("every release formats a plain configuration");
    }
    run.take_output();
    run
}
