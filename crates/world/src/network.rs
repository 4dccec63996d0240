use std::collections::{BTreeMap, BTreeSet};

use determinism::{Rng, Time};
use protocol::delivery::MessageFault;
use records::NodeId;

use crate::environment::TimeRange;
use crate::{Direction, MessageRule};

/// The longest time that a delayed message holds up later ones: Kafka's default request timeout, after which the sender reconnects.
const MAX_BLOCKING_TIME: Time = Time::from_secs(2);

/// Whether a link transports messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LinkState {
    /// Messages arrive after a delay.
    #[default]
    Open,
    /// Messages are lost without an error. The environment decides whether they are sent again.
    Cut,
}

/// Counters that do not affect the run. They are hidden from `Debug`, and therefore from state fingerprints.
#[derive(Clone, Default)]
struct Statistics<T>(T);

impl<T> std::fmt::Debug for Statistics<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("..")
    }
}

/// The message counters of one direction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Traffic {
    pub passed: u64,
    /// Messages dropped because the link was cut.
    pub cut: u64,
    /// Messages that packet loss has hit, or could have hit.
    pub at_risk: u64,
    /// Requests whose receiver was resolved through a DNS override.
    pub misdirected: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Link {
    delay: Time,
    /// The time between the zones of the two ends, which is no fault.
    latency: Time,
    /// The share of the packets that are lost, in parts per million.
    loss: u32,
    state: LinkState,
    /// The last message's arrival time, at most `MAX_BLOCKING_TIME` after it was sent. Later messages arrive after it, to preserve order.
    last_arrival: Time,
    /// `None` if the bandwidth is unlimited.
    bytes_per_second: Option<u64>,
    /// The link is busy with earlier messages until this time.
    busy_until: Time,
    traffic: Statistics<Traffic>,
}

impl Link {
    fn is_impaired(&self, default_delay: Time) -> bool {
        self.state == LinkState::Cut
            || self.bytes_per_second.is_some()
            || self.loss > 0
            || self.delay != default_delay
    }

    /// Queues a message of `size` bytes behind earlier ones, and returns the time at which its last byte is sent.
    fn transmit(&mut self, now: Time, size: u64) -> Time {
        let Some(rate) = self.bytes_per_second else {
            return now;
        };
        let micros = size.saturating_mul(1_000_000) / rate.max(1);
        self.busy_until = self.busy_until.max(now) + Time::from_micros(micros);
        self.busy_until
    }
}

/// The result of sending a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SendOutcome {
    /// The message arrives at this time.
    Arrives(Time),
    Lost,
    /// The connection breaks, but a request is still delivered at this time, unless that is [`Time::MAX`].
    Stranded(Time),
}

/// The network: the delay and the state of every link in each direction.
#[derive(Clone, Debug)]
pub struct Network {
    default_delay: Time,
    /// The RNG for the environment's link times, and by how much they can exceed the delay of a link.
    spread: Option<(Rng, Time)>,
    links: BTreeMap<Direction, Link>,
    /// The active rules, each with its index in `has_applied`.
    rules: Vec<(MessageRule, Statistics<usize>)>,
    /// For each rule that was ever added: whether the rule has dropped or delayed a message.
    has_applied: Statistics<Vec<bool>>,
    /// The RNG for jitter, and the maximum jitter.
    jitter: Option<(Rng, Time)>,
    /// It decides which packets are lost; `None` until a link loses some.
    loss_rng: Option<Rng>,
    dns_overrides: BTreeMap<Direction, DnsResult>,
    lost_kinds: BTreeSet<&'static str>,
}

/// The result of resolving the host name of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DnsResult {
    /// The name does not resolve to a listening address, so no connection is possible.
    Nothing,
    /// The name resolves to this machine.
    Machine(NodeId),
}

impl Network {
    /// A network with open links and the same delay for all of them.
    pub fn new(default_delay: Time) -> Self {
        Network {
            default_delay,
            spread: None,
            links: BTreeMap::new(),
            rules: Vec::new(),
            has_applied: Statistics::default(),
            jitter: None,
            loss_rng: None,
            dns_overrides: BTreeMap::new(),
            lost_kinds: BTreeSet::new(),
        }
    }

    /// Adds a random delay of at most `max_jitter` to every message from now on.
    pub fn set_jitter(&mut self, rng: Rng, max_jitter: Time) {
        self.jitter = Some((rng, max_jitter));
    }

    /// Sets the times of all links. An added delay stays.
    pub(crate) fn set_link_times(&mut self, times: TimeRange, rng: Rng) {
        for link in self.links.values_mut() {
            link.delay = (link.delay + times.min).since(self.default_delay);
        }
        self.default_delay = times.min;
        self.spread = (times.spread > Time::ZERO).then_some((rng, times.spread));
    }

    /// The longest time of a message in this direction, without jitter.
    fn longest_delay(&self, direction: Direction) -> Time {
        self.shortest_delay(direction) + self.spread.as_ref().map_or(Time::ZERO, |(_, max)| *max)
    }

    /// The shortest time of a message in this direction.
    pub fn shortest_delay(&self, direction: Direction) -> Time {
        let link = self.links.get(&direction);
        link.map_or(self.default_delay, |link| link.delay + link.latency)
    }

    /// The mean time there and back, as TCP estimates it.
    pub(crate) fn round_trip(&self, direction: Direction) -> Time {
        self.shortest_delay(direction) + self.longest_delay(direction.reversed())
    }

    /// Sets the time that this direction takes beyond that of all links. [`Self::repair`] keeps it.
    pub fn set_latency(&mut self, direction: Direction, latency: Time) {
        self.link(direction).latency = latency;
    }

    /// Lets a direction lose this many of a million packets. The first call's `rng` decides which.
    pub fn set_loss(&mut self, direction: Direction, parts_per_million: u32, rng: &Rng) {
        self.loss_rng.get_or_insert_with(|| rng.clone());
        self.link(direction).loss = parts_per_million;
    }

    /// How many of a million packets a direction loses.
    pub fn loss(&self, direction: Direction) -> u32 {
        self.links.get(&direction).map_or(0, |link| link.loss)
    }

    /// Draws whether one of this many packets is lost.
    pub(crate) fn loses_one_of(&mut self, direction: Direction, packets: u32) -> bool {
        let Some(rng) = &mut self.loss_rng else {
            return false;
        };
        let link = self.links.get_mut(&direction).filter(|link| link.loss > 0);
        link.is_some_and(|link| {
            link.traffic.0.at_risk += 1;
            (0..packets).any(|_| rng.below(1_000_000) < link.loss.into())
        })
    }

    /// Counts an attempt that gets no further than its sender. If it has the `kinds` of a message, it is among those that a rule lets
    /// pass first, as on a cut link without TCP. So a position in the trace selects the same message in a rule.
    pub(crate) fn count_silent_attempt(
        &mut self,
        direction: Direction,
        kinds: Option<(&'static str, Option<&'static str>)>,
    ) {
        let is_cut = self.state(direction) == LinkState::Cut;
        self.link(direction).traffic.0.cut += u64::from(is_cut);
        let Some((kind, subkind)) = kinds else { return };
        let kinds = [kind, subkind.unwrap_or(kind)];
        for (rule, _) in self.rules.iter_mut().filter(|(rule, _)| rule.after > 0) {
            rule.count_message(direction, &kinds);
        }
        if is_cut {
            self.lost_kinds.extend(kinds);
        }
    }

    /// The shortest delay of all links without their own delay.
    pub fn default_delay(&self) -> Time {
        self.default_delay
    }

    fn link(&mut self, direction: Direction) -> &mut Link {
        let delay = self.default_delay;
        self.links.entry(direction).or_insert_with(|| Link {
            delay,
            ..Link::default()
        })
    }

    /// Opens or cuts one direction of a link.
    pub fn set_state(&mut self, direction: Direction, state: LinkState) {
        self.link(direction).state = state;
    }

    /// The state of one direction of a link.
    pub fn state(&self, direction: Direction) -> LinkState {
        self.links
            .get(&direction)
            .map_or(LinkState::Open, |link| link.state)
    }

    /// Opens all links, resets their delays and bandwidth limits, and removes all message rules and DNS overrides.
    pub fn heal(&mut self) {
        let directions: Vec<Direction> = self.links.keys().copied().collect();
        for direction in directions {
            self.repair(direction);
        }
        self.rules.clear();
        self.dns_overrides.clear();
    }

    /// Overrides how `direction.from` resolves the host name of `direction.to`. `None` removes the override.
    pub fn override_dns(&mut self, direction: Direction, result: Option<DnsResult>) {
        match result {
            Some(result) => self.dns_overrides.insert(direction, result),
            None => self.dns_overrides.remove(&direction),
        };
    }

    /// The links whose host name resolves to another machine.
    pub fn misresolved(&self) -> Vec<Direction> {
        let wrong = self
            .dns_overrides
            .iter()
            .filter(|(_, result)| matches!(result, DnsResult::Machine(_)));
        wrong.map(|(direction, _)| *direction).collect()
    }

    /// The result when `direction.from` looks up the host name of `direction.to`.
    pub fn dns_result(&self, direction: Direction) -> DnsResult {
        let overridden = self.dns_overrides.get(&direction).copied();
        overridden.unwrap_or(DnsResult::Machine(direction.to))
    }

    /// Opens one direction of a link, and resets its delay, its packet loss and its bandwidth limit.
    pub fn repair(&mut self, direction: Direction) {
        let delay = self.default_delay;
        let link = self.link(direction);
        link.state = LinkState::Open;
        (link.delay, link.loss) = (delay, 0);
        // Kafka closes a connection after a request timeout, so its queued messages do not delay new ones.
        if link.bytes_per_second.take().is_some() {
            link.busy_until = Time::ZERO;
            link.last_arrival = Time::ZERO;
        }
    }

    /// Sets how many bytes one direction of a link transports in a second.
    pub fn set_bandwidth(&mut self, direction: Direction, bytes_per_second: u64) {
        self.link(direction).bytes_per_second = Some(bytes_per_second);
    }

    /// Whether the direction has a bandwidth limit.
    pub fn is_limited(&self, direction: Direction) -> bool {
        self.bandwidth(direction).is_some()
    }

    /// The bytes per second of a direction, if it is limited.
    pub fn bandwidth(&self, direction: Direction) -> Option<u64> {
        self.links.get(&direction)?.bytes_per_second
    }

    /// Sets the delay of one direction.
    pub fn set_delay(&mut self, direction: Direction, delay: Time) {
        self.link(direction).delay = delay;
    }

    /// Adds a rule for losing or delaying messages.
    pub fn add_rule(&mut self, rule: MessageRule) {
        self.rules
            .push((rule, Statistics(self.has_applied.0.len())));
        self.has_applied.0.push(false);
    }

    /// Removes the rules with these positions in [`Self::rules_used`].
    pub fn remove_rules(&mut self, positions: std::ops::Range<usize>) {
        self.rules
            .retain(|(_, index)| !positions.contains(&index.0));
    }

    /// For each rule in the order of [`Self::add_rule`]: whether it has dropped or delayed a message.
    pub fn rules_used(&self) -> &[bool] {
        &self.has_applied.0
    }

    /// The counters of one direction.
    pub fn traffic(&self, direction: Direction) -> Traffic {
        self.links
            .get(&direction)
            .map_or_else(Traffic::default, |link| link.traffic.0)
    }

    /// Whether [`Self::repair`] would change this direction.
    pub fn is_impaired(&self, direction: Direction) -> bool {
        (self.links.get(&direction)).is_some_and(|link| link.is_impaired(self.default_delay))
    }

    /// Whether this direction is open, and has no limit on its bandwidth. It can still be slow, or lose packets.
    pub fn is_open(&self, direction: Direction) -> bool {
        let link = self.links.get(&direction);
        link.is_none_or(|link| link.state != LinkState::Cut && link.bytes_per_second.is_none())
    }

    /// The share of the packets that this direction loses, in parts per million.
    pub fn loss_of(&self, direction: Direction) -> u32 {
        self.links.get(&direction).map_or(0, |link| link.loss)
    }

    /// Whether a message rule or a DNS override is in force. The state of a link does not show them.
    pub fn has_message_fault(&self) -> bool {
        !(self.rules.is_empty() && self.dns_overrides.is_empty())
    }

    /// Whether [`Self::heal`] would change nothing.
    pub fn is_healthy(&self) -> bool {
        !self.has_message_fault()
            && !(self.links.values()).any(|link| link.is_impaired(self.default_delay))
    }

    /// Resolves the receiver's host name, and counts the request as misdirected if a DNS override applies.
    pub(crate) fn look_up(&mut self, direction: Direction) -> DnsResult {
        if self.dns_overrides.contains_key(&direction) {
            self.link(direction).traffic.0.misdirected += 1;
        }
        self.dns_result(direction)
    }

    fn draw_jitter(&mut self) -> Time {
        (self.jitter.iter_mut().chain(&mut self.spread)).fold(Time::ZERO, |sum, (rng, max)| {
            sum + Time::from_micros(rng.below(max.as_micros().saturating_add(1)))
        })
    }

    /// Sends a small packet to which no rule applies, and returns when it arrives.
    pub(crate) fn send_packet(&mut self, now: Time, direction: Direction) -> Time {
        let (jitter, link) = (self.draw_jitter(), self.link(direction));
        link.traffic.0.passed += 1;
        now + link.delay + link.latency + jitter
    }

    /// Sends a message of `size` bytes, and returns whether and when it arrives. `kinds` lists the names by which rules match it.
    ///
    /// The message is one packet, and does not overtake earlier ones.
    pub fn send(
        &mut self,
        now: Time,
        direction: Direction,
        kinds: &[&'static str],
        size: u64,
    ) -> SendOutcome {
        let outcome = self.send_unordered(now, direction, kinds, size);
        let SendOutcome::Arrives(arrival) = outcome else {
            return outcome;
        };
        if self.loses_one_of(direction, 1) {
            return SendOutcome::Lost;
        }
        let link = self.link(direction);
        let arrival = arrival.max(link.last_arrival + Time::from_micros(1));
        link.last_arrival = arrival.min(now + MAX_BLOCKING_TIME);
        SendOutcome::Arrives(arrival)
    }

    /// Like [`Self::send`], for a socket, which takes care of the order and of packet loss.
    pub(crate) fn send_unordered(
        &mut self,
        now: Time,
        direction: Direction,
        kinds: &[&'static str],
        size: u64,
    ) -> SendOutcome {
        let jitter = self.draw_jitter();
        // Every rule counts every matching message, even if another rule drops the message.
        let (mut dropped, mut extra_delay, mut delay_after_disconnect) = (false, Time::ZERO, None);
        for (rule, index) in &mut self.rules {
            if rule.count_message(direction, kinds) {
                self.has_applied.0[index.0] = true;
                match rule.fate {
                    MessageFault::Dropped => dropped = true,
                    MessageFault::Delayed(delay) => extra_delay += delay,
                    MessageFault::Stranded(delay) => delay_after_disconnect = Some(delay),
                }
            }
        }
        self.rules.retain(|(rule, _)| rule.count > 0);
        let is_cut = self.state(direction) == LinkState::Cut;
        if is_cut {
            self.link(direction).traffic.0.cut += 1;
        }
        if dropped || is_cut {
            self.lost_kinds.extend(kinds);
            return SendOutcome::Lost;
        }
        let link = self.link(direction);
        link.traffic.0.passed += 1;
        if let Some(delay) = delay_after_disconnect {
            return SendOutcome::Stranded(now + link.delay + link.latency + delay);
        }
        SendOutcome::Arrives(
            link.transmit(now, size) + link.delay + link.latency + jitter + extra_delay,
        )
    }

    /// Predicts a message's latency, excluding jitter, without sending it; `None` if it would be lost or its connection would break.
    pub(crate) fn latency(
        &self,
        now: Time,
        direction: Direction,
        kinds: &[&str],
        size: u64,
    ) -> Option<Time> {
        let link = self.links.get(&direction).cloned();
        let send_time = link.map_or(now, |mut link| link.transmit(now, size));
        Some(send_time.since(now) + self.delay_under_rules(direction, kinds, 1)?)
    }

    /// The lasting delay of these kinds of messages; `None` if all of them are lost. Faults that end by themselves do not count.
    pub(crate) fn lasting_delay(&self, direction: Direction, kinds: &[&str]) -> Option<Time> {
        self.delay_under_rules(direction, kinds, u64::MAX)
    }

    /// The longest delay under the rules that apply to at least the next `count` messages; `None` if these are lost.
    fn delay_under_rules(&self, direction: Direction, kinds: &[&str], count: u64) -> Option<Time> {
        let mut delay = self.longest_delay(direction);
        let rules = self.rules.iter().map(|(rule, _)| rule);
        let lasting = rules.filter(|rule| rule.after == 0 && rule.count >= count);
        for rule in lasting.filter(|rule| rule.matches(direction, kinds)) {
            match rule.fate {
                MessageFault::Delayed(extra) => delay += extra,
                MessageFault::Dropped | MessageFault::Stranded(_) => return None,
            }
        }
        (self.state(direction) == LinkState::Open).then_some(delay)
    }

    /// The kinds of messages, such as `fetch-request`, of which at least one was lost.
    pub fn lost_kinds(&self) -> &BTreeSet<&'static str> {
        &self.lost_kinds
    }

    /// The delay of messages in this direction.
    pub fn delay(&self, direction: Direction) -> Time {
        self.links
            .get(&direction)
            .map_or(self.default_delay, |link| link.delay)
    }
}

#[cfg(test)]
mod tests;
