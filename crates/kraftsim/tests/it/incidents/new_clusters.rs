//! Tests path files that create a cluster or change its quorum, and what a rehearsal says about them.

use itertools::Itertools as _;

use crate::common::unwrapped;
use crate::workdir::{Workdir, list, rows_with};

const PATH: &str = "rehearse --path a.path --jobs 1";
const VOTERS: &str = "controller.quorum.voters=1@host-1:9093,2@host-2:9093,3@host-3:9093";
const SERVERS: &str = "controller.quorum.bootstrap.servers=host-1:9093,host-2:9093,host-3:9093";

/// Writes `PREFIX1.properties` and so on for three controllers. `ID` in `lines` stands for the id of each.
fn write_controllers(dir: &Workdir, prefix: &str, lines: &str) {
    for id in ["1", "2", "3"] {
        let common =
            "process.roles=controller\ncontroller.listener.names=CONTROLLER\nlog.dirs=/data";
        let text = format!("node.id=ID\n{common}\n{lines}\n").replace("ID", id);
        dir.write(&format!("{prefix}{id}.properties"), text);
    }
}

fn write_path(dir: &Workdir, steps: &str) {
    let configs = (1..=3)
        .map(|id| format!("config {id}.properties"))
        .join("; ");
    let text = format!("version 2; new-cluster; {configs}; on 4.4.0; {steps}\n");
    dir.write("a.path", text.replace("; ", "\n"));
}

fn path(quorum: &str, steps: &str) -> Workdir {
    let dir = Workdir::new();
    write_controllers(
        &dir,
        "",
        &format!("listeners=CONTROLLER://host-ID:9093\n{quorum}"),
    );
    write_path(&dir, steps);
    dir
}

#[test]
fn a_path_can_format_and_start_every_node_itself() {
    let add = "start 1; start 2 3; admin add-voter 2; admin add-voter 3";
    let formats = "format 1 standalone; format 2 3 no-initial-controllers";
    for (quorum, steps, status) in [
        (SERVERS, format!("{formats}; {add}"), 0),
        (SERVERS, add.to_owned(), 0),
        (
            SERVERS,
            "format 1 2 3 initial-controllers; start 1 2 3".to_owned(),
            0,
        ),
        (
            VOTERS,
            "format 1 2 3; start 1; start 2; start 3".to_owned(),
            0,
        ),
        (VOTERS, "format 1 2 3; start 1".to_owned(), 1),
        (
            SERVERS,
            "format 1 2 3 no-initial-controllers; start 1 2 3".to_owned(),
            1,
        ),
    ] {
        let line = format!("{PATH} --seeds 1 --require quorum --require passed");
        path(quorum, &steps).expect(&line, status, &[]);
    }
}

/// Kafka's procedure from a static to a dynamic quorum, with listeners that have no host.
fn to_dynamic_quorum(advertised: &str, later_steps: &str) -> Workdir {
    let (dir, listener) = (Workdir::new(), "listeners=CONTROLLER://:9093");
    write_controllers(&dir, "", &format!("{listener}\n{VOTERS}"));
    write_controllers(
        &dir,
        "new-",
        &format!("{listener}\n{SERVERS}\n{advertised}"),
    );
    let configs = (1..=3).map(|id| format!("then-config {id}=new-{id}.properties"));
    let configs = { configs }.join("; ");
    let steps = format!("admin upgrade-feature kraft.version 1; {configs}; roll controllers");
    write_path(&dir, &(steps + later_steps));
    dir
}

#[test]
fn each_machine_has_a_name_of_its_own() {
    // After the loss of its disk, node 3 has only the bootstrap servers to find the leader.
    let dir = to_dynamic_quorum(
        "",
        "; restart all; admin remove-voter 3; format 3 again; start 3; admin add-voter 3",
    );
    let line = format!("{PATH} --seeds {}", crate::tier::by_tier(1, 8, 32));
    dir.expect(&line, 2, &["machine names", "advertised.listeners"]);
    dir.expect(&format!("{line} --assume machine-names"), 0, &[]);
    let dir = to_dynamic_quorum("advertised.listeners=CONTROLLER://host-ID:9093", "");
    dir.expect(&line, 0, &[]);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_stored_address_that_breaks_the_quorum_is_named() {
    let advertised = "advertised.listeners=CONTROLLER://localhost:9093";
    let dir = to_dynamic_quorum(advertised, "; restart all");
    dir.expect(
        &format!("{PATH} --seeds 2"),
        1,
        &["localhost:9093", "advertised.listeners"],
    );
}

#[test]
fn a_line_that_measures_another_time_in_each_seed_is_one_problem() {
    let steps = "mark-leader; crash leader; run 10s; expect outage at-most 100ms";
    let (dir, line) = (path(VOTERS, steps), format!("{PATH} --seeds 3"));
    let text = dir.expect(&line, 1, &["fails in step 5 in each of 3 seeds", "s to "]);
    assert_eq!(text.lines().filter(|it| it.starts_with("why")).count(), 1);
    let failed = rows_with(&dir.verdict(&line)["problems"], "kind", "failed-line");
    assert_eq!((list(&failed).len(), &failed[0]["runs"]), (1, &3.into()));
}

#[test]
#[cfg(feature = "full-tests")]
fn a_known_bug_is_not_blamed_on_the_configuration() {
    let set = |user| format!("admin set-credential {user} SCRAM-SHA-256");
    let delete = "admin delete-credential bob SCRAM-SHA-256";
    let dir = path(
        VOTERS,
        &format!("{}; {}; {delete}; roll", set("alice"), set("bob")),
    );
    let text = dir.expect(&format!("{PATH} --seeds 1"), 1, &["LOST-SCRAM-USERS"]);
    assert!(!unwrapped(&text).contains("correct the config"), "{text}");
}

#[test]
fn a_loss_names_all_that_the_steps_have_written() {
    let users = (1..=8).map(|number| format!("user-{number}")).collect_vec();
    let writes = users
        .iter()
        .map(|user| format!("admin set-credential {user} SCRAM-SHA-256"));
    let writes = { writes }.join("; ");
    let dir = path(
        VOTERS,
        &format!("{writes}; crash all; format 1 2 3 again; start all"),
    );
    let lost = format!("8 SCRAM users ({})", users.join(", "));
    dir.expect(&format!("{PATH} --seeds 1"), 1, &[&lost]);
}

#[test]
fn a_parameter_with_a_space_can_name_a_folder() {
    let dir = Workdir::new();
    dir.shell("mkdir 'my #1'");
    write_controllers(
        &dir,
        "my #1/",
        &format!("listeners=CONTROLLER://host-ID:9093\n{VOTERS}"),
    );
    write_path(
        &dir,
        "parameter dir \"my #1\"; then-config 1=$dir/1.properties; roll",
    );
    dir.write(
        "a.path",
        dir.read("a.path").replace("\nconfig ", "\nconfig $dir/"),
    );
    dir.expect(&format!("{PATH} --seeds 1"), 0, &[]);
}

#[test]
fn the_errors_of_a_path_file_say_what_to_write() {
    let dir = path(VOTERS, "require availible");
    let text = dir.expect(PATH, 2, &["availible", "possible values"]);
    assert!(!text.contains("\\n"), "{text}");
    dir.write("a.path", "version 5\n");
    let text = dir.expect(PATH, 2, &["path files have `version 2`"]);
    assert!(!text.contains("newer kraftsim"), "{text}");
}
