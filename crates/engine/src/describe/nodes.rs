use records::NodeId;

/// `node 1`, `nodes 1 and 2`, or `nodes 1, 2 and 3`; empty if there are no nodes.
pub fn nodes(ids: &[NodeId]) -> String {
    let names: Vec<String> = ids.iter().map(ToString::to_string).collect();
    match names.split_last() {
        Some((last, [])) => format!("node {last}"),
        Some((last, others)) => format!("nodes {} and {last}", others.join(", ")),
        None => String::new(),
    }
}
