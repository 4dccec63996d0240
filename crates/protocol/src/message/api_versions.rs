//! The `ApiVersions` RPC. The `*Data` structs mirror Kafka's wire schema.

use std::ops::RangeInclusive;
use std::sync::Arc;

use records::wire::message;

use super::errors::Errors;
use super::rpc::{ContentError, Rpc};
use crate::SupportedVersionRange;

/// The only feature that Raft looks up.
const KRAFT_VERSION: &str = "kraft.version";
/// The software name and version that Kafka's Java client sends if it cannot determine its own version.
///
/// Source: `4.4:clients/…/ApiVersionsRequest.java` and `AppInfoParser.java`.
const SOFTWARE_NAME: &str = "apache-kafka-java";
const SOFTWARE_VERSION: &str = "unknown";

/// `API_VERSIONS`. Raft does not use the fields of this request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ApiVersionsRequest;

/// Response to `API_VERSIONS`, with the fields that Raft uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApiVersionsResponse {
    pub error_code: Errors,
    /// The levels of kraft.version that the responder supports; `None` if it does not have this feature.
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
    pub struct ApiVersionsRequestData {
        /// `apache-kafka-java` for the clients of Kafka.
        client_software_name: String = ignorable "clientSoftwareName", since 3;
        client_software_version: String = ignorable "clientSoftwareVersion", since 3;
        /// Id of the cluster that the client expects; `None` for any.
        cluster_id: Option<Arc<str>> = ignorable "clusterId", since 5;
        /// Id of the node that the client expects; −1 for any.
        node_id: i32 = ignorable "nodeId", since 5, default -1;
    }

    /// Response to `API_VERSIONS`.
    #[non_exhaustive]
    pub struct ApiVersionsResponseData {
        error_code: Errors = "errorCode";
        /// The supported APIs. Raft leaves this list empty.
        api_keys: Vec<ApiVersionData> = "apiKeys";
        throttle_time_ms: i32 = ignorable "throttleTimeMs", since 1;
        /// The features that the responder supports.
        supported_features: Vec<SupportedFeatureData> = ignorable "supportedFeatures", since 3, tag 0;
        /// The metadata offset at which the finalized features last changed; −1 if they are unknown.
        finalized_features_epoch: i64 = ignorable "finalizedFeaturesEpoch", since 3, default -1, tag 1;
        /// Omits features at level 0.
        finalized_features: Vec<FinalizedFeatureForm> = ignorable "finalizedFeatures", since 3, tag 2;
        /// Unused by Raft.
        zk_migration_ready: bool = ignorable "zkMigrationReady", since 3, tag 3;
    }

    /// The versions of an API that a node supports.
    #[non_exhaustive]
    pub struct ApiVersionData {
        api_key: i16 = "apiKey";
        min_version: i16 = "minVersion";
        max_version: i16 = "maxVersion";
    }

    /// The levels of a feature that a node supports.
    #[non_exhaustive]
    pub struct SupportedFeatureData {
        name: String = "name", since 3;
        min_version: i16 = "minVersion", since 3;
        max_version: i16 = "maxVersion", since 3;
    }

    /// The finalized level of a feature (Kafka's `FinalizedFeatureKey`).
    #[non_exhaustive]
    pub struct FinalizedFeatureForm {
        name: String = "name", since 3;
        max_version_level: i16 = "maxVersionLevel", since 3;
        min_version_level: i16 = "minVersionLevel", since 3;
    }
}

impl ApiVersionsResponseData {
    /// A response that lists these API keys with their versions, and no features.
    pub fn new(
        error_code: Errors,
        apis: impl IntoIterator<Item = (i16, RangeInclusive<i16>)>,
    ) -> Self {
        let api_keys = apis.into_iter().map(|(api_key, versions)| ApiVersionData {
            api_key,
            min_version: *versions.start(),
            max_version: *versions.end(),
            ..ApiVersionData::default()
        });
        Self {
            error_code,
            api_keys: api_keys.collect(),
            ..Self::default()
        }
    }

    /// Sets the supported levels of features. Before API `version` 4, clients treat a minimum level of 0 as an error, so such
    /// features are left out (KAFKA-17492, `4.4:clients/…/ApiVersionsResponse.java`).
    #[must_use]
    pub fn with_supported_features<'a>(
        self,
        features: impl IntoIterator<Item = (&'a str, RangeInclusive<i16>)>,
        version: i16,
    ) -> Self {
        let supported = features
            .into_iter()
            .filter(|(_, levels)| version >= 4 || *levels.start() != 0);
        let entries = supported.map(|(name, levels)| SupportedFeatureData {
            name: name.to_owned(),
            min_version: *levels.start(),
            max_version: *levels.end(),
            ..SupportedFeatureData::default()
        });
        Self {
            supported_features: entries.collect(),
            ..self
        }
    }

    /// Sets the finalized feature levels, omitting those at 0. `epoch` is the offset of their last change; `None` if unknown.
    #[must_use]
    pub fn with_finalized_features(
        self,
        epoch: Option<i64>,
        levels: impl IntoIterator<Item = (String, i16)>,
    ) -> Self {
        let enabled = levels.into_iter().filter(|(_, level)| *level != 0);
        let entries = enabled.map(|(name, level)| FinalizedFeatureForm {
            name,
            max_version_level: level,
            min_version_level: level,
            ..FinalizedFeatureForm::default()
        });
        Self {
            finalized_features_epoch: epoch.unwrap_or(-1),
            finalized_features: entries.collect(),
            ..self
        }
    }
}

impl Rpc for ApiVersionsRequest {
    type Data = ApiVersionsRequestData;

    fn to_data(&self, _: i16) -> ApiVersionsRequestData {
        ApiVersionsRequestData {
            client_software_name: SOFTWARE_NAME.to_owned(),
            client_software_version: SOFTWARE_VERSION.to_owned(),
            ..ApiVersionsRequestData::default()
        }
    }

    fn from_data(_: ApiVersionsRequestData, _: i16) -> Result<Self, ContentError> {
        Ok(ApiVersionsRequest)
    }
}

impl Rpc for ApiVersionsResponse {
    type Data = ApiVersionsResponseData;

    /// Reports only kraft.version, and lists no APIs.
    fn to_data(&self, version: i16) -> ApiVersionsResponseData {
        let features = self
            .kraft_version
            .map(|range| (KRAFT_VERSION, range.min..=range.max));
        ApiVersionsResponseData::new(self.error_code, []).with_supported_features(features, version)
    }

    fn from_data(data: ApiVersionsResponseData, _: i16) -> Result<Self, ContentError> {
        let mut features = data.supported_features.into_iter();
        let kraft_version = features.find(|feature| feature.name == KRAFT_VERSION);
        Ok(ApiVersionsResponse {
            error_code: data.error_code,
            kraft_version: kraft_version.map(|feature| SupportedVersionRange {
                min: feature.min_version,
                max: feature.max_version,
            }),
        })
    }
}
