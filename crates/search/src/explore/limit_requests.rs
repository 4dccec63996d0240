//! Request templates for the profile `limits`. `{a|b}` expands to `a` or `b` at random, and the alternative `x*9` repeats `x` nine
//! times.

use determinism::Rng;
use scenario::Action;

use crate::workload::{Draw, parse_action};

/// Each group creates, changes, deletes and recreates one kind of entity. There are few names, so that the requests interact.
pub(super) const LIFE_CYCLES: &[&[&str]] = &[
    &[
        "create-topic {a|b} partitions {1|4} replication-factor {1|2}{| config retention.ms 1000| config cleanup.policy compact}",
        "alter-config topic {a|b} {set retention.ms 5|delete retention.ms|set min.insync.replicas 2}",
        "delete-topic {a|b}",
    ],
    &[
        "create-topic {a|b} on 101 on 102 on 103 on 101",
        "reassign {a|b} {0|0|3} {to 101 102 103|to 104|cancel}",
        "create-partitions {a|b} {5|6|7}",
    ],
    &["{set|set|delete}-credential {alice|bob|carol} SCRAM-SHA-{256|256|512}"],
    &[
        "create-acl {allow|deny} User:{alice|bob} read topic a{| prefixed}",
        "delete-acls{| allow| principal User:bob}",
    ],
    &[
        "{set-quota producer_byte_rate 1024|set-quota request_percentage 5|delete-quota producer_byte_rate|delete-quota request_percentage} \
       for {user alice|default-user|user alice client-id app}",
    ],
    &[
        "alter-config {cluster|cluster|broker 1|broker 101} {set min.insync.replicas 1|set min.insync.replicas 2|set log.retention.ms 9|delete log.retention.ms}",
    ],
    &[
        "{unregister-broker|register-broker|broker-heartbeat|allocate-producer-ids} {103|104}",
        "broker-heartbeat {101|102}{|| fence| shutdown}",
    ],
    &[
        "{upgrade-feature group.version 1|downgrade-feature group.version 0|upgrade-feature transaction.version 2|downgrade-feature transaction.version 0}",
    ],
];

/// Values at and around the limits, and arguments that are plausible but wrong.
pub(super) const BOUNDARY_REQUESTS: &[&str] = &[
    r#"create-topic "{n*248|n*249|n*250||.|..|...|a b|a |A|a.b|a_b|é|-|__consumer_offsets}" partitions 1 replication-factor 1"#,
    "create-topic {a|b} partitions {0|1|2|10001} replication-factor {-2|-1|0|1|3|4|5|32767}",
    "create-topic {a|b} on {101|101 101|1|0|2147483647|101 102 on 103|101 102 103 104}",
    r#"delete-topic "{A|a |n*249|n*250|*|a,b}""#,
    "create-partitions {a|b|A} {0|1|2|4|5}{|| on 101| on 101 101| on 1}",
    r#"set-topic-config {a|b} min.insync.replicas "{0|1|+2|02|5|2147483647|2147483648|-1|2.0|all|}""#,
    r#"set-topic-config {a|b} retention.ms "{-2|-1|0|9223372036854775807|9223372036854775808|7d|1e3|1,000| 5}""#,
    r#"set-topic-config {a|b} max.message.bytes "{-1|0|2147483647|2147483648|1MB}""#,
    "set-topic-config {a|b} segment.bytes {13|14|1048575|1048576|2147483647|2147483648}",
    "set-topic-config {a|b} min.cleanable.dirty.ratio {-0.1|0|.5|1|1.0001|50|NaN}",
    "set-topic-config {a|b} compression.gzip.level {-2|-1|0|1|9|10}",
    "set-topic-config {a|b} {min|max}.compaction.lag.ms {0|1|2}",
    r#"alter-config topic {a|b} {set|append|subtract} cleanup.policy "{Delete|compact, delete|compact;delete|[compact,delete]|none}""#,
    "set-topic-config {a|b} {log.retention.ms|retention.hours|RETENTION.MS|unclean.leader.election.enable|compression.type} {1|True|GZIP}",
    "alter-config {broker 0|broker 2147483647|broker 1|cluster} set {min.insync.replicas|log.retention.ms} {1|5|2147483647}",
    "reassign {a|b} {0|1|4|2147483647} {to 1|to 101 101|to 2147483647|to 101 102 103 104|to 102 same-factor|cancel}",
    "elect-leader {a|b|A} {0|1|4|2147483647}{| unclean}",
    "alter-partition {a|b} {0|1|4} isr {101|102|101 101|101 102|1}{|| recovering| from 104}",
    "assign-directory {a|b} {0|4} broker {101|102|1} directory {1|2|3}",
    "{register-broker|unregister-broker|allocate-producer-ids} {0|1|2147483647}",
    r#"set-credential "{alice|Alice|User:alice|a=b|é||u*255}" SCRAM-SHA-{256|512} iterations {4095|4096|4097|16383|16384|16385}"#,
    r#"create-acl allow "{User:alice|alice|user:alice|User:|:|User:*|*}" read topic "{a|*|a*||n*250}"{| prefixed}"#,
    r#"create-acl deny User:bob all group g host "{*||10.0.0.1:9092|10.0.0.0/0|10.0.0.0/32|10.0.0.0/33|::1/128|::1/129|10.0.*}""#,
    "set-quota {producer_byte_rate|request_percentage|controller_mutation_rate|producer.byte.rate} \
     {-1|0|0.5|1|100|101|9223372036854775808|9223372036854777856} for {user alice|user <default>|default-client-id|default-ip}",
    "set-quota connection_creation_rate {0|1|1.5|2147483647|2147483648} for {ip 10.0.0.1|default-ip|user alice}",
    "{upgrade|downgrade}-feature {group.version|transaction.version} {0|1|2|3|32767}",
];

/// Requests that run into a guard of the controller, at least in some states.
pub(super) const GUARD_REQUESTS: &[&str] = &[
    "register-broker 105 with {reserved-directory|repeated-directory|foreign-directory|old-metadata-version|missing-features|unknown-feature}",
    "unregister-broker 105",
    r#"{alter|replace}-config {broker 101|broker 101|cluster} set cordoned.log.dirs "{|/a|/a,/b}""#,
    "alter-config {broker 101|cluster} {delete cordoned.log.dirs|delete min.insync.replicas|set ssl.key.password secret}",
    "replace-config {cluster|broker 101|broker 1|topic a}{| set min.insync.replicas 2| set unclean.leader.election.enable true}{|| dry-run}",
    "replace-config topic a set retention.ms 1 and replace-config topic {b|A} set {retention.ms|no.such.config} 2",
    "alter-config cluster set log.retention.ms 1 and alter-config {cluster|broker 109|topic a|topic A} set min.insync.replicas 2",
    "create-topic {a|c.d} and create-topic {a|b|c_d|..} and create-topic {a|b} on {101|109}",
    "create-topic {a|b} partitions 1 on 101 and create-topic e replication-factor 1 on 101",
    // With a valid replication factor, a controller that misses the overflow would run out of memory.
    "create-topic x partitions {2147483647|9999} replication-factor 0 and create-topic y partitions {1|2} replication-factor 0",
    "create-partitions a {3|7} and create-partitions {a|b|A} {1|7}",
    "delete-topic {a|b} and delete-topic {a|b|A}",
    "delete-topic {a|b} by-id and delete-topic {a|b|A} by-id",
    "{set|delete}-credential alice SCRAM-SHA-256 and {set|delete}-credential {alice|bob} SCRAM-SHA-{256|512} \
     and {set|delete}-credential {alice|bob|carol} SCRAM-SHA-512",
    "set-quota producer_byte_rate {1|0} for user alice and {set-quota producer_byte_rate 2|delete-quota request_percentage} for user {alice|bob} \
     and set-quota consumer_byte_rate 3 for {user alice|default-user|ip 10.0.0.1}",
    "create-acl allow User:alice read topic a and create-acl allow {User:alice|alice} read topic a{| prefixed}",
    "delete-acls{| principal User:alice} and delete-acls{| deny| name a match}",
    "elect-all-leaders{| unclean}",
    "{upgrade|downgrade}-feature group.version -1",
    "alter-partition {a|b} 0 isr {101|102|101 102|101 102 103} and alter-partition {a|A} {1|9} isr {101|102} api-version {1|2|2}",
    "upgrade-feature {group.version 1|eligible.leader.replicas.version 1|transaction.version 2} \
     and upgrade-feature {metadata.version 4.0-IV1|metadata.version 3.9-IV0|no.such.version 1|group.version 0}",
    "downgrade-feature {group.version|eligible.leader.replicas.version} 0 and downgrade-feature {transaction.version|kraft.version} 0",
];

/// Requests with a flaw that Kafka's tools cannot produce, and their valid neighbours.
pub(super) const FLAWED_REQUESTS: &[&str] = &[
    "create-topic f on 101 102 on 102 103{| on 103 104} with partition-gap",
    "create-topic f on 101 102{| on 102 103} with partitions-from-1",
    "create-topic f on 101 102 on 102 103{| on 103 104} with repeated-partition",
    "create-topic {a|b|g} on 101 102 on {102 103|102 103|103|104 109}{| with reversed-partitions}{| and create-topic f on 101 with partitions-from-1}",
    "create-topic {a|h|i}{| replication-factor 2}{| dry-run} with default-partitions",
    "create-topic f config retention.ms 1{| config segment.ms 1} with null-values",
    "register-broker {101|106} with other-cluster-id",
    "register-broker 106 with zk-migration",
    "register-broker 106 directories 0",
    "create-acl {unknown User:alice read topic a|allow User:alice unknown topic a}",
    "create-acl allow User:alice read {unknown a|topic a unknown-pattern}{| and create-acl allow User:bob read topic a}",
    "delete-acls {unknown|operation unknown}",
    "delete-acls {resource unknown|unknown-pattern}{| and delete-acls principal User:bob}",
    "{set-quota producer_byte_rate 1|delete-quota producer_byte_rate} for {unknown a|unknown a user alice|default-unknown}",
    "{set|delete}-credential alice unknown",
    "{alter|replace}-config {topic a|topic b|cluster} set min.insync.replicas 1 with null-values",
    "alter-config cluster delete min.insync.replicas",
];

/// Only an append can exceed the limit on the length of a value. The blanks keep the result valid in every other respect.
pub(super) const OVERLONG_CONFIG: &str =
    r#"alter-config topic {a|b} append cleanup.policy "{ *32760}compact""#;

/// Request sequences that lead to states which single random requests rarely give.
pub(super) const SEQUENCES: &[&[&str]] = &[
    // All replicas leave the ISR, so that the ELR and the last known leader matter.
    &[
        "create-topic s on 101 102 103 on 102 103 101 config min.insync.replicas {2|3}",
        "broker-heartbeat 101 {fence|shutdown}",
        "broker-heartbeat 102 fence",
        "broker-heartbeat 103 fence",
        "{unregister-broker 103|alter-config topic s set min.insync.replicas 1|alter-config cluster set min.insync.replicas 2|elect-all-leaders}",
        "broker-heartbeat {101|102|103}",
        "{elect-all-leaders unclean|elect-leader s 0 unclean and elect-leader s 1 unclean|delete-topic s by-id}",
        "alter-partition s 0 isr {101|101 102|102}{| recovering}",
    ],
    // A replica that cannot join the ISR, and a preferred leader that returns.
    &[
        "create-topic s on 101 102 on 101 103",
        "broker-heartbeat 101 {fence|shutdown}",
        "alter-partition s 0 isr 102 {101|101|104} and alter-partition s 1 isr 103 101{| api-version 1| api-version 2}",
        "elect-all-leaders",
        "broker-heartbeat 101",
        "alter-partition s 0 isr 102 101{| api-version 1| api-version 2}",
        "{elect-all-leaders|elect-leader s 0 and elect-leader s 1 and elect-leader s 2}",
    ],
    // A controlled shutdown that takes several heartbeats, while the log grows and the other brokers catch up one by one.
    &[
        "create-topic s on 101 102 on 101 103",
        "broker-heartbeat 101 shutdown",
        "broker-heartbeat {102|102|102 behind}",
        "broker-heartbeat 103",
        "create-partitions s 5",
        "broker-heartbeat 101 shutdown",
        "broker-heartbeat 104",
        "broker-heartbeat 101 shutdown",
    ],
    // Reassignments that complete with another leader, are cancelled, or keep the replication factor.
    &[
        "create-topic s on 101 102 on 102 103",
        "reassign s 0 to 103 104 and reassign s 1 to {104|102 103 104|109}",
        "reassign s 0 to {101 104|104} same-factor and reassign s 1 to 101 102 same-factor",
        "alter-partition s 0 isr 101 102 103 104{| api-version 1| api-version 2}",
        "reassign s 0 cancel and reassign s 1 cancel",
    ],
    // With ELR, no node may have its own min.insync.replicas, and the cluster must have one.
    &[
        "downgrade-feature eligible.leader.replicas.version 0",
        "replace-config broker 101 set min.insync.replicas 2 and replace-config broker 102 set log.retention.ms 1 and replace-config cluster",
        "upgrade-feature eligible.leader.replicas.version 1 dry-run",
        "upgrade-feature eligible.leader.replicas.version 1",
        "replace-config cluster and replace-config broker 101 set min.insync.replicas 2 and replace-config broker 102",
    ],
    // A registered broker lacks a feature, and keeps it from being enabled.
    &[
        "downgrade-feature group.version 0 and downgrade-feature transaction.version 0",
        "downgrade-feature eligible.leader.replicas.version 0",
        "downgrade-feature share.version 0",
        "downgrade-feature streams.version 0",
        "register-broker 105 with missing-features",
        "upgrade-feature group.version 1",
        "unregister-broker 105",
    ],
    // A log directory fails.
    &[
        "unregister-broker 105",
        "register-broker 105 directories 2",
        "broker-heartbeat 105",
        "create-topic s on 105 101 on 101 105",
        "assign-directory s 0 broker 105 directory 1 and assign-directory s 1 broker 105 directory {1|2|3} and assign-directory s 2 broker 105 directory 1",
        "broker-heartbeat 105 {offline 1|cordon 1|cordon 1 2}",
        "broker-heartbeat 105 offline {1|3}",
        "unregister-broker 105",
    ],
];

/// Request sequences that make the active controller resign, or are expensive to simulate. A run has at most one of them.
pub(super) const DISRUPTIONS: &[&[&str]] = &[
    &[
        r#"create-topic c on 101 102 config min.insync.replicas "{ 2|2 }""#,
        "broker-heartbeat 101 fence",
    ],
    &[
        "create-topic c on 101 102",
        "alter-config cluster set min.insync.replicas {two|2.0|0|2147483648}",
        "broker-heartbeat 101 fence",
        "alter-config cluster set min.insync.replicas 1",
    ],
    &[
        "create-topic c on 101 config leader.replication.throttled.replicas 0:{1*32760|1*32761|1*32762|1*32765}",
        "alter-config topic c append leader.replication.throttled.replicas 0:1",
    ],
    &[
        "create-topic c partitions {9998|9999|9999|10000} replication-factor 4",
        "{broker-heartbeat 101 fence|unregister-broker 101}",
    ],
    &[
        "create-topic c on 101",
        "create-partitions c {10000|10001|10002}",
    ],
];

fn expand_repetition(choice: &str) -> String {
    let repetition = choice
        .split_once('*')
        .and_then(|(text, count)| Some(text.repeat(count.parse().ok()?)));
    repetition.unwrap_or_else(|| choice.to_owned())
}

/// Picks a random alternative for each `{a|b}` of the template, and parses the result.
pub(super) fn expand_template(template: &str, rng: &mut Rng) -> Action {
    let parts = template.split(['{', '}']).map(|part| {
        let choices: Vec<&str> = part.split('|').collect();
        expand_repetition(rng.choose(&choices))
    });
    parse_action(&parts.collect::<String>())
}

#[cfg(test)]
mod tests {
    use scenario::{Command, parse_command};

    use super::*;

    #[test]
    fn expanded_templates_round_trip_through_the_parser() {
        let mut rng = Rng::from_seed(1);
        let requests = [BOUNDARY_REQUESTS, GUARD_REQUESTS, FLAWED_REQUESTS];
        let groups = [LIFE_CYCLES, DISRUPTIONS, SEQUENCES, &requests].concat();
        for template in groups.concat() {
            for _ in 0..60 {
                let request = Command::Action(expand_template(template, &mut rng));
                assert_eq!(parse_command(&request.to_string()), Ok(request));
            }
        }
    }
}
