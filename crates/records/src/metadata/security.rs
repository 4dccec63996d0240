//! Records about access control, SCRAM credentials and delegation tokens.

use bytes::Bytes;

use crate::Uuid;
use crate::wire::message;

message! {
    /// An access control entry was added.
    pub struct AccessControlEntryRecord {
        id: Uuid = "id", since 0;
        /// 2: topic; 3: group; 4: cluster; 5: transactional id; 6: delegation token; 7: user.
        resource_type: i8 = "resourceType", since 0;
        /// Name of the resource, or a prefix of it.
        resource_name: String = "resourceName", since 0;
        /// How the name is compared: 3: literal; 4: prefixed.
        pattern_type: i8 = "patternType", since 0;
        /// The user to whom the entry applies.
        principal: String = "principal", since 0;
        /// The host from which the user connects.
        host: String = "host", since 0;
        operation: i8 = "operation", since 0;
        /// 2: deny; 3: allow.
        permission_type: i8 = "permissionType", since 0;
    }

    /// An access control entry was removed.
    pub struct RemoveAccessControlEntryRecord {
        id: Uuid = "id", since 0;
    }

    /// A SCRAM credential of a user was set.
    pub struct UserScramCredentialRecord {
        name: String = "name", since 0;
        /// 1: SCRAM-SHA-256; 2: SCRAM-SHA-512.
        mechanism: i8 = "mechanism", since 0;
        salt: Bytes = secret "salt", since 0;
        stored_key: Bytes = secret "storedKey", since 0;
        server_key: Bytes = secret "serverKey", since 0;
        iterations: i32 = "iterations", since 0;
    }

    /// A SCRAM credential of a user was removed.
    pub struct RemoveUserScramCredentialRecord {
        name: String = "name", since 0;
        /// 1: SCRAM-SHA-256; 2: SCRAM-SHA-512.
        mechanism: i8 = "mechanism", since 0;
    }

    /// A delegation token was created or renewed. The token's HMAC is not in the log: every node computes it from
    /// `delegation.token.secret.key`.
    pub struct DelegationTokenRecord {
        owner: String = "owner", since 0;
        requester: String = "requester", since 0;
        renewers: Vec<String> = "renewers", since 0;
        /// Time of creation, in ms.
        issue_timestamp: i64 = "issueTimestamp", since 0;
        /// The token can be renewed until this time, in ms.
        max_timestamp: i64 = "maxTimestamp", since 0;
        /// The token is valid until this time, in ms.
        expiration_timestamp: i64 = "expirationTimestamp", since 0;
        token_id: String = "tokenId", since 0;
    }

    /// A delegation token was removed.
    pub struct RemoveDelegationTokenRecord {
        token_id: String = "tokenId", since 0;
    }
}
