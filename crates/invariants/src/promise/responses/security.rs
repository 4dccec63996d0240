//! The part of LIN-4 about ACLs, credentials and quotas.

use image::MetadataImage;
use protocol::api_error::ApiError;
use protocol::controller::{
    AclBinding, AlterClientQuotas, AlterScramCredentials, Execution, Outcomes, QuotaEntity,
};
use records::metadata::AccessControlEntryRecord;

use super::{Images, is_confirmed};
use crate::Breach;

impl Images<'_> {
    pub(super) fn created_acls(
        &self,
        bindings: &[AclBinding],
        outcomes: &[Result<(), ApiError>],
    ) -> Result<(), Breach> {
        bindings
            .iter()
            .zip(outcomes)
            .try_for_each(|(binding, outcome)| {
                let [old, new] = [self.before, self.after].map(|image| {
                    let similar = image.acls().of(&binding.principal, &binding.resource_name);
                    similar
                        .filter(|acl| stored_key(acl) == key(binding))
                        .count()
                });
                self.judge(outcome.is_ok(), new > 0, old == new, || {
                    describe_acl(key(binding))
                })
            })
    }

    pub(super) fn deleted_acls(
        &self,
        outcomes: &[Result<Vec<AclBinding>, ApiError>],
    ) -> Result<(), Breach> {
        let mut reported: Vec<AclKey<'_>> = outcomes.iter().flatten().flatten().map(key).collect();
        reported.sort_unstable();
        let [old, new] = [self.before, self.after].map(acls);
        old.iter().chain(&reported).try_for_each(|acl| {
            let [is_reported, existed, exists] =
                [&reported, &old, &new].map(|acls| acls.binary_search(acl).is_ok());
            self.judge(is_reported, existed && !exists, exists, || {
                describe_acl(*acl)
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
                let [old, new] = [self.before, self.after].map(|image| {
                    let stored = image.scram().get(mechanism, user);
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
                let [old, new] = [self.before, self.after].map(|image| {
                    image
                        .client_quotas()
                        .get(entity.clone().into_iter().collect(), key)
                });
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

/// An ACL's principal, resource name and host, and its four codes.
type AclKey<'a> = ([&'a str; 3], [i8; 4]);

fn key(acl: &AclBinding) -> AclKey<'_> {
    (
        [&acl.principal, &acl.resource_name, &acl.host],
        [
            acl.resource_type,
            acl.pattern_type,
            acl.operation,
            acl.permission_type,
        ],
    )
}

fn stored_key(acl: &AccessControlEntryRecord) -> AclKey<'_> {
    (
        [&acl.principal, &acl.resource_name, &acl.host],
        [
            acl.resource_type,
            acl.pattern_type,
            acl.operation,
            acl.permission_type,
        ],
    )
}

/// All ACLs, sorted.
fn acls(image: &MetadataImage) -> Vec<AclKey<'_>> {
    let mut keys: Vec<AclKey<'_>> = image.acls().iter().map(stored_key).collect();
    keys.sort_unstable();
    keys
}

fn describe_acl(([principal, resource, _], _): AclKey<'_>) -> String {
    format!("an ACL of {principal} for {resource}")
}
