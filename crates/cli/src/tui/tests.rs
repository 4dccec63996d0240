//! Sends keys to the stepper, and checks the rendered screen.

use engine::playback::{Options, no_files, run};
use expect_test::{expect, expect_file};
use files::json::Secrets;
use files::scenarios::ScenarioText;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::Cell;
use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use scenario::parse;
use terminal::Exit;

use super::keys::handle_key;
use super::stepper::{Mode, Stepper};
use super::view::draw;

const SCENARIO: &str = "# Three controllers become a cluster.\ncontrollers 1 2 3\nset 1 controller.quorum.election.timeout.ms 200\n\
                    format all\n| old output\nstart all\n# Node 1 wins the first election.\nrun until active within 10s\nrun 2s\n";

fn stepper(text: &str) -> Stepper {
    stepper_for_file("three.scenario", text)
}

fn open_scenario(path: &str) -> Stepper {
    let path = format!("../../simulations/{path}");
    stepper_for_file(&path, &std::fs::read_to_string(&path).unwrap())
}

fn source(path: &str, text: &str) -> ScenarioText {
    ScenarioText {
        path: path.into(),
        name: path.to_owned(),
        text: text.to_owned(),
    }
}

fn stepper_for_file(path: &str, text: &str) -> Stepper {
    Stepper::new(&source(path, text), Secrets::Redacted).unwrap()
}

fn press(stepper: &mut Stepper, code: KeyCode) -> Option<Exit> {
    handle_key(stepper, KeyEvent::new(code, KeyModifiers::NONE))
}

fn type_key(stepper: &mut Stepper, letter: char) -> Option<Exit> {
    press(stepper, KeyCode::Char(letter))
}

fn type_text(stepper: &mut Stepper, letters: &str) {
    for letter in letters.chars() {
        type_key(stepper, letter);
    }
}

fn submit(stepper: &mut Stepper, prompt_key: char, text: &str) {
    type_key(stepper, prompt_key);
    type_text(stepper, text);
    press(stepper, KeyCode::Enter);
}

fn screen(stepper: &Stepper, width: u16, height: u16) -> String {
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal.draw(|frame| draw(frame, stepper)).unwrap();
    let cells = terminal.backend().buffer().content.chunks(width.into());
    let lines = cells.map(|row| row.iter().map(Cell::symbol).collect::<String>());
    lines
        .map(|line| line.trim_end().to_owned() + "\n")
        .collect()
}

/// Runs a scenario as `kraftsim run` does, and returns the hash of its events.
fn hash(text: &str) -> u64 {
    let scenario = parse(text).unwrap();
    let outcome = run(&scenario, &Options::default(), &mut no_files);
    outcome.unwrap().hash
}

#[test]
fn the_screenshot_in_the_documentation_is_current() {
    let mut stepper = open_scenario("tours/05-an-interrupted-activation.scenario");
    submit(&mut stepper, 'u', "down 1");
    let screen = screen(&stepper, 80, 24);
    let path = "../../docs/debugging.md";
    let mut manual = std::fs::read_to_string(path).unwrap();
    if std::env::var_os("UPDATE_EXPECT").is_some() {
        let start = manual.find(" 05-an-interrupted").unwrap();
        let end = start + manual[start..].find("```").unwrap();
        manual.replace_range(start..end, &screen);
        std::fs::write(path, &manual).unwrap();
    }
    assert!(
        manual.contains(&screen),
        "docs/debugging.md does not show this:\n{screen}"
    );
}

#[test]
fn the_scenario_view_marks_the_current_and_the_selected_line() {
    let mut stepper = stepper(SCENARIO);
    type_key(&mut stepper, 't');
    expect![[r"
         three.scenario:4  format all                 event 1 of 49
        ── The scenario ────────────────────────────────────────────
            1  # Three controllers become a cluster.
            2  controllers 1 2 3
            3  set 1 controller.quorum.election.timeout.ms 200
        >   4  format all
            5  start all
            6  # Node 1 wins the first election.
            7  run until active within 10s
            8  run 2s





         Enter goes to this line  e edits it  Esc back
    "]]
    .assert_eq(&screen(&stepper, 60, 16));
}

#[test]
fn a_small_terminal_shows_the_required_size() {
    expect![[r"
        This needs 60x16 characters; the
        terminal has 40x10.








    "]]
    .assert_eq(&screen(&stepper(SCENARIO), 40, 10));
}

#[test]
fn a_command_is_shown_as_written() {
    let mut stepper = stepper(&SCENARIO.replace("run 2s", "run until quiescent within 9s"));
    press(&mut stepper, KeyCode::End);
    let screen = screen(&stepper, 100, 30);
    assert!(screen.lines().next().unwrap().contains("until quiescent"));
}

#[test]
fn stepping_and_jumping_reach_the_same_screens() {
    let mut stepper = stepper(SCENARIO);
    type_key(&mut stepper, 'm');
    let first = screen(&stepper, 100, 30);
    let stop_count = stepper.replay.stops().len();
    for _ in 1..stop_count {
        press(&mut stepper, KeyCode::Right);
    }
    let last = screen(&stepper, 100, 30);
    press(&mut stepper, KeyCode::Home);
    assert_eq!(screen(&stepper, 100, 30), first);
    press(&mut stepper, KeyCode::End);
    assert_eq!(screen(&stepper, 100, 30), last);
    type_text(&mut stepper, &stop_count.to_string());
    press(&mut stepper, KeyCode::Left);
    assert_eq!(screen(&stepper, 100, 30), first);
}

#[test]
fn jump_keys_find_violations_role_changes_and_node_events() {
    let mut stepper = open_scenario("museum/KAFKA-20839.scenario");
    type_key(&mut stepper, 'v');
    assert!(stepper.replay.has_violation(stepper.cursor));
    press(&mut stepper, KeyCode::Home);
    type_key(&mut stepper, 'r');
    assert!(stepper.replay.lanes.any_state_changes_at(stepper.cursor));
    press(&mut stepper, KeyCode::Down);
    let node = stepper.selected_node();
    type_key(&mut stepper, 'n');
    assert!(stepper.replay.involves_node(stepper.cursor, node));
    let first_match = stepper.cursor;
    type_key(&mut stepper, 'n');
    assert!(stepper.cursor > first_match);
    type_key(&mut stepper, 'N');
    assert_eq!(stepper.cursor, first_match);
}

#[test]
fn an_inserted_command_runs_at_the_current_event() {
    let mut stepper = stepper(SCENARIO);
    submit(&mut stepper, 'u', "claimed 1");
    let time = stepper.replay.stops()[stepper.cursor].at;
    submit(&mut stepper, ':', "crash 1");
    let status = &stepper.message;
    assert!(status.starts_with("line 7 is new: after step "), "{status}");
    assert_eq!(stepper.replay.stops()[stepper.cursor].at, time);
    let state = stepper.replay.sim.state(stepper.cursor);
    assert!(!state.is_up(stepper.selected_node()));
    assert_eq!(stepper.replay.outcome.hash, hash(&stepper.replay.text));
    let edited_text = stepper.replay.text.clone();
    type_key(&mut stepper, 'z');
    assert_eq!(
        stepper.replay.text.lines().count() + 1,
        edited_text.lines().count()
    );
    // After the last event of a command, the new command is the next line.
    press(&mut stepper, KeyCode::End);
    submit(&mut stepper, ':', "restart 2");
    let text = &stepper.replay.text;
    assert!(text.ends_with("run 2s\nrestart 2\n"), "{text}");
}

#[test]
fn only_a_valid_edit_changes_the_scenario() {
    let mut stepper = stepper(SCENARIO);
    submit(&mut stepper, 'e', " with 4.3.9");
    let status = &stepper.message;
    assert!(status.starts_with("line 4: "), "{status}");
    assert!(matches!(stepper.mode, Mode::Prompt(..)));
    assert!(!stepper.replay.text.contains("4.3.9"));
    press(&mut stepper, KeyCode::Backspace);
    type_text(&mut stepper, "1");
    press(&mut stepper, KeyCode::Enter);
    assert_eq!(stepper.message, "line 4 is changed");
    assert!(stepper.replay.text.contains("format all with 4.3.1\n"));
    assert!(matches!(stepper.mode, Mode::Main));
}

#[test]
fn a_query_does_not_change_the_scenario() {
    let mut stepper = stepper(SCENARIO);
    press(&mut stepper, KeyCode::End);
    let text = stepper.replay.text.clone();
    submit(&mut stepper, ':', "log 1");
    let Mode::Pager { lines, .. } = &stepper.mode else {
        panic!("{}", stepper.message);
    };
    let page = lines.join("\n");
    assert!(page.contains("leader 1, voters {1, 2, 3}"), "{page}");
    assert_eq!(stepper.replay.text, text);
    press(&mut stepper, KeyCode::Esc);
    submit(&mut stepper, ':', "files 7");
    assert!(stepper.message.contains('7'), "{}", stepper.message);
}

#[test]
fn a_count_before_a_key_goes_back_that_many_events() {
    let mut stepper = stepper(&SCENARIO.replace("run 2s", "run 3min"));
    type_key(&mut stepper, 'm');
    press(&mut stepper, KeyCode::End);
    let start_cursor = stepper.cursor;
    type_text(&mut stepper, "1000");
    press(&mut stepper, KeyCode::Left);
    assert_eq!(stepper.cursor, start_cursor - 1000);
}

#[test]
fn control_c_and_q_quit() {
    let mut stepper = stepper(SCENARIO);
    let control_c = KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL);
    type_key(&mut stepper, ':');
    assert_eq!(handle_key(&mut stepper, control_c), Some(Exit::Interrupted));
    press(&mut stepper, KeyCode::Esc);
    assert_eq!(type_key(&mut stepper, 'q'), Some(Exit::Success));
}

#[test]
fn quitting_with_unsaved_changes_needs_confirmation() {
    let mut stepper = stepper(SCENARIO);
    submit(&mut stepper, ':', "crash 1");
    for confirmation in ['q', 'y'] {
        assert_eq!(type_key(&mut stepper, 'q'), None);
        assert!(screen(&stepper, 80, 24).contains("w writes them, q quits without them"));
        // Any other key cancels the quit.
        assert_eq!(press(&mut stepper, KeyCode::Right), None);
        assert_eq!(type_key(&mut stepper, 'q'), None);
        assert_eq!(type_key(&mut stepper, confirmation), Some(Exit::Success));
    }
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("changed.scenario");
    submit(&mut stepper, 'w', file.to_str().unwrap());
    assert!(std::fs::read_to_string(&file).unwrap().contains("crash 1"));
    assert_eq!(type_key(&mut stepper, 'q'), Some(Exit::Success));
    type_key(&mut stepper, 'z');
    assert_eq!(
        type_key(&mut stepper, 'q'),
        None,
        "the scenario differs from the saved file"
    );
}

#[test]
fn a_password_is_edited_only_if_secrets_are_shown() {
    let source = source(
        "a.scenario",
        "controllers 1\nset ssl.key.password hunter2\nformat 1\n",
    );
    for secrets in [Secrets::Redacted, Secrets::Shown] {
        let mut stepper = Stepper::new(&source, secrets).unwrap();
        stepper.mode = Mode::Source { line: 1 };
        type_key(&mut stepper, 'e');
        let is_shown = secrets == Secrets::Shown;
        assert_eq!(matches!(stepper.mode, Mode::Prompt(..)), is_shown);
        assert_eq!(screen(&stepper, 100, 24).contains("hunter2"), is_shown);
    }
}

#[test]
fn a_failed_save_is_explained_in_full() {
    let mut stepper = stepper(SCENARIO);
    submit(&mut stepper, 'w', "");
    assert!(screen(&stepper, 80, 24).contains("type a file name"));
    stepper.message = "a long error ".repeat(12) + "END";
    assert!(screen(&stepper, 80, 24).contains("END"));
}

#[test]
fn a_passed_run_shows_fencing_restarts_and_its_result() {
    let text = "version 5\nenvironment ideal\ncontrollers 1\nbrokers 11 12\nformat all\nstart all\nrun until stable\ncrash 11\n\
                run until stable\nrestart 12\nrun until stable\n";
    let mut stepper = stepper(text);
    submit(&mut stepper, 'u', "down 11 and fenced 11");
    let fenced = screen(&stepper, 80, 24);
    assert!(fenced.contains("broker 11 is fenced"), "{fenced}");
    let replay = &stepper.replay;
    let mut details = (0..replay.stops().len()).flat_map(|stop| replay.entries(stop));
    assert!(details.any(|entry| replay.describe(entry).starts_with("node 12 restarts on ")));
    press(&mut stepper, KeyCode::End);
    expect_file!["snapshots/passed.txt"].assert_eq(&(fenced + &screen(&stepper, 80, 24)));
}

#[test]
fn a_failed_run_shows_error_codes_and_its_result() {
    let text = "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat 1 2\nformat 3 cluster-id AAAAAAAAAAAAAAAAAAAABw\nstart all\n\
                run until stable within 5s\n";
    let mut stepper = stepper(text);
    type_key(&mut stepper, 'm');
    press(&mut stepper, KeyCode::End);
    let last = screen(&stepper, 80, 24);
    assert!(last.contains("INCONSISTENT_CLUSTER_ID"), "{last}");
    expect_file!["snapshots/failed.txt"].assert_eq(&last);
}

#[test]
fn a_violation_is_the_first_line_of_its_event() {
    let mut stepper = open_scenario("museum/KAFKA-20839.scenario");
    type_key(&mut stepper, 'v');
    let violation = &stepper.replay.outcome.violations[0];
    let lines = super::changes::detail_lines(&stepper.replay, stepper.cursor);
    assert_eq!(
        lines[0],
        format!("VIOLATION of {}: {}", violation.id, violation.message())
    );
}
