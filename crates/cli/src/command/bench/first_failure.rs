//! `bench --find`: the CPU time until a search finds a bug, with and without `--guided`.
#![expect(
    clippy::float_arithmetic,
    clippy::cast_precision_loss,
    reason = "no run depends on these ratios"
)]

use std::time::Duration;

use campaign::{Campaign, Lineages, SeedResult};
use clap::Args;
use releases::Rules;
use search::explore::Guide;
use serde::Serialize;
use terminal::{CommandError, Console, Exit};

use super::process::CpuClock;
use crate::command::explore::{campaign_for, parse_time_limit};
use crate::output_args::OutputFormat;

/// The distance between the first seeds of two repetitions.
const SEED_STRIDE: u64 = 10_000_000;

#[derive(Clone, Debug, Args)]
pub(super) struct FirstFailureArgs {
    /// Measure instead how long `explore --profile latest --new-only --with BUG` takes to find each of these known bugs or mutants,
    /// with and without --guided. Each repetition begins at another seed
    #[arg(long, value_name = "BUG,…", value_delimiter = ',', value_parser = parse_bug, conflicts_with_all = ["workloads", "runs", "voters"])]
    find: Vec<&'static str>,
    /// The CPU time after which one search of --find gives up
    #[arg(long = "for", value_name = "TIME", default_value = "60s", value_parser = parse_time_limit, requires = "find")]
    limit: Duration,
}

fn parse_bug(name: &str) -> Result<&'static str, String> {
    Rules::known_bug(name).map_err(|error| {
        error
            .hint()
            .map_or(error.to_string(), |hint| format!("{error}; {hint}"))
    })
}

/// The median CPU times; `None` if that is above the limit.
#[derive(Serialize)]
struct Measurement {
    bug: &'static str,
    unguided_cpu_us: Option<u64>,
    guided_cpu_us: Option<u64>,
    limit_us: u64,
}

impl Measurement {
    /// A search that gave up counts with its limit.
    fn speedup(&self) -> f64 {
        let [unguided, guided] =
            [self.unguided_cpu_us, self.guided_cpu_us].map(|us| us.unwrap_or(self.limit_us).max(1));
        unguided as f64 / guided as f64
    }

    fn line(&self) -> String {
        let [unguided, guided] = [self.unguided_cpu_us, self.guided_cpu_us].map(|us| match us {
            Some(us) => format!("{} ms", us / 1_000),
            None => format!("over {} ms", self.limit_us / 1_000),
        });
        format!(
            "{:<36} unguided {unguided}, guided {guided}: {:.1} x",
            self.bug,
            self.speedup()
        )
    }
}

impl FirstFailureArgs {
    pub(super) fn is_requested(&self) -> bool {
        !self.find.is_empty()
    }

    pub(super) fn run(
        &self,
        repetitions: u64,
        format: OutputFormat,
        console: &mut Console,
    ) -> Result<Exit, CommandError> {
        let (limit_us, mut log_sum) = (self.limit.as_micros() as u64, 0.0);
        let options = ["--profile", "latest", "--new-only"];
        for bug in &self.find {
            let search = Search {
                bug,
                campaign: campaign_for(&[&options[..], &["--with", bug]].concat())?,
                control: campaign_for(&options)?,
                limit_us,
            };
            let measurement = Measurement {
                bug,
                unguided_cpu_us: search.median(repetitions, false),
                guided_cpu_us: search.median(repetitions, true),
                limit_us,
            };
            log_sum += measurement.speedup().ln();
            let line = match format {
                OutputFormat::Json => {
                    serde_json::to_string(&measurement).map_err(std::io::Error::from)?
                }
                OutputFormat::Text => measurement.line(),
            };
            writeln!(console.out, "{line}")?;
            console.out.flush()?;
        }
        if format == OutputFormat::Text && self.find.len() > 1 {
            writeln!(
                console.out,
                "geometric mean: {:.1} x",
                (log_sum / self.find.len() as f64).exp()
            )?;
        }
        Ok(Exit::SUCCESS)
    }
}

struct Search {
    bug: &'static str,
    campaign: Campaign,
    /// The campaign without the bug.
    control: Campaign,
    limit_us: u64,
}

impl Search {
    /// The lower median. A search can stop as soon as it is too slow to change that.
    fn median(&self, repetitions: u64, is_guided: bool) -> Option<u64> {
        let (middle, mut times) = ((repetitions as usize - 1) / 2, Vec::new());
        for repetition in 0..repetitions {
            if times.len() + (repetitions - repetition) as usize <= middle {
                break;
            }
            let limit_us = times.get(middle).copied().unwrap_or(self.limit_us);
            times.extend(self.time_until_found(1 + repetition * SEED_STRIDE, is_guided, limit_us));
            times.sort_unstable();
        }
        times.get(middle).copied()
    }

    fn time_until_found(&self, first_seed: u64, is_guided: bool, limit_us: u64) -> Option<u64> {
        let (clock, seeds) = (CpuClock::start(), first_seed..first_seed + SEED_STRIDE);
        let mut guide = is_guided.then(|| Guide::new(seeds.clone(), Guide::DEFAULT_MAX_BYTES));
        for seed in seeds {
            let result = match &mut guide {
                None => self.campaign.run_seed(seed, &[]),
                Some(guide) => {
                    let mut plan = guide.take(seed)?;
                    let result = self.campaign.run_plan(seed, &mut plan);
                    guide.learn(plan);
                    result
                }
            };
            let elapsed_us = clock.elapsed_us();
            if elapsed_us > limit_us {
                break;
            } else if result.has_failed() && self.shows_bug(&result) {
                return Some(elapsed_us);
            }
        }
        None
    }

    /// Whether a failure is attributed to the bug. A mutant is never named as a cause, so its run must pass without it.
    fn shows_bug(&self, result: &SeedResult) -> bool {
        if releases::Mutant::named(self.bug).is_none() {
            let mut causes = result
                .violations
                .iter()
                .flat_map(|violation| &violation.known_bugs);
            return causes.any(|cause| cause == self.bug);
        }
        let lineages = result
            .lineage()
            .cloned()
            .map(Lineages::common)
            .unwrap_or_default();
        !self
            .control
            .clone()
            .continuing(lineages)
            .run_seed(result.seed, &[])
            .has_failed()
    }
}
