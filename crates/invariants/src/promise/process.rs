//! DUR-3, LIVE-5 and LIVE-6: the voters and epochs in memory match the log, no thread runs in a busy loop, and a leader lasts.

use determinism::Time;

use super::{Check, Fact, Promise};
use crate::{Breach, Context, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct MemoryMatchesLog;

impl Promise for MemoryMatchesLog {
    const CHECK: Check = Check {
        id: "DUR-3",
        statement: "The voter set and the leader epochs that a replica knows are those of its log and its snapshot.",
        details: "",
        source: "KIP-101; KIP-853",
        input: "a running replica",
    };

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
        for offset in [start, end - 1] {
            if (start..end).contains(&offset)
                && let Some(epoch) = cx.logs.epoch_on(cx.node, offset)
                && process.cached_epoch_at(offset) != Some(epoch)
            {
                return Err(Breach::EpochsIncomplete { offset, epoch });
            }
        }
        Ok(())
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct NoBusyLoop;

impl Promise for NoBusyLoop {
    const CHECK: Check = Check {
        id: "LIVE-5",
        statement: "No thread runs in a busy loop, and a raft thread does not poll without waiting.",
        details: "A busy loop is 16,384 events within half a second, unless they are exchanges of messages. With `pedantic`, \
            so is a raft thread that polls without waiting for more than 500 ms.",
        source: "4.4:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClientDriver.java",
        input: "a running process",
    };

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

/// This many elections within [`STORM_PERIOD`] are a storm.
const STORM_ELECTIONS: usize = 5;
const STORM_PERIOD: Time = Time::from_secs(60);

#[derive(Clone, Debug, Default)]
pub(crate) struct LeaderLasts;

impl Promise for LeaderLasts {
    const CHECK: Check = Check {
        id: "LIVE-6",
        statement: "Without a fault or an operation, fewer than five elections take place within a minute.",
        details: "Links and syncs above 100 ms, and a packet loss above 1 %, turn a storm into a warning, unless a setting \
            explains it. Requests about metadata are no operations. An election without a winner counts only if all \
            election timeouts are below 50 ms.",
        source: "KIP-595, and kraftsim's own limit",
        input: "an election without a fault in force",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let Fact::Elected(elections) = *fact else {
            return Ok(());
        };
        cx.coverage.mark_if(!elections.undisturbed.is_empty());
        let Some([first, .., last]) = elections.undisturbed.last_chunk::<STORM_ELECTIONS>() else {
            return Ok(());
        };
        let (count, millis) = (STORM_ELECTIONS, last.since(*first).as_millis());
        match elections.setting.map(str::to_owned) {
            _ if last.since(*first) > STORM_PERIOD => Ok(()),
            Some(setting) => Err(Breach::SettingDeposes {
                count,
                millis,
                setting,
            }),
            None if cx.excuse_if(elections.last_slow >= Some(*first), Skip::SlowElections) => {
                Ok(())
            }
            None => Err(Breach::ElectionStorm { count, millis }),
        }
    }
}
