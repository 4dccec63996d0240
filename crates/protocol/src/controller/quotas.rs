//! Admin requests for client quotas.

use std::collections::BTreeMap;

use records::Float64;

use super::Execution;

/// Maps entity types (`user`, `client-id`, `ip`) to names. `None` is the default entity of that type.
pub type QuotaEntity = BTreeMap<String, Option<String>>;

/// Quota keys with their new values; `None` removes a quota.
pub type QuotaChanges = Vec<(String, Option<Float64>)>;

/// Changes of quotas. Each entity succeeds or fails as a whole.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AlterClientQuotas {
    pub entries: Vec<(QuotaEntity, QuotaChanges)>,
    pub execution: Execution,
}

impl AlterClientQuotas {
    /// A request that applies or only validates these changes.
    pub fn new(entries: Vec<(QuotaEntity, QuotaChanges)>, execution: Execution) -> Self {
        Self { entries, execution }
    }
}
