//! Minimizes a schedule (a list of commands) on which kraftsim and Kafka differ.

use serde_json::Value;

/// Removes the commands without which `still_differs` remains true. Tries at most `attempts_left` candidate schedules.
///
/// It first removes half of the schedule at once, and then smaller parts. The first command always stays.
pub fn shrink(
    schedule: &[Value],
    mut attempts_left: usize,
    mut still_differs: impl FnMut(&[Value]) -> bool,
) -> Vec<Value> {
    let mut shortest = schedule.to_vec();
    let mut chunk_len = shortest.len() / 2;
    while chunk_len > 0 && attempts_left > 0 {
        let mut start = 1;
        let mut removed_any = false;
        while start < shortest.len() && attempts_left > 0 {
            let end = (start + chunk_len).min(shortest.len());
            let candidate = [&shortest[..start], &shortest[end..]].concat();
            attempts_left -= 1;
            if still_differs(&candidate) {
                shortest = candidate;
                removed_any = true;
            } else {
                start = end;
            }
        }
        if !removed_any || chunk_len > 1 {
            chunk_len /= 2;
        }
    }
    shortest
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn irrelevant_commands_are_removed() {
        let schedule: Vec<Value> = (0..40).map(|n| json!(n)).collect();
        let contains_both =
            |commands: &[Value]| commands.contains(&json!(7)) && commands.contains(&json!(31));
        let shrunk = shrink(&schedule, 1000, contains_both);
        assert_eq!(shrunk, [json!(0), json!(7), json!(31)]);
        assert_eq!(shrink(&schedule, 0, contains_both).len(), 40);
    }
}
