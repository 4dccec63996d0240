//! A path as one line of text, so that a failure can print a command that repeats it.
//!
//! The items are separated by `;`, and each has a keyword and its arguments. An item that is left out has the builder's default,
//! except that a text without `environment` runs in `ideal`: users keep such texts as regression tests.

use std::fmt::Debug;
use std::str::FromStr;

use records::NodeId;
use releases::definitions::Default;
use releases::{Definitions, Release};
use scenario::action::{Declaration, EnvironmentKind, QuorumKind};
use scenario::{Command, parse_command};

use crate::builder::UpgradePathBuilder;
use crate::error::Error;
use crate::format::{EarlyUpgrade, FormatOptions};
use crate::path::{Brokers, History, Setup, UpgradePath};
use crate::step::{Fault, FeatureLevel, Mistake, RollOrder, Step, UnsupportedStep};
use crate::stored_config::{Scope, StoredConfig};

const ORDERS: &[RollOrder] = &[
    RollOrder::LeaderLast,
    RollOrder::LeaderFirst,
    RollOrder::BrokersFirst,
    RollOrder::Random,
];
const HISTORIES: &[History] = &[
    History::None,
    History::Metadata,
    History::Snapshots,
    History::DeletedLogStart,
];

const UNSUPPORTED_STEPS: &[UnsupportedStep] = &[
    UnsupportedStep::FirstStart,
    UnsupportedStep::UpgradeKRaftVersion,
    UnsupportedStep::RemoveLastVoter,
    UnsupportedStep::ReformatMajority,
    UnsupportedStep::ReformatLeader,
];

fn variant<T: Copy + Debug>(variants: &[T], word: &str) -> Option<T> {
    variants
        .iter()
        .copied()
        .find(|variant| format!("{variant:?}").eq_ignore_ascii_case(word))
}

fn value<T: FromStr>(word: &str) -> Option<T> {
    word.parse().ok()
}

fn print_level(update: FeatureLevel) -> String {
    format!("{}={}", update.feature, update.level_name())
}

fn parse_level(word: &str) -> Option<FeatureLevel> {
    let (feature, level) = word.split_once('=')?;
    FeatureLevel::parse(feature, level).ok()
}

fn print_format(keyword: &str, options: FormatOptions) -> impl Iterator<Item = String> {
    let items = [
        options
            .release
            .map(|release| format!("by {}", release.name())),
        options
            .has_default_version
            .then(|| "default-version".to_owned()),
        options
            .feature
            .map(|level| format!("feature {}", print_level(level))),
        (options.scram_users > 0).then(|| format!("scram-users {}", options.scram_users)),
        options.is_standalone.then(|| "standalone".to_owned()),
        options
            .leftover
            .map(|release| format!("leftover {}", release.name())),
    ];
    items
        .into_iter()
        .flatten()
        .map(move |item| format!("{keyword} {item}"))
}

fn parse_format(options: FormatOptions, words: &[&str]) -> Option<FormatOptions> {
    Some(match words {
        ["by", release] => options.by(value(release)?),
        ["default-version"] => options.default_version(),
        ["feature", level] => options.with_feature(parse_level(level)?),
        ["scram-users", count] => options.with_scram_users(value(count)?),
        ["standalone"] => options.standalone(),
        ["leftover", release] => options.over_leftover_of(value(release)?),
        _ => return None,
    })
}

fn print_step(step: Step) -> Option<String> {
    let update = |keyword: &str, level| format!("{keyword} {}", print_level(level));
    Some(match step {
        Step::Start => return None,
        Step::Roll(release, order) => format!("roll {} {order:?}", release.name()),
        Step::PartialRoll(release, order, nodes) => {
            format!("roll {} {order:?} {nodes}", release.name())
        }
        Step::Restart(release) => format!("restart {}", release.name()),
        Step::Upgrade(level) => update("upgrade", level),
        Step::Downgrade(level) => update("downgrade", level),
        Step::RefusedUpdate(level) => update("refused update", level),
        Step::UseBootstrapServers => "use-bootstrap-servers".to_owned(),
        Step::AddController => "add-controller".to_owned(),
        Step::RetireController(id) => format!("retire {id}"),
        Step::ReplaceController(id) => format!("replace {id}"),
        Step::AddVoter(id) => format!("add-voter {id}"),
        Step::RemoveVoter(id) => format!("remove-voter {id}"),
        Step::Unsupported(UnsupportedStep::Roll(release, order)) => {
            format!("unsupported roll {} {order:?}", release.name())
        }
        Step::Unsupported(UnsupportedStep::Restart(release)) => {
            format!("unsupported restart {}", release.name())
        }
        Step::Unsupported(step) => format!("unsupported {step:?}"),
        Step::Mistake(Mistake::Upgrade(level)) => update("refused upgrade", level),
        Step::Mistake(Mistake::Downgrade(level)) => update("refused downgrade", level),
        Step::Mistake(Mistake::UnsafeDowngrade(level)) => update("refused unsafe-downgrade", level),
        Step::Mistake(Mistake::UpgradeWhileOldNodeIsDown(level)) => {
            update("refused upgrade-while-down", level)
        }
        Step::Mistake(Mistake::AddVoter(id)) => format!("refused add-voter {id}"),
        Step::Mistake(Mistake::RemoveVoter(id)) => format!("refused remove-voter {id}"),
    })
}

fn parse_step(words: &[&str]) -> Option<Step> {
    let node = |id: &str| value(id).map(NodeId);
    Some(match words {
        ["roll", release] => Step::Roll(value(release)?, RollOrder::LeaderLast),
        ["roll", release, order] => Step::Roll(value(release)?, variant(ORDERS, order)?),
        ["roll", release, order, nodes] => {
            Step::PartialRoll(value(release)?, variant(ORDERS, order)?, value(nodes)?)
        }
        ["restart", release] => Step::Restart(value(release)?),
        ["upgrade", level] => Step::Upgrade(parse_level(level)?),
        ["downgrade", level] => Step::Downgrade(parse_level(level)?),
        ["refused", "update", level] => Step::RefusedUpdate(parse_level(level)?),
        ["use-bootstrap-servers"] => Step::UseBootstrapServers,
        ["add-controller"] => Step::AddController,
        ["retire", id] => Step::RetireController(node(id)?),
        ["replace", id] => Step::ReplaceController(node(id)?),
        ["add-voter", id] => Step::AddVoter(node(id)?),
        ["remove-voter", id] => Step::RemoveVoter(node(id)?),
        ["unsupported", step] => Step::Unsupported(variant(UNSUPPORTED_STEPS, step)?),
        ["unsupported", step @ ("roll" | "restart"), rest @ ..] => {
            Step::Unsupported(match parse_step(&[&[*step], rest].concat())? {
                Step::Roll(release, order) => UnsupportedStep::Roll(release, order),
                Step::Restart(release) => UnsupportedStep::Restart(release),
                _ => return None,
            })
        }
        ["refused", mistake, argument] => Step::Mistake(match *mistake {
            "upgrade" => Mistake::Upgrade(parse_level(argument)?),
            "downgrade" => Mistake::Downgrade(parse_level(argument)?),
            "unsafe-downgrade" => Mistake::UnsafeDowngrade(parse_level(argument)?),
            "upgrade-while-down" => Mistake::UpgradeWhileOldNodeIsDown(parse_level(argument)?),
            "add-voter" => Mistake::AddVoter(node(argument)?),
            "remove-voter" => Mistake::RemoveVoter(node(argument)?),
            _ => return None,
        }),
        _ => return None,
    })
}

impl UpgradePath {
    /// The path without its seed, as [`Self::parse`] and `explore --steps` read it.
    pub fn to_text(&self) -> String {
        let (setup, default) = (&self.setup, Setup::new(self.setup.release));
        let flag = |is_set: bool, word: &str| is_set.then(|| word.to_owned());
        let cluster = [
            Some(format!("on {}", setup.release.name())),
            (setup.metadata_version != default.metadata_version)
                .then(|| format!("level {}", setup.metadata_version)),
            (setup.voters != default.voters).then(|| format!("voters {}", setup.voters)),
            (setup.observers > 0).then(|| format!("observers {}", setup.observers)),
            flag(setup.quorum == QuorumKind::Dynamic, "dynamic"),
            match setup.brokers {
                Brokers::None => None,
                Brokers::Separate(count) => Some(format!("brokers {count}")),
                Brokers::Combined => Some("combined".to_owned()),
            },
            (setup.history != default.history).then(|| format!("history {:?}", setup.history)),
            flag(!setup.has_clients, "no-clients"),
            flag(setup.has_wildcard_listener, "wildcard-listener"),
            flag(setup.touches_records, "touch-records"),
            flag(setup.has_maintenance, "maintenance"),
            Some(setup.environment_line()),
            setup
                .early_upgrade
                .map(|(release, moment)| format!("early-upgrade {} {moment:?}", release.name())),
        ];
        let mut items: Vec<String> = cluster.into_iter().flatten().collect();
        items.extend(
            print_format("format", setup.format)
                .chain(print_format("later-format", setup.later_format)),
        );
        items.extend(
            self.configs
                .iter()
                .map(|config| format!("config {:?} {config}", config.scope)),
        );
        for (number, planned) in self.steps.iter().enumerate() {
            items.extend(print_step(planned.step));
            items.extend((planned.salt != number).then(|| format!("salt {}", planned.salt)));
            items.extend(planned.fault.map(|fault| format!("fault {fault:?}")));
        }
        items.join("; ")
    }

    /// Reads the text of [`Self::to_text`], which a failed check prints.
    pub fn parse(seed: u64, text: &str) -> Result<Self, Error> {
        let invalid = |item: &str| {
            Error::InvalidArgument(format!(
                "{item:?} is no item of a path here; copy the whole text that the failure has printed, which has the form `on 4.3.1; roll 4.4.0; upgrade release-version=4.4`"
            ))
        };
        let mut items = text
            .split([';', '\n'])
            .map(str::trim)
            .filter(|item| !item.is_empty());
        let first = items.next().unwrap_or_default();
        let release: Option<Release> = first.strip_prefix("on ").and_then(value);
        let mut path = UpgradePath::new(seed, Setup::new(release.ok_or_else(|| invalid(first))?));
        path.setup.environment = EnvironmentKind::Ideal;
        for item in items {
            let words: Vec<&str> = item.split_whitespace().collect();
            path.apply_item(&words).ok_or_else(|| invalid(item))?;
        }
        UpgradePathBuilder::of(path).build()
    }

    fn apply_item(&mut self, words: &[&str]) -> Option<()> {
        let setup = &mut self.setup;
        match words {
            ["level", level] => setup.metadata_version = value(level)?,
            ["voters", count] => setup.voters = value(count)?,
            ["observers", count] => setup.observers = value(count)?,
            ["dynamic"] => setup.quorum = QuorumKind::Dynamic,
            ["brokers", count] => setup.brokers = Brokers::Separate(value(count)?),
            ["combined"] => setup.brokers = Brokers::Combined,
            ["history", history] => setup.history = variant(HISTORIES, history)?,
            ["no-clients"] => setup.has_clients = false,
            ["wildcard-listener"] => setup.has_wildcard_listener = true,
            ["touch-records"] => setup.touches_records = true,
            ["maintenance"] => setup.has_maintenance = true,
            ["environment", ..] => match parse_command(&words.join(" ")).ok()? {
                Command::Declaration(Declaration::Environment(kind)) => setup.environment = kind,
                _ => return None,
            },
            ["early-upgrade", release, moment] => {
                setup.early_upgrade = Some((value(release)?, variant(EarlyUpgrade::ALL, moment)?));
            }
            ["format", option @ ..] => setup.format = parse_format(setup.format, option)?,
            ["later-format", option @ ..] => {
                setup.later_format = parse_format(setup.later_format, option)?;
            }
            ["config", scope, config] => {
                let (key, value) = config.split_once('=')?;
                // Any other property could keep a node from being formatted.
                let is_default = |release| {
                    Definitions::of(release).get(key).is_some_and(|(_, known)| matches!(known.default, Default::Value(default) if default == value))
                };
                if *scope == "Server" && !Release::ALL.into_iter().any(is_default) {
                    return None;
                }
                self.configs.push(StoredConfig {
                    key: key.to_owned(),
                    value: value.to_owned(),
                    scope: variant(&[Scope::Topic, Scope::Cluster, Scope::Server], scope)?,
                });
            }
            ["salt", salt] => self.steps.last_mut()?.salt = value(salt)?,
            ["fault", fault] => self.steps.last_mut()?.fault = Some(variant(Fault::ALL, fault)?),
            _ => self.push(parse_step(words)?),
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Generator;

    #[test]
    fn generated_and_shrunk_paths_survive_their_text() {
        let generator = Generator::new(Generator::all_releases(), Generator::all_releases());
        let generators = [generator.clone(), generator.unsupported()];
        for (seed, generator) in (0..300).zip(generators.iter().cycle()) {
            let path = generator.generate(seed).unwrap();
            let simpler = (seed < 20).then(|| path.simpler());
            for path in simpler.into_iter().flatten().chain([path]) {
                assert_eq!(UpgradePath::parse(seed, &path.to_text()).unwrap(), path);
            }
        }
    }

    #[test]
    fn a_wrong_item_and_an_unsupported_step_are_refused() {
        for text in [
            "",
            "voters 3",
            "on 9.9",
            "on 4.3.1; roll to 4.4.0",
            "on 4.3.1; voters -1",
            "on 4.3.1; unsupported roll 3.9.2 Random 1",
        ] {
            assert!(
                matches!(UpgradePath::parse(1, text), Err(Error::InvalidArgument(_))),
                "{text}"
            );
        }
        let typed = UpgradePath::parse(1, "on 4.3.1\r\n roll 4.4.0 leaderlast;").unwrap();
        assert_eq!(
            typed,
            UpgradePath::parse(1, "on 4.3.1; roll 4.4.0").unwrap()
        );
        let result = UpgradePath::parse(1, "on 4.4.0; restart 3.9.2");
        assert!(matches!(
            result,
            Err(Error::UnsupportedStep { step: 1, .. })
        ));
    }
}
