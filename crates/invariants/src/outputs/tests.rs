use determinism::Time;

use super::{Nature, Output, Outputs};

/// A run from words like `a=1@5`: a record about `a` with the value 1 at 5 ms. The record `fence` is variable and `noop` a clock.
/// `?r=NONE@5` is a response to a request from 1 ms before, and `TIMEOUT` leaves it undecided.
fn run(text: &str) -> Outputs {
    let mut run = Outputs {
        end: Time::from_millis(100),
        ..Outputs::default()
    };
    for word in text.split_whitespace() {
        let (content, at) = word.split_once('@').unwrap();
        let (name, value) = content.split_once('=').unwrap_or((content, "0"));
        let at: u64 = at.parse().unwrap();
        let mut output = Output::new(Time::from_millis(at), name.to_owned(), name.to_owned());
        output.values.push(("value", value.to_owned()));
        output.nature = match (name, value) {
            ("noop", _) => Nature::Clock,
            ("fence", _) => Nature::Variable,
            (_, "TIMEOUT") => Nature::Undecided,
            _ => Nature::Determined,
        };
        if name.starts_with('?') {
            output.asked_at = Some(Time::from_millis(at - 1));
            run.responses.push(output);
        } else {
            run.records.push(output);
        }
    }
    run
}

/// The kind of the first difference, which must not depend on which run is the baseline.
#[track_caller]
fn kind(ours: &str, theirs: &str) -> Option<String> {
    let [first, second] = [(ours, theirs), (theirs, ours)].map(|(a, b)| {
        run(a)
            .difference_from(&run(b))
            .map(|found| (found.at, found.kind))
    });
    assert_eq!(first, second);
    first.map(|(_, kind)| kind)
}

fn text(ours: &str, theirs: &str) -> String {
    run(ours).difference_from(&run(theirs)).unwrap().what
}

#[test]
fn in_step_every_change_of_content_is_a_difference() {
    let baseline = "a@1 noop@2 fence=1@3 ?r=NONE@4 b@5";
    assert_eq!(kind(baseline, baseline), None);
    for (changed, expected) in [
        ("a=1@1 noop@2 fence=1@3 ?r=NONE@4 b@5", "a"),
        ("a@1 extra@1 noop@2 fence=1@3 ?r=NONE@4 b@5", "extra"),
        ("a@1 a@1 noop@2 fence=1@3 ?r=NONE@4 b@5", "a"),
        ("a@1 noop@2 fence=2@3 ?r=NONE@4 b@5", "fence"),
        ("a@1 noop@2 ?r=NONE@4 b@5", "fence"),
        ("a@1 noop@2 fence=1@3 ?r=INVALID@4", "?r"),
        ("a@1 noop@2 fence=1@3 ?r=TIMEOUT@4 b@5", "?r"),
    ] {
        assert_eq!(kind(changed, baseline).as_deref(), Some(expected));
    }
    assert!(run("b@1 a@1").difference_from(&run("a@1 b@1")).is_some());
}

#[test]
fn what_timing_can_explain_is_no_difference() {
    let baseline = "a@10 noop@20 b@30 c@31 fence@40 d@50 ?r=NONE@51";
    for shifted in [
        "a@11 b@30 noop@30 c@31 fence@40 d@50 ?r=NONE@51",
        "a@11 c@30 b@31 fence@40 d@50 ?r=NONE@51",
        "a@11 b@30 c@31 d@50 ?r=INVALID@51",
        "a@11 b@30 c@31 fence@40 ?r=TIMEOUT@49",
        "a@11 b@30 c@31 fence@40 ?other=NONE@46 e@46",
        "a@10 noop@20 b@30 c@31 fence@40 d@50 ?r=NONE@51 late@101",
    ] {
        assert_eq!(kind(shifted, baseline), None, "{shifted}");
    }
}

#[test]
fn another_timing_does_not_hide_a_determined_change() {
    let baseline = "a@10 noop@20 b@30 ?r=NONE@41";
    assert_eq!(kind("a@11 b=1@33 ?r=NONE@45", baseline).unwrap(), "b");
    assert_eq!(kind("a@11 b@33 ?r=INVALID@45", baseline).unwrap(), "?r");
    assert_eq!(kind("a@11 ?r=NONE@45", baseline).unwrap(), "b");
    assert_eq!(kind("a@10 b@30 c@120 ?r=NONE@121", baseline).unwrap(), "c");
}

#[test]
fn a_difference_says_which_build_has_what() {
    assert_eq!(text("a=1@1", "a=2@1"), "a has value 1 instead of 2");
    assert_eq!(
        text("a@1", ""),
        "it commits a with value 0, and the baseline does not"
    );
    assert_eq!(text("", "a@1"), "only the baseline commits a with value 0");
}

#[test]
fn a_replaced_record_is_named_with_its_replacement() {
    let replaced = "it commits b with value 0, where the baseline commits a with value 0";
    for ours in ["b@4 c@9", "b@5 c@9", "b@6 c@9", "noop@6 b@7 c@9"] {
        assert_eq!(text(ours, "a@5 c@9"), replaced, "{ours}");
    }
    assert_eq!(text("noop@6 a=1@7", "a@5"), "a has value 1 instead of 0");
    // A record that both builds commit replaces nothing.
    assert_eq!(
        text("c@9 b@10", "a@5 c@9"),
        "only the baseline commits a with value 0"
    );
}

#[test]
fn another_key_is_a_difference_unless_the_salt_differs_too() {
    let with = |salt, key| {
        let mut run = run("a@1");
        run.records[0].secrets = vec![("salt", salt), ("serverKey", key)];
        run
    };
    let differs = |salt, key| with(salt, key).difference_from(&with(1, 1)).is_some();
    assert_eq!(
        [differs(1, 1), differs(1, 2), differs(2, 2)],
        [false, true, false]
    );
}
