//! Faults of brokers that no run shows, because messages are not replicated in the simulation.

use serde_json::{Value, json};

use super::{Incident, list, strings_at};

const ON: &str = "--on 4.4.0 --seeds 2";

/// Three combined nodes with two segments in each partition of `orders` and `logs`.
pub(super) fn healthy_after(script: &str) -> Incident {
    let incident = Incident::new("seed-003");
    incident.shell(&format!("mv data-1/orders-2.bak data-1/orders-2; {script}"));
    incident
}

fn diagnosed(script: &str) -> Value {
    healthy_after(script).json(&format!("diagnose {ON}"))
}

fn meets(incident: &Incident, requirement: &str) -> bool {
    let line = format!("rehearse {ON} --require {requirement}");
    incident.run(&line).status.success()
}

#[test]
fn every_checkpoint_that_a_broker_reads_is_checked() {
    assert!(meets(&healthy_after("true"), "messages"));
    let names = "replication-offset recovery-point-offset log-start-offset cleaner-offset logs-0/leader-epoch";
    for (name, content) in names.split(' ').zip([
        "x",
        "1",
        "0\\n2\\nlogs 0 0",
        "0\\n1\\nlogs 0",
        "0\\n1\\n0 x",
    ]) {
        let incident = healthy_after(&format!("printf '{content}\\n' > data-1/{name}-checkpoint"));
        let line = format!("diagnose {ON}");
        assert_eq!(
            strings_at(&incident.json(&line)["findings"], "cause"),
            ["damaged-file"],
            "{name}"
        );
        assert!(!meets(&incident, "messages"), "{name}");
        incident.shell(&incident.text(&format!("{line} --procedure 1")));
        assert_eq!(
            incident.json(&line)["verdict"]["status"],
            "passed",
            "{name}"
        );
    }
}

#[test]
fn records_that_no_segment_has_are_lost_unless_the_topic_is_compacted() {
    let losses = |script: &str| diagnosed(script)["verdict"]["messages"]["losses"].clone();
    let loss = |first: i64, last: i64, certain: bool| json!([{ "partition": "orders-0", "held_by": [], "first_offset": first, "last_offset": last, "certain": certain }]);
    let emptied = "truncate -s 0 data-*/orders-0/*00.log";
    assert_eq!(losses(emptied), loss(0, 9, true));
    assert_eq!(
        losses("truncate -s -1 data-*/orders-0/*00.log"),
        loss(5, 9, true)
    );
    assert_eq!(
        losses("truncate -s -1 data-*/orders-0/*10.log"),
        loss(20, 24, false)
    );
    assert_eq!(
        losses("truncate -s +999 data-*/orders-0/*10.log"),
        json!([])
    );
    let cleaned = "for id in 1 2 3; do printf '0\\n1\\norders 0 10\\n' > data-$id/cleaner-offset-checkpoint; truncate -s 0 data-$id/orders-0/*00.timeindex; done";
    assert_eq!(losses(&format!("{emptied}; {cleaned}")), json!([]));
}

#[test]
fn a_replica_with_a_hole_fetches_everything_again() {
    let document = diagnosed("rm data-2/orders-0/*00.log");
    let procedure = &document["ways_out"][0];
    assert_eq!(
        (&procedure["kind"], &procedure["lossless"]),
        (&json!("move-aside"), &json!(true))
    );
}

#[test]
fn the_only_copy_of_a_partition_gets_its_name_back() {
    let incident = healthy_after(
        "mv data-1/logs-0 data-1/logs-0.bak; mkdir data-1/lost+found; cp -r data-1/orders-0 data-1/orders-0.old",
    );
    let line = format!("diagnose {ON}");
    assert_eq!(list(&incident.json(&line)["ways_out"]).len(), 1);
    incident.shell(&incident.text(&format!("{line} --procedure 1")));
    assert!(meets(&incident, "messages") && meets(&incident, "healthy"));
}

#[test]
fn what_only_a_restored_disk_had_is_unchecked() {
    let document = Incident::new("seed-018").json(&format!("diagnose {ON}"));
    let messages = &document["ways_out"][0]["then"]["messages"];
    assert_eq!(
        (&messages["state"], &messages["unchecked_partitions"]),
        (&json!("unchecked"), &json!(1))
    );
}

#[test]
fn brokers_that_cannot_replicate_are_unhealthy() {
    let other_name = "sed -i s/PLAINTEXT:/B:/ 1.properties; printf 'inter.broker.listener.name=B\\nlistener.security.protocol.map=B:PLAINTEXT,CONTROLLER:PLAINTEXT\\n' >> 1.properties";
    let other_protocol =
        "echo listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:PLAINTEXT >> 1.properties";
    for script in [
        other_name,
        other_protocol,
        "sed -i s/29621/29622/ 1.properties",
    ] {
        let incident = healthy_after(script);
        let document = incident.json(&format!("diagnose {ON}"));
        assert!(
            strings_at(&document["findings"], "cause").contains(&"configuration"),
            "{script}"
        );
        assert!(
            !meets(&incident, "available") && meets(&incident, "active"),
            "{script}"
        );
    }
    let forwarded = diagnosed("echo advertised.listeners=PLAINTEXT://127.0.0.1:9 >> 1.properties");
    assert_eq!(
        strings_at(&forwarded["verdict"]["assumptions"], "kind"),
        ["broker-addresses"]
    );
}

#[test]
fn a_file_or_a_setting_that_stops_a_node_gets_the_smallest_repair() {
    for (script, cause, kind) in [
        (
            "touch data-1/logs-0/dump.log data-2/orders-0/._0.index",
            "damaged-file",
            "move-aside",
        ),
        (
            "for id in 1 2 3; do touch data-$id/__cluster_metadata-0/dump.log; done",
            "damaged-file",
            "move-aside",
        ),
    ] {
        let (incident, line) = (healthy_after(script), format!("diagnose {ON}"));
        let document = incident.json(&line);
        assert!(
            strings_at(&document["findings"], "cause").contains(&cause),
            "{script}"
        );
        assert_eq!(document["ways_out"][0]["kind"], kind, "{script}");
        incident.shell(&incident.text(&format!("{line} --procedure 1")));
        assert!(meets(&incident, "messages"), "{script}");
    }
    for script in [
        "echo authorizer.class.name=StandardAuthorizer >> 1.properties",
        "sed -i s/29621/29602/ 1.properties",
    ] {
        assert!(
            strings_at(&diagnosed(script)["findings"], "cause").contains(&"configuration"),
            "{script}"
        );
    }
}

#[test]
fn messages_are_not_kept_after_a_change_of_retention_or_without_their_segment() {
    let incident =
        healthy_after("sed s/log.retention.ms=-1/log.retention.ms=1/ 1.properties > short.conf");
    let changed = incident.json(&format!(
        "rehearse {ON} --then 4.4.0 --then-config 1=short.conf"
    ));
    assert_eq!(changed["verdict"]["messages"]["state"], "unchecked");
    let orphaned = diagnosed("rm data-1/logs-0/*10.log data-1/replication-offset-checkpoint");
    assert_eq!(orphaned["verdict"]["messages"]["state"], "possibly-lost");
}

#[test]
fn addresses_that_work_only_on_one_machine_do_not_pass_on_several() {
    let separate_hosts = "for id in 1 2 3; do printf 'listeners=PLAINTEXT://:9092,CONTROLLER://:9093\\nadvertised.listeners=PLAINTEXT://10.0.0.%s:9092,CONTROLLER://10.0.0.%s:9093\\n' $id $id >> $id.properties
        echo controller.quorum.voters=1@10.0.0.1:9093,2@10.0.0.2:9093,3@10.0.0.3:9093 >> $id.properties; done";
    assert_eq!(diagnosed(separate_hosts)["verdict"]["status"], "passed");
    let local = diagnosed(&format!(
        "{separate_hosts}; sed -i s,//10.0.0.2:9092,//localhost:9092, 2.properties"
    ));
    assert!(strings_at(&local["findings"], "cause").contains(&"configuration"));
}

#[test]
fn a_pasted_change_leaves_the_operators_own_copy_alone() {
    let incident = healthy_after(
        "cp 1.properties 1.properties.bak; cp 1.properties good; mkdir extra; echo log.dirs=data-1,extra >> 1.properties; cp 1.properties broken",
    );
    incident.shell(&incident.text(&format!("diagnose {ON} --procedure 1")));
    incident.shell("cmp good 1.properties.bak; if cmp -s broken 1.properties; then exit 1; fi");
}

#[test]
fn an_address_or_a_principal_that_one_connection_cannot_use_does_not_pass() {
    let principal = "sed -i s/PLAINTEXT:/B:/ ?.properties; for id in 1 2 3; do
        printf '%s\\n' inter.broker.listener.name=B listener.security.protocol.map=B:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT \
            sasl.mechanism.inter.broker.protocol=PLAIN sasl.enabled.mechanisms=PLAIN \
            'listener.name.b.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=\"b\" password=\"p\" user_b=\"p\";' >> $id.properties; done";
    let allowed = format!("{principal}; sed -i 's/^super.users.*/&;User:b/' ?.properties");
    assert_eq!(diagnosed(&allowed)["verdict"]["status"], "passed");
    for (script, cause) in [
        (principal, "configuration"),
        (
            "echo log.index.size.max.bytes=8 >> 1.properties",
            "configuration",
        ),
        (
            "echo advertised.listeners=PLAINTEXT://127.0.0.1:29601 >> 1.properties",
            "configuration",
        ),
        (
            "sed -i /voters/s/29602/29622/ ?.properties",
            "other-address",
        ),
    ] {
        let document = diagnosed(script);
        assert!(
            strings_at(&document["findings"], "cause").contains(&cause),
            "{script}"
        );
        assert!(!meets(&healthy_after(script), "available"), "{script}");
    }
}

#[test]
fn messages_are_unchecked_without_any_high_watermark() {
    let document = diagnosed("rm data-1/logs-0/*10.* data-1/replication-offset-checkpoint");
    assert_eq!(document["verdict"]["messages"]["state"], "unchecked");
}

#[test]
fn no_procedure_spreads_the_cluster_id_of_one_node() {
    let other = "AAAAbbbbCCCCddddEEEEfQ";
    let document = diagnosed(&format!(
        "sed -i s/^cluster.id=.*/cluster.id={other}/ data-1/meta.properties; truncate -s -200 data-[23]/__cluster_metadata-0/*.log"
    ));
    assert!(!list(&document["ways_out"]).is_empty());
    assert!(
        !document["ways_out"]
            .to_string()
            .contains(&format!("cluster.id={other}"))
    );
}

#[test]
fn folders_that_the_metadata_does_not_assign_are_a_cause() {
    let document = diagnosed("cp -a data-1/logs-0 data-1/logs-7");
    assert_eq!(
        strings_at(&document["findings"], "cause"),
        ["partitions-elsewhere"]
    );
}

/// After a clean shutdown, a real broker took the end of its log from such an entry, and its follower truncated to that end.
#[test]
fn messages_are_unchecked_if_an_index_entry_misses_its_batch() {
    let state = |script| diagnosed(script)["verdict"]["messages"]["state"].clone();
    let wrong = r"printf '\0\0\0\5\0\0\0\120' >$(ls data-1/logs-0/*.index | tail -1)";
    assert_eq!([state("true"), state(wrong)], ["kept", "unchecked"]);
}

/// Real brokers exited on the first two.
#[test]
fn an_entry_whose_effect_is_not_modelled_is_an_assumption() {
    let future = "orders-0.0123456789abcdef0123456789abcdef-future";
    for (script, expected) in [
        (&*format!("cp -r data-1/orders-0 data-1/{future}"), 1),
        ("rm -r data-1/orders-0; ln -s nowhere data-1/orders-0", 1),
        ("touch data-1/payments-7", 1),
        ("touch data-1/notes", 0),
    ] {
        let verdict = &diagnosed(script)["verdict"];
        assert_eq!(list(&verdict["assumptions"]).len(), expected, "{script}");
    }
}

#[test]
fn links_and_swap_files_in_partition_folders_do_not_pass() {
    let first = "data-1/logs-0/00000000000000000000";
    let broken = healthy_after(&format!("ln -sf nowhere {first}.index"));
    assert_eq!(
        strings_at(&broken.json(&format!("diagnose {ON}"))["findings"], "cause"),
        ["damaged-file"]
    );
    let swapped = diagnosed(&format!("touch {first}.log.swap"));
    assert_eq!(swapped["verdict"]["messages"]["state"], "unchecked");
    let linked =
        healthy_after("mv data-2/orders-0 far; ln -s ../far data-2/orders-0; rm far/*00.log");
    let procedure = linked.text(&format!("diagnose {ON} --procedure 1"));
    procedure
        .lines()
        .filter(|line| line.starts_with("mkdir"))
        .for_each(|line| linked.shell(line));
    linked.shell("find . -path '*backup*' -name __cluster_metadata-0 | grep -q . && ! find . -path '*backup*' -type l | grep .");
}

#[test]
fn zeros_behind_the_last_batch_are_harmless_only_where_recovery_removes_them() {
    let (first, last) = (
        "truncate -s +999 data-1/logs-0/*00.log",
        "truncate -s +999 data-1/logs-0/*10.log",
    );
    let clean =
        format!("{last}; echo '{{\"version\":0,\"brokerEpoch\":9}}' > data-1/.kafka_cleanshutdown");
    let passes = [first, last, &clean].map(|script| meets(&healthy_after(script), "messages"));
    assert_eq!(passes, [false, true, false]);
}
