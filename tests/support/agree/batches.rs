//! Normalizes log batches so that a simulated log can be compared with one recorded from real Kafka.

use serde_json::{Value, json};

use crate::recorded::{Batch, Record};

/// Selects the parts of a log that are compared. The other parts vary between runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Strictness {
    /// There was one controller. Everything must agree, except periodic no-op batches.
    SingleController,
    /// There were several controllers, so values that depend on timing are ignored: epochs, granting voters, the order and batching
    /// of registrations, offsets after the first registration, and all voter sets except the last.
    MultipleControllers,
}

/// The parts of a log that must agree, as JSON.
pub(super) fn normalize_log(
    log: impl Iterator<Item = Batch>,
    strictness: Strictness,
) -> Vec<Value> {
    let batches = log
        .filter(|batch| !is_only_no_ops(batch))
        .map(|batch| Batch {
            noops_before: None,
            ..batch
        });
    match strictness {
        Strictness::SingleController => batches.map(|batch| json!(batch)).collect(),
        Strictness::MultipleControllers => normalize_timing(batches),
    }
}

fn is_only_no_ops(batch: &Batch) -> bool {
    let mut records = batch.records.iter();
    !batch.records.is_empty() && records.all(|record| record.kind == "NO_OP_RECORD")
}

/// Removes what [`Strictness::MultipleControllers`] ignores. The last voter set and the sorted registrations move to the end.
fn normalize_timing(batches: impl Iterator<Item = Batch>) -> Vec<Value> {
    let (mut normalized, mut registrations, mut voters) = (Vec::new(), Vec::new(), None);
    for batch in batches {
        let mut as_json = json!(batch);
        let (new_registrations, other_records): (Vec<Record>, Vec<Record>) = batch
            .records
            .into_iter()
            .partition(Record::is_controller_registration);
        let has_registrations = !new_registrations.is_empty();
        registrations.extend(new_registrations);
        let Some(first_kind) = other_records.first().map(|record| record.kind.clone()) else {
            continue;
        };
        let sets_voters = first_kind == "KRaftVoters";
        let ignored_fields = [
            ("epoch", true),
            (
                "size",
                has_registrations || sets_voters || first_kind == "LeaderChange",
            ),
            ("offset", !registrations.is_empty()),
        ];
        if let Some(fields) = as_json.as_object_mut() {
            fields.retain(|name, _| !ignored_fields.contains(&(name.as_str(), true)));
            let records = other_records.into_iter().map(without_granting_voters);
            fields.insert("records".to_owned(), records.collect());
        }
        if sets_voters {
            voters = Some(as_json);
        } else {
            normalized.push(as_json);
        }
    }
    normalized.extend(voters);
    registrations.sort_by_key(|record| record.field("controllerId").to_string());
    normalized.push(json!({ "registrations": registrations }));
    normalized
}

fn without_granting_voters(mut record: Record) -> Value {
    if record.is_leader_change() {
        record.data.shift_remove("grantingVoters");
    }
    json!(record)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(batches: Value) -> std::vec::IntoIter<Batch> {
        serde_json::from_value::<Vec<Batch>>(batches)
            .unwrap()
            .into_iter()
    }

    fn batch(offset: i64, records: &Value) -> Value {
        json!({ "offset": offset, "epoch": 3, "control": false, "size": 9, "records": records })
    }

    #[test]
    fn no_op_batches_are_left_out() {
        let data_batch = batch(1, &json!([{ "type": "X", "version": 0, "data": {} }]));
        let mut after_no_op = data_batch.clone();
        after_no_op["noops_before"] = 1.into();
        let all = json!([batch(0, &json!([{ "type": "NO_OP_RECORD" }])), after_no_op]);
        assert_eq!(
            normalize_log(log(all), Strictness::SingleController),
            [data_batch]
        );
    }

    #[test]
    fn registrations_and_epochs_are_normalized_with_several_controllers() {
        let registration = |id| json!({ "type": "REGISTER_CONTROLLER_RECORD", "version": 0, "data": { "controllerId": id } });
        let leader_change = |data| json!([{ "type": "LeaderChange", "version": 0, "data": data }]);
        let other = json!({ "type": "X", "version": 0, "data": {} });
        let all = json!([
            batch(
                0,
                &leader_change(json!({ "leaderId": 1, "grantingVoters": [1] }))
            ),
            batch(1, &json!([registration(2), other])),
            batch(3, &json!([registration(1)])),
        ]);
        let expected = [
            json!({ "offset": 0, "control": false, "records": leader_change(json!({ "leaderId": 1 })) }),
            json!({ "control": false, "records": [other] }),
            json!({ "registrations": [registration(1), registration(2)] }),
        ];
        assert_eq!(
            normalize_log(log(all), Strictness::MultipleControllers),
            expected
        );
    }
}
