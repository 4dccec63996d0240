//! CB-1, CB-2 and CB-3: the contract between raft and its listeners. `listener::Contract` detects violations inside every node, and
//! this module reports them.

use super::{Check, Fact, Promise};
use crate::{Breach, Context};

/// Checks one invariant: `K` is 1 for CB-1, 2 for CB-2 and 3 for CB-3.
#[derive(Clone, Debug, Default)]
pub(crate) struct CallbackContract<const K: u8>;

impl<const K: u8> Promise for CallbackContract<K> {
    const CHECK: Check = match K {
        1 => Check {
            id: "CB-1",
            statement: "A listener skips offsets only by loading one snapshot or bootstrap file, and then receives commits without \
                gaps; it learns of each leader change once, and that it leads an epoch only after it has passed the start offset \
                of this epoch.",
            details: "",
            source: "4.4:raft/src/main/java/org/apache/kafka/raft/RaftClient.java (Listener)",
            input: "a callback of a listener",
        },
        2 => Check {
            id: "CB-2",
            statement: "An active controller never loads a snapshot or bootstrap file; when it stops being active, its \
                memory returns to the last stable committed state.",
            details: "",
            source: "4.4:raft/src/main/java/org/apache/kafka/raft/RaftClient.java (Listener)",
            input: "a callback of an active, modelled controller",
        },
        _ => Check {
            id: "CB-3",
            statement: "If raft leads an epoch on a node, then within a limited time the controller of this node becomes \
                active in this epoch, or raft resigns.",
            details: "",
            source: "KIP-631; KAFKA-14155",
            input: "a modelled leader",
        },
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::Contract(violation) if violation.id() == Self::CHECK.id => {
                cx.coverage.mark();
                Err(Breach::Contract { broken: violation })
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use listener::ContractViolation;

    use super::CallbackContract;
    use crate::Observed;
    use crate::test_harness::Harness;

    #[test]
    fn each_contract_violation_is_reported_under_its_invariant_id() {
        let gap = Observed::Contract(ContractViolation::Gap {
            expected: 4,
            base_offset: 7,
        });
        let load = Observed::Contract(ContractViolation::LoadWhileActive {
            epoch: 2,
            end_offset: 9,
        });
        let leader_without_controller =
            Observed::Contract(ContractViolation::LeaderWithoutController { epoch: 2 });
        Harness::<CallbackContract<1>>::default().reject(1, gap);
        Harness::<CallbackContract<2>>::default().reject(1, load);
        Harness::<CallbackContract<3>>::default().reject(1, leader_without_controller);
        Harness::<CallbackContract<1>>::default().accept(1, load);
    }
}
