//! Evaluates scenario conditions. A condition is a conjunction of facts, which are predicates on the cluster's state.

mod brokers;
mod caught_up;
mod entities;
mod logs;
mod metadata;
mod quorum;
mod truth;
mod writable;

use node::{NodeView, RegistrationState};
use records::NodeId;
use scenario::action::{NodeSelector, Nodes};
use scenario::condition::{Clause, Condition, Count, Fact, Polarity, Quantifier};
use scenario::{Spanned, group};
use world::Machine;

pub use self::truth::Truth;
use self::truth::{IS_DOWN, NO_SUCH_NODE, NONE_RUNNING};
use super::select::is_active;
use super::{Phrase, Run, Wording};

/// Collects a description of the actual state if the caller requested one. After most events it does not, so no text is
/// formatted.
enum Explanation<'t> {
    Discard,
    Collect(&'t mut String, Wording),
}

impl Explanation<'_> {
    fn describe(&mut self, describe: impl FnOnce() -> String) {
        if let Explanation::Collect(text, _) = self {
            **text = describe();
        }
    }

    fn set(&mut self, text: &str) {
        self.describe(|| text.to_owned());
    }

    fn wording(&self) -> Wording {
        match self {
            Explanation::Collect(_, wording) => *wording,
            Explanation::Discard => Wording::Standard,
        }
    }

    fn phrase(&mut self, phrase: Phrase<'_>) {
        let wording = self.wording();
        self.describe(|| phrase.text(wording));
    }

    /// Prefixes the collected description with this node.
    fn prefix_node(&mut self, id: NodeId) {
        if let Explanation::Collect(text, _) = self {
            **text = format!("node {id}: {text}");
        }
    }
}

impl Run {
    /// Whether a condition is true now.
    pub fn holds(&self, condition: &Condition) -> bool {
        let mut clauses = condition.clauses.iter();
        clauses.all(|clause| self.clause(clause, &mut Explanation::Discard) == Truth::True)
    }

    /// The value of a condition now. `no` keeps an unknown value, and `and` is false if any clause is.
    pub fn evaluate(&self, condition: &Condition) -> Truth {
        let check = |clause, report: &mut Explanation<'_>| self.clause(clause, report);
        all(&condition.clauses, &mut Explanation::Discard, check)
    }

    /// Describes the actual state for the first clause that is not true, or else for the last clause.
    pub fn explain(&self, condition: &Condition) -> String {
        self.explain_with(condition, Wording::Standard)
    }

    pub(super) fn explain_with(&self, condition: &Condition, wording: Wording) -> String {
        let mut text = String::new();
        let check = |clause, report: &mut Explanation<'_>| self.clause(clause, report);
        all(
            &condition.clauses,
            &mut Explanation::Collect(&mut text, wording),
            check,
        );
        text
    }

    fn clause(&self, clause: &Clause, report: &mut Explanation<'_>) -> Truth {
        match clause.sense {
            Polarity::Holds => self.fact(&clause.fact, report),
            Polarity::HoldsNot => !self.fact(&clause.fact, report),
        }
    }

    fn fact(&self, fact: &Fact, report: &mut Explanation<'_>) -> Truth {
        match fact {
            Fact::Active(node) => self.check_role(node.as_ref(), is_active, "active", report),
            Fact::Claimed(node) => {
                let claimed = |node: NodeView<'_>| node.is_active() && !is_active(node);
                self.check_role(node.as_ref(), claimed, "claiming", report)
            }
            Fact::Leader(node) => {
                let leads = |node: NodeView<'_>| node.leader_and_epoch().leader == Some(node.id());
                self.check_role(node.as_ref(), leads, "leading", report)
            }
            Fact::Quantified(Quantifier::Any, fact) => self.any(fact, report),
            Fact::Quantified(_, fact) => self.fact(fact, report),
            Fact::Writable => self.is_writable(report).into(),
            Fact::LeaderUnchanged => self.is_leader_unchanged(report),
            Fact::Exists(entity, on) => self.exists(entity, on, report),
            Fact::InIsr(nodes) => self.check_each(nodes, report, |machine, report| {
                match self.is_unfenced(machine, report) {
                    Truth::True => self.is_in_isr(machine.id(), report),
                    other => other,
                }
            }),
            Fact::Leads(id, epoch) => self.leads(id.value, *epoch, report).into(),
            Fact::Working => self.is_ready(report).into(),
            Fact::MovedOn(nodes, offset) => self.has_advanced(nodes, *offset, report),
            Fact::CaughtUp(nodes) => self.check_each(nodes, report, |machine, report| {
                self.is_caught_up(machine, report).into()
            }),
            Fact::InStep => self.is_converged(report).into(),
            Fact::Quiet => self.is_quiescent(report).into(),
            Fact::Voter(id) => self.voter(id.value, report),
            Fact::VoterAt(id, port) => self.voter_at(id.value, *port, report),
            Fact::NonVoter(id) => !self.voter(id.value, report),
            Fact::Running(nodes) => self.check_each(nodes, report, |machine, report| {
                is_running(machine, report).into()
            }),
            Fact::Down(nodes) => self.check_each(nodes, report, |machine, report| {
                report.phrase(Phrase::Running);
                machine.down_reason().is_some().into()
            }),
            Fact::Exited(nodes, text) => self.check_each(nodes, report, |machine, report| {
                exited(machine, text.as_deref(), report).into()
            }),
            Fact::Registered(nodes) => self.check_each(nodes, report, |machine, report| {
                registered(machine, self.active_process(), report)
            }),
            Fact::Unfenced(nodes) => self.check_each(nodes, report, |machine, report| {
                self.is_unfenced(machine, report)
            }),
            Fact::Fenced(nodes) => self.check_each(nodes, report, |machine, report| {
                self.is_fenced(machine, report)
            }),
            Fact::Partitions(state, count) => self.partitions(*state, *count, report),
            Fact::Answered => self.answered(report).into(),
            Fact::Epoch(count) => self.epoch(*count, report),
            Fact::LogEnd(count, on) => self.log_end(*count, on, report),
            Fact::Committed(count, on) => self.committed(*count, on, report),
            Fact::MetadataVersion(version, on) => {
                self.metadata_version(version.as_deref(), on, report)
            }
            Fact::Feature(name, level, on) => self.feature(name, *level, on, report),
            Fact::Source(source, on) => self.source(*source, on, report),
            Fact::BootstrapRecords(count, on) => self.bootstrap_records(*count, on, report),
            Fact::Records(name, count, on) => self.records(name, *count, on, report),
            Fact::Response(code) => self.response(code, report),
            Fact::OpenTransaction(on) => self.open_transaction(on, report),
            Fact::FetchedSnapshot(nodes) => self.fetched_snapshot(nodes.as_ref(), report),
            Fact::File(file) => self.file(file, report),
            Fact::SameLog(nodes) => {
                let content = |machine: &Machine| Some(self.observer.log_content(machine));
                let detail = |_: &Machine, _: &Machine| Some("`diff` shows where".to_owned());
                self.all_equal(nodes, "log", report, content, detail)
            }
            Fact::SameImage(nodes) => {
                let hash = |machine: &Machine| Some(machine.process()?.image().hash());
                self.all_equal(nodes, "image", report, hash, Self::image_difference)
            }
        }
    }

    /// Whether a fact holds for any of its nodes.
    fn any(&self, fact: &Fact, report: &mut Explanation<'_>) -> Truth {
        let Some(nodes) = group::nodes_of(fact) else {
            return self.fact(fact, report);
        };
        let mut none = self.all_selectors_match(&nodes);
        for id in self.select_all(&nodes) {
            let truth = self.fact(
                &group::with_nodes(fact, Nodes::single(id)),
                &mut Explanation::Discard,
            );
            if truth == Truth::True {
                report.describe(|| format!("it is true for node {id}"));
                return truth;
            }
            none = none.and(!truth);
        }
        report.set("it is true for none of them");
        !none
    }

    /// Formats a condition for a failure or a warning. Scenario versions 1 and 2 use the older keywords.
    pub(crate) fn format_condition(&self, condition: &Condition) -> String {
        let shown = condition.without_secrets();
        if self.setting.version >= 3 {
            format!("{shown:#}")
        } else {
            shown.to_string()
        }
    }

    fn epoch(&self, count: Count, report: &mut Explanation<'_>) -> Truth {
        let nodes = self.processes();
        let epoch = nodes.map(|node| i64::from(node.epoch())).max();
        check_count("epoch", count, epoch.ok_or(NONE_RUNNING), report)
    }

    fn response(&self, expected: &str, report: &mut Explanation<'_>) -> Truth {
        let code = self.last_request.and_then(|request| request.code);
        let name = code.map_or("unknown", |code| code.name);
        report.describe(|| format!("the response is {name}"));
        code.map_or(
            Truth::Unknown("the last request has no response, or none was sent"),
            |code| (code.name == expected).into(),
        )
    }

    fn answered(&self, report: &mut Explanation<'_>) -> bool {
        let unanswered = self.world.pending_admin_requests();
        report.phrase(Phrase::OpenRequests(unanswered));
        unanswered == 0
    }

    /// Whether this node, or any node, has a certain role.
    fn check_role(
        &self,
        on: Option<&Spanned<NodeSelector>>,
        has_role: impl Fn(NodeView<'_>) -> bool,
        label: &str,
        report: &mut Explanation<'_>,
    ) -> Truth {
        let holders = || {
            let nodes = self.processes();
            nodes.filter(|node| has_role(*node)).map(NodeView::id)
        };
        let wording = report.wording();
        report.describe(|| {
            let names: Vec<String> = holders().map(|id| format!("node {id}")).collect();
            match names.as_slice() {
                [] => Phrase::NoneInRole(label).text(wording),
                some => format!("{label}: {}", some.join(", ")),
            }
        });
        match on.map(|selector| selector.value) {
            None => holders().next().is_some().into(),
            Some(NodeSelector::Number(id)) => holders().any(|holder| holder == id).into(),
            Some(selector) => match self.select(selector).as_slice() {
                [] => NO_SUCH_NODE,
                expected => expected
                    .iter()
                    .all(|id| holders().any(|holder| holder == *id))
                    .into(),
            },
        }
    }

    /// `True` if every selector matches a node; otherwise `Unknown`.
    fn all_selectors_match(&self, nodes: &Nodes) -> Truth {
        let has_match =
            |selector: &Spanned<NodeSelector>| self.machines_of(selector.value).is_some();
        if !nodes.0.is_empty() && nodes.0.iter().all(has_match) {
            Truth::True
        } else {
            NO_SUCH_NODE
        }
    }

    fn check_each(
        &self,
        nodes: &Nodes,
        report: &mut Explanation<'_>,
        check: impl Fn(&Machine, &mut Explanation<'_>) -> Truth,
    ) -> Truth {
        let is_selected = |machine: &&Machine| {
            nodes
                .0
                .iter()
                .any(|selector| self.selector_matches(selector.value, machine.id()))
        };
        let truth = all_nodes(self.machines().filter(is_selected), report, check);
        if truth != Truth::True {
            return truth;
        }
        let truth = self.all_selectors_match(nodes);
        let wording = report.wording();
        report.describe(|| match truth {
            Truth::True => Phrase::TrueFor(&self.select_all(nodes)).text(wording),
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
        report: &mut Explanation<'_>,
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
            let wording = report.wording();
            let detail = || detail_of(self.machine(*first)?, self.machine(*id)?);
            report.describe(|| match (wording, detail()) {
                (Wording::Standard, Some(detail)) => {
                    format!("nodes {first} and {id} differ in their {label}: {detail}")
                }
                _ => format!("nodes {first} and {id} differ in their {label}"),
            });
            return Truth::False;
        }
        let truth = self
            .all_selectors_match(nodes)
            .and(if values.len() < ids.len() {
                IS_DOWN
            } else {
                Truth::True
            });
        report.describe(|| match truth {
            Truth::True => format!("the same {label}"),
            _ => format!("not every {label} is there"),
        });
        truth
    }
}

/// The conjunction over all items. `report` describes the first one that is not true, or else the last one.
fn all<T>(
    items: impl IntoIterator<Item = T>,
    report: &mut Explanation<'_>,
    check: impl Fn(T, &mut Explanation<'_>) -> Truth,
) -> Truth {
    let mut truth = Truth::True;
    for item in items {
        truth = match truth {
            Truth::True => check(item, report),
            Truth::False => break,
            unknown => unknown.and(check(item, &mut Explanation::Discard)),
        };
    }
    truth
}

/// Like `all`, but `report` also names the node.
fn all_nodes<'a>(
    machines: impl Iterator<Item = &'a Machine>,
    report: &mut Explanation<'_>,
    check: impl Fn(&Machine, &mut Explanation<'_>) -> Truth,
) -> Truth {
    all(machines, report, |machine, report| {
        let truth = check(machine, report);
        if truth != Truth::True {
            report.prefix_node(machine.id());
        }
        truth
    })
}

/// Checks a number against `expected`. An error in `value` is the result to use if the number is unavailable.
fn check_count(
    label: &str,
    expected: Count,
    value: Result<i64, Truth>,
    report: &mut Explanation<'_>,
) -> Truth {
    report.describe(|| match value {
        Ok(value) => format!("{label}: {value}"),
        Err(_) => format!("{label}: unknown"),
    });
    value.map_or_else(|unknown| unknown, |value| expected.matches(value).into())
}

fn has_loaded(node: NodeView<'_>) -> bool {
    node.loader().is_some_and(|loader| !loader.is_catching_up)
}

fn is_running(machine: &Machine, report: &mut Explanation<'_>) -> bool {
    let down = machine.down_reason();
    report.describe(|| down.map_or_else(String::new, ToString::to_string));
    down.is_none()
}

fn exited(machine: &Machine, text: Option<&str>, report: &mut Explanation<'_>) -> bool {
    let Some(down) = machine.down_reason() else {
        report.phrase(Phrase::Running);
        return false;
    };
    if !down.is_error_exit() {
        report.phrase(Phrase::StoppedExternally(down));
        return false;
    }
    report.describe(|| down.to_string());
    text.is_none_or(|text| {
        down.to_string().contains(text) || machine.exit_exception() == Some(text)
    })
}

/// Whether a node is registered. For a node that is down, the active controller's image shows whether its registration
/// is gone.
fn registered(
    machine: &Machine,
    active: Option<NodeView<'_>>,
    report: &mut Explanation<'_>,
) -> Truth {
    let Some(node) = machine.process() else {
        report.set("it is down");
        let cluster = active
            .filter(|node| has_loaded(*node))
            .map(|node| node.image().cluster());
        let is_gone = cluster.is_some_and(|cluster| {
            cluster.controller(machine.id()).is_none() && cluster.broker(machine.id()).is_none()
        });
        return if is_gone { Truth::False } else { IS_DOWN };
    };
    let lacks_broker = node
        .broker()
        .is_some_and(|broker| broker.registration().is_none());
    if lacks_broker || node.registration_state() == RegistrationState::Pending {
        report.set("its registration is not in the log");
        return Truth::False;
    }
    report.set("metadata.version has no registrations");
    (!node.has_controller() || node.image().cluster().controller(node.id()).is_some()).into()
}
