//! Compares the output of real nodes with a transcript of the model. Three things may differ, because Kafka does not determine them.

/// The start of the line for a fault that Kafka has logged. The model has no such line.
const LOGGED: &str = "warns: Kafka logs ";
/// What precedes the model's own description of an exception.
const BEFORE_DESCRIPTION: [&str; 4] = [
    " thread: ",
    "does not start",
    "format refused: ",
    "refuses to start",
];

/// The lines without what may differ: the description of an exception after its class and thread, Kafka's own log messages, and the order
/// between the callbacks of different listeners, which is a race between their threads.
pub(super) fn comparable(lines: &[String]) -> Vec<String> {
    let shortened = |line: &String| {
        let end = BEFORE_DESCRIPTION
            .iter()
            .find_map(|mark| Some(line.find(mark)? + mark.len()));
        line[..end.unwrap_or(line.len())].to_owned()
    };
    let mut lines: Vec<String> = lines
        .iter()
        .filter(|line| !line.contains(LOGGED))
        .map(shortened)
        .collect();
    let is_callback =
        |line: &String| line.starts_with("loader ") || line.starts_with("controller  ");
    for callbacks in lines.chunk_by_mut(|one, next| is_callback(one) && is_callback(next)) {
        callbacks.sort_by_key(|line| line.starts_with("loader "));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn same(one: &str, other: &str) -> bool {
        let lines = |text: &str| comparable(&text.lines().map(str::to_owned).collect::<Vec<_>>());
        lines(one) == lines(other)
    }

    #[test]
    fn only_the_order_between_listeners_is_free() {
        let model = "loader      a\ncontroller  a\nloader      b";
        assert!(same(model, "controller  a\nloader      a\nloader      b"));
        assert!(!same(model, "loader      b\ncontroller  a\nloader      a"));
    }

    #[test]
    fn an_exit_keeps_its_exception_and_its_thread() {
        let exit = |class, thread, text| {
            format!("node 1 exits with {class}: fatal fault in the {thread} thread: {text}")
        };
        let model = exit("A", "raft", "one");
        assert!(same(&model, &exit("A", "raft", "another")));
        assert!(
            !same(&model, &exit("B", "raft", "one")) && !same(&model, &exit("A", "loader", "one"))
        );
    }
}
