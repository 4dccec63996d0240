//! Records about access control, SCRAM credentials and delegation tokens.

use bytes::Bytes;

use crate::Uuid;
use crate::wire::message;

message! {
    /// An access control entry was added.
    pub struct AccessControlEntryRecord {
        id: Uuid = "id";
        /// 2: topic; 3: group; 4: cluster; 5: transactional id; 6: delegation token; 7: user.
        resource_type: i8 = "resourceType";
        /// Name of the resource, or a prefix of it.
        resource_name: String = "resourceName";
        /// How the name is compared: 3: literal; 4: prefixed.
        pattern_type: i8 = "patternType";
        /// The user to whom the entry applies.
        principal: String = "principal";
        /// The host from which the user connects.
        host: String = "host";
        operation: i8 = "operation";
        /// 2: deny; 3: allow.
        permission_type: i8 = "permissionType";
    }

    /// An access control entry was removed.
    pub struct RemoveAccessControlEntryRecord {
        id: Uuid = "id";
    }

    /// A SCRAM credential of a user was set.
    pub struct UserScramCredentialRecord {
        name: String = "name";
        /// 1: SCRAM-SHA-256; 2: SCRAM-SHA-512.
        mechanism: i8 = "mechanism";
        salt: Bytes = secret "salt";
        stored_key: Bytes = secret "storedKey";
        server_key: Bytes = secret "serverKey";
        iterations: i32 = "iterations";
    }

    /// A SCRAM credential of a user was removed.
    pub struct RemoveUserScramCredentialRecord {
        name: String = "name";
        /// 1: SCRAM-SHA-256; 2: SCRAM-SHA-512.
        mechanism: i8 = "mechanism";
    }

    /// A delegation token was created or renewed. The token's HMAC is not in the log: every node computes it from
    /// `delegation.token.secret.key`.
    pub struct DelegationTokenRecord {
        owner: String = "owner";
        requester: String = "requester";
        renewers: Vec<String> = "renewers";
        /// Time of creation, in ms.
        issue_timestamp: i64 = "issueTimestamp";
        /// The token can be renewed until this time, in ms.
        max_timestamp: i64 = "maxTimestamp";
        /// The token is valid until this time, in ms.
        expiration_timestamp: i64 = "expirationTimestamp";
        token_id: String = "tokenId";
    }

    /// A delegation token was removed.
    pub struct RemoveDelegationTokenRecord {
        token_id: String = "tokenId";
    }
}
