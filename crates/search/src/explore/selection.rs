use scenario::action::QuorumKind;

use super::situation::Situation;

/// Parameters that the user sets for every seed. A parameter that is empty or `None` is chosen at random.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Selection {
    /// The situations of profile `quorum`.
    pub situations: Vec<Situation>,
    /// The number of voters.
    pub voters: Option<u64>,
    /// Whether the quorum is static or dynamic.
    pub quorum: Option<QuorumKind>,
}

impl Selection {
    /// The selected situations, or all if none is selected, that support the number of voters.
    pub(super) fn eligible_situations(&self) -> Vec<Situation> {
        let mut eligible_situations = match self.situations.as_slice() {
            [] => Situation::ALL.to_vec(),
            chosen => chosen.to_vec(),
        };
        eligible_situations.retain(|situation| {
            self.voters
                .is_none_or(|voters| situation.supports_voters(voters))
        });
        eligible_situations
    }
}
