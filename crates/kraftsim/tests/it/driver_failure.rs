//! Tests that a run cannot pass after a failure of the driver, the component that runs real Kafka nodes.

use std::sync::OnceLock;

use determinism::Time;
use disk::Disk;
use engine::playback::{Options, no_files, run};
use engine::run::{ClusterSpec, Run};
use kraftsim::Release;
use kraftsim::judge::{Judgement, Policy};
use node::external::{Driver, DriverError, FormatCommand, Handle, Output, Runner, StartCommand};
use scenario::{Command, parse};

#[derive(Default)]
struct FailingDriver(OnceLock<DriverError>);

impl Driver for FailingDriver {
    fn format(
        &'static self,
        _: &FormatCommand<'_>,
        _: &mut dyn Disk,
    ) -> Result<Vec<Output>, DriverError> {
        Err(DriverError("no tool".to_owned()))
    }

    fn start(
        &'static self,
        _: &StartCommand<'_>,
        _: &mut dyn Disk,
    ) -> Result<(Box<dyn Handle>, Vec<Output>), DriverError> {
        Err(DriverError("no process".to_owned()))
    }

    fn fail(&self, error: DriverError) {
        self.0.get_or_init(|| error);
    }

    fn failure(&self) -> Option<DriverError> {
        self.0.get().cloned()
    }
}

fn release_with_failing_driver() -> Release {
    let runner = Runner(Box::leak(Box::<FailingDriver>::default()));
    Release::V4_4_0
        .with_jars(1)
        .bound_to(Box::leak(Box::new(runner)))
}

#[test]
fn a_driver_failure_is_not_mistaken_for_an_expected_refusal() {
    for (command, is_error) in [
        ("refused start 1", false),
        ("refused start 1 on 4.4.0+jars", true),
        ("refused format 1 with 4.4.0+jars", true),
    ] {
        let scenario = parse(&format!(
            "version 5\nenvironment ideal\ncontrollers 1\n{command}\n"
        ))
        .unwrap()
        .with_jars(&[release_with_failing_driver()]);
        let outcome = run(&scenario, &Options::default(), &mut no_files);
        assert_eq!(outcome.is_err(), is_error, "{command}");
    }
}

#[test]
fn a_run_neither_advances_nor_passes_after_a_driver_failure() {
    let mut spec = ClusterSpec::default();
    spec.controllers = vec![kraftsim::NodeId(1)];
    spec.force_release(release_with_failing_driver());
    let mut run = Run::new(spec).unwrap();
    let Command::Action(start) = scenario::parse_command("start 1").unwrap() else {
        panic!("a start is an action");
    };
    run.perform(&start, &(0..0)).unwrap();
    assert!(run.advance(Time::from_secs(1), &mut (), |_| true).is_err());
    let judgement = Judgement::new(run.check_summary(), Policy::default());
    assert_eq!(judgement.driver_failure(), Some("no process"));
    assert!(!judgement.passed());
}
