//! Finds the first difference between the outputs of two runs, and decides whether timing can account for it.
//!
//! Two runs are *in step* while every output has the same content at the same moment. Any change of content that ends this is the
//! build's. Afterwards, only a change that neither timers, nor chance, nor an undecided request can explain is.

use determinism::Time;

use super::{Nature, Output, Outputs};
use crate::one_line::joined;

/// The first output in which a build differs from its baseline, for another reason than timing.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Difference {
    pub at: Time,
    /// The [`Output::kind`].
    pub kind: String,
    pub what: String,
}

/// The first place at which one list of outputs differs. Both arrays are `[build, baseline]`.
struct Mismatch<'a> {
    /// The outputs from that place on.
    rests: [Vec<&'a Output>; 2],
    verb: &'static str,
}

impl Outputs {
    /// The first difference from `baseline`; `None` if there is none, or if it can follow from timing.
    pub fn difference_from(&self, baseline: &Outputs) -> Option<Difference> {
        let runs = [self, baseline];
        let ends = [self.end_in(baseline), baseline.end_in(self)];
        let is_in_step = |a: &Output, b: &Output| {
            a.at == b.at && a.has_same_content(b) && a.other_secret(b).is_none()
        };
        let first = first_mismatch(runs, Nature::Clock, is_in_step, Mismatch::earliest_output)?;
        if let Some(difference) = first.in_step(ends) {
            return Some(difference);
        }
        let is_same = Output::has_same_content;
        let first = first_mismatch(runs, Nature::Undecided, is_same, Mismatch::earliest_effect)?;
        let undecided = runs.iter().flat_map(|run| &run.responses);
        let mut undecided = undecided.filter(|output| output.nature == Nature::Undecided);
        let is_uncertain = first
            .heads()
            .any(|output| output.nature != Nature::Determined)
            || runs.iter().any(|run| run.has_mixed_formats)
            || undecided.any(|output| output.asked_at <= Some(first.earliest_output()));
        first.of_content(ends).filter(|_| !is_uncertain)
    }

    /// How far this run has got, by the clock of `other`. A response can take longer there, because it waits for more records.
    fn end_in(&self, other: &Outputs) -> Time {
        let pairs = self.responses.iter().zip(&other.responses);
        let common = pairs.take_while(|(ours, theirs)| {
            ours.has_same_content(theirs) && ours.nature != Nature::Undecided
        });
        common
            .map(|(_, theirs)| theirs.at)
            .fold(self.end, Time::max)
    }
}

/// The earliest mismatch in any list, among the outputs up to the nature `limit`.
fn first_mismatch<'a>(
    runs: [&'a Outputs; 2],
    limit: Nature,
    is_same: impl Fn(&Output, &Output) -> bool,
    time: impl Fn(&Mismatch<'a>) -> Time,
) -> Option<Mismatch<'a>> {
    let lists = [
        (runs.map(|run| &run.tool), "writes"),
        (runs.map(|run| &run.records), "commits"),
        (runs.map(|run| &run.responses), "is sent"),
    ];
    let mismatches = lists.into_iter().filter_map(|(lists, verb)| {
        let compared = |list: &'a Vec<Output>| list.iter().filter(|output| output.nature <= limit);
        let pairs = compared(lists[0]).zip(compared(lists[1]));
        let common = pairs.take_while(|(a, b)| is_same(a, b)).count();
        let rests = lists.map(|list| compared(list).skip(common).collect::<Vec<_>>());
        let has_rest = rests.iter().any(|rest| !rest.is_empty());
        has_rest.then_some(Mismatch { rests, verb })
    });
    mismatches.min_by_key(time)
}

impl<'a> Mismatch<'a> {
    fn heads(&self) -> impl Iterator<Item = &'a Output> {
        self.rests.iter().filter_map(|rest| rest.first().copied())
    }

    fn pair(&self) -> Option<[&'a Output; 2]> {
        Some([self.rests[0].first()?, self.rests[1].first()?])
    }

    /// Whether the runs were given different commands, which their generator chose from what it saw.
    fn is_of_input(&self) -> bool {
        self.heads().all(|output| output.asked_at.is_some())
            && self.pair().is_none_or(|[a, b]| a.subject != b.subject)
    }

    fn earliest_output(&self) -> Time {
        let times = self.heads().map(|output| match output.asked_at {
            Some(asked_at) if self.is_of_input() => asked_at,
            _ => output.at,
        });
        times.min().unwrap_or(Time::MAX)
    }

    /// A request without a result can have had its effect as soon as it was sent.
    fn earliest_effect(&self) -> Time {
        let undecided = self
            .heads()
            .filter(|output| output.nature == Nature::Undecided);
        let times = undecided.filter_map(|output| output.asked_at);
        times.fold(self.earliest_output(), Time::min)
    }

    /// The difference, if the runs were in step until here.
    fn in_step(&self, ends: [Time; 2]) -> Option<Difference> {
        let at = self.earliest_output();
        let first: Vec<_> = self.heads().filter(|output| output.at == at).collect();
        match first[..] {
            _ if first.iter().all(|output| output.nature == Nature::Clock) => None,
            [a, b] if a.has_same_content(b) => {
                let name = a.other_secret(b)?;
                Some(difference(a, &format!("{} has another {name}", a.subject)))
            }
            [a, b] => self.of_content(ends).or_else(|| {
                let (verb, first, second) = (self.verb, &a.subject, &b.subject);
                let what = format!("it {verb} {first} before {second}, and the baseline after it");
                (!self.is_of_input()).then(|| difference(a, &what))
            }),
            _ if self
                .heads()
                .any(|output| output.nature == Nature::Undecided) =>
            {
                None
            }
            _ => self.of_content(ends).filter(|found| found.at == at),
        }
    }

    /// Describes an output that one run has and the other lacks; `None` if they only come in another order, or after its end.
    fn of_content(&self, ends: [Time; 2]) -> Option<Difference> {
        if self.is_of_input() {
            return None;
        }
        let if_extra = |side: usize, output: &'a Output| {
            let count = |side: usize| {
                let rest = self.rests[side].iter();
                rest.filter(|other| other.has_same_content(output)).count()
            };
            let is_extra = count(side) > count(1 - side) && output.at <= ends[1 - side];
            (is_extra && output.nature != Nature::Clock).then_some(output)
        };
        let extra = |side: usize| if_extra(side, self.rests[side].first()?);
        // What this side has in the place of the other's extra output. It can come later, and so after a no-op record.
        let replacement = |side: usize| {
            let mut rest = self.rests[side].iter();
            if_extra(side, rest.find(|output| output.nature != Nature::Clock)?)
        };
        let verb = self.verb;
        match (self.pair(), extra(0), extra(1)) {
            (Some([a, b]), ours, theirs)
                if a.subject == b.subject
                    && !a.has_same_content(b)
                    && (a.asked_at.is_some() || ours.is_some() && theirs.is_some()) =>
            {
                let found = difference(a, &self.describe_pair(a, b));
                let at = a.at.min(b.at);
                Some(Difference { at, ..found })
            }
            (_, Some(a), theirs) if theirs.is_none_or(|b| a.at <= b.at) => {
                let what = match replacement(1) {
                    Some(b) => self.describe_pair(a, b),
                    None => format!("it {verb} {}, and the baseline does not", describe(a)),
                };
                Some(difference(a, &what))
            }
            (_, _, theirs) => theirs.map(|b| {
                let what = match replacement(0) {
                    Some(a) => self.describe_pair(a, b),
                    None => format!("only the baseline {verb} {}", describe(b)),
                };
                difference(b, &what)
            }),
        }
    }

    /// Describes two outputs with different contents at the same place.
    fn describe_pair(&self, ours: &Output, theirs: &Output) -> String {
        if ours.subject == theirs.subject {
            return format!("{} has {}", ours.subject, changed_values(ours, theirs));
        }
        let (verb, ours, theirs) = (self.verb, describe(ours), describe(theirs));
        format!("it {verb} {ours}, where the baseline {verb} {theirs}")
    }
}

fn difference(output: &Output, what: &str) -> Difference {
    Difference {
        at: output.at,
        kind: output.kind.clone(),
        what: determinism::escape_unprintable(what).into_owned(),
    }
}

/// The subject, with the value of a record that sets only one.
fn describe(output: &Output) -> String {
    let mut values = output.values.iter();
    match values.find(|(name, _)| crate::record_fields::CONTENT.contains(name)) {
        Some((name, value)) => format!("{} with {name} {value}", output.subject),
        None => output.subject.clone(),
    }
}

/// Such as `leader 2 instead of 1`. A tagged field is absent if it has its default value.
fn changed_values(ours: &Output, theirs: &Output) -> String {
    let value = |output: &'_ Output, name: &str| {
        let found = output.values.iter().find(|(other, _)| *other == name);
        found.map(|(_, value)| value.clone())
    };
    let absent = theirs.values.iter();
    let absent = absent.filter(|(name, _)| value(ours, name).is_none());
    joined(ours.values.iter().chain(absent).filter_map(|(name, _)| {
        let [new, old] =
            [ours, theirs].map(|side| value(side, name).unwrap_or("(none)".to_owned()));
        (new != old).then(|| format!("{name} {new} instead of {old}"))
    }))
}
