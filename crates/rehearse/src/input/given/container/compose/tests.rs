//! Compares the reader with the output of `docker compose config` that `oracle/compose-sweep` recorded.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use serde::Deserialize;
use serde_json::{Value, json};

use crate::input::given::container::mounts::Mount;
use crate::input::given::container::service::Service;

/// Placeholder for the parent directory of the project.
const ROOT: &str = "/ROOT";
/// The environment variable that selects another file of recorded output.
const RECORDING_VARIABLE: &str = "KRAFTSIM_COMPOSE_ANSWERS";

#[derive(Deserialize)]
struct Case {
    seed: u64,
    main: String,
    files: BTreeMap<String, String>,
    variables: BTreeMap<String, String>,
    /// `None` if Compose rejects the project.
    services: Option<BTreeMap<String, BTreeMap<String, Value>>>,
    #[serde(default)]
    error: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Agreement {
    Equal,
    /// The results differ only in a part that the reader reports as unsupported or unset.
    Reported,
    /// Compose requires a variable that is not set here. The reader reports it only if a service uses the value.
    RequiredVariable,
    BothReject,
}

/// A service in the JSON format that `oracle/compose-sweep` records.
fn to_json(service: &Service) -> Value {
    let variables = service.environment.variables.iter();
    let variables: BTreeMap<_, _> = variables
        .map(|(name, variable)| (name, &variable.value))
        .collect();
    let mounts = service.mounts.iter().map(|(target, mount)| {
        let source = match mount {
            Mount::Bind(path) => format!("bind {path}"),
            Mount::Volume { name, path } => format!("volume {name} {path}"),
            Mount::Anonymous => "anonymous".to_owned(),
            Mount::Tmpfs | Mount::Container => "tmpfs".to_owned(),
        };
        (target, source)
    });
    let networks = service.networks.iter();
    let networks = networks.map(|(name, aliases)| (name, BTreeSet::from_iter(aliases)));
    json!({
        "image": service.image,
        "environment": variables,
        "entrypoint": service.entrypoint,
        "command": service.command,
        "mounts": mounts.collect::<BTreeMap<_, _>>(),
        "read_only_mounts": service.read_only_targets,
        "read_only": service.has_read_only_root,
        "replicas": service.replicas.unwrap_or(1),
        "host_names": BTreeSet::from_iter(&service.host_names),
        "networks": networks.collect::<BTreeMap<_, _>>(),
        "ports": service.published_ports,
    })
}

/// Whether two values are equal, except for strings that contain the unexpanded reference `${UNSET}`.
fn is_equal_except_unset(actual: &Value, expected: &Value) -> bool {
    match (actual, expected) {
        (Value::String(text), _) if text.contains("${UNSET}") => true,
        (Value::Object(actual), Value::Object(expected)) => {
            let is_equal = |(key, value)| is_equal_except_unset(value, &expected[key]);
            actual.keys().eq(expected.keys()) && actual.iter().all(is_equal)
        }
        _ => actual == expected,
    }
}

fn compare(case: &Case) -> Result<Agreement, String> {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().to_str().unwrap();
    for (name, text) in &case.files {
        let file = folder.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }
    let file = format!("{root}/{}", case.main);
    let outer_env = |name: &str| case.variables.get(name).cloned();
    let actual = super::read(&file, &case.files[&case.main], &outer_env).and_then(|all| {
        let services = all
            .into_iter()
            .map(|(service, result)| result.map(|()| service));
        services.collect::<Result<Vec<_>, _>>()
    });
    let reports =
        |service: &Service, text| service.unsupported.iter().any(|part| part.contains(text));
    let has_ambiguous_mounts = |service: &Service| reports(service, "several mounts");
    let (mut actual, expected) = match (actual, &case.services) {
        (Err(_), None) => return Ok(Agreement::BothReject),
        (Err(error), Some(_)) => return Err(format!("only we refuse: {error}")),
        (Ok(_), None) if case.error.contains("required variable") => {
            return Ok(Agreement::RequiredVariable);
        }
        (Ok(actual), None)
            if case.error.contains("mounted") && actual.iter().any(has_ambiguous_mounts) =>
        {
            return Ok(Agreement::Reported);
        }
        (Ok(_), None) => return Err(format!("only Compose refuses: {}", case.error)),
        (Ok(actual), Some(expected)) => (actual, expected),
    };
    actual.retain(|service| !service.is_disabled);
    let names: BTreeSet<_> = actual.iter().flat_map(|service| &service.name).collect();
    if !names.iter().copied().eq(expected.keys()) {
        return Err(format!("services {names:?}, not {:?}", expected.keys()));
    }
    let mut agreement = Agreement::Equal;
    for service in &actual {
        let name = service.name.as_ref().unwrap();
        let text = to_json(service).to_string().replace(root, ROOT);
        for (key, actual) in serde_json::from_str::<BTreeMap<String, Value>>(&text).unwrap() {
            let expected = &expected[name][&key];
            if actual == *expected {
                continue;
            }
            let has_unset = !service.environment.unset.is_empty();
            let is_reported = has_unset && is_equal_except_unset(&actual, expected)
                || key.ends_with("mounts") && has_ambiguous_mounts(service)
                || key == "environment" && reports(service, "restores");
            if !is_reported {
                return Err(format!("{key} of {name} is\n  {actual}, not\n  {expected}"));
            }
            agreement = Agreement::Reported;
        }
    }
    Ok(agreement)
}

#[test]
fn projects_are_read_as_compose_reads_them() {
    let sample = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../tests/kafka-recordings/samples/compose-sweep.jsonl"
    );
    let file = std::env::var(RECORDING_VARIABLE).unwrap_or_else(|_| sample.to_owned());
    let (mut counts, mut differences) = (BTreeMap::<_, usize>::new(), Vec::new());
    for line in fs::read_to_string(file).unwrap().lines() {
        let case: Case = serde_json::from_str(line).unwrap();
        match compare(&case) {
            Ok(agreement) => *counts.entry(agreement).or_default() += 1,
            Err(reason) => differences.push(format!("seed {}: {reason}", case.seed)),
        }
    }
    let summary = format!("{counts:?}, {} differences", differences.len());
    std::io::Write::write_all(&mut std::io::stderr(), format!("{summary}\n").as_bytes()).unwrap();
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    assert!(counts.contains_key(&Agreement::Equal), "{summary}");
}

fn service_with(keys: &str) -> Service {
    let text = format!("services:\n  a:\n    image: i\n    {keys}\n");
    let (service, result) = super::read("none/c.yml", &text, &|_| None)
        .unwrap()
        .remove(0);
    result.unwrap();
    service
}

#[test]
fn a_key_that_is_neither_modelled_nor_harmless_is_reported() {
    for (keys, reported) in [
        ("volumes_from: [b]", "`volumes_from`"),
        ("mem_limit: 1m", "`mem_limit`"),
        ("user: '7'", "`user`"),
        ("key_of_the_future: 1", "`key_of_the_future`"),
        ("deploy: {mode: global}", "`deploy.mode`"),
        ("network_mode: host", "`network_mode`"),
        ("profiles: [p]", "`profiles`"),
        ("image_of: b\ninclude: [other.yml]", "`include`"),
        (
            "depends_on: {a: {condition: service_healthy}}",
            "`depends_on`",
        ),
    ] {
        let unsupported = service_with(keys).unsupported;
        assert!(
            unsupported[0].starts_with(reported),
            "{keys}: {unsupported:?}"
        );
    }
    for keys in ["restart: always", "labels: {a: b}", "x-own: 1"] {
        assert_eq!(service_with(keys).unsupported, [""; 0], "{keys}");
    }
}
