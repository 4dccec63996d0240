//! Counts the elections of a run, and measures for how long its quorum cannot commit a write.

use determinism::Time;
use invariants::inspection::{Elections, Fact, Inspection};
use node::NodeView;
use raft::Role;
use records::NodeId;
use scenario::action::{Action, ClientAction};
use world::DiskState;

use super::impairment::Impairment;
use super::liveness::ZERO_CHECKPOINT_PRECONDITIONS;
use super::measurements::{Mark, Measurements};
use super::{Run, fetch_hold_ms};

/// With links and syncs up to these times, `writable` changes only together with the journal.
const LONGEST_LAN_LINK: Time = Time::from_millis(10);
const LONGEST_LAN_SYNC: Time = Time::from_millis(25);
/// What a fetch can take beyond the time for which the leader holds it.
const FETCH_MARGIN_MS: i32 = 50;
const SHORTEST_USUAL_ELECTION_MS: i32 = 50;

impl Run {
    /// Saves the time that measuring outages takes. The condition `outage` is then unknown.
    pub fn ignore_outages(&mut self) {
        self.availability.ignores_outages = true;
    }

    /// The elections and the outages so far.
    pub fn measurements(&self) -> Measurements {
        let availability = &self.availability;
        let open = availability.open_outage(Time::ZERO, self.now());
        Measurements {
            won_elections: availability.leaderships.len() as u64,
            undecided_elections: availability.undecided.len() as u64,
            unwritable: availability.measured.unwritable + open,
            longest_outage: availability.measured.longest_outage.max(open),
            ..availability.measured.clone()
        }
    }

    pub(super) fn mark_availability(&mut self) {
        self.availability.mark = Mark {
            at: self.now(),
            elections: self.availability.election_count(),
            longest_outage: Time::ZERO,
        };
    }

    pub(super) fn elections_since_mark(&self) -> i64 {
        let count = self.availability.election_count();
        count.saturating_sub(self.availability.mark.elections) as i64
    }

    /// `None` until the quorum is writable for the first time.
    pub(super) fn longest_outage_since_mark(&self) -> Option<Time> {
        let (availability, mark) = (&self.availability, self.availability.mark);
        let open = availability.open_outage(mark.at, self.now());
        let has_been_writable = availability.measured.first_writable.is_some();
        has_been_writable.then_some(mark.longest_outage.max(open))
    }

    pub(super) fn time_since_election(&self) -> Time {
        self.now().since(self.availability.elected_at)
    }

    /// Call it after each event.
    #[inline]
    pub(super) fn track_availability(&mut self) {
        let length = self.observer.journal().len();
        if std::mem::replace(&mut self.availability.journal_length, length) != length {
            self.track_elections();
        } else if !self.availability.needs_every_event {
            return;
        }
        self.track_outage();
    }

    pub(super) fn track_action(&mut self, action: &Action) {
        use ClientAction::{AddVoter, AddVoterWithDirectory, InjectException, RemoveVoter};
        // Other requests give no reason for an election, and a stream of them must not hide a storm.
        if let Action::Client(request) = action
            && !matches!(
                request,
                AddVoter(_) | AddVoterWithDirectory { .. } | RemoveVoter { .. } | InjectException
            )
        {
            return;
        }
        self.track_operation();
    }

    pub(super) fn track_operation(&mut self) {
        self.availability.undisturbed.clear();
        self.track_elections();
        self.track_outage();
    }

    fn track_outage(&mut self) {
        if !self.availability.ignores_outages {
            let is_writable = self.is_writable_now();
            self.availability
                .set_writable(is_writable, self.world.now());
            self.availability.needs_every_event = !is_writable || self.is_disturbed();
        }
    }

    fn track_elections(&mut self) {
        let (availability, mut winner, mut candidate) = (&mut self.availability, None, None);
        for machine in self.world.machines() {
            let Some(node) = machine.process() else {
                continue;
            };
            let (epoch, leaderships) = (node.epoch(), &mut availability.leaderships);
            match node.role() {
                Role::Candidate if !leaderships.iter().rev().any(|(led, ..)| *led == epoch) => {
                    candidate =
                        candidate.or(availability.undecided.insert(epoch).then(|| node.id()));
                }
                Role::Leader if leaderships.insert((epoch, node.id(), machine.starts())) => {
                    availability.undecided.remove(&epoch);
                    winner = Some(node.id());
                }
                _ => {}
            }
        }
        if let Some(winner) = winner {
            self.availability.elected_at = self.world.now();
            let setting = self.deposing_setting();
            self.on_election(winner, setting.as_deref());
        } else if let Some(candidate) = candidate
            && let Some(setting) = self.short_election_timeout()
            // The previous election has had no winner.
            && self.availability.undecided.len() > 1
        {
            self.on_election(candidate, Some(&setting));
        }
    }

    /// Describes an election timeout that can expire before the votes arrive, if all controllers run and have such a one. With a usual
    /// timeout, elections without a winner are no storm: 3.9 can split several votes in a row.
    fn short_election_timeout(&self) -> Option<String> {
        let timeouts = self.controller_machines().map(|machine| {
            let node = self.started_process(machine)?;
            Some(node.config().server().quorum.election_timeout_ms)
        });
        let longest = timeouts.collect::<Option<Vec<_>>>()?.into_iter().max()?;
        (longest < SHORTEST_USUAL_ELECTION_MS).then(|| {
            format!("controller.quorum.election.timeout.ms is at most {longest}, and expires before the votes arrive")
        })
    }

    fn on_election(&mut self, node: NodeId, setting: Option<&str>) {
        let (now, impairment) = (self.world.now(), self.impairment_of_quorum());
        let has_fault = impairment == Impairment::Fault;
        let mishaps = self
            .machines()
            .map(|machine| machine.disk().errors() + u64::from(machine.process().is_none()));
        let mishaps = mishaps.sum();
        let availability = &mut self.availability;
        if std::mem::replace(&mut availability.mishaps, mishaps) != mishaps || has_fault {
            availability.undisturbed.clear();
        }
        availability.undisturbed.extend((!has_fault).then_some(now));
        if impairment == Impairment::Slow {
            availability.last_slow = Some(now);
        }
        if self.spec.is_strict {
            // Such a leader gets no valid fetch, and resigns.
            if self.offers_zero_checkpoint() {
                for precondition in ZERO_CHECKPOINT_PRECONDITIONS {
                    self.observer.record_precondition(now, precondition);
                }
            }
            let elections = Elections {
                undisturbed: &self.availability.undisturbed,
                last_slow: self.availability.last_slow,
                setting,
            };
            self.observer
                .inspect(now, node, &Inspection::Fact(Fact::Elected(elections)));
        }
    }

    /// Whether anything is in force that can make `writable` change without an entry in the journal.
    fn is_disturbed(&self) -> bool {
        let mut disks = self.machines().map(|machine| machine.disk().disk_state());
        let (link, sync) = (
            self.world.environment().link().1,
            self.world.environment().sync().1,
        );
        !self.world.network().is_healthy()
            || !self.spec.zones.is_empty()
            || link > LONGEST_LAN_LINK
            || sync > LONGEST_LAN_SYNC
            || disks.any(|state| state != DiskState::Healthy)
            || self.impairment_of_quorum() != Impairment::None
    }

    /// Describes a timeout of a voter that expires while an idle leader holds its fetch, or an address of a voter that leads nowhere.
    fn deposing_setting(&self) -> Option<String> {
        let leader = self.leading_process()?;
        let describe = |node: NodeView<'_>| {
            let (quorum, hold_ms) = (&node.config().server().quorum, fetch_hold_ms(node, leader));
            let timeouts = [
                ("fetch", quorum.fetch_timeout_ms),
                ("request", quorum.request_timeout_ms),
            ];
            let (name, millis) = timeouts
                .into_iter()
                .find(|(_, millis)| *millis < hold_ms + FETCH_MARGIN_MS)?;
            let id = node.id();
            Some(format!(
                "controller.quorum.{name}.timeout.ms is {millis} on node {id}, but must be well above the {hold_ms} ms for which an idle leader holds a fetch"
            ))
        };
        let mut voters = self
            .processes()
            .filter(|node| leader.voters().voter(node.id()).is_some());
        let unreachable = |node: NodeView<'_>| {
            let (id, voter) = (node.id(), leader.voters().voter(node.id())?);
            let (_, address) = voter.listeners.iter().next()?;
            let is_wrong = self.world.node_at_address(address, Some(id)) != Some(id);
            is_wrong.then(|| format!("the voter set has the address {address} for node {id}, which does not listen there"))
        };
        voters.find_map(|node| describe(node).or_else(|| unreachable(node)))
    }
}
