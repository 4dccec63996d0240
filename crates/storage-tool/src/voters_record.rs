//! Builds the `VotersRecord` for the bootstrap snapshot of a new dynamic quorum.

use determinism::java::HashTable;
use records::control::{KRaftVersionFeature, Voter, VoterEndpoint, VotersRecord};

use crate::dynamic_voters::DynamicVoters;

/// Builds the record, with the voters in the order of Kafka's hash maps. Each has one endpoint, for the first controller listener.
pub(crate) fn voters_record(voters: &DynamicVoters, listener_name: &str) -> VotersRecord {
    let mut ordered: Vec<_> = voters.values().collect();
    // Kafka collects the voters into a `HashMap` and then copies it. Each sort reproduces the iteration order of one map.
    HashTable::new().sort(&mut ordered, |voter| voter.id.0);
    HashTable::copy_of_map(ordered.len()).sort(&mut ordered, |voter| voter.id.0);
    let voters = ordered.into_iter().map(|voter| Voter {
        voter_id: voter.id.0,
        voter_directory_id: voter.directory_id,
        endpoints: vec![VoterEndpoint {
            name: listener_name.to_uppercase(),
            host: voter.host.clone(),
            port: voter.port,
            ..VoterEndpoint::default()
        }],
        kraft_version_feature: KRaftVersionFeature {
            min_supported_version: 0,
            max_supported_version: 1,
            ..KRaftVersionFeature::default()
        },
        ..Voter::default()
    });
    VotersRecord {
        voters: voters.collect(),
        ..VotersRecord::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_voter_has_the_endpoint_of_the_first_controller_listener() {
        let text = "8@b:2:JEXY6aqzQY-32P5TStzaFg,1@a:1:MvDxzVmcRsaTz33bUuRU6A";
        let voters = crate::dynamic_voters::parse(text).unwrap();
        let record = voters_record(&voters, "controller");
        let actual: Vec<_> = record
            .voters
            .iter()
            .map(|v| (v.voter_id, v.endpoints[0].name.as_str()))
            .collect();
        assert_eq!(
            actual,
            [(8, "CONTROLLER"), (1, "CONTROLLER")],
            "in a hash table of four buckets, id 8 is in bucket 0 and id 1 in bucket 1"
        );
    }
}
