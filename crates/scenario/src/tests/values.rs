use determinism::Rng;

use crate::action::Declaration;
use crate::{Command, parse, parse_command, without_secrets};

fn set(key: &str, value: &str) -> Command {
    Command::Declaration(Declaration::Set {
        node: None,
        key: key.into(),
        value: value.to_owned(),
    })
}

#[test]
fn a_misplaced_all_masks_only_a_secret() {
    let public = "set all log.retention.ms 1000";
    assert_eq!(without_secrets(public), public);
    assert_eq!(
        without_secrets("set all ssl.key.password hunter2"),
        "set all ssl.key.password *******"
    );
}

#[test]
fn any_value_round_trips_and_is_fully_masked() {
    const PIECES: [&str; 20] = [
        "\n", "\r", "\r\n", "\t", "\"", "\\", "\\n", "$", "$\"", " ", "#", " #", "|", "`", "\0",
        "\u{85}", "\u{2028}", "ä", "Q", "=",
    ];
    let mut rng = Rng::from_seed(1);
    for _ in 0..2_000 {
        let value: String = (0..rng.range(0, 8))
            .map(|_| *rng.pick(&PIECES).unwrap())
            .collect();
        let command = set("ssl.key.password", &value);
        let line = command.to_string();
        assert!(!line.contains(['\n', '\r']), "{line:?}");
        let scenario = parse(&format!("{line}\nrun 1s\n")).expect(&line);
        let statement = scenario.statements().next().unwrap();
        assert_eq!(statement.command.value, command);
        let masked = without_secrets(&line);
        let stars = "*".repeat(line.len() - "set ssl.key.password ".len());
        let expected = set("ssl.key.password", &stars);
        assert_eq!(parse_command(&masked), Ok(expected), "{line}");
    }
}

#[test]
fn only_dollar_strings_support_newline_escapes() {
    for (literal, value) in [(r#""a\nb""#, "anb"), (r#"$"a\nb""#, "a\nb"), ("a$", "a$")] {
        let parsed = parse_command(&format!("set log.dirs {literal}"));
        assert_eq!(parsed.ok(), Some(set("log.dirs", value)));
    }
    assert!(parse_command(r#"set log.dirs $"a\qb""#).is_err());
}

#[test]
fn values_of_secret_properties_are_masked_and_others_are_not() {
    for (text, expected) in [
        ("set 1 ssl.kay.password x\n", "set 1 ssl.kay.password *\n"),
        (
            "set  ssl.key.password \"ä b\" # c",
            "set  ssl.key.password ****** # *",
        ),
        ("sett 1 ssl.key.password x", "sett 1 ssl.key.password *"),
        (
            "at 5s set 1 my.own y\nstart 1\n",
            "at 5s set 1 my.own *\nstart 1\n",
        ),
        (
            "alter-config broker 1 set ssl.key.password x",
            "alter-config broker 1 set ssl.key.password *",
        ),
        ("set-topic-config t my.own y", "set-topic-config t my.own *"),
        ("# set ssl.key.password old", "# set ssl.key.password ***"),
        (
            "set ssl.keystore.key \"a\nMIIBVQ\"\n",
            "set ssl.keystore.key **\n*******\n",
        ),
        ("set 1 log.dirs /x", "set 1 log.dirs /x"),
        ("# We set the password.", "# We set the password."),
        ("run 5s", "run 5s"),
    ] {
        assert_eq!(without_secrets(text), expected);
        assert_eq!(expected.len(), text.len());
    }
}

#[test]
fn only_a_request_that_may_have_a_secret_needs_a_mask() {
    for (line, has_secret) in [
        ("alter-config cluster set log.retention.ms 1", false),
        ("set-credential alice SCRAM-SHA-256", false),
        ("set-quota producer_byte_rate 1 for user password", false),
        ("alter-config broker 1 set ssl.key.password hunter2", true),
        ("create-topic t config plugin.token hunter2", true),
        ("set-topic-config t cleanup.policy password=hunter2", true),
        (
            "set-topic-config t cleanup.policy https://alice:hunter2@host",
            true,
        ),
    ] {
        let Ok(crate::Command::Action(crate::Action::Client(request))) = crate::parse_command(line)
        else {
            panic!("{line}");
        };
        let text = request.to_string();
        assert_eq!(without_secrets(&text) != text, has_secret, "{line}");
        assert_eq!(request.may_have_secret(&text), has_secret, "{line}");
    }
}
