//! The library's form of `kraftsim rehearse`.

use std::path::Path;

use engine::run::BugOverrides;
use records::NodeId;
use releases::Release;
use terminal::Diagnosis;

use super::cluster::{ClusterFiles, LoadedCluster};
use super::plan_error::of_problem;
use crate::diagnose::Assumption;
use crate::input::given::{DataLocation, NodesArgs};
use crate::planning::{Assignment, PathLine, PathStep};
use crate::recovery::Sequential;
use crate::verdict::{Inputs, Requirement, Verdict};
use crate::{MAX_SEEDS, RunSettings, Runs};

/// The nodes and the steps of a rehearsal. The methods correspond to options of `kraftsim rehearse`, and have the same defaults.
#[derive(Clone, Debug)]
#[must_use]
pub struct Request {
    files: ClusterFiles,
    settings: RunSettings,
    /// The first step that could not be parsed.
    error: Option<Diagnosis>,
}

/// The result of [`rehearse()`].
#[derive(Clone, Debug)]
pub struct Report {
    inputs: Inputs,
    runs: Runs,
    warnings: Vec<String>,
}

/// Reads the nodes, rehearses the steps on copies of them, and judges the runs, as `kraftsim rehearse` does. It uses the calling
/// thread, and writes nothing.
///
/// # Errors
///
/// If the input is bad, for example because a file cannot be read or a step names an unknown node. A cluster that does not start is no
/// error, and neither is an assumption that decides the answer: see [`Verdict::conclusion`].
pub fn rehearse(request: &Request) -> Result<Report, Diagnosis> {
    request.check()?;
    let mut warnings = Vec::new();
    let inputs = LoadedCluster::read(&request.files, &mut warnings)?.inputs;
    let runs = Runs::of(&inputs, &request.settings, &Sequential::default())
        .expect("nothing interrupts the calling thread");
    Ok(Report {
        inputs,
        runs,
        warnings,
    })
}

impl Report {
    pub fn verdict(&self) -> Verdict<'_> {
        self.runs.verdicts(&self.inputs).swap_remove(0)
    }

    /// The nodes as they were read, and the plan.
    pub fn inputs(&self) -> &Inputs {
        &self.inputs
    }

    /// What the command prints as warnings, such as the misspelt name of a property.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }
}

fn text(path: impl AsRef<Path>) -> String {
    path.as_ref().display().to_string()
}

impl Request {
    /// Begins a request whose nodes run `release`.
    pub fn new(release: Release) -> Self {
        let files = ClusterFiles {
            nodes: NodesArgs::default(),
            archives: Vec::new(),
            releases: vec![Assignment {
                node: None,
                release,
            }],
            steps: Vec::new(),
            bugs: BugOverrides::default(),
            seed: 1,
            live_copies: false,
            assumptions: Vec::new(),
            accepted: Vec::new(),
        };
        Request {
            files,
            settings: RunSettings::default(),
            error: None,
        }
    }

    /// Adds the node of a `server.properties` or an environment file, or the nodes of a Compose file.
    pub fn config(mut self, file: impl AsRef<Path>) -> Self {
        self.files.nodes.config.push(text(file));
        self
    }

    /// Adds the node of an archive of `kraftsim collect`.
    pub fn archive(mut self, file: impl AsRef<Path>) -> Self {
        self.files.archives.push(text(file));
        self
    }

    /// Reads the directories of a node from this copy, and not from the paths in its configuration.
    pub fn data(mut self, node: NodeId, copy: impl AsRef<Path>) -> Self {
        let path = text(copy);
        self.files.nodes.data.push(DataLocation { node, path });
        self
    }

    /// Allows the directories of this node to be missing.
    pub fn unformatted(mut self, node: NodeId) -> Self {
        self.files.nodes.unformatted.push(node.0);
        self
    }

    /// Reads no directories, and formats the nodes in memory.
    pub fn new_cluster(mut self) -> Self {
        self.files.nodes.new_cluster = true;
        self
    }

    /// States that the directories were copied from running nodes, at different moments.
    pub fn live_copies(mut self) -> Self {
        self.files.live_copies = true;
        self
    }

    /// Sets the initial time of the nodes' clocks, in milliseconds since 1970.
    pub fn now_ms(mut self, time: i64) -> Self {
        self.files.nodes.now = Some(time);
        self
    }

    /// Confirms the assumptions of this kind that the verdict lists.
    pub fn assume(mut self, kind: &str) -> Self {
        self.files.assumptions.push(kind.to_owned());
        self
    }

    /// Accepts the known bug or the problem with this name, so that it does not fail the verdict. What follows from it still does.
    pub fn accept(mut self, name: &str) -> Self {
        self.files.accepted.push(name.to_owned());
        self
    }

    /// Adds a rolling restart of the controllers, the leader last, and then of the brokers.
    pub fn roll(mut self, release: Release) -> Self {
        let mut step = PathStep::parse("roll all", &[]).expect("a path takes a roll");
        step.set_release(Some(release));
        let (entry, location) = (step.into(), None);
        self.files.steps.push(PathLine { entry, location });
        self
    }

    /// Adds a command of a scenario, such as `upgrade-feature release-version 4.4`, `add-voter 4` or `expect running all`.
    pub fn step(mut self, line: &str) -> Self {
        let location = format!("the step `{}`", scenario::without_secrets(line));
        match PathStep::parse(line, &self.files.steps) {
            Ok(step) => self.files.steps.push(PathLine {
                entry: step.into(),
                location: Some(location),
            }),
            Err(problem) => _ = self.error.get_or_insert(of_problem(problem).at(location)),
        }
        self
    }

    /// Runs the seeds 1 to `count`.
    pub fn seeds(mut self, count: u64) -> Self {
        self.settings.seeds = Some(count);
        self
    }

    /// Makes the verdict fail unless this holds in every run.
    pub fn require(mut self, requirement: Requirement) -> Self {
        self.settings.requirements.push(requirement);
        self
    }

    /// Rejects what the parser of the command line would, and jars, whose JVMs only the command supervises.
    fn check(&self) -> Result<(), Diagnosis> {
        let (files, nodes) = (&self.files, &self.files.nodes);
        let mut assumptions = files.assumptions.iter();
        let is_invalid = |seeds: u64| !(1..=MAX_SEEDS).contains(&seeds);
        Err(if let Some(error) = &self.error {
            error.clone()
        } else if nodes.config.is_empty() && files.archives.is_empty() {
            Diagnosis::new("the request has no node").advice("call `config` or `archive`")
        } else if nodes.new_cluster && !(nodes.data.is_empty() && nodes.unformatted.is_empty()) {
            Diagnosis::new("a new cluster has no directories")
                .advice("leave out `new_cluster`, or `data` and `unformatted`")
        } else if self.settings.seeds.is_some_and(is_invalid) {
            Diagnosis::new(format!("a rehearsal has 1 to {MAX_SEEDS} seeds"))
        } else if let Some(kind) = assumptions.find(|kind| !Assumption::NAMES.contains(&&***kind)) {
            Diagnosis::new(format!("there is no assumption `{kind}`"))
                .expected(Assumption::NAMES.join(", "))
        } else if files.all_releases().any(Release::runs_on_jars) {
            Diagnosis::new("the library rehearses only modelled releases")
                .advice("`kraftsim rehearse` takes jars")
        } else {
            return Ok(());
        })
    }
}
