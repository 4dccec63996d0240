use protocol::delivery::MessageFault;

use crate::Direction;

/// A rule that lets the first `after` matching messages pass, and then drops or delays the next `count`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageRule {
    /// The link; `None` means all links, whose messages are counted together.
    pub direction: Option<Direction>,
    /// The kind of message by its name in scenarios, such as `fetch-response`; `None` means every kind.
    pub kind: Option<&'static str>,
    /// Number of matching messages that still arrive as usual.
    pub after: u64,
    /// Number of messages that are dropped or delayed after that; `u64::MAX` means all.
    pub count: u64,
    /// The fault to inject into those messages.
    pub fate: MessageFault,
}

impl MessageRule {
    pub(super) fn matches(&self, direction: Direction, kinds: &[&str]) -> bool {
        self.count > 0
            && self.direction.is_none_or(|filter| filter == direction)
            && self.kind.is_none_or(|filter| kinds.contains(&filter))
    }

    /// Counts a matching message against `after` or `count`, and returns whether to inject the rule's fault into it.
    pub(super) fn count_message(&mut self, direction: Direction, kinds: &[&str]) -> bool {
        if !self.matches(direction, kinds) {
            return false;
        }
        if self.after > 0 {
            self.after -= 1;
            return false;
        }
        self.count = self.count.saturating_sub(u64::from(self.count != u64::MAX));
        true
    }
}
