//! The names that the manual and the root of the crate document without a program.
#![allow(unused_imports, reason = "they only have to resolve")]

use kraftsim::judge::{AcceptedBugs, Judgement, Policy};
use kraftsim::limits::{MAX_COMPRESSION_RATIO, MAX_UNPACKED_BYTES, MIN_UNPACK_LIMIT_BYTES};
use kraftsim::metadata::{Batch, MetadataImage, MetadataRecord};
use kraftsim::property::{Checker, Generator, UpgradePath};
use kraftsim::rehearsal::{Report, Request, Requirement, Verdict, rehearse};
use kraftsim::simulator::rehearse::recovery;
use kraftsim::{
    BootstrapItem, BootstrapOutcome, Breach, Cluster, CommandError, Console, CustomInvariant,
    Diagnosis, Difference, EnvironmentKind, EventData, Exit, Invariants, Jars, JarsError, NodeId,
    Problem, Release, Response, ResponseCode, RuleChange, RuleError, Rules, Scenario,
    ScenarioOutcome, Style, Symptom, Time, Violation, run, signature,
};

pub fn main() -> Result<(), Box<dyn std::error::Error>> {
    let text = "controllers 1\nformat 1\nstart 1\nrun until active within 10s\n";
    assert!(kraftsim::judge(text)?.passed());
    assert!(kraftsim::play(text)?.events > 0);

    let mut cluster = Cluster::described("controllers 1\n")?;
    cluster.execute("format 1\nstart 1\nrun until active within 10s")?;
    assert_eq!(cluster.leader(), Some(NodeId(1)));
    cluster.crash("1")?;
    let policy = Policy::default().accepting(Some(AcceptedBugs::named(["KAFKA-18106"])));
    assert!(cluster.judge(policy).passed());
    assert!(kraftsim::judge(cluster.scenario())?.passed());

    let varied = "version 5\nparameter to 4.4.0\ncontrollers 1\nformat 1 with 3.9.2\nstart 1 on $to\nrun until stable\n";
    assert!(kraftsim::vary(varied, &["to=4.3.1,4.4.0"])?.passed());

    let rules = "version = 1\nbase = \"4.4.0\"\n[rules]\nboth_files = \"LegacyFile\"\n";
    assert_ne!(kraftsim::rule_set(rules)?, Release::V4_4_0);

    let times = (Time::from_millis(1), Time::from_millis(2));
    let lan = EnvironmentKind::Lan {
        link: Some(times),
        sync: Some(times),
    };
    let generator = Generator::new([Release::V4_3_1], [Release::V4_4_0]);
    let path = generator.latest().environment(lan).generate(1)?;
    let parsed = UpgradePath::parse(1, &path.to_text())?;
    assert_eq!(parsed.to_text(), path.to_text());
    Ok(())
}
