//! Evaluates scenario conditions. A condition is a conjunction of facts, which are predicates on the cluster's state.

mod brokers;
mod caught_up;
mod entities;
mod logs;
mod metadata;
mod quorum;
mod stable;
mod truth;
mod writable;

use itertools::Itertools as _;
use node::{NodeView, RegistrationState};
use records::NodeId;
use scenario::action::{NodeSelector, Nodes};
use scenario::condition::{Clause, Condition, Count, Fact, Polarity, Quantifier};
use scenario::{Spanned, quantifier};
use world::Machine;

pub use self::stable::fetch_hold_ms;
pub use self::truth::Truth;
use self::truth::{IS_DOWN, NO_SUCH_NODE, NONE_RUNNING};
use super::Run;
use super::select::{is_active, is_leading};

const NO_LEADER: &str = "there is no leader";

/// The facts of a condition, without their negations and quantifiers.
pub(crate) fn facts_of(condition: &Condition) -> impl Iterator<Item = &Fact> {
    let clauses = condition.clauses.iter();
    clauses.map(|clause| clause.fact.unquantified())
}

/// Like [`facts_of`], but only those that are not negated.
pub(crate) fn positive_facts(condition: &Condition) -> impl Iterator<Item = &Fact> {
    let clauses = condition.clauses.iter();
    clauses
        .filter(|clause| clause.polarity == Polarity::Positive)
        .map(|clause| clause.fact.unquantified())
}

/// A description of the actual state. By default it is not wanted, which avoids formatting text after every event.
#[derive(Default)]
struct Reason {
    is_wanted: bool,
    text: String,
    /// The node that the text is about.
    subject: Option<NodeId>,
}

impl Reason {
    fn describe(&mut self, describe: impl FnOnce() -> String) {
        if self.is_wanted {
            self.text = describe();
            self.subject = None;
        }
    }

    fn set(&mut self, text: &str) {
        self.describe(|| text.to_owned());
    }

    fn prefix_node(&mut self, id: NodeId) {
        if self.is_wanted {
            self.text = format!("node {id}: {}", self.text);
            self.subject = Some(id);
        }
    }
}

impl Run {
    /// Whether a condition is true now.
    pub fn holds(&self, condition: &Condition) -> bool {
        let mut clauses = condition.clauses.iter();
        clauses.all(|clause| self.evaluate_clause(clause, &mut Reason::default()) == Truth::True)
    }

    /// Evaluates a condition in three-valued logic: negating an unknown value gives unknown, and any false clause makes the result false.
    pub fn evaluate(&self, condition: &Condition) -> Truth {
        self.evaluate_with(condition, &mut Reason::default())
    }

    /// Describes the actual state for the first clause that is not true, or else for the last clause.
    pub fn explain(&self, condition: &Condition) -> String {
        self.reason_for(condition).text
    }

    /// The node that [`Self::explain`] names as the reason why a condition does not hold.
    pub(super) fn subject_of(&self, condition: &Condition) -> Option<NodeId> {
        self.reason_for(condition).subject
    }

    fn reason_for(&self, condition: &Condition) -> Reason {
        let mut reason = Reason {
            is_wanted: true,
            ..Reason::default()
        };
        self.evaluate_with(condition, &mut reason);
        reason
    }

    fn evaluate_with(&self, condition: &Condition, reason: &mut Reason) -> Truth {
        let check = |clause, reason: &mut Reason| self.evaluate_clause(clause, reason);
        all(&condition.clauses, reason, check)
    }

    fn evaluate_clause(&self, clause: &Clause, reason: &mut Reason) -> Truth {
        match clause.polarity {
            Polarity::Positive => self.evaluate_fact(&clause.fact, reason),
            Polarity::Negative => !self.evaluate_fact(&clause.fact, reason),
        }
    }

    fn evaluate_fact(&self, fact: &Fact, reason: &mut Reason) -> Truth {
        match fact {
            Fact::Active(node) => self.check_role(node.as_ref(), is_active, "active", reason),
            Fact::Claimed(node) => self.check_role(node.as_ref(), is_claiming, "claiming", reason),
            Fact::Leader(node) => self.check_role(node.as_ref(), is_leading, "leading", reason),
            Fact::Quantified(Quantifier::Any, fact) => self.evaluate_on_any_node(fact, reason),
            Fact::Quantified(_, fact) => self.evaluate_fact(fact, reason),
            Fact::Stable => self.is_stable(reason).into(),
            Fact::Writable => self.is_writable(reason).into(),
            Fact::LeaderUnchanged => self.is_leader_unchanged(reason),
            Fact::Exists(entity, on) => self.check_entity_exists(entity, on, reason),
            Fact::InIsr(nodes) => self.check_each(nodes, reason, Self::is_unfenced_and_in_isr),
            Fact::Leads(node, epoch) => (self.fixed_node(node))
                .map_or(NO_SUCH_NODE, |id| self.leads(id, *epoch, reason).into()),
            Fact::Ready => self.is_ready(reason).into(),
            Fact::MovedOn(nodes, offset) => self.has_advanced(nodes, *offset, reason),
            Fact::CaughtUp(nodes) => self.check_each(nodes, reason, Self::is_caught_up),
            Fact::Converged => self.is_converged(reason).into(),
            Fact::Quiescent => self.is_quiescent(reason).into(),
            Fact::Voter(id) => self.is_voter(id.value, reason),
            Fact::VoterAt(node, port) => (self.fixed_node(node))
                .map_or(NO_SUCH_NODE, |id| self.is_voter_at(id, *port, reason)),
            Fact::NonVoter(id) => !self.is_voter(id.value, reason),
            Fact::Voters(role) => self.check_voters(role, |is_voter| is_voter, reason),
            Fact::NonVoters(role) => self.check_voters(role, |is_voter| !is_voter, reason),
            Fact::Running(nodes) => self.check_each(nodes, reason, |_, machine, reason| {
                is_running(machine, reason)
            }),
            Fact::Down(nodes) => self.check_each(nodes, reason, |_, machine, reason| {
                reason.set("it is running");
                machine.down_reason().is_some()
            }),
            Fact::Exited(nodes, text) => self.check_each(nodes, reason, |_, machine, reason| {
                has_exited(machine, text.as_deref(), reason)
            }),
            Fact::Registered(nodes) => self.check_each(nodes, reason, check_registered),
            Fact::Unfenced(nodes) => self.check_each(nodes, reason, Self::is_unfenced),
            Fact::Fenced(nodes) => self.check_each(nodes, reason, Self::is_fenced),
            Fact::Partitions(state, count) => self.check_partition_count(*state, *count, reason),
            Fact::RequestsCompleted => self.all_requests_completed(reason).into(),
            Fact::Epoch(count) => self.check_epoch(*count, reason),
            Fact::Elections(count) => {
                check_count("elections", *count, Ok(self.elections_since_mark()), reason)
            }
            Fact::Outage(bound) => self.check_outage(*bound, reason),
            Fact::LogEnd(count, on) => self.has_log_end(*count, on, reason),
            Fact::Committed(count, on) => self.check_high_watermark(*count, on, reason),
            Fact::MetadataVersion(version, on) => {
                self.check_metadata_version(version.as_deref(), on, reason)
            }
            Fact::Feature(name, level, on) => self.check_feature_level(name, *level, on, reason),
            Fact::Source(source, on) => self.check_bootstrap_source(*source, on, reason),
            Fact::BootstrapRecords(count, on) => self.check_bootstrap_records(*count, on, reason),
            Fact::Records(name, count, on) => self.check_record_count(name, *count, on, reason),
            Fact::Response(code) => self.check_response_code(code, reason),
            Fact::OpenTransaction(on) => self.is_in_transaction(on, reason),
            Fact::FetchedSnapshot(nodes) => self.check_fetched_snapshot(nodes.as_ref(), reason),
            Fact::File(file) => self.has_file(file, reason),
            Fact::SameLog(nodes) => {
                let content = |machine: &Machine| Some(self.observer.log_content(machine));
                let detail = |_: &Machine, _: &Machine| Some("`diff` shows where".to_owned());
                self.all_equal(nodes, "log", reason, content, detail)
            }
            Fact::SameImage(nodes) => {
                let hash = |machine: &Machine| Some(machine.process()?.image().hash());
                self.all_equal(nodes, "image", reason, hash, Self::image_difference)
            }
        }
    }

    fn evaluate_on_any_node(&self, fact: &Fact, reason: &mut Reason) -> Truth {
        let Some(nodes) = quantifier::nodes_of(fact) else {
            return self.evaluate_fact(fact, reason);
        };
        let mut none_holds = self.all_selectors_match(&nodes);
        for id in self.select_all(&nodes) {
            let on_node = quantifier::with_nodes(fact, Nodes::single(id));
            let truth = self.evaluate_fact(&on_node, &mut Reason::default());
            if truth == Truth::True {
                reason.describe(|| format!("it is true for node {id}"));
                return truth;
            }
            none_holds = none_holds.and(!truth);
        }
        reason.set("it is true for none of them");
        !none_holds
    }

    fn check_epoch(&self, count: Count, reason: &mut Reason) -> Truth {
        let nodes = self.processes();
        let epoch = nodes.map(|node| i64::from(node.epoch())).max();
        check_count("epoch", count, epoch.ok_or(NONE_RUNNING), reason)
    }

    fn check_response_code(&self, expected: &str, reason: &mut Reason) -> Truth {
        let code = self.requests.last.and_then(|request| request.code);
        let name = code.map_or("unknown", |code| code.name);
        reason.describe(|| format!("the response is {name}"));
        code.map_or(
            Truth::Unknown("the last request has no response, or none was sent"),
            |code| (code.name == expected).into(),
        )
    }

    fn all_requests_completed(&self, reason: &mut Reason) -> bool {
        let unanswered = self.world.pending_admin_requests();
        reason.describe(|| match unanswered {
            0 => "every request has a response".to_owned(),
            count => format!("requests without a response: {count}"),
        });
        unanswered == 0
    }

    /// Whether all selected nodes satisfy `has_role`, or any node if there is no selector.
    fn check_role(
        &self,
        on: Option<&Spanned<NodeSelector>>,
        has_role: impl Fn(NodeView<'_>) -> bool,
        label: &str,
        reason: &mut Reason,
    ) -> Truth {
        let holders = || {
            // A process takes its role from its files when its start begins, and acts in it only afterwards.
            let machines = self.machines();
            let nodes = machines.filter_map(|machine| self.started_process(machine));
            nodes.filter(|node| has_role(*node)).map(NodeView::id)
        };
        reason.describe(|| match holders().next() {
            None => format!("no node is {label}"),
            Some(_) => format!("{label}: node {}", holders().join(", node ")),
        });
        let is_holder = |id: &NodeId| holders().contains(id);
        match on.map(|selector| selector.value) {
            None => holders().next().is_some().into(),
            Some(NodeSelector::Number(id)) => is_holder(&id).into(),
            Some(selector) => match self.select(selector).as_slice() {
                [] => NO_SUCH_NODE,
                expected => expected.iter().all(is_holder).into(),
            },
        }
    }

    fn all_selectors_match(&self, nodes: &Nodes) -> Truth {
        let has_match =
            |selector: &Spanned<NodeSelector>| self.machines_of(selector.value).is_some();
        if !nodes.0.is_empty() && nodes.0.iter().all(has_match) {
            Truth::True
        } else {
            NO_SUCH_NODE
        }
    }

    fn check_each<T: Into<Truth>>(
        &self,
        nodes: &Nodes,
        reason: &mut Reason,
        check: impl Fn(&Run, &Machine, &mut Reason) -> T,
    ) -> Truth {
        let machines = self.machines().filter(|machine| {
            let mut selectors = nodes.0.iter();
            selectors.any(|selector| self.selector_matches(selector.value, machine.id()))
        });
        let truth = all_nodes(machines, reason, |machine, reason| {
            check(self, machine, reason).into()
        });
        if truth != Truth::True {
            return truth;
        }
        let truth = self.all_selectors_match(nodes);
        reason.describe(|| match truth {
            Truth::True => format!(
                "it is true for {}",
                crate::describe::nodes(&self.select_all(nodes))
            ),
            _ => "there is no such node".to_owned(),
        });
        truth
    }

    /// The machines that a selector matches; `None` if there are none.
    fn machines_of(&self, selector: NodeSelector) -> Option<impl Iterator<Item = &Machine>> {
        let machines = self.machines();
        let mut matching = machines
            .filter(move |machine| self.selector_matches(selector, machine.id()))
            .peekable();
        matching.peek().is_some().then_some(matching)
    }

    /// Checks that the nodes have equal values. `value_of` returns `None` for a node that has nothing to compare, and
    /// `detail_of` describes how two nodes differ.
    fn all_equal<T: PartialEq>(
        &self,
        nodes: &Nodes,
        label: &str,
        reason: &mut Reason,
        value_of: impl Fn(&Machine) -> Option<T>,
        detail_of: impl Fn(&Machine, &Machine) -> Option<String>,
    ) -> Truth {
        let ids = self.select_all(nodes);
        let values = ids
            .iter()
            .filter_map(|id| Some((*id, value_of(self.machine(*id)?)?)));
        let values: Vec<(NodeId, T)> = values.collect();
        if let Some(((first, expected), rest)) = values.split_first()
            && let Some((id, _)) = rest.iter().find(|(_, other)| other != expected)
        {
            let detail = || detail_of(self.machine(*first)?, self.machine(*id)?);
            reason.describe(|| {
                let detail = detail().map_or_default(|detail| format!(": {detail}"));
                format!("nodes {first} and {id} differ in their {label}{detail}")
            });
            return Truth::False;
        }
        let mut truth = self.all_selectors_match(nodes);
        if values.len() < ids.len() {
            truth = truth.and(IS_DOWN);
        }
        reason.describe(|| match truth {
            Truth::True => format!("the same {label}"),
            _ => format!("not every {label} is there"),
        });
        truth
    }
}

/// The conjunction over all items. `reason` describes the first one that is not true, or else the last one.
fn all<T>(
    items: impl IntoIterator<Item = T>,
    reason: &mut Reason,
    check: impl Fn(T, &mut Reason) -> Truth,
) -> Truth {
    let mut truth = Truth::True;
    for item in items {
        truth = match truth {
            Truth::True => check(item, reason),
            Truth::False => break,
            unknown => unknown.and(check(item, &mut Reason::default())),
        };
    }
    truth
}

/// Like `all`, but `reason` is prefixed with the node's id.
fn all_nodes<'a>(
    machines: impl Iterator<Item = &'a Machine>,
    reason: &mut Reason,
    check: impl Fn(&Machine, &mut Reason) -> Truth,
) -> Truth {
    all(machines, reason, |machine, reason| {
        let truth = check(machine, reason);
        if truth != Truth::True {
            reason.prefix_node(machine.id());
        }
        truth
    })
}

/// Checks a number against `expected`. If the number is unavailable, `value` is an `Err` that holds the result to return.
fn check_count(
    label: &str,
    expected: Count,
    value: Result<i64, Truth>,
    reason: &mut Reason,
) -> Truth {
    reason.describe(|| match value {
        Ok(value) => format!("{label}: {value}"),
        Err(_) => format!("{label}: unknown"),
    });
    value.map_or_else(|unknown| unknown, |value| expected.matches(value).into())
}

fn is_running(machine: &Machine, reason: &mut Reason) -> bool {
    let down = machine.down_reason();
    reason.describe(|| down.map_or_else(String::new, ToString::to_string));
    down.is_none()
}

fn has_exited(machine: &Machine, text: Option<&str>, reason: &mut Reason) -> bool {
    let Some(down) = machine.down_reason() else {
        reason.set("it is running");
        return false;
    };
    if !down.is_error_exit() {
        reason.describe(|| format!("it did not exit on its own: {down}"));
        return false;
    }
    reason.describe(|| down.to_string());
    text.is_none_or(|text| {
        down.to_string().contains(text) || machine.exit_exception() == Some(text)
    })
}

/// Whether a node is registered. For a stopped node: false if the active controller has no registration, otherwise unknown.
fn check_registered(run: &Run, machine: &Machine, reason: &mut Reason) -> Truth {
    let Some(node) = machine.process() else {
        reason.set("it is down");
        let active = run.active_process().filter(|node| node.has_loaded());
        let cluster = active.map(|node| node.image().cluster());
        let is_gone = cluster.is_some_and(|cluster| {
            cluster.controller(machine.id()).is_none() && cluster.broker(machine.id()).is_none()
        });
        return if is_gone { Truth::False } else { IS_DOWN };
    };
    let is_unregistered_broker = node
        .broker()
        .is_some_and(|broker| broker.registration().is_none());
    if is_unregistered_broker || node.registration_state() == RegistrationState::Pending {
        reason.set("its registration is not in the log");
        return Truth::False;
    }
    reason.set("metadata.version has no registrations");
    (!node.has_controller() || node.image().cluster().controller(node.id()).is_some()).into()
}

/// The method is true once the controller claims leadership, the free function only after its activation.
fn is_claiming(node: NodeView<'_>) -> bool {
    node.is_active() && !is_active(node)
}
