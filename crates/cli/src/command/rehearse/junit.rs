//! Prints verdicts as XML test suites for CI servers, with one test case per phase.

use std::io;

use engine::describe::escape_unprintable;
use node_input::rehearsal::LoadedCluster;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use rehearse::Runs;
use rehearse::verdict::{Status, Verdict};
use terminal::{Console, Layout, Style};

use super::{answer, phases};

pub(super) fn print(
    console: &mut Console,
    cluster: &LoadedCluster,
    runs: &Runs,
    verdicts: &[Verdict],
) -> io::Result<()> {
    let mut report = Report::new("kraftsim");
    report.add_test_suites(verdicts.iter().map(|verdict| suite(cluster, runs, verdict)));
    let xml = report.to_string().map_err(io::Error::other)?;
    writeln!(console.out, "{xml}")
}

fn suite(cluster: &LoadedCluster, runs: &Runs, verdict: &Verdict) -> TestSuite {
    let plain = |text: &str| escape_unprintable(text).into_owned();
    let mut suite = TestSuite::new("kraftsim rehearse");
    let headline = plain(&verdict.headline());
    suite.add_property(("status", verdict.status().name()));
    if let Some(result) = verdict.result() {
        suite.add_property(("result", result.name()));
    }
    suite.add_property(("verdict", headline.as_str()));
    for part in verdict.not_checked.iter().filter(|part| !part.is_general()) {
        suite.add_property(("not checked", plain(&part.to_string()).as_str()));
    }
    let actions = answer::issues(cluster, verdict).into_iter();
    let actions = actions.flat_map(|issue| issue.actions);
    for action in actions.chain(answer::rollback_advice(verdict, runs)) {
        suite.add_property(("what to do", plain(&action).as_str()));
    }
    let text = Layout::new(Style::Plain).summary(&answer::of_plan(cluster, runs, verdict));
    suite.set_system_out(text.as_str());
    for index in 0..verdict.results().active.len() {
        let failure =
            phases::problems(verdict, index).find(|it| it.kind.status() >= Status::Unhealthy);
        let status = failure.map_or_else(TestCaseStatus::success, |failure| {
            let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
            status.set_message(plain(&failure.headline(verdict.results())));
            status.set_description(text.as_str());
            status
        });
        let name = format!("{}. {}", index + 1, phases::title(verdict, index));
        let mut case = TestCase::new(name, status);
        let lines = phases::lines(verdict, runs, index);
        case.set_system_out(crate::output::join(
            lines.iter().map(|line| plain(line)),
            "\n",
        ));
        suite.add_test_case(case);
    }
    if verdict.status() == Status::Incomplete {
        // No step has failed, but a CI server must not count the suite as passed.
        let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
        status.set_message(headline);
        suite.add_test_case(TestCase::new("all runs", status));
    }
    suite
}
