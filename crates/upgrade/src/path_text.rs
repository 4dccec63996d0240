//! A path as one line of text, so that a failure can print a command that repeats it.
//!
//! The items are separated by `;`. They describe the cluster, or are steps (see `step_text`). An item that is left out has the builder's default,
//! except that a text without `environment` runs in `ideal`: users keep such texts as regression tests.

use std::str::FromStr;

use determinism::Time;
use releases::definitions::Default;
use releases::{Definitions, Release};
use scenario::action::{Declaration, EnvironmentKind, QuorumKind};
use scenario::{Command, parse_command};
use search::workload::Fault;

use crate::builder::UpgradePathBuilder;
use crate::error::Error;
use crate::format::{EarlyUpgrade, FormatOptions};
use crate::old;
use crate::path::{Brokers, History, Setup, UpgradePath};
use crate::step::{FeatureLevel, Step};
use crate::step_text::{self, variant};
use crate::stored_config::{Scope, StoredConfig};

/// The waits of a path allow for a start that is under way, but not for the restart after a crash in a longer one.
const MAX_START_TIME: Time = Time::from_secs(30);
const MAX_LATENCY: Time = Time::from_millis(200);

const EXAMPLE: &str = "on 4.3.1; roll to 4.4.0; admin upgrade-feature release-version 4.4";
const HISTORIES: &[History] = &[
    History::None,
    History::Metadata,
    History::Snapshots,
    History::DeletedLogStart,
];

fn value<T: FromStr>(word: &str) -> Option<T> {
    word.parse().ok()
}

fn print_level(update: FeatureLevel) -> String {
    format!("{}={}", update.feature, update.level_name())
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
        ["feature", level] => options.with_feature(FeatureLevel::parse_assignment(level)?),
        ["scram-users", count] => options.with_scram_users(value(count)?),
        ["standalone"] => options.standalone(),
        ["leftover", release] => options.over_leftover_of(value(release)?),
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
            Some(
                std::iter::once(setup.environment_line())
                    .chain(setup.time_lines())
                    .collect::<Vec<_>>()
                    .join("; "),
            ),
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
            items.extend((planned.step != Step::Start).then(|| planned.step.to_string()));
            items.extend((planned.salt != number).then(|| format!("salt {}", planned.salt)));
            items.extend(planned.fault.map(|fault| format!("fault {}", fault.name())));
        }
        items.join("; ")
    }

    /// Reads a path such as `on 4.3.1; roll to 4.4.0; fault power-loss`, or the text of [`Self::to_text`], which a failed check prints.
    pub fn parse(seed: u64, text: &str) -> Result<Self, Error> {
        let mut items = items(text);
        let first = items.next().unwrap_or_default();
        let release = first
            .strip_prefix("on ")
            .and_then(|name| value(name.trim()));
        let release = release.ok_or_else(|| {
            invalid(
                first,
                &format!("a path begins with `on` and a release, as in `{EXAMPLE}`"),
            )
        })?;
        let mut path = UpgradePath::new(seed, Setup::new(release));
        path.setup.environment = EnvironmentKind::Ideal;
        items.try_for_each(|item| path.apply_item(item))?;
        UpgradePathBuilder::of(path).build()
    }

    fn apply_item(&mut self, item: &str) -> Result<(), Error> {
        let words: Vec<&str> = item.split_whitespace().collect();
        let last = self.steps.last_mut().expect("a path has its first start");
        let wrong_value = || {
            invalid(
                item,
                "its value is not valid; docs/upgrade-properties.md lists the items",
            )
        };
        match words[..] {
            ["salt", salt] => last.salt = value(salt).ok_or_else(wrong_value)?,
            ["fault", name] => {
                let fault = parse_fault(name).map_err(|reason| invalid(item, &reason))?;
                if last.fault.replace(fault).is_some() {
                    return Err(invalid(
                        item,
                        "its step has a fault already; keep one of them",
                    ));
                }
            }
            ["random-order" | "stop-after" | "old-node-down", ..] => {
                let reason = "`random-order` and `stop-after N` must follow a roll of all nodes, and `old-node-down` a refused upgrade";
                last.step = last
                    .step
                    .with_option(&words)
                    .ok_or_else(|| invalid(item, reason))?;
            }
            // Every path begins with the first start, and every step ends with such a wait.
            ["start", "all"] if last.step == Step::Start => {}
            ["run", "until", "stable"] => {}
            _ if self.apply_setting(&words).ok_or_else(wrong_value)? => {}
            _ => {
                let step = old::step(&words, self)
                    .map_or_else(|| step_text::parse(item, self.last_release()), Ok);
                self.push(step.map_err(|reason| invalid(item, &reason))?);
            }
        }
        Ok(())
    }

    /// Returns whether the words describe the cluster; `None` if they do, but with a wrong value.
    fn apply_setting(&mut self, words: &[&str]) -> Option<bool> {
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
            ["environment" | "start-time" | "latency", ..] => match parse_command(&words.join(" "))
                .ok()?
            {
                Command::Declaration(Declaration::Environment(kind)) => setup.environment = kind,
                Command::Declaration(Declaration::StartTime(min, max)) if max <= MAX_START_TIME => {
                    setup.start_time = Some((min, max));
                }
                Command::Declaration(Declaration::Latency(None, time)) if time <= MAX_LATENCY => {
                    setup.zone_latency = Some(time);
                }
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
            _ => return Some(false),
        }
        Some(true)
    }
}

impl UpgradePathBuilder {
    /// Adds the step of a scenario command, such as `roll to 4.4.0`. It takes any items of [`UpgradePath::parse`] but the first.
    pub fn command(self, text: &str) -> Self {
        self.change(|path| items(text).try_for_each(|item| path.apply_item(item)))
    }
}

fn items(text: &str) -> impl Iterator<Item = &str> {
    let items = text.split([';', '\n']).map(str::trim);
    items.filter(|item| !item.is_empty())
}

fn invalid(item: &str, reason: &str) -> Error {
    Error::InvalidArgument(format!("{item:?}: {reason}"))
}

fn parse_fault(name: &str) -> Result<Fault, String> {
    let fault = Fault::ALL
        .iter()
        .copied()
        .find(|fault| fault.name() == name);
    fault.or_else(|| old::fault(name)).ok_or_else(|| {
        let names: Vec<_> = Fault::ALL.iter().map(|fault| fault.name()).collect();
        format!("there is no such fault; write one of {}", names.join(", "))
    })
}
