//! Renders a verdict as an XML test suite for CI servers.

use engine::describe::escape_unprintable;
use engine::judge::RunResult;
use output::{GLUE, Summary};
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use terminal::{Exit, Layout, Style};

/// A part of a verdict, such as one scenario or one step of a rehearsal.
#[derive(Clone)]
pub(crate) struct Case {
    pub(crate) name: String,
    /// `None` if it could not run, and does not count.
    pub(crate) exit: Option<Exit>,
    pub(crate) summary: Summary,
}

fn plain(text: &str) -> String {
    escape_unprintable(&text.replace(GLUE, " ")).into_owned()
}

fn test_case(name: &str, exit: Option<Exit>, summary: &Summary) -> TestCase {
    let text = Layout::new(Style::Plain).summary(summary);
    let mut status = match exit {
        None => TestCaseStatus::skipped(),
        Some(Exit::Success) => TestCaseStatus::success(),
        Some(Exit::Failed) => TestCaseStatus::non_success(NonSuccessKind::Failure),
        _ => TestCaseStatus::non_success(NonSuccessKind::Error),
    };
    status.set_message(plain(&format!("{}: {}", summary.label, summary.headline)));
    status.set_description(text.as_str());
    let mut case = TestCase::new(plain(name), status);
    case.set_system_out(text);
    case
}

pub(super) fn render(
    (command, result, exit): (&str, Option<RunResult>, Exit),
    cases: &[Case],
    summary: &Summary,
) -> String {
    let mut suite = TestSuite::new(format!("kraftsim {command}"));
    if let Some(result) = result {
        suite.add_property(("result", result.name()));
    }
    suite.add_property(("verdict", plain(&summary.headline).as_str()));
    suite.set_system_out(Layout::new(Style::Plain).summary(summary));
    let cases = cases.iter();
    suite.add_test_cases(
        cases
            .clone()
            .map(|case| test_case(&case.name, case.exit, &case.summary)),
    );
    // A CI server must not count the suite as better than the exit status.
    if cases.filter_map(|case| case.exit).max() < Some(exit) {
        suite.add_test_case(test_case("all runs", Some(exit), summary));
    }
    let mut report = Report::new("kraftsim");
    report.add_test_suite(suite);
    let xml = report.to_string().expect("writing to a string cannot fail");
    // XML 1.0 forbids these two besides the control characters, which are escaped already.
    xml.replace('\u{fffe}', "\\ufffe")
        .replace('\u{ffff}', "\\uffff")
}
