//! Hashes the simulation state. The structs are destructured exhaustively, so a new field does not compile until it is listed here.

use determinism::Fingerprint;

use crate::{Machine, World};

impl World {
    /// Hashes all state that affects later events. Worlds with equal fingerprints behave identically from now on.
    pub fn fingerprint(&self, hasher: &mut Fingerprint) {
        let World {
            now,
            machines,
            by_id,
            environment,
            sync_rng,
            tcp_rng,
            wake_up_seed,
            network,
            scheduler,
            alarms,
            messages,
            retransmissions,
            in_flight,
            clients,
            lost_requests,
            root_rng,
            administrator,
            wire,
            wire_faults,
            may_reject,
            components,
            // History, and scratch state that each event resets.
            event_count: _,
            messages_sent: _,
            digest: _,
            trace: _,
            controller_traffic: _,
            touched_machine: _,
            touched_thread: _,
            disk_latency: _,
        } = self;
        hasher.add(&(
            now,
            by_id,
            network,
            scheduler,
            alarms,
            messages,
            in_flight,
            lost_requests,
        ));
        hasher.add(&(
            root_rng,
            administrator,
            wire,
            wire_faults,
            may_reject,
            components,
        ));
        hasher.add(&(environment, sync_rng, wake_up_seed));
        if environment.has_tcp {
            hasher.add(&(tcp_rng, clients, retransmissions));
        }
        for machine in &machines.0 {
            machine.fingerprint(hasher);
            hasher.add_hash(&(environment.has_tcp && machine.disk.has_lost_power()));
        }
    }
}

impl Machine {
    fn fingerprint(&self, hasher: &mut Fingerprint) {
        let Machine {
            id,
            config,
            rules,
            disk,
            process,
            halt_reason,
            stopped_threads,
            pause_generation,
            starts,
            resumed_as_leader,
            started_with_unsynced_log,
            buffered_messages,
            wall_clock,
            unskewed_start_ms,
            clock_behind_until,
            busy_until,
            resumed_at,
            fetches,
            held_messages,
            busy_loop,
            threads_paused_until,
            listens_at,
            power_losses,
            former_host,
            // Derived from the configuration, or already hashed as part of `process`.
            reparsed_config: _,
            partition_dir: _,
            startup_settings: _,
            // For an exited process, only the exit reason matters.
            refusal: _,
            exited_process: _,
            // Used only in diagnostics.
            epoch_responses: _,
            thread_events: _,
            voter_update_epoch: _,
            sent_requests: _,
            last_error: _,
            has_undone_syncs: _,
            reported_kraft_version: _,
        } = self;
        disk.fingerprint(hasher);
        hasher.add(&(
            id,
            config,
            rules,
            process,
            self.exit_reason(),
            halt_reason,
            stopped_threads,
            pause_generation,
            starts,
            former_host,
        ));
        hasher.add(&(
            resumed_as_leader,
            started_with_unsynced_log,
            buffered_messages,
            wall_clock,
            unskewed_start_ms,
            clock_behind_until,
            busy_until,
            resumed_at,
            fetches,
        ));
        hasher.add(&(
            held_messages,
            busy_loop,
            threads_paused_until,
            listens_at,
            power_losses,
        ));
    }
}
