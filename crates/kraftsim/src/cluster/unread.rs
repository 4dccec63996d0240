//! Fails a test that drops a [`Cluster`] without having read its violations.

use engine::judge::{JudgedViolation, Judgement};

use super::{Cluster, ReadViolation};

fn identity(entry: &JudgedViolation) -> ReadViolation {
    let violation = &entry.violation;
    (violation.id, violation.breach.symptom(), violation.node)
}

impl Cluster {
    pub(super) fn mark_as_read(&self, judgement: &Judgement) {
        let entries = judgement.violations_and_repeats();
        self.read.borrow_mut().extend(entries.map(identity));
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            return;
        }
        let read = self.read.take();
        // An exit that Kafka makes by design violates nothing.
        let is_unread = |entry: &&JudgedViolation| {
            !read.contains(&identity(entry))
                && entry.violation.breach.exit_justification().is_none()
        };
        let mut judgement = self.sim.judge();
        if judgement
            .violations_and_repeats()
            .any(|entry| is_unread(&entry))
        {
            self.attribute(&mut judgement);
            if let Some(entry) = judgement.failures().find(is_unread) {
                panic!(
                    "{}; end the test with `Cluster::check` or `Cluster::judge`, which report this",
                    entry.violation
                );
            }
        }
    }
}
