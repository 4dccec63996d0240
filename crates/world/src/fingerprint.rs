//! Hashes the simulation state. The structs are destructured exhaustively, so a new field does not compile until it is listed here.

use determinism::Fingerprint;

use crate::{Machine, World};

impl World {
    /// Adds all state that affects later events. Worlds with equal fingerprints behave identically from now on.
    pub fn fingerprint(&self, into: &mut Fingerprint) {
        let World {
            now,
            machines,
            by_id,
            network,
            scheduler,
            alarms,
            messages,
            in_flight,
            clients,
            root_rng,
            administrator,
            wire,
            wire_faults,
            may_reject,
            parts,
            // History, and scratch state that each event resets.
            event_count: _,
            sent: _,
            digest: _,
            trace: _,
            touched: _,
            touched_thread: _,
            lag: _,
        } = self;
        into.add(&(
            now, by_id, network, scheduler, alarms, messages, in_flight, clients,
        ));
        into.add(&(
            root_rng,
            administrator,
            wire,
            wire_faults,
            may_reject,
            parts,
        ));
        for machine in machines {
            machine.fingerprint(into);
        }
    }
}

impl Machine {
    fn fingerprint(&self, into: &mut Fingerprint) {
        let Machine {
            id,
            config,
            rules,
            disk,
            process,
            halting,
            stopped_threads,
            pause_generation,
            starts,
            started_unsynced,
            lost_unsynced_log,
            buffered_messages,
            wall_clock,
            correct_start_ms,
            clock_behind_until,
            busy_until,
            resumed_at,
            fetches,
            // Derived from the configuration, or held by the process too.
            reparsed_config: _,
            partition_dir: _,
            started: _,
            // For an exited process, only the exit reason matters.
            refusal: _,
            exited_process: _,
            // Used only in diagnostics.
            epoch_responses: _,
        } = self;
        disk.fingerprint(into);
        into.add(&(
            id,
            config,
            rules,
            process,
            self.exit_reason(),
            halting,
            stopped_threads,
            pause_generation,
            starts,
        ));
        into.add(&(
            started_unsynced,
            lost_unsynced_log,
            buffered_messages,
            wall_clock,
            correct_start_ms,
            clock_behind_until,
            busy_until,
            resumed_at,
            fetches,
        ));
    }
}
