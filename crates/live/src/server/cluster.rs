//! `DescribeCluster`, with which tools find the active controller (`4.4:core/…/server/ControllerApis.scala`, `AuthHelper`).

use bytes::Bytes;
use node::Node;
use protocol::message::Errors;
use protocol::wire::frame::RequestPrefix;
use records::feature::Capability;
use records::wire::{Layout, message};

use crate::server::io::Rejection;

pub(crate) const API_KEY: i16 = 60;
const BROKER_ENDPOINT: i8 = 1;
const CONTROLLER_ENDPOINT: i8 = 2;
/// The bit mask of the cluster operations allowed without an authorizer: `CREATE`, and `ALTER` to `IDEMPOTENT_WRITE`.
const ALL_OPERATIONS: i32 = 0b1_1111_1010_0000;

message! {
    /// The request of `DESCRIBE_CLUSTER`.
    pub struct DescribeClusterRequest {
        include_authorized_operations: bool = "includeClusterAuthorizedOperations", since 0;
        endpoint_type: i8 = "endpointType", since 1, default BROKER_ENDPOINT;
        include_fenced_brokers: bool = "includeFencedBrokers", since 2;
    }

    /// The response of `DESCRIBE_CLUSTER`.
    pub struct DescribeClusterResponse {
        throttle_time_ms: i32 = "throttleTimeMs", since 0;
        error_code: Errors = "errorCode", since 0;
        error_message: Option<String> = "errorMessage", since 0;
        endpoint_type: i8 = "endpointType", since 1, default BROKER_ENDPOINT;
        cluster_id: String = "clusterId", since 0;
        controller_id: i32 = "controllerId", since 0, default -1;
        nodes: Vec<DescribedNode> = "brokers", since 0;
        authorized_operations: i32 = "clusterAuthorizedOperations", since 0, default i32::MIN;
    }

    /// A registered controller.
    pub struct DescribedNode {
        id: i32 = "brokerId", since 0;
        host: String = "host", since 0;
        port: i32 = "port", since 0;
        rack: Option<String> = "rack", since 0;
        is_fenced: bool = "isFenced", since 2;
    }
}

pub(crate) fn describe(
    node: &Node,
    prefix: RequestPrefix,
    frame: &Bytes,
) -> Result<Bytes, Rejection> {
    let layout = Layout::for_version(prefix.version, 0);
    let request: DescribeClusterRequest = RequestPrefix::request(frame, layout)?;
    let version = node.image().features().metadata_version();
    let features = node.rules().features;
    let controllers_register = version
        .is_some_and(|version| features.supports(version, Capability::ControllerRegistration));
    let error_response = |error_code, message: &str| DescribeClusterResponse {
        error_code,
        error_message: Some(message.to_owned()),
        ..DescribeClusterResponse::default()
    };
    let not_a_broker = |code| error_response(code, "this is a controller, not a broker");
    let response = match request.endpoint_type {
        _ if !controllers_register => error_response(
            Errors::UNSUPPORTED_VERSION,
            "this controller knows no metadata.version in which controllers register",
        ),
        CONTROLLER_ENDPOINT if request.include_authorized_operations => DescribeClusterResponse {
            authorized_operations: ALL_OPERATIONS,
            ..describe_controllers(node)
        },
        CONTROLLER_ENDPOINT => describe_controllers(node),
        BROKER_ENDPOINT if prefix.version == 0 => not_a_broker(Errors::INVALID_REQUEST),
        BROKER_ENDPOINT => not_a_broker(Errors::MISMATCHED_ENDPOINT_TYPE),
        _ => error_response(
            Errors::UNSUPPORTED_ENDPOINT_TYPE,
            "the endpoint type is unknown",
        ),
    };
    Ok(prefix.response(&response, layout)?)
}

fn describe_controllers(node: &Node) -> DescribeClusterResponse {
    let listener = node.config().controller_listener();
    let registered = node.image().cluster().controllers();
    let nodes = registered.filter_map(|controller| {
        let endpoint = controller
            .end_points
            .iter()
            .find(|endpoint| endpoint.name == listener.as_str())?;
        Some(DescribedNode {
            id: controller.controller_id,
            host: endpoint.host.clone(),
            port: endpoint.port.into(),
            ..DescribedNode::default()
        })
    });
    let nodes: Vec<DescribedNode> = nodes.collect();
    let leader = node
        .replica()
        .leader()
        .filter(|leader| nodes.iter().any(|node| node.id == leader.0));
    DescribeClusterResponse {
        endpoint_type: CONTROLLER_ENDPOINT,
        cluster_id: node.replica().config().cluster_id.to_string(),
        controller_id: leader.map_or(-1, |leader| leader.0),
        nodes,
        ..DescribeClusterResponse::default()
    }
}
