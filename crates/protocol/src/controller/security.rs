//! Admin requests for ACLs and SCRAM credentials.

use std::fmt;

use bytes::Bytes;

/// The fields of an ACL, or of a filter for ACLs. The `i8` fields hold Kafka's enum codes: 0 is `UNKNOWN`, 1 is `ANY`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Acl<Text> {
    /// 2: topic; 3: group; 4: cluster; 5: transactional id; 6: delegation token; 7: user.
    pub resource_type: i8,
    pub resource_name: Text,
    /// 2: match (only in filters: selects all patterns that apply to the name); 3: literal; 4: prefixed.
    pub pattern_type: i8,
    /// The principal, such as `User:alice`.
    pub principal: Text,
    pub host: Text,
    /// The code of an `AclOperation`, such as 3 for read.
    pub operation: i8,
    /// 2: deny; 3: allow.
    pub permission_type: i8,
}

/// A resource pattern with one access control entry.
pub type AclBinding = Acl<String>;

/// Selects ACLs. A `None` field matches any value.
pub type AclFilter = Acl<Option<String>>;

impl<Text> Acl<Text> {
    /// Combines a resource pattern (type, name, pattern type) and an entry (principal, host, operation, permission type).
    pub fn new(pattern: (i8, Text, i8), entry: (Text, Text, i8, i8)) -> Self {
        let (resource_type, resource_name, pattern_type) = pattern;
        let (principal, host, operation, permission_type) = entry;
        Self {
            resource_type,
            resource_name,
            pattern_type,
            principal,
            host,
            operation,
            permission_type,
        }
    }
}

/// Changes of SCRAM credentials. A user may appear only once.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AlterScramCredentials {
    /// The credentials to delete, as (user name, mechanism code). See [`ScramUpsertion::mechanism`] for the codes.
    pub deletions: Vec<(String, i8)>,
    pub upsertions: Vec<ScramUpsertion>,
}

impl AlterScramCredentials {
    /// A request that removes some credentials and sets others.
    pub fn new(deletions: Vec<(String, i8)>, upsertions: Vec<ScramUpsertion>) -> Self {
        Self {
            deletions,
            upsertions,
        }
    }
}

/// A new or replaced credential. `Debug` omits the salt and the password.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ScramUpsertion {
    pub user: String,
    /// 1: SCRAM-SHA-256; 2: SCRAM-SHA-512.
    pub mechanism: i8,
    pub iterations: i32,
    pub salt: Bytes,
    /// `SaltedPassword` of RFC 5802, which the client computes.
    pub salted_password: Bytes,
}

impl ScramUpsertion {
    /// The credential of a user for one mechanism.
    pub fn new(
        user: impl Into<String>,
        mechanism: i8,
        iterations: i32,
        salt: Bytes,
        salted_password: Bytes,
    ) -> Self {
        Self {
            user: user.into(),
            mechanism,
            iterations,
            salt,
            salted_password,
        }
    }
}

impl fmt::Debug for ScramUpsertion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ScramUpsertion")
            .field("user", &self.user)
            .field("mechanism", &self.mechanism)
            .field("iterations", &self.iterations)
            .finish_non_exhaustive()
    }
}
