//! Writes scenarios as a new user would: from `admin`, `run until stable`, `roll`, and faults within the fault model.

use determinism::Rng;

const STABLE: &str = "run until stable";
const NEWEST: &str = "4.4.0";

/// The lines so far, and what they have done to the cluster.
struct Author {
    rng: Rng,
    lines: Vec<String>,
    /// The conditions that the acknowledged requests have made true.
    facts: Vec<String>,
    request_count: u32,
    brokers: Vec<u32>,
    is_outdated: bool,
    /// Whether controller 4 is declared, and not formatted yet.
    has_spare_controller: bool,
}

/// The scenario of a seed. Any four consecutive seeds cover static and dynamic quorums, with and without brokers.
pub(super) fn scenario(seed: u64) -> String {
    let (is_dynamic, has_brokers) = (seed % 2 == 1, seed % 4 >= 2);
    let mut rng = Rng::from_seed(seed);
    let release = *rng
        .pick(&["3.9.2", "4.0.2", "4.3.1", NEWEST, NEWEST])
        .unwrap();
    let mut author = Author {
        brokers: if has_brokers {
            vec![11, 12]
        } else {
            Vec::new()
        },
        is_outdated: release != NEWEST,
        has_spare_controller: is_dynamic && rng.below(2) == 0,
        rng,
        lines: vec![format!(
            "version 5\nenvironment ideal\nseed {seed}\nrelease {release}\ncontrollers 1 2 3"
        )],
        facts: Vec::new(),
        request_count: 0,
    };
    author.set_up(is_dynamic);
    for _ in 0..=author.rng.below(3) {
        match author.rng.below(6) {
            0 => author.request(),
            1 => author.roll(),
            2 => author.partition(),
            3 if author.has_spare_controller => author.replace_voter(),
            _ => author.outage(),
        }
    }
    author.write(STABLE);
    for fact in std::mem::take(&mut author.facts) {
        author.write(format!("expect {fact}"));
    }
    author.lines.join("\n") + "\n"
}

impl Author {
    fn write(&mut self, line: impl Into<String>) {
        self.lines.push(line.into());
    }

    fn maybe(&mut self, write: impl FnOnce(&mut Self)) {
        if self.rng.below(2) == 0 {
            write(self);
        }
    }

    /// A role, a controller that is always a voter, or a broker.
    fn victim(&mut self) -> String {
        let mut victims = ["leader", "leader", "follower", "2"]
            .map(str::to_owned)
            .to_vec();
        victims.extend(self.brokers.iter().map(u32::to_string));
        self.rng.pick(&victims).unwrap().clone()
    }

    fn set_up(&mut self, is_dynamic: bool) {
        let mut nodes = "1 2 3".to_owned();
        if !self.brokers.is_empty() {
            self.write("brokers 11 12");
            nodes += " 11 12";
        }
        if self.has_spare_controller {
            self.write("observers 4");
        }
        let quorum = if is_dynamic {
            " initial-controllers"
        } else {
            ""
        };
        self.write(format!("format {nodes}{quorum}\nstart {nodes}"));
        // The admin client waits for a controller, but not for the brokers.
        if !self.brokers.is_empty() || self.rng.below(2) == 0 {
            self.write(STABLE);
        }
        self.request();
    }

    fn request(&mut self) {
        self.request_count += 1;
        let name = format!("name-{}", self.request_count);
        let kind = self.rng.below(if self.brokers.is_empty() { 3 } else { 6 });
        // The first request deletes nothing, so that its loss can be seen at the end.
        let is_first = self.request_count == 1;
        let fact = match kind {
            0 => {
                self.write(format!(
                    "admin create-acl allow User:{name} read topic orders"
                ));
                format!("acl allow User:{name} read topic orders")
            }
            1 | 2 if kind == 1 || is_first => {
                self.write(format!("admin set-credential {name} SCRAM-SHA-256"));
                format!("scram-user {name}")
            }
            2 => {
                self.write(format!("admin set-credential {name} SCRAM-SHA-256\nadmin delete-credential {name} SCRAM-SHA-256"));
                format!("no scram-user {name}")
            }
            3 if !is_first => {
                self.write(format!("admin create-topic {name} partitions 1 replication-factor 2\nadmin delete-topic {name}"));
                format!("no topic {name}")
            }
            _ => {
                self.write(format!(
                    "admin create-topic {name} partitions 2 replication-factor 2"
                ));
                format!("topic {name} partitions 2")
            }
        };
        self.maybe(|author| author.write(format!("expect {fact}")));
        self.facts.push(fact);
    }

    fn roll(&mut self) {
        self.write(STABLE);
        let nodes = if self.has_spare_controller {
            " 1 2 3 brokers"
        } else {
            ""
        };
        let nodes = if self.brokers.is_empty() {
            nodes.trim_end_matches(" brokers")
        } else {
            nodes
        };
        if !std::mem::take(&mut self.is_outdated) {
            return self.write(format!("roll{nodes}"));
        }
        self.write(format!("roll{nodes} to {NEWEST}\n{STABLE}"));
        self.write("admin upgrade-feature release-version 4.4");
        self.facts.push("metadata-version 4.4-IV2".to_owned());
    }

    fn outage(&mut self) {
        let (victim, verb) = (self.victim(), *self.rng.pick(&["crash", "stop"]).unwrap());
        self.write(format!("{STABLE}\n{verb} {victim}"));
        // `old-leader` needs a successor.
        let has_waited = self.rng.below(3) > 0;
        if has_waited {
            self.write(STABLE);
        }
        self.maybe(Self::request);
        let restarted = match victim.as_str() {
            "leader" if has_waited && self.rng.below(2) == 0 => "old-leader",
            "leader" | "follower" if self.has_spare_controller => "1 2 3",
            "leader" | "follower" => "all",
            id => id,
        };
        // Two of the three controllers run already.
        let prefix = if restarted == "1 2 3" { "try " } else { "" };
        self.write(format!(
            "{prefix}start {restarted}\n{STABLE}\nexpect running 1 2 3"
        ));
    }

    fn partition(&mut self) {
        let victim = self.victim();
        self.write(format!("{STABLE}\nisolate {victim}"));
        self.maybe(|author| author.write(STABLE));
        self.request();
        self.write(format!("run 1s\nheal\n{STABLE}"));
    }

    fn replace_voter(&mut self) {
        self.has_spare_controller = false;
        let release = if self
            .facts
            .iter()
            .any(|fact| fact.starts_with("metadata-version"))
        {
            NEWEST
        } else {
            ""
        };
        let (with, on) = match release {
            "" => (String::new(), String::new()),
            release => (format!(" with {release}"), format!(" on {release}")),
        };
        self.write(format!(
            "format 4{with} no-initial-controllers\nstart 4{on}\n{STABLE}\nadmin add-voter 4"
        ));
        self.facts.push("voter 4".to_owned());
        self.maybe(|author| {
            author.write("admin remove-voter 3");
            author.facts.push("non-voter 3".to_owned());
        });
    }
}
