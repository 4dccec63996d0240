//! Checks the declarations of zones, and their uses.

use determinism::Time;
use records::NodeId;

use super::{CheckResult, Checker, reject};
use crate::action::ZoneName;
use crate::verbs::environment::MAX_TIME;
use crate::{Span, Spanned, duration};

impl Checker {
    pub(super) fn declare_zone(
        &mut self,
        name: &Spanned<ZoneName>,
        nodes: &[Spanned<NodeId>],
    ) -> CheckResult {
        if self.check_zone(name.value, &name.span).is_ok() {
            let message = format!("zone {name} is declared twice");
            return reject(&name.span, message, "name all its nodes in one line");
        }
        for node in nodes {
            self.check_node_id(node)?;
            if let Some((zone, _)) = self.zones.iter().find(|(_, ids)| ids.contains(&node.value)) {
                let message = format!("node {node} is in zone {zone} already");
                return reject(&node.span, message, "give each node one zone");
            }
        }
        self.zones
            .push((name.value, nodes.iter().map(|node| node.value).collect()));
        Ok(())
    }

    pub(super) fn check_zone(&self, name: ZoneName, span: &Span) -> CheckResult {
        if self.zones.iter().any(|(zone, _)| *zone == name) {
            return Ok(());
        }
        let hint = format!("declare it below the nodes, as in `zone {name} 1 2`");
        let message = format!("there is no zone {name} before this line");
        reject(span, message, &hint)
    }

    pub(super) fn declare_latency(
        &mut self,
        zones: Option<&[Spanned<ZoneName>; 2]>,
        time: Time,
        span: &Span,
    ) -> CheckResult {
        let mut named = zones.into_iter().flatten();
        named.try_for_each(|zone| self.check_zone(zone.value, &zone.span))?;
        if self.zones.len() < 2 || zones.is_some_and(|[a, b]| a.value == b.value) {
            let hint =
                "declare two zones above it; `environment lan link` sets the time within a zone";
            return reject(span, "a latency needs two different zones", hint);
        }
        if time > MAX_TIME {
            let hint = format!("the longest time is {}", duration::print(MAX_TIME));
            return reject(span, "this is too long for every message", &hint);
        }
        let zones = zones.map(|[a, b]| [a.value.min(b.value), a.value.max(b.value)]);
        if self.latencies.iter().any(|(earlier, _)| *earlier == zones) {
            let hint = "keep one of them; a latency applies in both directions, and `delay A to B by TIME` in one";
            return reject(span, "an earlier line already sets this latency", hint);
        }
        if zones.is_none() && !self.latencies.is_empty() {
            let message = "this replaces the latencies of the earlier lines";
            return reject(span, message, "move it above those that name zones");
        }
        self.latencies.push((zones, span.clone()));
        Ok(())
    }

    /// Refuses a latency between any two zones if each pair has its own.
    pub(super) fn check_general_latency(&self) -> CheckResult {
        let pairs = self.zones.len() * self.zones.len().saturating_sub(1) / 2;
        match self.latencies.first() {
            Some((None, span)) if self.latencies.len() > pairs => {
                let message = "later lines replace this latency for every two zones";
                reject(span, message, "remove this line")
            }
            _ => Ok(()),
        }
    }
}
