use invariants::one_line::joined;
use node::NodeView;

use crate::describe;
use crate::playback::table::Table;
use crate::run::version_name;

/// The committed metadata according to the node's loader.
pub(crate) fn image(node: NodeView<'_>) -> Vec<String> {
    abridged_image(node, usize::MAX)
}

/// Like [`image()`], with at most `max` configs and `max` SCRAM users.
pub(crate) fn abridged_image(node: NodeView<'_>, max: usize) -> Vec<String> {
    let image = node.image();
    let features = image.features();
    let mut table = Table::default();
    let version = features.metadata_version();
    let version = version.map_or("unknown".to_owned(), |v| {
        format!("{} ({})", v.0, version_name(v))
    });
    table.row(["metadata.version".to_owned(), version]);
    table.row(["kraft.version".to_owned(), node.kraft_version().to_string()]);
    for (name, level) in features
        .levels()
        .filter(|(name, _)| *name != "metadata.version")
    {
        table.row([name.to_owned(), level.to_string()]);
    }
    let mut voters: Vec<i32> = node.voters().voter_ids().map(|id| id.0).collect();
    voters.sort_unstable();
    table.row(["voters".to_owned(), format_ids(&voters)]);
    let cluster = image.cluster();
    let controllers: Vec<i32> = cluster
        .controllers()
        .map(|controller| controller.controller_id)
        .collect();
    table.row(["controllers".to_owned(), format_ids(&controllers)]);
    let brokers: Vec<i32> = cluster.brokers().map(|broker| broker.broker_id).collect();
    table.row(["brokers".to_owned(), format_ids(&brokers)]);
    let (mut configs, mut users) = (image.configs().iter(), image.scram().iter());
    for (kind, resource, key, value) in configs.by_ref().take(max) {
        let value = describe::config_value(key, value);
        table.row([
            describe::config_resource_label(kind, resource),
            format!("{key} = {value}"),
        ]);
    }
    for user in users.by_ref().take(max) {
        table.row(["SCRAM user".to_owned(), user.name.clone()]);
    }
    if configs.next().is_some() || users.next().is_some() {
        table.row(["…", "more configs or users are left out"]);
    }
    table.lines()
}

/// The listeners of each registered controller, according to the node's loader.
pub(crate) fn registrations(node: NodeView<'_>) -> Vec<String> {
    let mut lines = Vec::new();
    for controller in node.image().cluster().controllers() {
        for listener in &controller.end_points {
            let (name, host, port) = (&listener.name, &listener.host, listener.port);
            lines.push(format!(
                "controller {}: {name}://{host}:{port}",
                controller.controller_id
            ));
        }
    }
    if lines.is_empty() {
        lines.push("no controller is registered".to_owned());
    }
    lines
}

fn format_ids(ids: &[i32]) -> String {
    if ids.is_empty() {
        "none".to_owned()
    } else {
        joined(ids)
    }
}
