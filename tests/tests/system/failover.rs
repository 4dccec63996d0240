//! Compares the model's failover times with those of real controllers, which `kafka-oracle failover` has recorded.
#![cfg(feature = "full-tests")]

use engine::playback::Options;
use serde::Deserialize;

use crate::support::read_repo_file;

const SEEDS: u64 = 100;
const UNEQUAL_LINKS: &str = "delay 1 to 2 by 20ms\ndelay 2 to 3 by 20ms\ndelay 3 to 1 by 20ms\n";

#[derive(Deserialize)]
struct Recording {
    release: String,
    kill: Vec<Failover>,
    stop: Vec<Failover>,
}

#[derive(Deserialize)]
struct Failover {
    write_ms: u64,
    epochs: u64,
}

struct Summary {
    min: u64,
    median: u64,
    max: u64,
    /// The number of failovers that took more than one election.
    repeated: usize,
    count: usize,
}

impl Summary {
    fn new(failovers: &[Failover]) -> Self {
        let mut times = failovers
            .iter()
            .map(|failover| failover.write_ms)
            .collect::<Vec<_>>();
        times.sort_unstable();
        let count = times.len();
        Summary {
            min: times[0],
            median: times[(count - 1) / 2],
            max: times[count - 1],
            repeated: failovers
                .iter()
                .filter(|failover| failover.epochs > 1)
                .count(),
            count,
        }
    }
}

fn simulate(release: &str, links: &str, fault: &str) -> Summary {
    let failovers = (1..=SEEDS).map(|seed| {
        let measure = |lines: &str| {
            let pause_ms = 3000 + 500 * seed / SEEDS;
            let text = format!(
                "version 3\ncontrollers 1 2 3\nrelease {release}\nformat all\nstart all\n{links}\
                 run until writable within 20s\nrun {pause_ms}ms\n{lines}"
            );
            let scenario = simulator::scenario::parse(&text)
                .unwrap()
                .with_schedule(seed);
            let result =
                engine::run_timed(&scenario, &Options::default(), &mut |_| Err(String::new()));
            let (outcome, measurements) = result.unwrap();
            assert!(outcome.expectations_hold(), "seed {seed}");
            (
                measurements.unwritable,
                measurements.won_elections + measurements.undecided_elections,
            )
        };
        // The first election can take several epochs too.
        let before = measure("");
        let after = measure(&format!("{fault} leader\nrun until writable within 20s\n"));
        Failover {
            write_ms: after.0.since(before.0).as_millis(),
            epochs: after.1 - before.1,
        }
    });
    Summary::new(&failovers.collect::<Vec<_>>())
}

#[test]
fn failover_times_agree_and_differ_as_the_manual_says() {
    let recording = read_repo_file("tests/fixtures/chance/failover.json");
    let Recording {
        release,
        kill,
        stop,
    } = serde_json::from_str(&recording).unwrap();
    let (real_kill, real_stop) = (Summary::new(&kill), Summary::new(&stop));
    let kill = simulate(&release, "", "crash");
    let unequal = simulate(&release, UNEQUAL_LINKS, "crash");
    let stop = simulate(&release, "", "stop");

    // Both wait for the fetch timeout after a kill, and for no timeout after a clean stop.
    assert!((kill.min..kill.min + 500).contains(&real_kill.min));
    assert!(real_stop.max < kill.min && stop.max < real_stop.min);
    assert_eq!((real_stop.repeated, stop.repeated), (0, 0));
    // How often the vote is split depends on the links, and the real median lies between the two cases.
    assert!((unequal.median..kill.median).contains(&real_kill.median));

    let rows = [
        ("kill | Kafka", real_kill),
        ("kill | the model", kill),
        ("kill | the model, with unequal links", unequal),
        ("clean stop | Kafka", real_stop),
        ("clean stop | the model", stop),
    ];
    let rows = rows.map(
        |(
            name,
            Summary {
                min,
                median,
                max,
                repeated,
                count,
            },
        )| {
            format!("| {name} | {min} ms | {median} ms | {max} ms | {repeated} of {count} |\n")
        },
    );
    let table = rows.concat();
    assert!(
        read_repo_file("docs/validation.md").contains(&table),
        "docs/validation.md lacks:\n{table}"
    );
}
