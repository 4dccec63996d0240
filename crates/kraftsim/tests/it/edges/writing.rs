//! Files are written despite leftovers and unusual values.

use super::Work;

#[test]
fn a_shard_is_saved_beside_the_leftover_of_a_process_with_the_same_id() {
    let work = Work::new();
    for shard in [1, 2] {
        let explore = format!(
            "explore --profile tiny --kafka 4.4.0 --seeds 1..5 --new-only --shard {shard}/2 --out {shard}.json"
        );
        let output = work
            .command_after(&format!(": > {shard}.json.$$.tmp"), &explore)
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    work.succeeds("merge 1.json 2.json");
    assert_eq!(std::fs::read_dir(&work.0).unwrap().count(), 2);
}

#[test]
fn a_rehearsal_with_a_line_break_in_a_value_is_written_and_runs_again() {
    let work = Work::new();
    work.format(
        "ssl.principal.mapping.rules=RULE:^CN=(.*?)$/$1/,\\nDEFAULT\n",
        "",
    );
    work.succeeds("rehearse --on 4.4.0 --seeds 1 -c server.properties --write out");
    let files = std::fs::read_dir(work.0.path().join("out")).unwrap();
    let mut files = files.map(|file| file.unwrap().path());
    let scenario = files
        .find(|file| file.extension() == Some("scenario".as_ref()))
        .unwrap();
    let text = std::fs::read_to_string(scenario).unwrap();
    assert!(
        text.contains(r#"$"RULE:^CN=(.*?)$/$1/,\nDEFAULT""#),
        "{text}"
    );
    work.succeeds("run out");
}
