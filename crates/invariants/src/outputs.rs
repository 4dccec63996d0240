//! [`Outputs`]: what a run has shown of a build of Kafka, in a form that can be compared with the run of another build.
//!
//! Random ids, salts, broker epochs and error messages are not compared. A secret is compared without being printed, unless its salt or
//! its moment differs. While all earlier outputs came at the same moments, every change counts. After that, one counts only if no timer,
//! random choice or request without a result can explain it. Two runs with different hashes are not compared if one has left no outputs.
//!
//! Reading order: [`Output`], [`Outputs`], and `difference` for the comparison.

mod difference;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use raft_log::batch::Batch;
use records::Uuid;
use records::metadata::{MetadataRecord, VersionedRecord};

pub use self::difference::Difference;
use crate::one_line::RandomIds;
use crate::record_fields::{RecordFields, topic_id};

/// One file or result of the storage tool, one committed record, or one response.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Output {
    pub at: Time,
    /// What differences are grouped by, such as `ConfigRecord`.
    pub kind: String,
    /// Names the entity, the file or the request.
    pub subject: String,
    pub values: Vec<(&'static str, String)>,
    pub nature: Nature,
    /// For the result of a request or a command, when that was given. Its subject is then an input, and says nothing about the build.
    pub asked_at: Option<Time>,
    secrets: Vec<(&'static str, u64)>,
}

/// How far an output depends on the moments of events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Nature {
    /// The earlier inputs determine it.
    Determined,
    /// It also depends on timers or on random choices, like the fencing of a broker or the placement of a replica.
    Variable,
    /// A request has ended without a result, so it may or may not have had its effect.
    Undecided,
    /// It has no effect on later requests, and comes in no fixed order, like the registration of a controller.
    Incidental,
    /// It shows only that time passes, or who leads.
    Clock,
}

impl Output {
    /// A determined output without values.
    pub fn new(at: Time, kind: String, subject: String) -> Self {
        Output {
            at,
            kind,
            subject,
            values: Vec::new(),
            nature: Nature::Determined,
            asked_at: None,
            secrets: Vec::new(),
        }
    }

    /// The result of a request or a command that was given at `asked_at`.
    pub fn of_command(asked_at: Time, at: Time, command: &str) -> Self {
        let kind = format!("response to {}", crate::signature::operation(command));
        Output {
            asked_at: Some(asked_at),
            ..Output::new(at, kind, format!("`{command}`"))
        }
    }

    fn of_fields(at: Time, fields: RecordFields, nature: Nature) -> Self {
        let secrets = fields.secrets();
        let (kind, subject, values) = fields.into_comparable();
        Output {
            values,
            nature,
            secrets,
            ..Output::new(at, kind.to_owned(), subject)
        }
    }

    /// The first secret that differs. Keys that were derived with different random salts cannot be compared.
    fn other_secret(&self, other: &Output) -> Option<&'static str> {
        let pairs = self.secrets.iter().zip(&other.secrets);
        let mut names = pairs.filter(|(a, b)| a != b).map(|((name, _), _)| *name);
        let has_other_salt = names.clone().any(|name| name == "salt");
        names.next().filter(|_| !has_other_salt)
    }

    fn has_same_content(&self, other: &Output) -> bool {
        (&self.subject, &self.values) == (&other.subject, &other.values)
    }
}

/// The outputs of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Outputs {
    pub tool: Vec<Output>,
    pub records: Vec<Output>,
    /// In the order of their requests.
    pub responses: Vec<Output>,
    pub end: Time,
    /// Whether the controllers were formatted differently, so that the first election decides the bootstrap records.
    pub has_mixed_formats: bool,
}

impl Outputs {
    /// The kinds of outputs that the run has, with the result of each command. Runs with other kinds have taken other ways through Kafka.
    pub fn kinds(&self) -> BTreeSet<String> {
        let all = self.tool.iter().chain(&self.records).chain(&self.responses);
        all.map(|output| match output.asked_at.and(output.values.first()) {
            Some((_, result)) => format!("{}: {result}", output.kind),
            None => output.kind.clone(),
        })
        .collect()
    }
}

/// Turns the batches of one log or snapshot into outputs.
#[derive(Debug, Default)]
pub struct RecordOutputs {
    topics: BTreeMap<Uuid, String>,
}

impl RecordOutputs {
    /// The outputs of the next batch, which appeared at `at`.
    pub fn of(&mut self, at: Time, batch: &Batch) -> Vec<Output> {
        if !batch.is_control() {
            let records = crate::records(batch).into_iter();
            return records.map(|record| self.of_record(at, &record)).collect();
        }
        let records = batch.records().map_while(Result::ok);
        let outputs = records.filter_map(|record| {
            let fields = RecordFields::of_control(&record.key?, &record.value?, RandomIds::Hidden)?;
            let mut output = Output::of_fields(at, fields, Nature::Clock);
            // Voters update their own entries whenever they find a leader.
            if output.kind.starts_with("KRaft") {
                output.nature = Nature::Incidental;
            }
            Some(output)
        });
        outputs.collect()
    }

    fn of_record(&mut self, at: Time, record: &VersionedRecord) -> Output {
        use MetadataRecord as Record;
        let nature = match &record.record {
            Record::NoOp(_) => Nature::Clock,
            Record::RegisterController(_) => Nature::Incidental,
            Record::RegisterBroker(_)
            | Record::BrokerRegistrationChange(_)
            | Record::FenceBroker(_)
            | Record::UnfenceBroker(_)
            | Record::Partition(_)
            | Record::PartitionChange(_)
            | Record::ProducerIds(_)
            | Record::AbortTransaction(_) => Nature::Variable,
            Record::Topic(topic) => {
                self.topics.insert(topic.topic_id, topic.name.clone());
                Nature::Determined
            }
            _ => Nature::Determined,
        };
        let topic = topic_id(record).map(|id| self.topics.get(&id).map_or("(an id)", |name| name));
        let fields = RecordFields::of(record, topic, RandomIds::Hidden);
        let mut output = Output::of_fields(at, fields, nature);
        if output.values.iter().all(|(name, _)| *name != "version") {
            output.values.push(("version", record.version.to_string()));
        }
        output
    }
}
