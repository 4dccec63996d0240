//! The APIs that are served, and the response that lists them (`4.4:core/…/server/ControllerApis.scala`).

use std::ops::RangeInclusive;

use bytes::Bytes;
use node::Node;
use protocol::message::{ApiKey, ApiVersionsResponseData, Errors};
use protocol::wire::controller_rpc::ControllerApi;
use protocol::wire::frame::RequestPrefix;
use protocol::wire::{self, Api};
use records::StructSchema;
use records::feature::KRAFT_VERSION;
use records::wire::{Described as _, Layout, message};
use releases::controller::KRaftVersionFeatureRecord;
use releases::{Rules, controller_api_versions};

use crate::server::io::Rejection;
use crate::server::{cluster, envelope, lenient};

message! {
    /// The request of `API_VERSIONS`.
    pub struct ApiVersionsRequest {
        software_name: String = "clientSoftwareName", since 3;
        software_version: String = "clientSoftwareVersion", since 3;
        cluster_id: Option<String> = "clusterId", since 5;
        node_id: i32 = "nodeId", since 5, default -1;
    }
}

impl ApiVersionsRequest {
    /// Source: `isValid` in `4.4:clients/…/ApiVersionsRequest.java`.
    fn is_valid(&self, version: i16) -> bool {
        let is_alphanumeric = |c: char| c.is_ascii_alphanumeric();
        let is_valid_name = |text: &str| {
            text.starts_with(is_alphanumeric)
                && text.ends_with(is_alphanumeric)
                && text
                    .chars()
                    .all(|c| is_alphanumeric(c) || c == '-' || c == '.')
        };
        self.cluster_id.is_none() == (self.node_id == -1)
            && (version < 3
                || is_valid_name(&self.software_name) && is_valid_name(&self.software_version))
    }
}

pub(crate) fn request_schema(prefix: RequestPrefix) -> Option<(&'static StructSchema, Layout)> {
    let (schema, first_flexible) = match prefix.api_key {
        envelope::API_KEY => (envelope::EnvelopeRequest::SCHEMA, 0),
        cluster::API_KEY => (cluster::DescribeClusterRequest::SCHEMA, 0),
        key => Api::from_code(key)
            .map(|api| (wire::schema(api.request()), api.first_flexible_version()))?,
    };
    Some((schema, Layout::for_version(prefix.version, first_flexible)))
}

/// The API keys and version ranges that this server supports for a release.
pub fn served_apis(rules: &Rules) -> impl Iterator<Item = (i16, RangeInclusive<i16>)> {
    let keys = Api::all()
        .map(Api::code)
        .chain([envelope::API_KEY, cluster::API_KEY]);
    keys.filter_map(|key| Some((key, versions(rules, key)?)))
}

pub(crate) fn versions(rules: &Rules, api_key: i16) -> Option<RangeInclusive<i16>> {
    // The list of APIs is part of every recording of a live node, so it stays without this one.
    if api_key == ControllerApi::AlterConfigs as i16 {
        return None;
    }
    let raft_versions = rules.raft.api_versions.versions(api_key);
    raft_versions.or_else(|| controller_api_versions(rules.release.rule_set().line(), api_key))
}

pub(crate) fn check_served(rules: &Rules, prefix: RequestPrefix) -> Result<(), Rejection> {
    let RequestPrefix {
        api_key, version, ..
    } = prefix;
    match versions(rules, api_key) {
        Some(versions) if versions.contains(&version) => Ok(()),
        _ => Err(Rejection::NotServed { api_key, version }),
    }
}

pub(crate) fn api_versions_layout(version: i16) -> Layout {
    let api = Api::Raft(ApiKey::ApiVersions);
    Layout::for_version(version, api.first_flexible_version())
}

/// Builds the response frame for an `ApiVersions` request.
pub(crate) fn api_versions_response(
    node: &Node,
    prefix: RequestPrefix,
    frame: &Bytes,
) -> Result<Bytes, Rejection> {
    let rules = node.rules();
    let layout = api_versions_layout(prefix.version);
    if check_served(rules, prefix).is_err() && lenient::has_header(frame, layout) {
        // Respond in version 0 with the supported range, so that a newer client can retry (KIP-511).
        let supported_range = served_apis(rules).filter(|(key, _)| *key == prefix.api_key);
        let response = ApiVersionsResponseData::new(Errors::UNSUPPORTED_VERSION, supported_range);
        return Ok(prefix.response(&response, api_versions_layout(0))?);
    }
    let request: ApiVersionsRequest = RequestPrefix::request(frame, layout)?;
    if !request.is_valid(prefix.version) {
        let response = ApiVersionsResponseData::new(Errors::INVALID_REQUEST, []);
        return Ok(prefix.response(&response, layout)?);
    }
    let supported = rules
        .features
        .supported_features(node.config().server().unstable_feature_versions);
    let supported = supported
        .iter()
        .map(|(name, range)| (*name, range.min..=range.max));
    let mut finalized = node.finalized_features();
    if rules.controller.kraft_version_feature_record != KRaftVersionFeatureRecord::Stored {
        finalized
            .levels
            .insert(KRAFT_VERSION.to_owned(), node.replica().log_kraft_version());
    }
    let response = ApiVersionsResponseData::new(Errors::NONE, served_apis(rules))
        .with_supported_features(supported, prefix.version)
        .with_finalized_features(finalized.epoch, finalized.levels);
    Ok(prefix.response(&response, layout)?)
}
