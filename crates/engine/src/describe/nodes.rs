use records::NodeId;

/// Formats ids as `node 1`, `nodes 1 and 2`, or `nodes 1, 2 and 3`. The result is empty if there are no ids.
pub fn nodes(ids: &[NodeId]) -> String {
    let names: Vec<String> = ids.iter().map(ToString::to_string).collect();
    match names.split_last() {
        Some((last, [])) => format!("node {last}"),
        Some((last, others)) => format!("nodes {} and {last}", others.join(", ")),
        None => String::new(),
    }
}
