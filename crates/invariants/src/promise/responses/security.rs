//! The part of LIN-4 about ACLs, credentials and quotas.

use std::collections::BTreeSet;

use protocol::api_error::ApiError;
use protocol::controller::{
    AclBinding, AlterClientQuotas, AlterScramCredentials, Execution, Outcomes, QuotaEntity,
};

use super::{Exchange, is_confirmed};
use crate::Breach;
use crate::controller_model::acl_fields;
use crate::metadata::{Acl, changed};

impl Exchange<'_> {
    pub(super) fn created_acls(
        &self,
        bindings: &[AclBinding],
        outcomes: &[Result<(), ApiError>],
    ) -> Result<(), Breach> {
        let mut items = bindings.iter().map(acl_fields).zip(outcomes);
        items.try_for_each(|(acl, outcome)| {
            let [old, new] = [self.before, self.after].map(|state| state.acl_counts.get(&acl));
            self.judge(outcome.is_ok(), new.is_some(), old == new, || {
                describe_acl(&acl)
            })
        })
    }

    pub(super) fn deleted_acls(
        &self,
        outcomes: &[Result<Vec<AclBinding>, ApiError>],
    ) -> Result<(), Breach> {
        let reported: BTreeSet<Acl> = outcomes
            .iter()
            .flatten()
            .flatten()
            .map(acl_fields)
            .collect();
        let (old, new) = (&self.before.acl_counts, &self.after.acl_counts);
        let mut affected = changed(old, new).map(|(acl, _)| &**acl).chain(&reported);
        affected.try_for_each(|acl| {
            let [existed, exists] = [old, new].map(|acls| acls.contains_key(acl));
            self.judge(reported.contains(acl), existed && !exists, exists, || {
                describe_acl(acl)
            })
        })
    }

    pub(super) fn credentials(
        &self,
        request: &AlterScramCredentials,
        outcomes: &Outcomes<String>,
    ) -> Result<(), Breach> {
        let deletions = request
            .deletions
            .iter()
            .map(|(user, mechanism)| (user, *mechanism, None));
        let upsertions = request.upsertions.iter().map(|new| {
            (
                &new.user,
                new.mechanism,
                Some((new.iterations, &new.salt[..])),
            )
        });
        deletions
            .chain(upsertions)
            .try_for_each(|(user, mechanism, requested)| {
                let [old, new] = [self.before, self.after].map(|state| {
                    let stored = state.credential(mechanism, user);
                    stored.map(|stored| (stored.iterations, &stored.salt[..]))
                });
                self.judge(
                    is_confirmed(outcomes, user, Execution::Apply),
                    new == requested,
                    old == new,
                    || format!("the credential of {user}"),
                )
            })
    }

    pub(super) fn quotas(
        &self,
        request: &AlterClientQuotas,
        outcomes: &Outcomes<QuotaEntity>,
    ) -> Result<(), Breach> {
        for (entity, changes) in &request.entries {
            let entries = request.entries.iter();
            let is_repeated = entries.filter(|(other, _)| other == entity).count() > 1;
            for (key, requested) in changes {
                let [old, new] = [self.before, self.after]
                    .map(|state| state.quotas.get(&(entity.clone(), key.clone())).copied());
                let is_confirmed = is_confirmed(outcomes, entity, request.execution);
                let subject = || format!("the quota {key}");
                if is_repeated
                    && !is_confirmed
                    && request.execution == Execution::Apply
                    && old != new
                {
                    let (subject, offset) = (subject(), self.offset);
                    return Err(Breach::RepeatedEntityWritten { subject, offset });
                }
                self.judge(is_confirmed, new == *requested, old == new, subject)?;
            }
        }
        Ok(())
    }
}

fn describe_acl((_, [resource, principal, _]): &Acl) -> String {
    format!("an ACL of {principal} for {resource}")
}
