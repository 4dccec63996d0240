//! Request templates for the profile `limits`. `{a|b}` expands to `a` or `b` at random, and the alternative `x*9` repeats `x` nine
//! times.

use determinism::Rng;
use scenario::Action;

use workload::parse_action;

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
        expand_repetition(rng.pick(&choices).expect("a split gives at least one part"))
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
        let groups = LIFE_CYCLES.iter().chain(DISRUPTIONS).copied();
        for template in groups.flatten().chain(BOUNDARY_REQUESTS) {
            for _ in 0..60 {
                let request = Command::Action(expand_template(template, &mut rng));
                assert_eq!(parse_command(&request.to_string()), Ok(request));
            }
        }
    }
}
