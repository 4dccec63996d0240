//! The arguments of `kraftsim explore`.

use std::path::PathBuf;
use std::time::Duration;

use campaign::shard::Shard;
use campaign::{ProfileKind, Seeds, UNBOUNDED};
use clap::Args;
use clap::builder::ArgPredicate;
use determinism::Digest;
use engine::describe::shell;
use itertools::join;
use search::explore::{QuorumKind, Situation};
use upgrade::Generator;

use super::profile_parser::ProfileParser;
use super::release_set::ReleaseSet;
use crate::command::outcomes;
use crate::command::shrink::EffortArgs;
use crate::given_args::one_of;
use crate::jobs_args::JobsArgs;
use crate::log_args::LogArgs;
use crate::release_args::{OverrideArgs, override_flags};
use crate::trace_args::TraceArgs;
use crate::verdict::VerdictArgs;

const AFTER_HELP: &str = "\
A seed generates a cluster, its faults and their times; with one release of kraftsim, the same seed is always the same run. After the faults, a controller must \
become active and every node must catch up.

Profiles:
  bootstrap    the first start of one to five controllers
  directories  the same with directories in all states of KIP-1170
  setup        options of the storage tool, and configurations
  quorum       ten situations of Kafka's own simulation of raft
  membership   voter changes and feature upgrades
  voters       voter changes, each with a fault at the same moment
  brokers      brokers and topics during upgrades
  combined     the same with combined nodes
  admin        valid and invalid requests under faults
  metadata     requests about partitions, configs and security
  limits       values at the limits, recreated entities, and restarts
  storage      snapshots, retention and damaged files
  chaos3       three voters under every kind of fault
  swarm        five voters, with voter and feature changes under faults
  disk         crashes around disk operations
  snapshot     short logs and long pauses, so that nodes fetch snapshots
  tiny         one or two voters for a few seconds
  calm         five voters with clients, and few faults
  latest       all of the above, or with --from and --to every kind of upgrade path
  FILE.toml    your own mix of faults (docs/random-testing.md)

A seed has passed, hit a known bug, or failed. Failures with no known cause are listed first. A published release has known \
bugs, so a first search fails; with --accept all, only a new failure does.

Exit status: 0 every seed passed, or hit only accepted known bugs; 1 a seed failed, or hit another known bug; 2 no verdict, or bad usage; \
130 some of the seeds did not run. Ctrl-C stops with a summary of what ran; a second one exits at once.";

/// Options that track coverage and progress across seeds and invocations.
#[derive(Clone, Debug, Args)]
pub struct CoverageArgs {
    /// Stop when more seeds would probably reach nothing new: at least 500 ran, and the second half of them reached no change of
    /// roles, order of callbacks or response that the first half had not reached. Without --seeds, nothing else stops the run
    #[arg(long, conflicts_with = "table")]
    pub until_saturated: bool,
    /// Skip the seeds that ran before with the same options and --resume; a file in the folder of --failures lists them
    #[arg(long, conflicts_with = "table")]
    pub resume: bool,
    /// Accumulate coverage in this file, and print the coverage points that were never reached: role changes, callback orders,
    /// activations, responses, lost messages
    #[arg(long, value_name = "FILE", conflicts_with = "table")]
    pub coverage: Option<PathBuf>,
    /// Also measure which rules and known bugs of the releases affect a run: each seed runs again with other rules. The first
    /// seed runs about a hundred times, even with --for, and later seeds about twice
    #[arg(long, requires = "coverage", conflicts_with = "table")]
    pub rules: bool,
}

/// Arguments of `kraftsim explore`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[command(arg = crate::output_args::verbose_flag())]
#[allow(
    clippy::struct_excessive_bools,
    reason = "each is a flag of the command line"
)]
pub struct ExploreArgs {
    /// One of the profiles below, or a .toml file
    #[arg(
        long,
        value_name = "PROFILE|FILE",
        value_parser = ProfileParser,
        hide_possible_values = true,
        default_value = "latest"
    )]
    pub profile: ProfileKind,
    #[command(flatten)]
    pub(super) upgrade: super::upgrade_args::UpgradeArgs,
    /// The seeds: 1 to N, A..B without B, or A..=B
    #[arg(
        long,
        value_name = "N|A..B",
        default_value = "100",
        default_value_ifs([
            ("table", ArgPredicate::Equals("true".into()), Some("100")),
            ("length", ArgPredicate::IsPresent, Some(UNBOUNDED)),
            ("until_saturated", ArgPredicate::Equals("true".into()), Some(UNBOUNDED)),
        ])
    )]
    pub seeds: Seeds,
    /// Run only this seed
    #[arg(long, value_name = "SEED", conflicts_with = "seeds", value_parser = clap::value_parser!(u64).range(..u64::MAX))]
    pub seed: Option<u64>,
    /// Stop after this time, such as 60s or 10min, including the shrinking of failures. Without --seeds and --table, nothing else
    /// stops the run
    #[arg(long = "for", id = "length", value_name = "TIME", value_parser = parse_time_limit)]
    pub length: Option<Duration>,
    /// The options for coverage tracking and for resuming a campaign.
    #[command(flatten)]
    pub counting: CoverageArgs,
    /// Run only part I of N of the seeds, and store the result for `kraftsim merge`. The same command continues a shard that was killed.
    /// A shard takes no --json, --report, --coverage or --failures: give those to `kraftsim merge`
    #[arg(
        long,
        value_name = "I/N",
        requires = "out",
        conflicts_with_all = ["table", "resume", "until_saturated", "coverage", "write", "report", "keep", "failures", "json"]
    )]
    pub shard: Option<Shard>,
    /// The file of the shard
    #[arg(long, value_name = "FILE", requires = "shard")]
    pub out: Option<PathBuf>,
    #[command(flatten)]
    pub(super) jobs: JobsArgs,
    /// The releases that the nodes run (kraftsim explain lists them); with several releases, each node gets one of them. The
    /// default is the newest release. jars:DIR is a release whose controllers are
    /// Kafka's own classes in DIR, which can be a class path or a version, and needs a JDK 25 or later
    #[arg(long, value_name = "RELEASE,…")]
    pub kafka: Vec<ReleaseSet>,
    /// Also run the failed seeds and a sample on these jars, instead of those of --kafka or --to. Only introduced failures fail
    #[arg(long, value_name = "DIR", value_parser = crate::jars_args::parse_jars)]
    pub baseline: Option<releases::Release>,
    /// The fault situations that profile quorum may generate; by default all of them
    #[arg(long = "situation", value_name = "NAME,…", value_delimiter = ',', value_parser = one_of(&Situation::ALL, Situation::name))]
    pub situations: Vec<Situation>,
    /// The number of voters; by default it is random
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=5))]
    pub voters: Option<u64>,
    /// The kind of quorum; by default it is random
    #[arg(long, value_name = "KIND", value_parser = one_of(&QuorumKind::ALL, QuorumKind::name))]
    pub quorum: Option<QuorumKind>,
    /// With profile quorum, run the seeds for each situation, size and kind of quorum, and release, and print a table
    /// (without --kafka: one release of each line from 3.9 on)
    #[arg(long)]
    pub table: bool,
    /// Let each path of --from and --to contain one step that Kafka's documentation does not support, such as a server that is
    /// older than the tool that formatted its directory. Without this option, paths have supported steps only
    #[arg(long, conflicts_with = "table")]
    pub unsupported: bool,
    /// Give every cluster of an upgrade path brokers or combined nodes, and roll the brokers before or after the controllers
    #[arg(long, conflicts_with = "table")]
    pub brokers: bool,
    /// Write each failure, with its worst consequence, to a new folder in DIR: the shortest scenario that
    /// fails in this way, the run of a seed, the events before the violation, and a summary. Without --effort, shrinking a failure
    /// with a known cause ends after 200000 events
    #[arg(long, value_name = "DIR", default_value = "failures")]
    pub failures: PathBuf,
    /// Write no failures, and do not shrink them
    #[arg(long, conflicts_with = "failures")]
    pub no_failures: bool,
    /// Look only for new failures: remove the known bugs of the releases, and accept those that remain
    #[arg(long)]
    pub new_only: bool,
    /// Exit with 0 although these known bugs occur; or `all`, or `none`. A
    /// bug that --with injects is never accepted. With jars, also the signature of an intended change, which the output offers
    #[arg(long, value_name = "NAME,…|all|none", value_delimiter = ',', value_parser = crate::accept::parse_name_or_signature)]
    pub accept: Vec<&'static str>,
    /// The shrinking budget.
    #[command(flatten)]
    pub effort: EffortArgs,
    /// The bug and rule overrides.
    #[command(flatten)]
    pub overrides: OverrideArgs,
    /// Write the run of one seed as a scenario; running it gives the same events and the same hash
    #[arg(long, value_name = "FILE", conflicts_with = "table")]
    pub write: Option<PathBuf>,
    /// Write an HTML report: the run of one seed, or each distinct failure of several seeds
    #[arg(long, value_name = "FILE", conflicts_with = "table")]
    pub report: Option<PathBuf>,
    /// Write the final directories of every node of a single seed into DIR/PROFILE-SEED/node-N, as `run --keep` does
    #[arg(long, value_name = "DIR", conflicts_with = "table")]
    pub keep: Option<PathBuf>,
    /// The trace of a single seed.
    #[command(flatten)]
    pub trace: TraceArgs,
    /// Logging of the model crates for a single seed.
    #[command(flatten)]
    pub log: LogArgs,
    /// The output format.
    #[command(flatten)]
    pub output: VerdictArgs,
}

impl ExploreArgs {
    pub(super) fn is_verbose(&self) -> bool {
        self.output.detail() == terminal::Detail::Verbose
    }

    /// Undoes an injected bug or a changed rule. A changed rule is fixed instead of removed, so that its release keeps its name.
    pub(super) fn revert(&mut self, id: &'static str) {
        if id.parse::<releases::RuleChange>().is_ok() {
            self.overrides.fixed_bugs.push(id);
        }
        self.overrides
            .injected_bugs
            .retain(|injected| *injected != id);
    }

    /// The shrinking budget, in simulated events. `is_reduced` lowers the default, but never an explicit `--effort`.
    pub(super) fn shrink_budget(&self, is_reduced: bool) -> u64 {
        const REDUCED_BUDGET: u64 = 200_000;
        if is_reduced && self.effort.is_default() {
            REDUCED_BUDGET
        } else {
            self.effort.effort
        }
    }

    /// Whether an option is set that applies to only one seed, such as `--write` or `--trace`.
    pub(super) fn needs_one_seed(&self) -> bool {
        self.write.is_some()
            || (self.report.is_some() && self.seeds.count() == 1)
            || self.keep.is_some()
            || self.trace.is_on()
            || !self.log.is_empty()
    }

    /// The `--report` file, if the report covers the whole campaign and not a single run.
    pub(super) fn campaign_report(&self) -> Option<&PathBuf> {
        self.report
            .as_ref()
            .filter(|_| !self.needs_one_seed() || self.runs_upgrade_paths())
    }

    pub(super) fn writes_failures(&self) -> bool {
        !self.no_failures
            && !self.table
            && self.shard.is_none()
            && (self.runs_upgrade_paths() || !self.needs_one_seed())
    }

    pub(super) fn runs_upgrade_paths(&self) -> bool {
        self.upgrade.sources_and_targets().is_some()
    }

    /// The name of the campaign in the output: the profile, or the source and target releases.
    pub(super) fn title(&self) -> String {
        match self.upgrade.sources_and_targets() {
            Some((from, to)) => format!("upgrade from {from} to {to}"),
            None => self.profile.to_string(),
        }
    }

    /// A copy with logging off and `report` set. The path is a placeholder: any value makes runs record the detail that HTML needs.
    pub(super) fn for_html(&self) -> Self {
        ExploreArgs {
            report: Some(self.failures.clone()),
            log: LogArgs::default(),
            ..self.clone()
        }
    }

    /// A copy with its releases resolved: profiles default to the newest release, `--rule` is applied, and each set of
    /// jars gets a distinct name.
    pub(super) fn resolve_releases(&self) -> Result<Self, terminal::Diagnosis> {
        let mut args = self.clone();
        if let Some((_, mut to)) = self.upgrade.sources_and_targets() {
            for release in to.0.iter_mut().filter(|release| !release.runs_on_jars()) {
                *release = self.overrides.apply_rules(*release)?;
            }
            args.upgrade.to = Some(to);
            args.overrides.rules.clear();
        }
        if args.kafka.is_empty() && !args.table && !args.runs_upgrade_paths() {
            args.kafka
                .push(ReleaseSet(Vec::from_iter(Generator::all_releases().pop())));
        }
        let mut build_numbers = 1..=u8::MAX;
        let lists = args.upgrade.from.iter_mut().chain(&mut args.upgrade.to);
        let path_releases = lists
            .flat_map(|list| &mut list.0)
            .filter(|release| release.runs_on_jars());
        for release in args
            .kafka
            .iter_mut()
            .flat_map(|set| &mut set.0)
            .chain(path_releases)
        {
            if let Some(jars) = jvm::Jars::for_release(*release) {
                // Each build needs a distinct name, because scenarios refer to builds by name.
                let number = build_numbers.next().ok_or_else(|| {
                    terminal::Diagnosis::new("--kafka names too many sets of jars")
                })?;
                *release = jars.bind(jars.base().with_jars(number));
                continue;
            }
            *release = self.overrides.apply_rules(*release)?;
            args.overrides.rules.clear();
        }
        Ok(args)
    }

    pub(super) fn kafka_releases(&self) -> Vec<releases::Release> {
        self.kafka.iter().flat_map(|set| set.0.clone()).collect()
    }

    /// The rules that the options and their releases change.
    pub(super) fn changed_rules(&self) -> Vec<releases::RuleChange> {
        let of_paths = self
            .upgrade
            .sources_and_targets()
            .into_iter()
            .flat_map(|(from, to)| [from.0, to.0].concat());
        let overrides = self.overrides.overrides().unwrap_or_default();
        outcomes::changed_rules(of_paths.chain(self.kafka_releases()), &overrides)
    }

    pub(super) fn kafka_argument(&self) -> String {
        join(&self.kafka, ",")
    }

    pub(super) fn situation_names(&self) -> Vec<&'static str> {
        self.situations.iter().map(|kind| kind.name()).collect()
    }

    /// The key of this campaign in a resume file: the options without the seeds, and a digest of the profile.
    pub(super) fn resume_key(&self) -> String {
        let options = self.command(self.counting.rules.then_some("--rules"));
        let mut profile_digest = Digest::new();
        profile_digest.write_bytes(format!("{:?}", self.profile).as_bytes());
        format!("{options} # profile {:016x}", profile_digest.value())
    }

    /// The shell command that reruns `seed` with the same options.
    pub(super) fn repeat_command(&self, seed: u64) -> String {
        self.command(Some(&format!("--seed {seed}")))
    }

    /// The command that runs the same seeds, and fails only for a new failure.
    pub(super) fn gate_command(&self) -> String {
        let args = ExploreArgs {
            accept: vec!["all"],
            ..self.clone()
        };
        let seeds = match (self.length, self.seeds.count()) {
            (Some(length), _) if self.seeds.is_unbounded() => {
                format!("--for {}ms", length.as_millis())
            }
            _ if self.seeds.is_unbounded() => "--until-saturated".to_owned(),
            (_, 1) => format!("--seed {}", self.seeds),
            _ => format!("--seeds {}", self.seeds),
        };
        args.command(Some(&seeds))
    }

    fn command(&self, extra_option: Option<&str>) -> String {
        let option = |name, value: &str| (!value.is_empty()).then(|| format!("--{name} {value}"));
        let flag = |name, is_set: bool| is_set.then(|| format!("--{name}"));
        let subject = match self.upgrade.sources_and_targets() {
            Some((from, to)) => format!(
                "--from {} --to {}",
                shell::path(from.to_string()),
                shell::path(to.to_string())
            ),
            None => format!("--profile {}", shell::path(self.profile.name())),
        };
        let mut releases = self.kafka_argument();
        if self.has_jars() && !releases.is_empty() {
            releases = shell::path(releases);
        }
        let path = self.upgrade.path().ok().flatten();
        let options = [
            option("situation", &self.situation_names().join(",")),
            self.voters.map(|voters| format!("--voters {voters}")),
            option("quorum", self.quorum.map_or("", QuorumKind::name)),
            extra_option.map(str::to_owned),
            option("kafka", &releases),
            self.baseline_option(),
            flag("new-only", self.new_only),
            option("accept", &self.accept.join(",")),
            path.map(|path| format!("--steps {}", shell::path(path.to_text()))),
            flag("brokers", self.brokers),
            flag("unsupported", self.unsupported),
        ];
        let options = join([subject].iter().chain(options.iter().flatten()), " ");
        let overrides = override_flags(&self.overrides.added_ids(), &self.overrides.fixed_bugs);
        format!("kraftsim explore {options}{overrides}")
    }

    pub(super) fn baseline_option(&self) -> Option<String> {
        let jars = jvm::Jars::for_release(self.baseline?)?;
        Some(format!("--baseline {}", shell::path(jars.path())))
    }
}

pub(crate) fn parse_time_limit(text: &str) -> Result<Duration, String> {
    let time = scenario::duration::parse(text).map_err(|problem| problem.to_string())?;
    match time.as_micros() {
        0 => Err("nothing would run; name a time such as 60s".to_owned()),
        micros => Ok(Duration::from_micros(micros)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_help_explains_every_profile() {
        for profile in ProfileKind::names() {
            assert!(AFTER_HELP.contains(&format!("\n  {profile} ")), "{profile}");
        }
        let count = Situation::ALL.len();
        assert_eq!(count, 10, "the help says ten situations");
    }

    #[test]
    fn the_help_of_a_shard_names_the_options_that_are_for_merge() {
        let command = ExploreArgs::augment_args(clap::Command::new("explore"));
        let shard = command
            .get_arguments()
            .find(|arg| arg.get_id() == "shard")
            .unwrap();
        let help = shard.get_help().unwrap().to_string();
        let conflicts = command.get_arg_conflicts_with(shard);
        for id in ["json", "report", "coverage", "failures"] {
            assert!(conflicts.iter().any(|arg| arg.get_id() == id), "{id}");
            assert!(help.contains(&format!("--{id}")), "{help}");
        }
    }
}
