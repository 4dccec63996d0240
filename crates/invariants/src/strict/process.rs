//! Stateless strict checks: the voters and epochs in memory match the log (DUR-3), no thread busy-loops (LIVE-5), and the storage tool
//! matches its model (TOOL-2).

use crate::inspection::Inspection;
use crate::{Breach, Checker, Context};

#[derive(Clone, Debug, Default)]
pub(crate) struct MemoryMatchesLog;

impl Checker for MemoryMatchesLog {
    property_constants!(MemoryMatchesLog);

    #[inline]
    fn inspect(&mut self, cx: &mut Context<'_>, event: &Inspection<'_>) -> Result<(), Breach> {
        let Inspection::Periodic {
            node,
            stored_voters,
            ..
        } = *event
        else {
            return Ok(());
        };
        let (start, end) = (node.log_start_offset(), node.log_end_offset());
        let mut known: Vec<i32> = node.voters().voter_keys().map(|key| key.id.0).collect();
        known.sort_unstable();
        cx.coverage.mark();
        if known != stored_voters {
            let stored = stored_voters.to_vec();
            return Err(Breach::VotersNotStored { known, stored });
        }
        let offset_with_epoch = |offset| {
            Some((
                offset,
                cx.logs
                    .replica(cx.node)?
                    .batch_at(offset)?
                    .batch
                    .leader_epoch(),
            ))
        };
        let mismatch = [start, end - 1]
            .into_iter()
            .filter(|offset| (start..end).contains(offset))
            .filter_map(offset_with_epoch)
            .find(|(offset, epoch)| node.cached_epoch_at(*offset) != Some(*epoch));
        mismatch.map_or(Ok(()), |(offset, epoch)| {
            Err(Breach::EpochsIncomplete { offset, epoch })
        })
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct NoBusyLoop;

impl Checker for NoBusyLoop {
    property_constants!(NoBusyLoop);

    #[inline]
    fn inspect(&mut self, cx: &mut Context<'_>, event: &Inspection<'_>) -> Result<(), Breach> {
        match *event {
            // `EventRate` is sent only when the rate is high, so any event marks this invariant as exercised.
            Inspection::Event { .. } => {
                cx.coverage.mark();
                Ok(())
            }
            Inspection::EventRate(rate) if rate.is_busy_loop() => Err(Breach::BusyLoop {
                events: rate.events,
                millis: rate.elapsed.as_millis(),
            }),
            _ => Ok(()),
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct FormatMatches;

impl Checker for FormatMatches {
    property_constants!(FormatMatches);

    #[inline]
    fn inspect(&mut self, cx: &mut Context<'_>, event: &Inspection<'_>) -> Result<(), Breach> {
        match *event {
            Inspection::Formatted {
                options,
                table,
                outcome,
            } => {
                cx.coverage.mark();
                options.check(table, outcome.map_err(str::to_owned))
            }
            _ => Ok(()),
        }
    }
}
