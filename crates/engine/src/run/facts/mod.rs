//! Checks conditions, and describes the actual state.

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
use scenario::condition::{Clause, Condition, Count, Fact, Quantifier, Sense};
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
    fn describe(&mut self, found: impl FnOnce() -> String) {
        if let Explanation::Collect(text, _) = self {
            **text = found();
        }
    }

    fn wording(&self) -> Wording {
        match self {
            Explanation::Collect(_, wording) => *wording,
            Explanation::Discard => Wording::Standard,
        }
    }

    fn state(&mut self, phrase: Phrase<'_>) {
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
        let check = |clause, found: &mut Explanation<'_>| self.clause(clause, found);
        all(&condition.clauses, &mut Explanation::Discard, check)
    }

    /// Describes the actual state for the first clause that is not true, or else for the last clause.
    pub fn found(&self, condition: &Condition) -> String {
        self.found_in(condition, Wording::Standard)
    }

    pub(super) fn found_in(&self, condition: &Condition, wording: Wording) -> String {
        let mut text = String::new();
        let check = |clause, found: &mut Explanation<'_>| self.clause(clause, found);
        all(
            &condition.clauses,
            &mut Explanation::Collect(&mut text, wording),
            check,
        );
        text
    }

    fn clause(&self, clause: &Clause, found: &mut Explanation<'_>) -> Truth {
        match clause.sense {
            Sense::Holds => self.fact(&clause.fact, found),
            Sense::HoldsNot => !self.fact(&clause.fact, found),
        }
    }

    fn fact(&self, fact: &Fact, found: &mut Explanation<'_>) -> Truth {
        match fact {
            Fact::Active(node) => self.check_role(node.as_ref(), is_active, "active", found),
            Fact::Claimed(node) => {
                let claimed = |node: NodeView<'_>| node.is_active() && !is_active(node);
                self.check_role(node.as_ref(), claimed, "claiming", found)
            }
            Fact::Leader(node) => {
                let leads = |node: NodeView<'_>| node.leader_and_epoch().leader == Some(node.id());
                self.check_role(node.as_ref(), leads, "leading", found)
            }
            Fact::Quantified(Quantifier::Any, fact) => self.any(fact, found),
            Fact::Quantified(_, fact) => self.fact(fact, found),
            Fact::Writable => self.is_writable(found).into(),
            Fact::LeaderUnchanged => self.is_leader_unchanged(found),
            Fact::Exists(entity, on) => self.exists(entity, on, found),
            Fact::InIsr(nodes) => self.check_each(nodes, found, |machine, found| {
                match self.is_unfenced(machine, found) {
                    Truth::True => self.is_in_isr(machine.id(), found),
                    other => other,
                }
            }),
            Fact::Leads(id, epoch) => self.leads(id.value, *epoch, found).into(),
            Fact::Working => self.is_ready(found).into(),
            Fact::MovedOn(nodes, offset) => self.has_advanced(nodes, *offset, found),
            Fact::CaughtUp(nodes) => self.check_each(nodes, found, |machine, found| {
                self.is_caught_up(machine, found).into()
            }),
            Fact::InStep => self.is_converged(found).into(),
            Fact::Quiet => self.is_quiescent(found).into(),
            Fact::Voter(id) => self.voter(id.value, found),
            Fact::VoterAt(id, port) => self.voter_at(id.value, *port, found),
            Fact::NonVoter(id) => !self.voter(id.value, found),
            Fact::Running(nodes) => {
                self.check_each(nodes, found, |machine, found| runs(machine, found).into())
            }
            Fact::Down(nodes) => self.check_each(nodes, found, |machine, found| {
                found.state(Phrase::Running);
                machine.down().is_some().into()
            }),
            Fact::Exited(nodes, text) => self.check_each(nodes, found, |machine, found| {
                exited(machine, text.as_deref(), found).into()
            }),
            Fact::Registered(nodes) => self.check_each(nodes, found, |machine, found| {
                registered(machine, self.active_process(), found)
            }),
            Fact::Unfenced(nodes) => self.check_each(nodes, found, |machine, found| {
                self.is_unfenced(machine, found)
            }),
            Fact::Fenced(nodes) => self.check_each(nodes, found, |machine, found| {
                self.is_fenced(machine, found)
            }),
            Fact::Partitions(state, count) => self.partitions(*state, *count, found),
            Fact::Answered => self.answered(found).into(),
            Fact::Epoch(count) => self.epoch(*count, found),
            Fact::LogEnd(count, on) => self.log_end(*count, on, found),
            Fact::Committed(count, on) => self.committed(*count, on, found),
            Fact::MetadataVersion(version, on) => {
                self.metadata_version(version.as_deref(), on, found)
            }
            Fact::Feature(name, level, on) => self.feature(name, *level, on, found),
            Fact::Source(source, on) => self.source(*source, on, found),
            Fact::BootstrapRecords(count, on) => self.bootstrap_records(*count, on, found),
            Fact::Records(name, count, on) => self.records(name, *count, on, found),
            Fact::Response(code) => self.response(code, found),
            Fact::OpenTransaction(on) => self.open_transaction(on, found),
            Fact::FetchedSnapshot(nodes) => self.fetched_snapshot(nodes.as_ref(), found),
            Fact::File(file) => self.file(file, found),
            Fact::SameLog(nodes) => {
                let content = |machine: &Machine| Some(self.observer().log_content(machine));
                let detail = |_: &Machine, _: &Machine| Some("`diff` shows where".to_owned());
                self.all_equal(nodes, "log", found, content, detail)
            }
            Fact::SameImage(nodes) => {
                let hash = |machine: &Machine| Some(machine.process()?.image().hash());
                self.all_equal(nodes, "image", found, hash, Self::image_difference)
            }
        }
    }

    /// Whether a fact holds for any of its nodes.
    fn any(&self, fact: &Fact, found: &mut Explanation<'_>) -> Truth {
        let Some(nodes) = group::nodes_of(fact) else {
            return self.fact(fact, found);
        };
        let mut none = self.all_selectors_match(&nodes);
        for id in self.select_all(&nodes) {
            let truth = self.fact(
                &group::about(fact, Nodes::one(id)),
                &mut Explanation::Discard,
            );
            if truth == Truth::True {
                found.describe(|| format!("it is true for node {id}"));
                return truth;
            }
            none = none.and(!truth);
        }
        found.describe(|| "it is true for none of them".to_owned());
        !none
    }

    /// Formats a condition for a failure or a warning. Scenario versions 1 and 2 use the older keywords.
    pub(crate) fn worded(&self, condition: &Condition) -> String {
        let shown = condition.without_secrets();
        if self.setting().version >= 3 {
            format!("{shown:#}")
        } else {
            shown.to_string()
        }
    }

    fn epoch(&self, count: Count, found: &mut Explanation<'_>) -> Truth {
        let nodes = self.processes();
        let epoch = nodes.map(|node| i64::from(node.epoch())).max();
        number("epoch", count, epoch.ok_or(NONE_RUNNING), found)
    }

    fn response(&self, wanted: &str, found: &mut Explanation<'_>) -> Truth {
        let code = self.last_request.and_then(|request| request.code);
        found.describe(|| {
            format!(
                "the response is {}",
                code.map_or("unknown", |code| code.name)
            )
        });
        code.map_or(
            Truth::Unknown("the last request has no response, or none was sent"),
            |code| (code.name == wanted).into(),
        )
    }

    fn answered(&self, found: &mut Explanation<'_>) -> bool {
        let unanswered = self.world().unanswered();
        found.state(Phrase::OpenRequests(unanswered));
        unanswered == 0
    }

    /// Whether this node, or any node, has a certain role.
    fn check_role(
        &self,
        on: Option<&Spanned<NodeSelector>>,
        has_role: impl Fn(NodeView<'_>) -> bool,
        what: &str,
        found: &mut Explanation<'_>,
    ) -> Truth {
        let holders = || {
            let nodes = self.processes();
            nodes.filter(|node| has_role(*node)).map(NodeView::id)
        };
        let wording = found.wording();
        found.describe(|| {
            let names: Vec<String> = holders().map(|id| format!("node {id}")).collect();
            match names.as_slice() {
                [] => Phrase::NoneInRole(what).text(wording),
                some => format!("{what}: {}", some.join(", ")),
            }
        });
        match on.map(|selector| selector.value) {
            None => holders().next().is_some().into(),
            Some(NodeSelector::Number(id)) => holders().any(|holder| holder == id).into(),
            Some(selector) => match self.select(selector).as_slice() {
                [] => NO_SUCH_NODE,
                wanted => wanted
                    .iter()
                    .all(|id| holders().any(|holder| holder == *id))
                    .into(),
            },
        }
    }

    /// `True` if every selector matches a node; otherwise `Unknown`.
    fn all_selectors_match(&self, nodes: &Nodes) -> Truth {
        let has_match = |selector: &Spanned<NodeSelector>| {
            self.world()
                .machines()
                .any(|machine| self.means(selector.value, machine.id()))
        };
        if !nodes.0.is_empty() && nodes.0.iter().all(has_match) {
            Truth::True
        } else {
            NO_SUCH_NODE
        }
    }

    fn check_each(
        &self,
        nodes: &Nodes,
        found: &mut Explanation<'_>,
        check: impl Fn(&Machine, &mut Explanation<'_>) -> Truth,
    ) -> Truth {
        let is_selected = |machine: &&Machine| {
            nodes
                .0
                .iter()
                .any(|selector| self.means(selector.value, machine.id()))
        };
        let truth = all_nodes(self.world().machines().filter(is_selected), found, check);
        if truth != Truth::True {
            return truth;
        }
        let truth = self.all_selectors_match(nodes);
        let wording = found.wording();
        found.describe(|| match truth {
            Truth::True => Phrase::TrueFor(&self.select_all(nodes)).text(wording),
            _ => "there is no such node".to_owned(),
        });
        truth
    }

    /// The machines that a selector matches; `None` if there are none.
    fn machines_of(&self, selector: NodeSelector) -> Option<impl Iterator<Item = &Machine>> {
        let machines = self.world().machines();
        let mut matching = machines
            .filter(move |machine| self.means(selector, machine.id()))
            .peekable();
        matching.peek().is_some().then_some(matching)
    }

    /// Checks that the nodes have equal values. `value_of` returns `None` for a node that has nothing to compare, and
    /// `detail_of` describes how two nodes differ.
    fn all_equal<T: PartialEq>(
        &self,
        nodes: &Nodes,
        what: &str,
        found: &mut Explanation<'_>,
        value_of: impl Fn(&Machine) -> Option<T>,
        detail_of: impl Fn(&Machine, &Machine) -> Option<String>,
    ) -> Truth {
        let ids = self.select_all(nodes);
        let values = ids
            .iter()
            .filter_map(|id| Some((*id, value_of(self.world().machine(*id)?)?)));
        let values: Vec<(NodeId, T)> = values.collect();
        if let Some(((first, expected), rest)) = values.split_first()
            && let Some((id, _)) = rest.iter().find(|(_, other)| other != expected)
        {
            let wording = found.wording();
            let detail = || detail_of(self.world().machine(*first)?, self.world().machine(*id)?);
            found.describe(|| match (wording, detail()) {
                (Wording::Standard, Some(detail)) => {
                    format!("nodes {first} and {id} differ in their {what}: {detail}")
                }
                _ => format!("nodes {first} and {id} differ in their {what}"),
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
        found.describe(|| match truth {
            Truth::True => format!("the same {what}"),
            _ => format!("not every {what} is there"),
        });
        truth
    }
}

/// The conjunction over all items. `found` describes the first one that is not true, or else the last one.
fn all<T>(
    items: impl IntoIterator<Item = T>,
    found: &mut Explanation<'_>,
    check: impl Fn(T, &mut Explanation<'_>) -> Truth,
) -> Truth {
    let mut truth = Truth::True;
    for item in items {
        truth = match truth {
            Truth::True => check(item, found),
            Truth::False => break,
            unknown => unknown.and(check(item, &mut Explanation::Discard)),
        };
    }
    truth
}

/// Like `all`, but `found` also names the node.
fn all_nodes<'a>(
    machines: impl Iterator<Item = &'a Machine>,
    found: &mut Explanation<'_>,
    check: impl Fn(&Machine, &mut Explanation<'_>) -> Truth,
) -> Truth {
    all(machines, found, |machine, found| {
        let truth = check(machine, found);
        if truth != Truth::True {
            found.prefix_node(machine.id());
        }
        truth
    })
}

/// Checks a number against `wanted`. An error in `value` is the result to use if the number is unavailable.
fn number(
    what: &str,
    wanted: Count,
    value: Result<i64, Truth>,
    found: &mut Explanation<'_>,
) -> Truth {
    found.describe(|| match value {
        Ok(value) => format!("{what}: {value}"),
        Err(_) => format!("{what}: unknown"),
    });
    value.map_or_else(|unknown| unknown, |value| wanted.admits(value).into())
}

fn has_loaded(node: NodeView<'_>) -> bool {
    node.loader().is_some_and(|loader| !loader.is_catching_up)
}

fn runs(machine: &Machine, found: &mut Explanation<'_>) -> bool {
    let down = machine.down();
    found.describe(|| down.map_or_else(String::new, ToString::to_string));
    down.is_none()
}

fn exited(machine: &Machine, text: Option<&str>, found: &mut Explanation<'_>) -> bool {
    let Some(down) = machine.down() else {
        found.state(Phrase::Running);
        return false;
    };
    if !down.by_itself() {
        found.state(Phrase::StoppedExternally(down));
        return false;
    }
    found.describe(|| down.to_string());
    text.is_none_or(|text| {
        down.to_string().contains(text) || machine.exit_exception() == Some(text)
    })
}

/// Whether a node is registered. For a node that is down, the active controller's image shows whether its registration
/// is gone.
fn registered(
    machine: &Machine,
    active: Option<NodeView<'_>>,
    found: &mut Explanation<'_>,
) -> Truth {
    let Some(node) = machine.process() else {
        found.describe(|| "it is down".to_owned());
        let cluster = active
            .filter(|node| has_loaded(*node))
            .map(|node| node.image().cluster());
        let is_gone = cluster.is_some_and(|known| {
            known.controller(machine.id()).is_none() && known.broker(machine.id()).is_none()
        });
        return if is_gone { Truth::False } else { IS_DOWN };
    };
    let lacks_broker = node
        .broker()
        .is_some_and(|broker| broker.registration().is_none());
    if lacks_broker || node.registration_state() == RegistrationState::Pending {
        found.describe(|| "its registration is not in the log".to_owned());
        return Truth::False;
    }
    found.describe(|| "metadata.version has no registrations".to_owned());
    (!node.has_controller() || node.image().cluster().controller(node.id()).is_some()).into()
}
