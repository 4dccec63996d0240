//! A guided search: plans each run from the feedback of earlier ones.

use std::collections::BTreeMap;
use std::ops::Range;

use determinism::Rng;

use super::corpus::{Corpus, Entry};
use super::exploration::Exploration;
use super::plan::{GuidedRun, Plan};

/// The memory of the program itself, and of the runs that are under way.
const RESERVED_BYTES: usize = 150_000_000;

/// Where a run begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Source {
    /// An ordinary seed. These reach the inputs that only their generators have.
    Seed,
    NewCluster,
    CorrectState,
    ViolatedState,
}

impl Source {
    const ALL: [Source; 4] = [
        Source::Seed,
        Source::NewCluster,
        Source::CorrectState,
        Source::ViolatedState,
    ];

    /// Its share of the work, in percent.
    fn share(self) -> u64 {
        match self {
            Source::Seed => 40,
            Source::NewCluster => 10,
            Source::CorrectState => 35,
            Source::ViolatedState => 15,
        }
    }
}

/// The work of one source.
#[derive(Clone, Copy, Debug, Default)]
struct Account {
    planned: u64,
    finished: u64,
    cost: u64,
}

impl Account {
    /// The cost of all planned runs, assuming that the unfinished ones are like the others.
    fn expected_cost(self) -> u64 {
        const FIRST_GUESS: u64 = 5_000;
        self.cost + (self.planned - self.finished) * (self.cost + FIRST_GUESS) / (self.finished + 1)
    }
}

/// Decides which runs a guided search makes. It keeps the runs that reach a new abstract state, and continues them, preferring rare
/// states.
///
/// A run is planned from the feedback of all runs but the last [`Self::WINDOW`], however many threads execute them. So the same seeds
/// always give the same runs.
#[derive(Debug)]
#[non_exhaustive]
pub struct Guide {
    corpus: Corpus,
    accounts: [Account; 4],
    unplanned: Range<u64>,
    ready: BTreeMap<u64, Plan>,
}

impl Guide {
    /// The number of runs that can be under way at once.
    pub const WINDOW: usize = 32;
    /// The default limit of a search's memory.
    pub const DEFAULT_MAX_BYTES: usize = 1_000_000_000;

    /// A search with one run for each of `seeds`. The first is an ordinary seed. `max_bytes` changes its speed, and never its results.
    pub fn new(seeds: Range<u64>, max_bytes: usize) -> Self {
        let mut guide = Guide {
            corpus: Corpus::new(max_bytes.saturating_sub(RESERVED_BYTES)),
            accounts: [Account::default(); 4],
            unplanned: seeds,
            ready: BTreeMap::new(),
        };
        (0..Self::WINDOW).for_each(|_| guide.plan_next());
        guide
    }

    /// The number of abstract states that the runs have reached.
    pub fn state_count(&self) -> usize {
        self.corpus.state_count()
    }

    /// The plan of a seed; `None` until the guide has learned from enough earlier runs.
    pub fn take(&mut self, seed: u64) -> Option<Plan> {
        self.ready.remove(&seed)
    }

    /// Learns from a plan that has run, and makes the next one. The plans must return in the order of their seeds.
    pub fn learn(&mut self, plan: Plan) {
        let account = &mut self.accounts[plan.source];
        account.finished += 1;
        account.cost += plan.cost;
        drop(plan.settled);
        for (entry, states) in plan.finds {
            self.corpus.offer(entry, &states);
        }
        self.corpus.count_hits(&plan.keys);
        self.plan_next();
    }

    fn plan_next(&mut self) {
        let Some(seed) = self.unplanned.next() else {
            return;
        };
        let sources = Source::ALL.into_iter();
        let source = sources
            .min_by_key(|source| self.accounts[*source as usize].expected_cost() / source.share());
        let source = source.unwrap_or(Source::Seed);
        self.accounts[source as usize].planned += 1;
        let entry = match source {
            Source::Seed | Source::NewCluster => None,
            Source::CorrectState | Source::ViolatedState => {
                let is_violated = source == Source::ViolatedState && self.corpus.has_violations();
                self.corpus
                    .pick(&mut Rng::from_seed(seed).fork("guide"), is_violated)
            }
        };
        let entry =
            (source != Source::Seed).then(|| entry.unwrap_or_else(|| Entry::new_cluster(seed)));
        let plan = Plan::new(seed, source as usize, entry, self.corpus.settled.clone());
        self.ready.insert(seed, plan);
    }
}

impl Exploration {
    /// The runs of a guided search on one thread, like `explore --guided` with this profile and these seeds.
    ///
    /// ```
    /// use releases::Release;
    /// use search::explore::{BugOverrides, Exploration, Profile};
    ///
    /// let exploration = Exploration::new(Profile::Bootstrap, &[Release::V4_4_0], BugOverrides::default())?;
    /// let run = exploration.guided(1..50).last().expect("there are seeds");
    /// let again = run.exploration(&exploration).run_seed(49);
    /// assert_eq!(again.hash, run.outcome.hash);
    /// # Ok::<(), releases::UnknownBug>(())
    /// ```
    pub fn guided(&self, seeds: Range<u64>) -> impl Iterator<Item = GuidedRun> {
        let mut guide = Guide::new(seeds.clone(), Guide::DEFAULT_MAX_BYTES);
        seeds.map_while(move |seed| {
            let mut plan = guide.take(seed)?;
            let run = plan.run(self);
            guide.learn(plan);
            Some(run)
        })
    }
}
