use scenario::action::QuorumKind;

use super::situation::Situation;

/// Parameters that the user sets for every seed. A parameter that is empty or `None` is chosen at random.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Selection {
    /// The failure patterns that profile `quorum` chooses from.
    pub situations: Vec<Situation>,
    pub voters: Option<u64>,
    pub quorum: Option<QuorumKind>,
}

impl Selection {
    /// The selected situations (all, if none is selected), without those that do not support the selected number of voters.
    pub(super) fn eligible_situations(&self) -> Vec<Situation> {
        let mut eligible = match self.situations.as_slice() {
            [] => Situation::ALL.to_vec(),
            chosen => chosen.to_vec(),
        };
        if let Some(voters) = self.voters {
            eligible.retain(|situation| situation.supports_voters(voters));
        }
        eligible
    }
}
