//! Tests the verdict for copies of a metadata log that an operator has left in or around a log directory.
#![cfg(feature = "full-tests")]

use std::ops::Range;

use serde_json::Value;

use super::history::{FREQUENT_SNAPSHOTS, History, Kind};
use super::{Archives, LogOverlap, OPTIONS, diverged_logs};
use crate::workdir::{Workdir, assert_contains, has_kind};

/// Shell commands that copy the log folder `$from`, or some of its files, to where Kafka does not read them. `$log` is the log in use.
pub(crate) fn ways_to_copy(has_snapshots: bool) -> Vec<String> {
    let folders = [
        "$log.bak",
        "old$log",
        "saved",
        "$log/$log",
        "$log/old",
        "backup/$log",
        "backup/old",
        "backup-20261231/old",
        "$log/.old",
        "a/b/c/d",
        "lost+found/12",
        "$log/.snapshot",
        "../$log.bak",
        "../backup-20261231-node-1/$log",
    ];
    let mut ways = folders
        .map(|to| format!("mkdir -p {to}; cp -r $from/. {to}"))
        .to_vec();
    // An empty metadata log makes `backup/one` a log directory of its own, which must not excuse its neighbour.
    ways.push(
        "mkdir -p backup/one/__cluster_metadata-0 backup/two; cp -r $from/. backup/two".into(),
    );
    ways.push("mkdir $log/lost+found; cat $from/*.log >$log/lost+found/#12".into());
    ways.push(
        "for file in $from/0*.log; do cp $file $log/$(basename $file .log).bak.log; done".into(),
    );
    let names = [
        "$log/$name.bak",
        "$log/$name~",
        "$log/$name.tmp",
        "$log/old-$name~",
        "$log/old/$name",
        "../d$name",
    ];
    for kind in ["log"]
        .into_iter()
        .chain(has_snapshots.then_some("checkpoint"))
    {
        let places = names
            .into_iter()
            .chain(has_snapshots.then_some("saved/$name"));
        ways.extend(places.map(|to| format!("for file in $from/0*.{kind}; do name=${{file##*/}}; mkdir -p $(dirname {to}); cp $file {to}; done")));
    }
    ways
}

/// The diagnoses after `way` has copied `from` into or around the log directory of node 1. `inputs` selects from `--data` with a folder,
/// `--data` with a tar archive, `collect` and `-c`.
fn diagnose_copy(folder: &Workdir, from: &str, way: &str, inputs: Range<usize>) -> Vec<Value> {
    folder.shell(&format!(
        "from=$PWD/{from} log=__cluster_metadata-0; rm -rf 1.tar.gz kept/a/node-1/[_bd]*; cp -r data kept/a/node-1
         (cd kept/a/node-1/data; {way}); tar cf host.tar -C kept/a/node-1 ."
    ));
    let config = "-c kept/a/node-1/server.properties";
    folder.run_ok(&format!("collect {config} -o 1.tar.gz"));
    let [directory, tar] =
        ["kept/a/node-1", "host.tar"].map(|copy| format!("{config} --data 1={copy}"));
    let diagnose = |node| folder.json(&format!("diagnose {node} 2.tar.gz 3.tar.gz {OPTIONS}"));
    [&directory, &tar, "1.tar.gz", config][inputs]
        .iter()
        .map(diagnose)
        .collect()
}

#[test]
fn a_newer_copy_is_never_reported_as_kept_and_an_equal_one_never_as_lost() {
    let mut history = History::new(0, FREQUENT_SNAPSHOTS, "format all");
    let backup = history.back_up();
    history.start();
    (0..15).for_each(|_| history.change(Kind::User));
    let newer = Archives::collect(&history).folder;
    history.add("kill all");
    history.restore_all(backup);
    let folder = Archives::collect(&history).folder;
    let data = "kept/a/node-1/data";
    folder.shell(&format!("cp -r {data} .; cp -r {} newer", newer.arg(data)));
    let verdicts = |way: &str, inputs| {
        let documents = diagnose_copy(&folder, "newer/__cluster_metadata-0", way, inputs);
        documents.into_iter().map(|json| json["verdict"].clone())
    };
    let in_partition = "mkdir orders-0; printf 'version: 0\\ntopic_id: a3JhZnRzaW0tb3JhY2xlMQ' >orders-0/partition.metadata; cp -r $from orders-0/old";
    let harmless = "mkdir -p .snapshot lost+found $log/.snapshot notes/old; echo 1 >notes/old/server.log; ln -s data ../data-link";
    for verdict in verdicts(in_partition, 0..4) {
        assert_contains(&verdict["metadata"].to_string(), "unloaded-copy");
    }
    let copy_dir =
        |to| format!("mkdir -p ../{to}; cp -r $from/../. ../{to}; meta=../{to}/meta.properties");
    let other_cluster = "sed -i /^cluster.id/s/=./=0/ $meta";
    let link = "cd ..; mkdir -p disk/1; mv data disk/1; ln -s disk/1/data; cd -P data";
    let numbered = "cd ..; mkdir -p d/1; mv data d/1/data-1; ln -s d/1/data-1 data; cd -P data";
    let mut ways = vec![
        ("ln -s $from ../data-link".into(), 0..1),
        (
            "to=../data-$(seq -s/ 40); mkdir -p $to; cp $from/* $to".into(),
            0..2,
        ),
        (r"cp -r $from ../data-$(printf '\344')".into(), 0..2),
    ];
    for to in ["data.old", "backup/data"] {
        let changes = [": >$meta", "rm $meta", other_cluster];
        ways.extend(changes.map(|change| (format!("{}; {change}", copy_dir(to)), 0..4)));
    }
    for to in ["data-1-2025", "data-1_1"] {
        ways.push((format!("{numbered}; {}", copy_dir(to)), 2..4));
    }
    let linked_log = "to=$PWD/../d/1/2/3; mkdir -p $to; mv $log $to; ln -s $to/$log; cd $to";
    for to in ["$log.bak", "backup/$log", "../3.bak/$log"] {
        ways.push((
            format!("{linked_log}; mkdir -p {to}; cp -r $from/. {to}"),
            2..4,
        ));
    }
    let mut copies = ways_to_copy(true);
    copies.extend(["data2", "backup/data"].map(copy_dir));
    for way in copies {
        for document in diagnose_copy(&folder, "data/__cluster_metadata-0", &way, 0..4) {
            // A copy that was not read leaves no verdict.
            let is_unread = has_kind(&document["verdict"]["not_checked"], "unloaded-copy");
            let status = if is_unread { 2 } else { 0 };
            assert_eq!(
                document["verdict"]["exit_status"], status,
                "{way}: {document}"
            );
            assert_eq!(document["procedures"], Value::Array(Vec::new()), "{way}");
        }
        // `--data` refuses a log directory that is a link.
        ways.extend([(format!("{link}; {way}"), 2..4), (way, 0..4)]);
    }
    // An odd stride takes some ways with the link, and some without.
    for (way, inputs) in ways.into_iter().step_by(crate::tier::by_tier(3, 3, 1)) {
        for verdict in verdicts(&way, inputs) {
            let state = &verdict["metadata"]["state"];
            assert!(state == "lost" || state == "unknown", "{way}");
        }
    }
    let other_owners = [other_cluster, "sed -i /^node.id/s/1/7/ $meta"];
    let others = other_owners.map(|change| format!("{}; {change}", copy_dir("demo/logs")));
    let local =
        [link, linked_log, "ln -s . current", &others[0], &others[1]].map(|way| (way, 3..4));
    for (way, inputs) in local.into_iter().chain([(harmless, 0..4)]) {
        for verdict in verdicts(way, inputs) {
            assert_eq!(verdict["metadata"]["state"], "kept", "{way}");
            assert_eq!(verdict["exit_status"], 0, "{way}");
        }
    }
    for (change, is_named) in [(other_cluster, false), ("true", true)] {
        let way = format!("{}; {change}", copy_dir("../node-1.bak/data"));
        for verdict in verdicts(&way, 2..4) {
            let unchecked = verdict["not_checked"].to_string();
            assert_eq!(unchecked.contains("unloaded-copy"), is_named, "{way}");
        }
    }
}

#[test]
fn a_leftover_log_is_called_redundant_only_if_the_files_show_it() {
    let history = diverged_logs(Kind::User, 1, LogOverlap::EndsBeforeTheOthers, 2);
    let folder = Archives::collect(&history).folder;
    folder.shell(
        "cd kept/a/node-1; mkdir extra; grep -v directory.id data/meta.properties >extra/meta.properties
         echo metadata.log.dir=$PWD/data >>server.properties; echo log.dirs=$PWD/data,$PWD/extra >>server.properties",
    );
    let nodes = "-c kept/a/node-1/server.properties -c kept/a/node-2/server.properties";
    for (source, is_redundant) in [(1, true), (3, false)] {
        folder.shell(&format!(
            "cd kept/a; rm -rf node-1/extra/__*; cp -r node-{source}/data/__* node-1/extra"
        ));
        let text = folder.stdout(&format!("diagnose {nodes} {OPTIONS}"));
        assert_contains(&text, "extra/__cluster_metadata-0 of node 1 away");
        assert_eq!(text.contains("holds all of it"), is_redundant, "{text}");
    }
}
