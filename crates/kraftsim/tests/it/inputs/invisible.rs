//! Tests that an error names a pasted invisible character and its line, in every format that users type.

use crate::inputs::case::Case;

const REHEARSE: &str = "kraftsim rehearse --new-cluster --on 4.4.0 --seeds 1 -c";
const PROPERTIES: &str = "process.roles=controller\nnode.id=1\nlog.dirs=data\ncontroller.listener.names=CONTROLLER\n\
                          listeners=CONTROLLER://c1:9093\ncontroller.quorum.voters=1@c1:9093\n";

#[test]
fn an_error_names_the_character_and_its_line() {
    let case = Case::empty();
    let [in_value, in_key] =
        ["node.id=~1", "node.id~=1"].map(|id| PROPERTIES.replace("node.id=1", id));
    let variables = |line| {
        format!(
            "KAFKA_PROCESS_ROLES=controller\n{line}\nKAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER\n\
             KAFKA_LISTENERS=CONTROLLER://c1:9093\nKAFKA_CONTROLLER_QUORUM_VOTERS=1@c1:9093\n"
        )
    };
    let info = "kraftsim info --kafka 4.4.0 -c";
    let [variable, exported] = ["KAFKA_NODE_ID=~1", "export~KAFKA_NODE_ID=1"].map(variables);
    let (explain, explore) = ("kraftsim explain", "kraftsim explore --profile");
    let compose = "services:\n  a:\n    image:~b\n    hostname: c\n";
    for (command, file, text, place) in [
        (explain, "a.toml", "# ~\nversion =~1\n", "a.toml:2"),
        (explore, "a.toml", "# ~\nvoters =~[3]\n", "line 2"),
        (REHEARSE, "a.yml", compose, "a.yml:3"),
        (REHEARSE, "a.properties", &in_value, "a.properties:2"),
        (REHEARSE, "a.properties", &in_key, "a.properties:2"),
        (info, "a.properties", &in_key, "a.properties:2"),
        (REHEARSE, "a.env", &variable, "a.env:2"),
        (REHEARSE, "a.env", &exported, "a.env:2"),
    ] {
        for (character, code) in [("\u{a0}", "U+00A0"), ("\u{200b}", "U+200B")] {
            case.write(file, text.replace('~', character));
            case.expect(&format!("! {command} {file}"), 0, &[code, place]);
        }
    }
    let in_option = format!("{REHEARSE} a.env --roll\u{a0}4.4.0");
    case.expect(&in_option, 2, &["U+00A0"]);
}

#[test]
fn a_property_that_the_character_hides_from_kafka_gets_a_note() {
    let case = Case::empty();
    let hidden = PROPERTIES.replace("log.dirs", "log.dirs\u{a0}");
    case.write("a.properties", hidden);
    let command = format!("{REHEARSE} a.properties");
    case.expect(&command, 0, &["a.properties:3", "U+00A0"]);
    let (before, after) = PROPERTIES.split_once("=data").unwrap();
    let latin_1 = [before.as_bytes(), b"\xa0=data", after.as_bytes()].concat();
    case.write("a.properties", latin_1);
    case.expect(&command, 0, &["a.properties:3", "UTF-8"]);
    case.write("a.properties", format!("# a\u{a0}comment\n{PROPERTIES}"));
    assert!(!case.sh(&command).contains("U+00A0"));
}
