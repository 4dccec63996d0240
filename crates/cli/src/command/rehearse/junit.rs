//! Prints rehearsal summaries as XML test suites for CI servers, with one test case per phase.

use std::io;

use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use rehearse::verdict::Status;
use terminal::Console;

use super::summary::Summary;

pub(super) fn print(console: &mut Console, summaries: &[Summary]) -> io::Result<()> {
    let mut report = Report::new("kraftsim");
    report.add_test_suites(summaries.iter().map(suite));
    let xml = report.to_string().map_err(io::Error::other)?;
    writeln!(console.out, "{xml}")
}

fn suite(summary: &Summary) -> TestSuite {
    let mut suite = TestSuite::new("kraftsim rehearse");
    suite.add_property(("status", summary.status.name()));
    if let Some(result) = summary.result {
        suite.add_property(("result", result.name()));
    }
    suite.add_property(("verdict", summary.headline.text.as_str()));
    for unchecked in &summary.not_checked {
        suite.add_property(("not checked", unchecked.as_str()));
    }
    let details = || summary.details.iter().map(|detail| detail.text.as_str());
    for advice in &summary.advice {
        suite.add_property(("what to do", advice.as_str()));
    }
    suite.set_system_out(details().collect::<Vec<_>>().join("\n"));
    for (at, phase) in summary.phases.iter().enumerate() {
        let lines: Vec<&str> = phase.lines.iter().map(|line| line.text.as_str()).collect();
        let status = phase
            .failure
            .as_ref()
            .map_or_else(TestCaseStatus::success, |failure| {
                let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
                status.set_message(failure.as_str());
                let all: Vec<&str> = details().chain(lines.iter().copied()).collect();
                status.set_description(all.join("\n"));
                status
            });
        let mut case = TestCase::new(format!("{}. {}", at + 1, phase.full_title()), status);
        case.set_system_out(lines.join("\n"));
        suite.add_test_case(case);
    }
    if summary.status == Status::Incomplete {
        // No step has failed, but a CI server must not count the suite as passed.
        let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
        status.set_message(summary.headline.text.as_str());
        suite.add_test_case(TestCase::new("all runs", status));
    }
    suite
}
