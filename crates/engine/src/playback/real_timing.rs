//! Accepts output of real nodes (Kafka's jars) that differs from the transcript if the model (the simulator) differs in the same way
//! under another schedule.
//!
//! A schedule is an interleaving of events. Real nodes draw other random numbers, so theirs differs. Only schedules in which all
//! assertions hold are used, so a scenario that expects a bug is compared with runs that hit it.

use itertools::Itertools as _;
use scenario::action::Declaration;
use scenario::{Command, Scenario, ScenarioLine};

use super::options::{LoadFiles, Options};
use super::outcome::{Mismatch, ScenarioOutcome};
use super::play::run;
use super::real_output::{normalize, normalize_like};

const MAX_SCHEDULES: u64 = 64;

struct Difference {
    /// The end of the command's span in the scenario text.
    position: usize,
    expected: Vec<String>,
    printed: Vec<String>,
    other_outputs: Vec<Vec<String>>, // Of the model, under other schedules.
}

impl ScenarioOutcome {
    /// Removes the mismatches that only depend on the schedule, and returns them. It is meant for a run of `scenario` on real nodes.
    #[doc(hidden)]
    pub fn remove_timing_mismatches(
        &mut self,
        scenario: &Scenario,
        load: &mut LoadFiles<'_>,
    ) -> Vec<Mismatch> {
        let mut unexplained: Vec<Difference> =
            self.mismatches.iter().map(Difference::new).collect();
        let model = without_jars(scenario);
        for seed in 1..=MAX_SCHEDULES {
            if unexplained.is_empty() {
                break;
            }
            let mut rescheduled = model.with_schedule(seed);
            // Some events need two timers to expire together, which random delays prevent.
            if seed.is_multiple_of(2) {
                rescheduled.lines.retain(|line| !is_random_delays(line));
            }
            let outcome = run(&rescheduled, &Options::default(), load).ok();
            let Some(outcome) = outcome.filter(ScenarioOutcome::expectations_hold) else {
                continue;
            };
            for (statement, printed) in rescheduled.statements().zip(&outcome.printed) {
                let end = statement.command.span.end;
                if let Some(difference) = unexplained.iter_mut().find(|diff| diff.position == end) {
                    difference.other_outputs.push(normalize(printed));
                }
            }
            unexplained.retain(|difference| !difference.is_schedule_dependent());
        }
        let is_unexplained = |position| unexplained.iter().any(|diff| diff.position == position);
        self.judgement
            .mismatches
            .retain(|problem| is_unexplained(problem.span.end));
        self.mismatches
            .extract_if(.., |mismatch| !is_unexplained(mismatch.span.end))
            .collect()
    }
}

fn is_random_delays(line: &ScenarioLine) -> bool {
    line.command() == Some(&Declaration::RandomDelays.into())
}

fn without_jars(scenario: &Scenario) -> Scenario {
    let mut model = scenario.clone();
    for line in &mut model.lines {
        if let ScenarioLine::Statement(statement) = line
            && let Command::Declaration(Declaration::Release(release)) =
                &mut statement.command.value
            && release.runner().is_some()
        {
            *release = release.base();
        }
    }
    model
}

impl Difference {
    fn new(mismatch: &Mismatch) -> Self {
        Difference {
            position: mismatch.span.end,
            expected: normalize(&mismatch.expected),
            printed: normalize_like(&mismatch.expected, &mismatch.printed),
            other_outputs: Vec::new(),
        }
    }

    fn model_outputs(&self) -> impl Iterator<Item = &Vec<String>> + Clone {
        self.other_outputs.iter().chain([&self.expected])
    }

    /// Whether scheduling explains the difference: the model's output varies, some model run printed the same [`shapes`], no expected
    /// line is rarer than in every model run, and every number that is constant across the model runs matches.
    fn is_schedule_dependent(&self) -> bool {
        let count =
            |lines: &[String], line: &String| lines.iter().filter(|other| *other == line).count();
        let is_printed_often_enough = |line: &String| {
            self.model_outputs()
                .any(|lines| count(lines, line) <= count(&self.printed, line))
        };
        let printed = shapes(&self.printed);
        let (mut others, mut lines) = (self.other_outputs.iter(), self.printed.iter());
        others.any(|output| *output != self.expected)
            && self.model_outputs().any(|lines| shapes(lines) == printed)
            && self.expected.iter().all(is_printed_often_enough)
            && lines.all(|line| self.matches_constant_numbers(line))
    }

    /// Whether `line` matches every number that is constant across the model's lines with the same [`shape`].
    fn matches_constant_numbers(&self, line: &str) -> bool {
        let line_shape = shape(line);
        let similar: Vec<&String> = self
            .model_outputs()
            .flatten()
            .filter(|other| shape(other) == line_shape)
            .collect();
        line.split(' ').enumerate().all(|(at, word)| {
            let mut model_words = similar.iter().map(|other| other.split(' ').nth(at));
            model_words
                .next()
                .is_some_and(|first| first == Some(word) || model_words.any(|other| other != first))
        })
    }
}

/// Replaces each word that contains a digit with `#`, except capitalized words such as the invariant id `LIVE-1`.
fn shape(line: &str) -> Vec<&str> {
    let is_number = |word: &str| {
        word.contains(|c: char| c.is_ascii_digit())
            && !word.starts_with(|c: char| c.is_ascii_uppercase())
    };
    line.split(' ')
        .map(|word| if is_number(word) { "#" } else { word })
        .collect()
}

fn shapes(lines: &[String]) -> Vec<Vec<&str>> {
    lines.iter().map(|line| shape(line)).sorted().collect()
}
