//! Says where the time of a failover went, in Kafka's terms.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use determinism::Time;
use engine::observer::{JournalEntry, JournalEvent};
use itertools::join;
use raft::Role;
use records::NodeId;

/// What has ended a part of the time.
#[derive(Debug, PartialEq, Eq)]
enum Milestone {
    FetchTimeout(NodeId),
    /// A node seeks votes for another reason, such as its start or the leader's resignation.
    Standing(NodeId),
    /// The back-off has ended after these epochs without a leader, each with its number of candidates.
    Retry(Vec<(i32, usize)>),
    Elected(NodeId, i32),
    Active,
}

/// The milestones of the first election after `origin`, each with its time. Empty if no node seeks votes.
fn milestones(journal: &[JournalEntry], origin: Time) -> Vec<(Time, Milestone)> {
    let (mut all, mut roles) = (Vec::new(), BTreeMap::new());
    let mut candidates: BTreeMap<i32, (Time, BTreeSet<NodeId>)> = BTreeMap::new();
    let (mut has_resigned, mut is_elected) = (false, false);
    for entry in journal {
        let Some(node) = entry.node else { continue };
        match &entry.what {
            JournalEvent::Started(_) => _ = roles.remove(&node),
            JournalEvent::Role(role, epoch) => {
                let previous = roles.insert(node, *role);
                has_resigned |= entry.at >= origin && *role == Role::Resigned;
                if entry.at < origin
                    || is_elected
                    || !matches!(role, Role::Prospective | Role::Candidate)
                {
                    continue;
                }
                if all.is_empty() && previous == Some(Role::Follower) && !has_resigned {
                    all.push((entry.at, Milestone::FetchTimeout(node)));
                } else if all.is_empty() {
                    all.push((entry.at, Milestone::Standing(node)));
                }
                if *role == Role::Candidate {
                    candidates
                        .entry(*epoch)
                        .or_insert((entry.at, BTreeSet::new()))
                        .1
                        .insert(node);
                }
            }
            JournalEvent::Leads(epoch) if !all.is_empty() && !is_elected => {
                is_elected = true;
                let lost: Vec<_> = candidates
                    .range(..epoch)
                    .map(|(epoch, (_, ids))| (*epoch, ids.len()))
                    .collect();
                let began = candidates.get(epoch).filter(|_| !lost.is_empty());
                all.extend(began.map(|(at, _)| (*at, Milestone::Retry(lost))));
                all.push((entry.at, Milestone::Elected(node, *epoch)));
            }
            JournalEvent::Active(..) if is_elected => {
                all.push((entry.at, Milestone::Active));
                break;
            }
            _ => {}
        }
    }
    all
}

fn seconds(time: Time) -> String {
    format!(
        "{}.{:02} s",
        time.as_millis() / 1000,
        time.as_millis() % 1000 / 10
    )
}

/// The account of the election after `origin`; `None` if there is none. If `line`, the time of a failed line, begins after that
/// election, the election is not where its time went.
pub(super) fn account(
    journal: &[JournalEntry],
    origin: Time,
    line: Option<Range<Time>>,
) -> Option<String> {
    let (mut since, milestones) = (origin, milestones(journal, origin));
    if let (Some((end, Milestone::Active)), Some(line)) = (milestones.last(), &line)
        && *end <= line.start
    {
        return None;
    }
    let parts = milestones.into_iter().map(|(at, milestone)| {
        let time = seconds(at.since(std::mem::replace(&mut since, at)));
        match milestone {
            Milestone::FetchTimeout(node) => {
                format!("{time} until the fetch timeout of node {node}")
            }
            Milestone::Standing(node) => format!("{time} until node {node} seeks votes"),
            Milestone::Retry(lost) => match lost[..] {
                [(epoch, 2..)] => {
                    format!("a split vote in epoch {epoch}, and {time} of back-off")
                }
                [(epoch, _)] => format!("no majority in epoch {epoch}, and {time} of back-off"),
                _ => format!("{time} for {} epochs without a winner", lost.len()),
            },
            Milestone::Elected(node, epoch) => {
                format!("{time} for the election of node {node} in epoch {epoch}")
            }
            Milestone::Active => format!("{time} until it is active"),
        }
    });
    let parts = join(parts, "; ");
    let limit = line.map_or_default(|line| {
        format!(
            " The line gave up after {}.",
            seconds(line.end.since(origin))
        )
    });
    (!parts.is_empty()).then(|| format!("After the last command: {parts}.{limit}"))
}
