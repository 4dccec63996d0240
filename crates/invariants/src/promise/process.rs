//! DUR-3 and LIVE-5: the voters and epochs in memory match the log, and no thread runs in a busy loop.

use super::{Fact, Promise};
use crate::{Breach, Context};

#[derive(Clone, Debug, Default)]
pub(crate) struct MemoryMatchesLog;

impl Promise for MemoryMatchesLog {
    property_constants!(MemoryMatchesLog);

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let Fact::Periodic {
            process,
            stored_voters,
            ..
        } = *fact
        else {
            return Ok(());
        };
        let (start, end) = (process.log_start_offset(), process.log_end_offset());
        let mut known: Vec<i32> = process.voters().voter_keys().map(|key| key.id.0).collect();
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
            .find(|(offset, epoch)| process.cached_epoch_at(*offset) != Some(*epoch));
        mismatch.map_or(Ok(()), |(offset, epoch)| {
            Err(Breach::EpochsIncomplete { offset, epoch })
        })
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct NoBusyLoop;

impl Promise for NoBusyLoop {
    property_constants!(NoBusyLoop);

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            // `EventRate` is sent only when the rate is high, so any event marks this invariant as exercised.
            Fact::Event { .. } => {
                cx.coverage.mark();
                Ok(())
            }
            Fact::EventRate(rate) if rate.is_busy_loop() => Err(Breach::BusyLoop {
                events: rate.events,
                millis: rate.elapsed.as_millis(),
            }),
            _ => Ok(()),
        }
    }
}
