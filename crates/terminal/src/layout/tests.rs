use expect_test::expect;
use output::{Cell, Table, whole};

use super::*;

fn layout(width: usize) -> Layout {
    Layout {
        width,
        ..Layout::new(Style::Plain)
    }
}

fn example() -> Summary {
    let problem = Summary::new(
        Tone::Bad,
        "known bug",
        "the SCRAM user alice is missing after the first activation",
    )
    .with(Block::snippet(
        "a.scenario",
        "start all\nrun until stable\nheal\n",
        14..26,
    ))
    .with(Block::step(
        "workaround",
        "Format with the release that will start the node.",
    ))
    .with(Block::command(
        "repeat",
        "kraftsim run --seed 7 --kafka 4.3.1 a.scenario",
    ))
    .with(Block::details(
        "the events",
        [Block::lines(["0.3 s  node 1 leads"])],
    ));
    let rows = [
        [
            "a.scenario".into(),
            Cell::new(Tone::Bad, "failed"),
            "loses the records of the zero checkpoint".into(),
        ],
        [
            "b.scenario".into(),
            Cell::new(Tone::Good, "passed"),
            "keeps them".into(),
        ],
    ];
    Summary::new(Tone::Bad, "failed", "1 of 2 scenarios")
        .with(problem)
        .with(Summary::section("a section without blocks"))
        .with(Table::new(["scenario", "result", "title"], rows))
        .with(Block::warning("a safety check stopped"))
}

#[test]
fn only_commands_exceed_the_width() {
    expect![[r"
        failed: 1 of 2 scenarios

        known bug: the SCRAM user alice is missing
          after the first activation
           --> a.scenario:2:5
            |
          2 | run until stable
            |     ^^^^^^^^^^^^
          workaround  Format with the release that
                      will start the node.
          repeat      kraftsim run --seed 7 --kafka 4.3.1 a.scenario

        scenario    result  title
        a.scenario  failed  loses the records of the
                            zero checkpoint
        b.scenario  passed  keeps them

        warning: a safety check stopped
        --verbose adds: the events
    "]]
    .assert_eq(&layout(44).summary(&example()));
}

#[test]
fn verbose_shows_the_details_in_their_place() {
    expect![[r"
        failed: 1 of 2 scenarios

        known bug: the SCRAM user alice is missing after the first activation
           --> a.scenario:2:5
            |
          2 | run until stable
            |     ^^^^^^^^^^^^
          workaround  Format with the release that will start the node.
          repeat      kraftsim run --seed 7 --kafka 4.3.1 a.scenario
          the events
            0.3 s  node 1 leads

        scenario    result  title
        a.scenario  failed  loses the records of the zero checkpoint
        b.scenario  passed  keeps them

        warning: a safety check stopped
    "]]
    .assert_eq(&layout(100).with_detail(Detail::Verbose).summary(&example()));
}

#[test]
fn colour_does_not_move_a_line_break() {
    let colour = Layout {
        style: Style::Colour,
        ..layout(44)
    }
    .summary(&example());
    let mut parts = colour.split('\u{1b}');
    let first = parts.next().unwrap().to_owned();
    let plain = parts.fold(first, |text, part| text + part.split_once('m').unwrap().1);
    assert_ne!(plain, colour);
    let trimmed = |text: &str| {
        text.lines()
            .map(|line| line.trim_end().to_owned())
            .collect::<Vec<_>>()
    };
    assert_eq!(trimmed(&plain), trimmed(&layout(44).summary(&example())));
}

#[test]
fn commands_and_paths_stay_whole_and_control_characters_are_escaped() {
    let text = format!(
        "To keep them, run `kraftsim run --bless a.scenario` in {}. A ` alone joins nothing\nat all, however long the rest is.",
        whole("/a folder/with spaces/in its name")
    );
    expect![[r"
        To keep them, run
        `kraftsim run --bless a.scenario` in
        /a folder/with spaces/in its name. A `
        alone joins nothing\nat all, however
        long the rest is.
    "]]
    .assert_eq(&layout(40).blocks(&[Block::text(text)]));
}

#[test]
fn a_table_that_cannot_fit_becomes_sections() {
    let name = "a-very-long-name-that-leaves-no-room.scenario";
    let table = Table::new(["scenario", "result"], [[name, "passed"]]);
    expect![[r"
        a-very-long-name-that-leaves-no-room.scenario
          result  passed
    "]]
    .assert_eq(&layout(48).blocks(&[table.into()]));
}
