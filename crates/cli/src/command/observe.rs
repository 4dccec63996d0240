//! `--observe`: groups runs by what the user asks about their end.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use engine::describe::{counted, nodes, version_name};
use engine::run::{Answer, Question};
use files::scenarios::ScenarioText;
use itertools::join;
use output::{Block, Summary};
use records::feature::{METADATA_VERSION, MetadataVersion};
use scenario::Problem;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};
use terminal::Diagnosis;

use crate::printing::node_numbers;
use crate::vary::parse_checked;

/// The option that groups runs.
#[derive(Clone, Debug, Default, Args)]
pub struct ObserveArgs {
    /// Group the runs by this at their end: `features`, `voters`, `bootstrap`, or a condition as in `expect`. It changes no verdict
    #[arg(long = "observe", value_name = "WHAT", value_parser = parse_question)]
    pub(crate) questions: Vec<Question>,
}

fn parse_question(text: &str) -> Result<Question, String> {
    let explain = |problem: Problem| {
        format!("expected features, voters, bootstrap or a condition; as a condition: {problem}")
    };
    text.parse().map_err(explain)
}

impl ObserveArgs {
    /// Refuses a condition about something that the scenario cannot have, such as a node.
    pub(crate) fn check(&self, source: &ScenarioText) -> Result<(), Diagnosis> {
        for question in &self.questions {
            let Question::Holds(condition) = question else {
                continue;
            };
            // The scenario's own errors are reported when it runs.
            if let Err(problem) = parse_checked(&format!("{}\nexpect {condition}\n", source.text))
                && problem.span.start > source.text.len()
            {
                return Err(Diagnosis::new(problem).at("--observe").found(question));
            }
        }
        Ok(())
    }
}

/// The runs that have the same answers.
#[derive(Clone, Serialize)]
pub(crate) struct Group {
    #[serde(serialize_with = "serialize")]
    answers: Vec<(String, Answer)>,
    pub(crate) count: u64,
    #[serde(rename = "again")]
    repeat_command: String,
}

fn serialize<S: Serializer>(
    answers: &[(String, Answer)],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let value = |answer: &Answer| match answer {
        Answer::Holds(holds) => json!(holds),
        Answer::Features(levels) => json!(levels),
        Answer::Voters(ids) => json!(node_numbers(ids)),
        Answer::Bootstrap(outcome) => crate::command::outcomes::document(outcome),
        Answer::Unknown(_) => Value::Null,
    };
    serializer.collect_map(
        answers
            .iter()
            .map(|(question, answer)| (question, value(answer))),
    )
}

/// Groups `runs`, each of which is some answers, their number, and one such run. The most frequent group comes first.
pub(crate) fn groups<'a, Run>(
    questions: &[Question],
    runs: impl Iterator<Item = (&'a Vec<Answer>, u64, Run)>,
    repeat_command: impl Fn(Run) -> String,
) -> Vec<Group> {
    let mut groups = BTreeMap::new();
    for (answers, count, run) in runs.filter(|_| !questions.is_empty()) {
        let group = groups.entry(answers).or_insert_with(|| Group {
            answers: questions
                .iter()
                .map(ToString::to_string)
                .zip(answers.clone())
                .collect(),
            count: 0,
            repeat_command: repeat_command(run),
        });
        group.count += count;
    }
    let mut groups: Vec<Group> = groups.into_values().collect();
    groups.sort_by_key(|group| std::cmp::Reverse(group.count));
    groups
}

/// Puts groups into words.
pub(crate) struct Words {
    /// The features whose levels are shown.
    features: BTreeSet<String>,
}

impl Words {
    /// Shows only the features in which these groups differ, if there are any.
    pub(crate) fn telling_apart(groups: &[&Group]) -> Self {
        let answers = groups.iter().flat_map(|group| &group.answers);
        let all = answers.filter_map(|(_, answer)| match answer {
            Answer::Features(levels) => Some(levels),
            _ => None,
        });
        let all: Vec<_> = all.collect();
        let mut features: BTreeSet<String> = all
            .iter()
            .flat_map(|levels| levels.keys().cloned())
            .collect();
        let differs = |name: &String| {
            all.iter()
                .any(|levels| levels.get(name) != all[0].get(name))
        };
        if features.iter().any(differs) {
            features.retain(differs);
        }
        Words { features }
    }

    pub(crate) fn of(&self, group: &Group) -> String {
        let parts = group.answers.iter().map(|(question, answer)| match answer {
            Answer::Holds(true) => format!("`{question}` holds"),
            Answer::Holds(false) => format!("`{question}` does not hold"),
            Answer::Features(levels) => {
                let level = |name: &String| match levels.get(name).copied().unwrap_or(0) {
                    level @ 1.. if name == METADATA_VERSION => {
                        format!("{name}={}", version_name(MetadataVersion(level)))
                    }
                    level => format!("{name}={level}"),
                };
                join(self.features.iter().map(level), ", ")
            }
            Answer::Voters(ids) => format!("the voters are {}", nodes(ids)),
            Answer::Bootstrap(outcome) => outcome.to_string(),
            Answer::Unknown(reason) => format!("`{question}` is unknown: {reason}"),
        });
        join(parts, "; ")
    }
}

/// The section with the groups. `noun` is what the command calls a run.
pub(crate) fn section(groups: &[Group], noun: &str) -> Summary {
    let words = Words::telling_apart(&Vec::from_iter(groups));
    let steps = groups.iter().flat_map(|group| {
        [
            Block::step(counted(group.count, noun), words.of(group)),
            Block::command("repeat", &group.repeat_command),
        ]
    });
    Summary::section("At the end").with_all(steps)
}
