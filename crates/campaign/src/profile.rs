//! Resolves profile names: built-in profiles, the profile files bundled with the program, and the user's own files.

use std::fmt;
use std::path::Path;

use files::invisible::Invisible;
use files::limits::MAX_CONFIG_BYTES;
use scenario::nearest;
use search::explore::{FaultContract, Profile, Recipe};

use super::profile_file::parse_recipe;

const UPGRADE_ADVICE: &str = "upgrades are no profile; use --from any --to any, and add --unsupported for steps that Kafka does not support";

const BUNDLED_FILES: [(&str, &str); 6] = [
    ("chaos3", include_str!("../profiles/chaos3.toml")),
    ("swarm", include_str!("../profiles/swarm.toml")),
    ("disk", include_str!("../profiles/disk.toml")),
    ("snapshot", include_str!("../profiles/snapshot.toml")),
    ("tiny", include_str!("../profiles/tiny.toml")),
    ("calm", include_str!("../profiles/calm.toml")),
];

/// The profiles of `latest`, with their round-robin slots. Those with cheap seeds or many inputs get more.
const MIX: [(&str, usize); 18] = [
    ("setup", 24),
    ("metadata", 20),
    ("admin", 16),
    ("directories", 12),
    ("limits", 12),
    ("voters", 12),
    ("bootstrap", 10),
    ("storage", 10),
    ("quorum", 5),
    ("membership", 5),
    ("chaos3", 3),
    ("tiny", 3),
    ("disk", 3),
    ("brokers", 2),
    ("combined", 2),
    ("swarm", 1),
    ("calm", 1),
    ("snapshot", 1),
];

/// A test profile, as selected by `--profile`. It determines the kind of run that each seed generates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProfileKind {
    /// A built-in fault-injection profile.
    Faults(Profile),
    /// A fault-injection profile defined by a TOML file. A [`Recipe`] holds the file's parameters.
    Recipe { name: String, recipe: Recipe },
    /// A round-robin of all fault profiles, or with `--from` and `--to` every kind of path.
    Latest,
}

impl ProfileKind {
    /// The name of the profile on the command line.
    pub fn name(&self) -> &str {
        match self {
            ProfileKind::Faults(profile) => profile.name(),
            ProfileKind::Recipe { name, .. } => name,
            ProfileKind::Latest => "latest",
        }
    }

    /// Whether the profile lets more nodes lose data than Kafka tolerates.
    pub fn exceeds_fault_tolerance(&self) -> bool {
        matches!(self, ProfileKind::Recipe { recipe, .. } if recipe.contract == FaultContract::Outside)
    }

    /// The name without its directory and extension, for use in file names; `seed` if there is none.
    pub fn stem(&self) -> &str {
        let stem = Path::new(self.name()).file_stem();
        stem.and_then(|stem| stem.to_str()).unwrap_or("seed")
    }

    pub fn names() -> impl Iterator<Item = &'static str> {
        let built_in = Profile::all().map(Profile::name);
        let files = BUNDLED_FILES.iter().map(|(name, _)| *name);
        built_in.chain(files).chain(["latest"])
    }

    /// Looks up a profile by name, or reads it from a file if `name` ends in `.toml`.
    pub fn named(name: &str) -> Result<Self, String> {
        match name {
            "upgrade" => return Err(UPGRADE_ADVICE.to_owned()),
            "all" | "full" => {
                return Err("use the profile `latest`, which mixes all others".to_owned());
            }
            "latest" => return Ok(ProfileKind::Latest),
            _ => {}
        }
        if let Ok(profile) = name.parse() {
            return Ok(ProfileKind::Faults(profile));
        }
        if let Some((_, text)) = BUNDLED_FILES.iter().find(|(known, _)| *known == name) {
            return ProfileKind::from_toml(name, text);
        }
        let path = Path::new(name);
        if path
            .extension()
            .is_some_and(|extension| extension.eq_ignore_ascii_case("toml"))
        {
            let text = files::text_file::read(path, MAX_CONFIG_BYTES)
                .map_err(|reason| format!("it cannot be read: {reason}"))?;
            return ProfileKind::from_toml(name, &text);
        }
        let all: Vec<&str> = ProfileKind::names().collect();
        let suggestion = nearest(name, ProfileKind::names())
            .map_or_default(|suggestion| format!("; did you mean `{suggestion}`?"));
        Err(format!(
            "expected a .toml file, or one of {}{suggestion}",
            all.join(", ")
        ))
    }

    /// Parses the text of a profile file.
    pub fn from_toml(name: &str, text: &str) -> Result<Self, String> {
        let recipe = parse_recipe(text).map_err(|error| match Invisible::first_in(text) {
            Some(found) => format!("{error}; line {} has {found}", found.line),
            None => error,
        })?;
        Ok(ProfileKind::Recipe {
            name: name.to_owned(),
            recipe,
        })
    }

    /// The profiles of [`ProfileKind::Latest`], each with its number of slots in the round-robin.
    pub fn mix() -> Vec<(ProfileKind, usize)> {
        let profile = |name| ProfileKind::named(name).expect("the profile comes with the program");
        MIX.map(|(name, slots)| (profile(name), slots)).into()
    }
}

impl fmt::Display for ProfileKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The recipe of a bundled profile file.
///
/// # Panics
///
/// Panics if there is no such file.
pub fn bundled_recipe(name: &str) -> Recipe {
    match ProfileKind::named(name) {
        Ok(ProfileKind::Recipe { recipe, .. }) => recipe,
        other => panic!("{name} comes with the program: {other:?}"),
    }
}

#[cfg(test)]
mod tests {
    use releases::Release;
    use search::explore::{BugOverrides, Exploration};

    use super::{BUNDLED_FILES, ProfileKind, bundled_recipe};

    /// The system tests run more seeds, and the profiles with long runs.
    #[test]
    fn every_bundled_profile_is_valid_and_the_shortest_passes() {
        let explore = |name| {
            let bugs = BugOverrides::default();
            Exploration::from_recipe(bundled_recipe(name), &[Release::V4_4_0], bugs).expect(name)
        };
        for (name, _) in BUNDLED_FILES {
            explore(name);
        }
        let outcome = explore("tiny").run_seed(1);
        assert!(outcome.faults > 0);
        assert_eq!(outcome.violations, []);
    }

    #[test]
    fn latest_mixes_every_other_profile() {
        let mix = ProfileKind::mix();
        for profile in ProfileKind::names().map(|name| ProfileKind::named(name).unwrap()) {
            let is_area = matches!(profile, ProfileKind::Faults(_) | ProfileKind::Recipe { .. });
            assert_eq!(
                mix.iter().any(|(other, _)| *other == profile),
                is_area,
                "{profile}"
            );
        }
    }

    #[test]
    fn an_unknown_name_gets_a_suggestion() {
        let error = ProfileKind::named("chaos").unwrap_err();
        assert!(error.contains("`chaos3`"), "{error}");
        for name in ["all", "full"] {
            assert!(ProfileKind::named(name).unwrap_err().contains("`latest`"));
        }
    }
}
