//! Compares the model's answers to questions about time with those of real controllers, which `kafka-oracle failover` has recorded.
//!
//! A question is a scenario in `tests/kafka-recordings/samples/timing`. Its empty line separates the setup from the experiment. `questions.tsv` says
//! how the answers compare: the model `agrees`, it `differs`, or the outcome is a `race` that the model must be able to win and to lose.
//! With the feature `full-tests`, `--nocapture` shows both answers to each question of the recording `connections` as a table row.

use std::collections::BTreeMap;

use determinism::Time;
use engine::Measurements;
use engine::playback::{Options, ScenarioOutcome};
use kraftsim_tests::tier;
use serde::Deserialize;
use world::Environment;

use crate::support::read_repo_file;

/// The recording whose questions must agree in the share of trials, and not only in the usual outcome.
const CONNECTIONS: &str = "connections";

/// What a question asks about.
#[derive(Clone, Copy)]
enum Event {
    Election,
    SplitVote,
    /// The question asks only for a time.
    None,
}

impl Event {
    fn is_in(self, trial: &Trial) -> bool {
        match self {
            Event::Election => trial.epochs > 0,
            Event::SplitVote => trial.epochs > 1,
            Event::None => false,
        }
    }
}

#[derive(Deserialize)]
struct Recording {
    /// For each traced formatter, the names of the files that it synced.
    synced: BTreeMap<String, Vec<String>>,
    link_us: (u64, u64),
    sync_us: (u64, u64),
    trials: BTreeMap<String, Vec<Trial>>,
}

#[derive(Clone, Copy, Deserialize)]
struct Trial {
    /// By how much the epoch had risen when the next write was acknowledged.
    epochs: u64,
    /// The time until then, if the question asks for it.
    write_ms: Option<u64>,
}

#[derive(Debug)]
struct Answer {
    /// The number of trials with the event.
    hits: usize,
    count: usize,
    median_ms: Option<u64>,
}

impl Answer {
    fn new(trials: &[Trial], event: Event) -> Self {
        let mut times: Vec<u64> = trials.iter().filter_map(|trial| trial.write_ms).collect();
        times.sort_unstable();
        Answer {
            hits: trials.iter().filter(|trial| event.is_in(trial)).count(),
            count: trials.len(),
            median_ms: times.get(times.len().saturating_sub(1) / 2).copied(),
        }
    }

    fn is_usual(&self) -> bool {
        2 * self.hits > self.count
    }

    /// The usual outcome must be the same, and a median of more than a second must be within 25 % of the real one.
    fn agrees_with(&self, real: &Answer) -> bool {
        let is_close =
            |(model, real): (u64, u64)| model.max(real) <= 1000 || 4 * model.abs_diff(real) <= real;
        self.is_usual() == real.is_usual()
            && self.median_ms.zip(real.median_ms).is_none_or(is_close)
    }

    /// Whether Fisher's exact test, two-sided and at 95 %, finds no difference between the shares of trials with the event.
    fn has_share_of(&self, real: &Answer) -> bool {
        let (hits, count) = (self.hits + real.hits, self.count + real.count);
        let ways = |k: usize| binomial(hits, k) * binomial(count - hits, real.count - k);
        let as_rare = (0..=real.count).map(ways).filter(|&n| n <= ways(real.hits));
        20 * as_rare.sum::<u128>() >= binomial(count, real.count)
    }

    /// The shares must be the same within sampling error, and any median must be within 25 % of the real one.
    fn agrees_closely_with(&self, real: &Answer) -> bool {
        let is_close = |(model, real): (u64, u64)| 4 * model.abs_diff(real) <= real;
        self.has_share_of(real) && self.median_ms.zip(real.median_ms).is_none_or(is_close)
    }

    /// The answer as the manual's table has it, such as `9 of 12, 2983 ms`.
    fn cell(&self, event: Event, is_timed: bool) -> String {
        let share = format!("{} of {}", self.hits, self.count);
        match (event, self.median_ms.filter(|_| is_timed)) {
            (Event::None, Some(median)) => format!("{median} ms"),
            (_, Some(median)) => format!("{share}, {median} ms"),
            (_, None) => share,
        }
    }
}

/// The number of ways to choose `k` of `n`.
fn binomial(n: usize, k: usize) -> u128 {
    (0..k).fold(1, |ways, chosen| {
        ways * n.saturating_sub(chosen) as u128 / (chosen as u128 + 1)
    })
}

fn recording(name: &str) -> Recording {
    let text = read_repo_file(&format!(
        "tests/kafka-recordings/samples/timing/{name}.json"
    ));
    serde_json::from_str(&text).unwrap()
}

/// Returns the scenario of a question, after checking that its input is the measured one.
fn question(name: &str) -> String {
    let Recording {
        link_us, sync_us, ..
    } = recording("first");
    let environment = format!(
        "environment lan link {}us..{}us sync {}us..{}us\n",
        link_us.0, link_us.1, sync_us.0, sync_us.1
    );
    let text = read_repo_file(&format!(
        "tests/kafka-recordings/samples/timing/{name}.scenario"
    ));
    assert!(text.contains(&environment), "{name} lacks {environment}");
    text
}

fn measure(text: &str, seed: u64) -> (ScenarioOutcome, Measurements) {
    let scenario = scenario::parse(text).unwrap();
    let options = Options {
        is_timed: true,
        ..Options::default()
    };
    let mut load = |_: &str| Err(String::new());
    let outcome =
        engine::playback::run(&scenario.with_schedule(seed), &options, &mut load).unwrap();
    let measurements = outcome.measurements.clone();
    (outcome, measurements)
}

/// The sum of the lines such as `run 4s`, which are not among the measured waits.
fn written_ms(experiment: &str) -> u64 {
    let milliseconds = |line: &str| -> Option<u64> {
        let time = line.strip_prefix("run ")?;
        match time.strip_suffix("ms") {
            Some(number) => number.parse().ok(),
            None => Some(1000 * time.strip_suffix('s')?.parse::<u64>().ok()?),
        }
    };
    experiment.lines().filter_map(milliseconds).sum()
}

fn simulate(text: &str, seed: u64) -> Trial {
    let (setup, experiment) = text.split_once("\n\n").unwrap();
    // The first election can take several epochs too.
    let (_, before) = measure(setup, seed);
    let (outcome, after) = measure(text, seed);
    assert!(outcome.expectations_hold(), "seed {seed} of\n{text}");
    let won = after.won_elections - before.won_elections;
    let undecided = after.undecided_elections - before.undecided_elections;
    let waits = after.waits[before.waits.len()..].iter();
    let waited_ms: u64 = waits.map(|(_, time)| time.unwrap().as_millis()).sum();
    Trial {
        epochs: if won == 0 { 0 } else { won + undecided },
        write_ms: Some(waited_ms + written_ms(experiment)),
    }
}

fn simulate_seeds(text: &str, count: u64) -> Vec<Trial> {
    (1..=count).map(|seed| simulate(text, seed)).collect()
}

/// A seed moves only the first fault of a scenario, which can be a failover in the setup. So this also lengthens the setup's idle
/// time, and spreads the experiment over the 2 s between two heartbeats, which are four cycles of fetches.
fn simulate_phases(text: &str, count: u64) -> Vec<Trial> {
    let (before, after) = text.split_once("\nrun 3s\n").unwrap();
    let trial = |seed: u64| {
        let idle_ms = 3000 + seed * 1237 % 2000;
        simulate(&format!("{before}\nrun {idle_ms}ms\n{after}"), seed)
    };
    (1..=count).map(trial).collect()
}

/// Prints both answers as a row of the manual's table, and returns whether they agree.
fn compare_closely(name: &str, real: &[Trial], event: Event, seed_count: u64) -> bool {
    let text = question(name);
    let model = Answer::new(&simulate_phases(&text, seed_count), event);
    let real = Answer::new(real, event);
    let agrees = model.agrees_closely_with(&real);
    let declared = |key: &str| {
        let value = text.lines().find_map(|line| line.strip_prefix(key));
        value.unwrap().trim_matches('"')
    };
    let is_timed = real.median_ms.is_some();
    println!(
        "| {} | {} | {} | {} | {} |",
        declared("title "),
        declared("release "),
        real.cell(event, is_timed),
        model.cell(event, is_timed),
        if agrees { "yes" } else { "no" }
    );
    agrees
}

/// The median of a race jumps with its usual outcome, so each outcome is compared by itself.
fn assert_same_race(name: &str, model: &[Trial], real: &[Trial], event: Event) {
    for outcome in [false, true] {
        let [model, real] = [model, real].map(|trials| {
            let mut trials = trials.to_vec();
            trials.retain(|trial| event.is_in(trial) == outcome);
            Answer::new(&trials, event)
        });
        assert!(
            model.count > 0 && real.count > 0 && model.agrees_with(&real),
            "{name}: {model:?}, but Kafka has {real:?}"
        );
    }
}

#[test]
fn the_model_answers_questions_about_time_as_the_manual_says() {
    let table = read_repo_file("tests/kafka-recordings/samples/timing/questions.tsv");
    let mut surprises = Vec::new();
    for row in table.lines().skip(1) {
        let cells: Vec<&str> = row.split('\t').collect();
        let [name, file, event, comparison] = cells[..] else {
            panic!("not four columns: {row}");
        };
        let event = match event {
            "election" => Event::Election,
            "split-vote" => Event::SplitVote,
            "none" => Event::None,
            _ => panic!("unknown event: {row}"),
        };
        // These questions depend on chance, so one seed does not show their usual outcome.
        let needs_seeds =
            name.starts_with("failover") || ["held-back", CONNECTIONS].contains(&file);
        if tier::IS_DEFAULT && needs_seeds {
            continue;
        }
        let real = &recording(file).trials[name];
        if file == CONNECTIONS {
            // The number of seeds is the same in both tiers, because the sampling error depends on it.
            let agrees = compare_closely(name, real, event, 50);
            let found = if agrees { "agrees" } else { "differs" };
            if found != comparison {
                surprises.push(name);
            }
            continue;
        }
        let model = simulate_seeds(
            &question(name),
            tier::by_tier(1, 50, tier::overnight(50, 200)),
        );
        if comparison == "race" {
            assert_same_race(name, &model, real, event);
            continue;
        }
        let (model, real) = (Answer::new(&model, event), Answer::new(real, event));
        let found = if model.agrees_with(&real) {
            "agrees"
        } else {
            "differs"
        };
        assert_eq!(found, comparison, "{name}: {model:?}, Kafka: {real:?}");
    }
    assert!(surprises.is_empty(), "not as in the table: {surprises:?}");
}

#[test]
fn shares_differ_if_fishers_test_says_so() {
    let answer = |hits, count| Answer {
        hits,
        count,
        median_ms: None,
    };
    let model = answer(0, 50);
    // The p-values are 1, 0.14 and 0.017.
    let verdicts = [0, 1, 2].map(|hits| model.has_share_of(&answer(hits, 8)));
    assert_eq!(verdicts, [true, true, false]);
}

#[test]
fn the_default_start_time_is_the_recorded_range() {
    #[derive(Deserialize)]
    struct Starts {
        start_ms: (u64, u64),
    }
    let text = read_repo_file("tests/kafka-recordings/samples/timing/starts.json");
    let Starts { start_ms } = serde_json::from_str(&text).unwrap();
    let recorded = (Time::from_millis(start_ms.0), Time::from_millis(start_ms.1));
    assert_eq!(Environment::LAN.start(), recorded);
}

#[test]
fn the_ideal_environment_does_not_agree() {
    let name = "leader-cut-600ms-4.4.0";
    let text = question(name);
    let environment = text.lines().find(|line| line.starts_with("environment"));
    let ideal = text.replace(environment.unwrap(), "environment ideal");
    let model = Answer::new(&simulate_seeds(&ideal, 3), Event::Election);
    let real = Answer::new(&recording("first").trials[name], Event::Election);
    assert!(!model.agrees_with(&real), "{model:?}, Kafka: {real:?}");
}

#[test]
fn a_formatted_directory_survives_a_power_loss_if_the_real_tool_syncs_its_checkpoint() {
    let synced = recording("first").synced;
    let answers = ["format-4.1.2", "format-4.4.0"].map(|name| {
        let is_synced = synced[name].iter().any(|file| file.contains(".checkpoint"));
        (is_synced, measure(&question(name), 1).1.ends_writable)
    });
    assert_eq!(answers, [(false, false), (true, true)]);
}

#[test]
fn a_clean_stop_waits_for_no_timeout() {
    #[derive(Deserialize)]
    struct Signals {
        stop: Vec<Trial>,
    }
    let text = read_repo_file("tests/kafka-recordings/samples/chance/failover.json");
    let Signals { stop } = serde_json::from_str(&text).unwrap();
    let real = Answer::new(&stop, Event::SplitVote);
    let scenario = question("failover-4.4.0").replace("pause leader", "stop leader");
    let trials = simulate_seeds(&scenario, tier::by_tier(3, 20, 100));
    let model = Answer::new(&trials, Event::SplitVote);
    assert!(model.agrees_with(&real), "{model:?}, {real:?}");
}
