use std::sync::Arc;

use records::wire::message;

use super::errors::Errors;
use super::rpc::{Content, Rpc};
use crate::SupportedVersionRange;

/// The only feature that raft looks up.
const KRAFT_VERSION: &str = "kraft.version";
/// The software name and version that Kafka's clients send if the version is unknown.
///
/// Source: `4.4:clients/…/ApiVersionsRequest.java` and `AppInfoParser.java`.
const SOFTWARE_NAME: &str = "apache-kafka-java";
const SOFTWARE_VERSION: &str = "unknown";

/// `API_VERSIONS`. Raft does not use the fields of this request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ApiVersionsRequest;

/// Response to `API_VERSIONS`, with the fields that raft uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApiVersionsResponse {
    pub error_code: Errors,
    /// The levels of kraft.version that the receiver supports; `None` if it does not have this feature.
    pub kraft_version: Option<SupportedVersionRange>,
}

impl ApiVersionsResponse {
    /// A response that contains only an error.
    pub fn failed(error_code: Errors) -> Self {
        ApiVersionsResponse {
            error_code,
            kraft_version: None,
        }
    }
}

message! {
    /// `API_VERSIONS`.
    pub struct ApiVersionsRequestForm {
        /// `apache-kafka-java` for the clients of Kafka.
        client_software_name: String = ignorable "clientSoftwareName", since 3;
        client_software_version: String = ignorable "clientSoftwareVersion", since 3;
        /// Id of the cluster that the client expects; `None` for any.
        cluster_id: Option<Arc<str>> = ignorable "clusterId", since 5;
        /// Id of the node that the client expects; −1 for any.
        node_id: i32 = ignorable "nodeId", since 5, default -1;
    }

    /// Response to `API_VERSIONS`.
    pub struct ApiVersionsResponseForm {
        error_code: Errors = "errorCode", since 0;
        /// The supported APIs. Raft leaves this list empty.
        api_keys: Vec<ApiVersionForm> = "apiKeys", since 0;
        /// Always the default value.
        throttle_time_ms: i32 = ignorable "throttleTimeMs", since 1;
        /// The features that the receiver supports.
        supported_features: Vec<SupportedFeatureForm> = ignorable "supportedFeatures", since 3, tag 0;
        /// Always the default value.
        finalized_features_epoch: i64 = ignorable "finalizedFeaturesEpoch", since 3, default -1, tag 1;
        /// Always the default value.
        finalized_features: Vec<FinalizedFeatureForm> = ignorable "finalizedFeatures", since 3, tag 2;
        /// Always the default value.
        zk_migration_ready: bool = ignorable "zkMigrationReady", since 3, tag 3;
    }

    /// The versions of an API that a node supports.
    pub struct ApiVersionForm {
        api_key: i16 = "apiKey", since 0;
        min_version: i16 = "minVersion", since 0;
        max_version: i16 = "maxVersion", since 0;
    }

    /// The levels of a feature that a node supports.
    pub struct SupportedFeatureForm {
        name: String = "name", since 3;
        min_version: i16 = "minVersion", since 3;
        max_version: i16 = "maxVersion", since 3;
    }

    /// The finalized level of a feature.
    pub struct FinalizedFeatureForm {
        name: String = "name", since 3;
        max_version_level: i16 = "maxVersionLevel", since 3;
        min_version_level: i16 = "minVersionLevel", since 3;
    }
}

impl Rpc for ApiVersionsRequest {
    type Form = ApiVersionsRequestForm;

    fn to_form(&self, _: i16) -> ApiVersionsRequestForm {
        ApiVersionsRequestForm {
            client_software_name: SOFTWARE_NAME.to_owned(),
            client_software_version: SOFTWARE_VERSION.to_owned(),
            ..ApiVersionsRequestForm::default()
        }
    }

    fn of_form(_: ApiVersionsRequestForm, _: i16) -> Result<Self, Content> {
        Ok(ApiVersionsRequest)
    }
}

impl Rpc for ApiVersionsResponse {
    type Form = ApiVersionsResponseForm;

    /// Raft uses only its own feature, and does not list APIs.
    ///
    /// Clients that use versions before 4 treat a minimum level of 0 as an error (KAFKA-17011). For them, the minimum
    /// level is 1, and features with only level 0 are left out. Source: `4.4:clients/…/ApiVersionsResponse.java`.
    fn to_form(&self, version: i16) -> ApiVersionsResponseForm {
        let lowest = if version < 4 { 1 } else { i16::MIN };
        let features = self.kraft_version.iter().map(|range| SupportedFeatureForm {
            name: KRAFT_VERSION.to_owned(),
            min_version: range.min.max(lowest),
            max_version: range.max,
            ..SupportedFeatureForm::default()
        });
        let told = features.filter(|feature| feature.min_version <= feature.max_version);
        ApiVersionsResponseForm {
            error_code: self.error_code,
            supported_features: told.collect(),
            ..ApiVersionsResponseForm::default()
        }
    }

    fn of_form(form: ApiVersionsResponseForm, _: i16) -> Result<Self, Content> {
        let mut features = form.supported_features.into_iter();
        let kraft_version = features.find(|feature| feature.name == KRAFT_VERSION);
        Ok(ApiVersionsResponse {
            error_code: form.error_code,
            kraft_version: kraft_version.map(|feature| SupportedVersionRange {
                min: feature.min_version,
                max: feature.max_version,
            }),
        })
    }
}
