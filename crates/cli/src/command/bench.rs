//! `kraftsim bench`: measures the speed of the simulator with fixed, single-threaded workloads.

mod growth;
pub(crate) mod process;

use campaign::{Campaign, ProfileKind, bundled_recipe};
use clap::Args;
use clap::builder::PossibleValuesParser;
use determinism::{Digest, Time};
use engine::describe::counted;
use output::{Block, Summary, Tone};
use releases::Release;
use search::explore::{BugOverrides, DEFAULT_VOTERS, Exploration, RunMetrics, Workload};
use serde::Serialize;
use serde_json::{Value, json};
use terminal::{CommandError, Console, Diagnosis, Exit};
use upgrade::{Brokers, Generator};

use crate::given_args::one_of;
use crate::output_args::{OutputArgs, OutputFormat};

/// Arguments of `kraftsim bench`.
#[derive(Clone, Debug, Args)]
#[command(
    after_help = "One line per workload; with --json each line is a document. A workload is the same work on \
                        every machine: its hash confirms that. Only the time and the memory differ."
)]
pub struct BenchArgs {
    /// The workloads to run; all by default
    #[arg(value_name = "WORKLOAD", value_parser = one_of(&BENCHMARKS.map(|(benchmark, _)| benchmark), Benchmark::name))]
    pub workloads: Vec<Benchmark>,
    /// Number of runs per workload, with the seeds 1 to N
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub runs: Option<u64>,
    /// Number of controllers in the workloads activate3, idle3 and long; each number gets its own line
    #[arg(long, value_name = "N,…", value_delimiter = ',', default_values_t = [DEFAULT_VOTERS], value_parser = clap::value_parser!(u64).range(1..=9))]
    pub voters: Vec<u64>,
    /// Number of repetitions of each measurement; the median, the fastest and the slowest time are printed
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=1_000))]
    pub times: u64,
    /// Instead of the workloads, measure what ten times the work costs, for all kinds of work or for these
    #[arg(long, value_name = "WORK,…", num_args = 0.., value_delimiter = ',', conflicts_with = "workloads", hide_possible_values = true, value_parser = PossibleValuesParser::new(growth::names()))]
    pub growth: Option<Vec<String>>,
    /// The scenario that `--growth` has this process run as the library would
    #[arg(long, hide = true)]
    pub library: Option<std::path::PathBuf>,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// A benchmark: a fixed simulator workload, or a built-in profile (a mix of random faults) of `explore`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Benchmark {
    Fixed(Workload),
    Profile(&'static str),
    /// Runs `explore --profile latest` on 4.4.0, including the search for the known bug behind each failure.
    All,
    /// Runs `explore --from 3.9.2 --to 4.4.0` with three controllers and no brokers, including the failure analysis.
    Upgrade,
}

/// All workloads, each with a default number of runs that takes a few seconds.
const BENCHMARKS: [(Benchmark, u64); 8] = [
    (Benchmark::Fixed(Workload::Activate3), 2_000),
    (Benchmark::Fixed(Workload::Idle3), 50),
    (Benchmark::Profile("chaos3"), 100),
    (Benchmark::Profile("swarm"), 20),
    (Benchmark::Fixed(Workload::Long), 1),
    (Benchmark::Fixed(Workload::Rig), 20),
    (Benchmark::All, 200),
    (Benchmark::Upgrade, 100),
];

impl Benchmark {
    fn name(self) -> &'static str {
        match self {
            Benchmark::Fixed(workload) => workload.name(),
            Benchmark::Profile(name) => name,
            Benchmark::All => "all",
            Benchmark::Upgrade => "upgrade",
        }
    }

    /// Whether `--voters` applies. `Workload::Rig`, the Raft simulation, chooses its own cluster sizes.
    fn takes_voters(self) -> bool {
        matches!(self, Benchmark::Fixed(workload) if workload != Workload::Rig)
    }

    /// Runs the seeds 1 to `runs`, and passes the metrics of each run to `on_run`.
    fn run(self, runs: u64, voters: u64, mut on_run: impl FnMut(&RunMetrics)) {
        match self {
            Benchmark::Fixed(workload) => {
                (1..=runs).for_each(|seed| on_run(&workload.run(seed, voters)));
            }
            Benchmark::Profile(name) => {
                let releases = [Release::V4_3_1, Release::V4_4_0];
                let exploration = Exploration::from_recipe(
                    bundled_recipe(name),
                    &releases,
                    BugOverrides::default(),
                )
                .expect("the profile comes with the program");
                (1..=runs).for_each(|seed| on_run(&RunMetrics::of(&exploration.run_seed(seed))));
            }
            Benchmark::All => run_campaign(&all_profiles_campaign(), runs, on_run),
            Benchmark::Upgrade => run_campaign(&upgrade_campaign(), runs, on_run),
        }
    }
}

fn run_campaign(campaign: &Campaign, runs: u64, mut on_run: impl FnMut(&RunMetrics)) {
    for seed in 1..=runs {
        let result = campaign.run_seed(seed, &[]);
        on_run(&RunMetrics {
            events: result.events,
            messages: result.messages,
            simulated: Time::from_micros(result.simulated_us),
            hash: result.hash,
        });
    }
}

fn upgrade_campaign() -> Campaign {
    let generator = Generator::new([Release::V3_9_2], [Release::V4_4_0])
        .voters([3])
        .brokers([Brokers::None]);
    Campaign::from_upgrade_generator(generator, BugOverrides::default())
        .expect("this upgrade is supported")
}

fn all_profiles_campaign() -> Campaign {
    let (mix, releases) = (ProfileKind::mix(), [Release::V4_4_0]);
    let profiles = mix.iter().map(|(profile, weight)| {
        let exploration =
            super::explore::exploration_for_profile(profile, &releases, BugOverrides::default())
                .expect("the profile comes with the program");
        (profile.name(), exploration, *weight)
    });
    Campaign::from_profiles(profiles.collect())
}

#[derive(Serialize)]
struct Measurement {
    workload: &'static str,
    /// `None` if the workload chooses its own clusters.
    voters: Option<u64>,
    runs: u64,
    events: u64,
    messages: u64,
    simulated_us: u64,
    /// The median of the repetitions.
    cpu_us: u64,
    least_cpu_us: u64,
    most_cpu_us: u64,
    peak_rss_bytes: Option<u64>,
    hash: String,
}

/// Runs the command.
pub fn run(args: &BenchArgs, console: &mut Console) -> Result<Exit, CommandError> {
    if let Some(file) = &args.library {
        return Ok(Exit::failed_if((!growth::run_like_library(file)?).into()));
    }
    if let Some(names) = &args.growth {
        let rows = growth::measure(names).map_err(Diagnosis::new)?;
        print(
            args,
            &json!({ "growth": rows }),
            growth::table(&rows).into(),
            console,
        )?;
        return Ok(Exit::Success);
    }
    for (benchmark, default_runs) in BENCHMARKS {
        if !args.workloads.is_empty() && !args.workloads.contains(&benchmark) {
            continue;
        }
        let runs = args.runs.unwrap_or(default_runs);
        let voters = if benchmark.takes_voters() {
            args.voters.as_slice()
        } else {
            &[DEFAULT_VOTERS]
        };
        for voters in voters {
            // Each result is printed at once, because a benchmark can take minutes.
            let result = measure(benchmark, *voters, runs, args.times);
            print(args, &json!(result), describe(&result), console)?;
        }
    }
    Ok(Exit::Success)
}

fn print(
    args: &BenchArgs,
    document: &Value,
    text: Block,
    console: &mut Console,
) -> std::io::Result<()> {
    match args.output.format() {
        OutputFormat::Json => writeln!(console.out, "{document}")?,
        OutputFormat::Text => console.print_blocks(&[text])?,
    }
    console.out.flush()
}

fn measure(benchmark: Benchmark, voters: u64, runs: u64, repetitions: u64) -> Measurement {
    process::reset_peak_rss();
    let mut cpu_us = Vec::new();
    let (mut sum, mut digest) = (RunMetrics::default(), Digest::new());
    for _ in 0..repetitions {
        (sum, digest) = (RunMetrics::default(), Digest::new());
        let clock = process::CpuClock::start();
        benchmark.run(runs, voters, |run| {
            sum.events += run.events;
            sum.messages += run.messages;
            sum.simulated += run.simulated;
            digest.write_u64(run.hash);
        });
        cpu_us.push(clock.elapsed_us());
    }
    cpu_us.sort_unstable();
    Measurement {
        workload: benchmark.name(),
        voters: benchmark.takes_voters().then_some(voters),
        runs,
        events: sum.events,
        messages: sum.messages,
        simulated_us: sum.simulated.as_micros(),
        cpu_us: cpu_us[cpu_us.len() / 2],
        least_cpu_us: cpu_us[0],
        most_cpu_us: cpu_us[cpu_us.len() - 1],
        peak_rss_bytes: process::peak_rss_bytes(),
        hash: format!("{:016x}", digest.value()),
    }
}

fn describe(measurement: &Measurement) -> Block {
    let median = measurement.cpu_us;
    let (fastest, slowest) = (measurement.least_cpu_us, measurement.most_cpu_us);
    let nonzero_cpu_us = median.max(1);
    let spread = if fastest == slowest {
        String::new()
    } else {
        format!(" ({} to {})", fastest / 1_000, slowest / 1_000)
    };
    let peak_mib = measurement
        .peak_rss_bytes
        .map_or_else(|| "?".to_owned(), |bytes| (bytes >> 20).to_string());
    let voters = match measurement.voters {
        None | Some(DEFAULT_VOTERS) => String::new(),
        Some(voters) => format!("{}, ", counted(voters, "controller")),
    };
    let speed = format!(
        "{} runs/s, {} events/s, {} x real time",
        measurement.runs * 1_000_000 / nonzero_cpu_us,
        measurement.events * 1_000_000 / nonzero_cpu_us,
        measurement.simulated_us / nonzero_cpu_us,
    );
    let Measurement {
        events,
        messages,
        hash,
        ..
    } = measurement;
    let (runs, cpu_ms) = (counted(measurement.runs, "run"), median / 1_000);
    let work = format!(
        "{voters}{runs}, {events} events, {messages} messages, {cpu_ms} ms{spread} of CPU, {peak_mib} MiB at most, hash {hash}"
    );
    Summary::new(Tone::Strong, measurement.workload, speed)
        .with(Block::text(work))
        .into()
}
