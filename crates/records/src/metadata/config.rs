//! Records about configurations, quotas and producer ids.

use crate::Float64;
use crate::wire::message;

message! {
    /// A configuration entry was set or removed.
    pub struct ConfigRecord {
        /// 2: topic; 4: broker; 16: client metrics; 32: group.
        resource_type: i8 = "resourceType";
        /// Name of the topic, id of the broker and so on; empty for the default of all brokers.
        resource_name: String = "resourceName";
        name: String = "name";
        /// The new value; `None` removes the entry. It is marked `secret` because some configs hold credentials.
        value: Option<String> = secret "value", default Some(String::new());
    }

    /// A client quota was set or removed.
    pub struct ClientQuotaRecord {
        /// The entity to which the quota applies.
        entity: Vec<EntityData> = "entity";
        /// The name of the quota, such as `producer_byte_rate`.
        key: String = "key";
        /// The limit, in the unit of this quota.
        value: Float64 = "value";
        remove: bool = "remove";
    }

    /// One part of the entity to which a quota applies.
    pub struct EntityData {
        /// `user`, `client-id` or `ip`.
        entity_type: String = "entityType";
        /// Name of the user, client or address; `None` for the default of this type.
        entity_name: Option<String> = "entityName", default Some(String::new());
    }

    /// A broker received a block of producer ids.
    pub struct ProducerIdsRecord {
        broker_id: i32 = "brokerId";
        broker_epoch: i64 = "brokerEpoch", default -1;
        /// First id of the next block.
        next_producer_id: i64 = "nextProducerId";
    }
}
