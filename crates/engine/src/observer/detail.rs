//! [`EventDetail`]: what traces show beside the recorded text of an event.
//!
//! A detail costs time, so only a run that is traced or has a transcript attaches it to the entries of its journal.

use std::fmt;

use records::NodeId;
use releases::Release;
use world::MessageSummary;

/// More about an event than its recorded text says.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum EventDetail {
    Message(MessageSummary),
    /// The node has run before, most recently on this release.
    Restart(Release),
    /// A new high watermark commits the records that fence these brokers (`true`), or unfence them again.
    Fencing(Vec<(NodeId, bool)>),
    /// The finalized `kraft.version` in a response to `describe-features`.
    KRaftVersion(i16),
}

impl fmt::Display for EventDetail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            EventDetail::Message(summary) => summary.fmt(f),
            EventDetail::Restart(previous) => write!(f, "restart, previously on {previous}"),
            EventDetail::Fencing(changes) => {
                let changes = changes.iter().map(|(id, is_fenced)| {
                    let state = if *is_fenced {
                        "fenced"
                    } else {
                        "no longer fenced"
                    };
                    format!("broker {id} is {state}")
                });
                f.write_str(&changes.collect::<Vec<_>>().join(", "))
            }
            EventDetail::KRaftVersion(level) => write!(f, "kraft.version {level}"),
        }
    }
}
