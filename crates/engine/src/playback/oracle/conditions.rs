//! Tests that conditions agree with a reference implementation of docs/scenarios.md, after every event of generated scenarios.

use std::collections::{BTreeMap, BTreeSet};

use determinism::{Digest, Rng, Time};
use itertools::Itertools as _;
use records::NodeId;
use scenario::action::ClientAction;
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Action, Command, Condition, Problem, parse, parse_command};

use super::definitions::{Reference, Value};
use super::generator::{SELECTORS, pick, scenario};
use crate::playback::Options;
use crate::playback::scenario_agent::{ScenarioAgent, Trigger};
use crate::playback::sim::Sim;
use crate::playback::tests::no_files;
use crate::run::{Agent, Run, Truth};

/// Templates of facts that are true or false, unless a selector matches no node. `G` is a node selector, `N` a node id and `C` a count.
const TWO_VALUED: &[&str] = &[
    "active",
    "active G",
    "claimed",
    "claimed G",
    "leader",
    "leader G",
    "leads N epoch 1",
    "working",
    "moved-on G G beyond 12",
    "caught-up G",
    "in-step",
    "quiet",
    "running G G",
    "down G",
    "exited G",
    "exited G \"fatal\"",
    "answered",
    "log-end C on G",
    "open-transaction on G",
    "file N:meta.properties",
    "same-log G G",
    "down any of G G",
    "running all of G G",
    "leader any of G",
    "exited any",
];

/// Templates of facts that can also be unknown.
const THREE_VALUED: &[&str] = &[
    "voter N",
    "non-voter N",
    "voter N port 9093",
    "registered G",
    "unfenced G",
    "fenced G",
    "partitions offline C",
    "partitions under-min-isr C",
    "partitions under-replicated C",
    "response NONE",
    "epoch C",
    "log-end C",
    "committed C",
    "committed C on G",
    "metadata-version",
    "metadata-version 4.4-IV2 on G",
    "feature share.version=2",
    "feature metadata.version=33",
    "feature share.version=2 on G",
    "source none",
    "source zero-checkpoint on G",
    "bootstrap-records C",
    "bootstrap-records C on G",
    "records FeatureLevelRecord C",
    "records REGISTER_CONTROLLER_RECORD C on G",
    "open-transaction",
    "fetched-snapshot",
    "file leader:bootstrap.checkpoint",
    "fetched-snapshot G",
    "same-image G G",
    "leader-unchanged",
    "fenced any of G G",
    "metadata-version on any of running",
    "committed C on any of G",
    "in-isr G",
    "in-isr 11",
    "topic a",
    "topic a partitions C on G",
    "partition a 0",
    "partition a 0 leader N",
    "partition a 0 leader none",
    "partition a 0 isr 11 3",
    "partition a 0 isr 11 on G",
    "config topic a min.insync.replicas",
    "config cluster log.retention.ms=7",
    "acl allow User:a read topic a",
    "acl allow User:a read topic a prefixed",
    "scram-user a on G",
    "scram-user a SCRAM-SHA-512 iterations 5000",
];

/// Commands that create ACLs, credentials and configs which differ from those in the templates in at most a few fields.
const ENTITY_COMMANDS: &[&str] = &[
    "create-acl allow User:a read topic a;set-credential a SCRAM-SHA-512 iterations 5000;run 200ms",
    "create-acl allow User:a read topic a prefixed;set-credential a SCRAM-SHA-256 iterations 5000;run 200ms",
    "create-acl deny User:a read topic a;set-credential a SCRAM-SHA-512;alter-config cluster set log.retention.ms 7;run 200ms",
    "create-acl allow User:a write topic a;set-credential b SCRAM-SHA-512;alter-config cluster set log.retention.ms 8;run 200ms",
];

const COUNTS: &[&str] = &[
    "0",
    "1",
    "at-least 0",
    "at-least 1",
    "at-least 3",
    "at-least 12",
    "at-most 6",
];

/// A template with its placeholders filled in.
struct Sample {
    template: &'static str,
    text: String,
    /// Whether the fact selects nodes by role. An unknown value may then only mean that no node has the role, so it is not coverage.
    selects_by_role: bool,
    condition: Condition,
}

fn condition(text: &str) -> Condition {
    match parse_command(&format!("never {text}")) {
        Ok(Command::Assertion(Assertion::Never(condition))) => condition,
        other => panic!("{text}: {other:?}"),
    }
}

fn sample(rng: &mut Rng, template: &'static str) -> Sample {
    let mut text = template.replace(" C", &format!(" {}", pick(rng, COUNTS)));
    let mut selects_by_role = false;
    while text.contains(" G") {
        let selector = pick(rng, SELECTORS);
        selects_by_role |= selector != "N";
        text = text.replacen(" G", &format!(" {selector}"), 1);
    }
    // Few scenarios remove a voter, so these conditions also refer to a node that never was one.
    let max_id = if template.contains("voter N") { 4 } else { 3 };
    while text.contains(" N") && !text.contains("NONE") {
        text = text.replacen(" N", &format!(" {}", rng.below(max_id) + 1), 1);
    }
    let condition = condition(&text);
    Sample {
        template,
        text,
        selects_by_role,
        condition,
    }
}

struct Comparison {
    rng: Rng,
    samples: Vec<Vec<Sample>>,
    /// Conditions that combine samples with negation (`no`) and conjunction (`and`).
    compounds: Vec<(String, Condition)>,
    coverage: BTreeSet<(&'static str, Value)>,
    mismatches: BTreeMap<&'static str, String>,
}

impl Comparison {
    fn new() -> Self {
        let mut rng = Rng::from_seed(1);
        let templates = TWO_VALUED.iter().chain(THREE_VALUED);
        let samples: Vec<Vec<Sample>> = templates
            .map(|template| (0..60).map(|_| sample(&mut rng, template)).collect())
            .collect();
        let mut clause = || {
            let candidates = rng.pick(&samples).unwrap();
            format!(
                "{}{}",
                pick(&mut rng, &["", "no "]),
                rng.pick(candidates).unwrap().text
            )
        };
        let texts = (0..600).map(|number| match number % 2 {
            0 => clause(),
            _ => format!("{} and {}", clause(), clause()),
        });
        let compounds = texts.map(|text| (text.clone(), condition(&text))).collect();
        Comparison {
            rng,
            samples,
            compounds,
            coverage: BTreeSet::new(),
            mismatches: BTreeMap::new(),
        }
    }

    /// Compares a sample of each template with probability `1 / one_in`.
    fn compare(&mut self, reference: &Reference<'_>, seed: u64, one_in: u64) {
        let mut check = |template, text: &str, condition| {
            let (run, expected) = (reference.run, reference.value(condition));
            let actual = match run.evaluate(condition) {
                Truth::Unknown(_) => None,
                known => Some(known == Truth::True),
            };
            if actual != expected || run.holds(condition) != (expected == Some(true)) {
                self.mismatches.entry(template).or_insert_with(|| {
                    let (now, state) = (run.now(), run.explain(condition));
                    format!(
                        "seed {seed} at {now}: `{text}` is {actual:?} and not {expected:?}: {state}"
                    )
                });
            }
            expected
        };
        for candidates in &self.samples {
            if self.rng.chance(1, one_in) {
                let sample = self.rng.pick(candidates).unwrap();
                let value = check(sample.template, &sample.text, &sample.condition);
                if value.is_some() || !sample.selects_by_role {
                    self.coverage.insert((sample.template, value));
                }
            }
        }
        if self.rng.chance(4, one_in.max(4)) {
            let (text, condition) = self.rng.pick(&self.compounds).unwrap();
            check("no, and", text, condition);
        }
    }
}

/// Evaluates the conditions before and after every step of the scenario agent.
struct Watcher<'c> {
    comparison: &'c mut Comparison,
    seed: u64,
    agent: ScenarioAgent,
    requests: Vec<ClientAction>,
    last_request: Option<(String, usize)>, // The command text, and the journal length when it was sent.
    /// The condition of each `never` assertion, and its highest value so far in the order unknown < false < true.
    never: Vec<(Condition, Value)>,
    state_hash: u64,
}

impl Watcher<'_> {
    fn observe(&mut self, run: &Run) {
        let reference = Reference {
            run,
            last_request: self.last_request.as_ref(),
        };
        let never = self.never.iter_mut();
        for (condition, highest) in never.filter(|watched| watched.1 != Some(true)) {
            *highest = reference.value(condition).max(*highest);
        }
        // Most events are fetches of an idle cluster, and a sample of the templates is enough after those.
        let mut digest = Digest::new();
        digest.write_u64(run.observer().journal().len() as u64);
        let nodes = run.world().machines().filter_map(world::Machine::node);
        nodes.for_each(|node| node.digest_stable_state(&mut digest));
        let is_idle = std::mem::replace(&mut self.state_hash, digest.value()) == digest.value();
        self.comparison
            .compare(&reference, self.seed, if is_idle { 100 } else { 1 });
    }

    fn add_random_never(&mut self, run: &mut Run) {
        let Comparison { rng, compounds, .. } = self.comparison;
        let (text, condition) = rng.pick(compounds).unwrap().clone();
        // Reading whole logs after every event would dominate the run time.
        if !["records", "same-log", "open-transaction"]
            .iter()
            .any(|word| text.contains(word))
        {
            self.watch(run, condition);
        }
    }

    fn watch(&mut self, run: &mut Run, condition: Condition) {
        let span = self.never.len()..usize::MAX; // A fake span that identifies this assertion in failures.
        let command = Command::from(Assertion::Never(condition.clone()));
        self.agent.execute(run, &command, &span).unwrap();
        self.never.push((condition, None));
    }

    fn execute(&mut self, run: &mut Run, command: &Command) -> Result<(), Problem> {
        let span = &(0..0);
        match command {
            Command::Declaration(declaration) => run.declare(declaration, span)?,
            Command::Timing(Timing::RunFor(length)) => {
                run.advance(run.now() + *length, self, |_| false)?;
            }
            Command::Timing(Timing::When(condition, inner)) => {
                // The deferred command can make the condition false again, and `never` must still detect it.
                self.watch(run, condition.clone());
                self.agent
                    .defer(Trigger::When(condition.clone()), inner, span);
            }
            // The journal cannot distinguish the responses to two equal pending requests.
            Command::Action(Action::Client(request))
                if run.world().pending_admin_requests() > 0 && self.requests.contains(request) => {}
            Command::Action(Action::Client(request)) => {
                self.requests.push(request.clone());
                let pending_count = run.world().pending_admin_requests();
                let entries = run.observer().journal().len();
                self.last_request = Some((request.to_string(), entries));
                self.agent.execute(run, command, span)?;
                self.last_request
                    .take_if(|_| run.world().pending_admin_requests() == pending_count);
            }
            Command::Action(_) => self.agent.execute(run, command, span)?,
            // Other commands are skipped, because they could advance time without a comparison.
            _ => {}
        }
        Ok(())
    }
}

impl Agent for Watcher<'_> {
    fn next_at(&self) -> Option<Time> {
        None
    }

    fn woken(&mut self, _: &mut Run) -> Result<(), Problem> {
        Ok(())
    }

    fn touched(&mut self, run: &mut Run, node: Option<NodeId>) -> Result<(), Problem> {
        self.observe(run);
        let waiting = self.agent.deferred.len();
        self.agent.touched(run, node)?;
        if self.agent.deferred.len() != waiting {
            self.observe(run);
        }
        Ok(())
    }
}

/// Runs one generated scenario, and returns the highest value that each of its `never` conditions reached.
fn run_seed(comparison: &mut Comparison, seed: u64) -> Vec<Value> {
    let (header, mut lines) = scenario(&mut Rng::from_seed(seed), 12);
    let entities = ENTITY_COMMANDS[seed as usize % ENTITY_COMMANDS.len()];
    lines.extend(entities.split(';').map(str::to_owned));
    let mut load = no_files;
    let Sim { mut run, agent, .. } =
        Sim::unchecked(&parse(&header).unwrap(), &Options::default(), &mut load).unwrap();
    let mut watcher = Watcher {
        comparison,
        seed,
        agent,
        requests: Vec::new(),
        last_request: None,
        never: Vec::new(),
        state_hash: 0,
    };
    for line in &lines {
        if watcher.comparison.rng.chance(1, 3) {
            watcher.add_random_never(&mut run);
        }
        watcher.observe(&run);
        // A command that cannot be executed, such as an edit of a missing file, is left out.
        watcher
            .execute(&mut run, &parse_command(line).unwrap())
            .ok();
        watcher.observe(&run);
    }
    watcher.agent.finish_never(&run);
    for (number, (condition, highest)) in watcher.never.iter().enumerate() {
        let mut failures = watcher.agent.failures.iter();
        let has_failed = failures.any(|failure| failure.span == (number..usize::MAX));
        if has_failed == (*highest == Some(false)) {
            let message =
                format!("seed {seed}: `{condition}` reached {highest:?}; failed: {has_failed}");
            let mismatches = &mut watcher.comparison.mismatches;
            mismatches.entry("never").or_insert(message);
        }
    }
    watcher.never.into_iter().map(|watched| watched.1).collect()
}

#[test]
fn every_condition_has_its_documented_value() {
    let mut comparison = Comparison::new();
    let never: BTreeSet<Value> = super::seeds(40)
        .flat_map(|seed| run_seed(&mut comparison, seed as u64))
        .collect();
    let mismatches = &comparison.mismatches;
    assert!(mismatches.is_empty(), "{mismatches:#?}");
    if super::IS_DEFAULT_TIER {
        return;
    }
    let both = TWO_VALUED.iter().chain(THREE_VALUED).copied();
    let unknown = THREE_VALUED.iter().map(|template| (*template, None));
    let documented = both.cartesian_product([Some(false), Some(true)]);
    let mut uncovered: Vec<_> = documented.chain(unknown).collect();
    uncovered.retain(|case| !comparison.coverage.contains(case));
    assert!(uncovered.is_empty(), "not reached: {uncovered:?}");
    assert_eq!(never, BTreeSet::from([None, Some(false), Some(true)]));
}
