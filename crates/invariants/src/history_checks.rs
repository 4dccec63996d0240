//! The catalogue entries of LIN-2 and LIN-3, which `history` checks. A pedantic check reports LIN-3 too.

use crate::invariant::Check;

pub(crate) const RESPONSES_MATCH: Check = Check {
    id: "LIN-2",
    statement: "Every response to an administrator is one that a sequential model gives at some moment of the request, and \
        every committed change was requested.",
    details: "A deposed controller may refuse, or answer from its last committed state.",
    source: "KIP-584; KIP-778; KIP-853; KIP-1022",
    input: "a conclusive response to a modelled request, and the committed log from offset 0",
};

pub(crate) const EFFECTS_MATCH: Check = Check {
    id: "LIN-3",
    statement: "A request about brokers, partitions, configs, ACLs, credentials or quotas that reaches the active controller has exactly \
        the response and the effect that a sequential model gives, and a new partition has as many replicas as partition 0.",
    details: "It begins with the node's own image, which BOOT-2 and SNAP-3 check, and skips a request whose result it cannot \
        compute. The number of replicas of a new partition needs `pedantic`.",
    source: "KIP-339; KIP-455; KIP-546; KIP-554; KIP-631; KIP-858; KIP-966",
    input: "a modelled request to an idle controller",
};
