//! A path as one line of text, so that a failure can print a command that repeats it.
//!
//! The items are separated by `;`. They describe the cluster, or are steps (see `step_text`). An item that is left out has the builder's default,
//! except that a text without `environment` runs in `ideal`: users keep such texts as regression tests.

use std::fmt::Debug;
use std::str::FromStr;

use determinism::Time;
use releases::definitions::Default;
use releases::{Definitions, Release};
use scenario::action::{Declaration, EnvironmentKind, QuorumKind};
use scenario::{Command, parse_command};
use search::workload::Fault;
use strum::VariantArray;

use crate::builder::UpgradePathBuilder;
use crate::error::Error;
use crate::format::{EarlyUpgrade, FormatOptions};
use crate::old;
use crate::path::{Brokers, History, Setup, UpgradePath};
use crate::precaution::Precaution;
use crate::step::{FeatureLevel, Step};
use crate::step_text::{self, variant};
use crate::stored_config::{Scope, StoredConfig};

/// The waits of a path allow for a start that is under way, but not for the restart after a crash in a longer one.
const MAX_START_TIME: Time = Time::from_secs(30);
const MAX_LATENCY: Time = Time::from_millis(200);

const EXAMPLE: &str = "on 4.3.1; roll to 4.4.0; admin upgrade-feature release-version 4.4";

fn value<T: FromStr>(word: &str) -> Option<T> {
    word.parse().ok()
}

fn print_format(keyword: &str, options: FormatOptions) -> Vec<String> {
    let by = options.release.map(Release::name);
    let leftover = options.leftover.map(Release::name);
    let feature = options
        .feature
        .map(|level| format!("{}={}", level.feature, level.level_name()));
    let items = [
        by.map(|release| format!("by {release}")),
        flag(options.has_default_version, "default-version"),
        feature.map(|level| format!("feature {level}")),
        changed("scram-users", options.scram_users, 0),
        flag(options.is_standalone, "standalone"),
        leftover.map(|release| format!("leftover {release}")),
    ];
    let items = items.into_iter().flatten();
    items.map(|item| format!("{keyword} {item}")).collect()
}

fn flag(is_set: bool, word: &str) -> Option<String> {
    is_set.then(|| word.to_owned())
}

/// The item for a value, unless that is the default.
fn changed<T: Copy + Debug + PartialEq>(word: &str, value: T, default: T) -> Option<String> {
    (value != default).then(|| format!("{word} {value:?}"))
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
        let cluster = [
            Some(format!("on {}", setup.release.name())),
            changed("level", setup.metadata_version, default.metadata_version),
            changed("voters", setup.voters, default.voters),
            changed("observers", setup.observers, 0),
            flag(setup.quorum == QuorumKind::Dynamic, "dynamic"),
            match setup.brokers {
                Brokers::None => None,
                Brokers::Separate(count) => Some(format!("brokers {count}")),
                Brokers::Combined => Some("combined".to_owned()),
            },
            changed("history", setup.history, default.history),
            flag(!setup.has_clients, "no-clients"),
            flag(setup.has_wildcard_listener, "wildcard-listener"),
            flag(setup.touches_records, "touch-records"),
            flag(setup.has_maintenance, "maintenance"),
            flag(self.has_precautions(), "precautions"),
            Some(setup.environment_line()),
        ];
        let mut items: Vec<String> = cluster.into_iter().flatten().collect();
        items.extend(setup.time_lines());
        if let Some((release, moment)) = setup.early_upgrade {
            items.push(format!("early-upgrade {} {moment:?}", release.name()));
        }
        items.extend(print_format("format", setup.format));
        items.extend(print_format("later-format", setup.later_format));
        for config in &self.configs {
            items.push(format!("config {:?} {config}", config.scope));
        }
        for (number, planned) in self.steps.iter().enumerate() {
            items.extend((planned.step != Step::Start).then(|| planned.step.to_string()));
            items.extend(changed("salt", planned.salt, number));
            items.extend(planned.fault.map(|fault| format!("fault {}", fault.name())));
        }
        items.join("; ")
    }

    /// Reads a path such as `on 4.3.1; roll to 4.4.0; fault power-loss`, or the text of [`Self::to_text`], which a failed check prints.
    pub fn parse(seed: u64, text: &str) -> Result<Self, Error> {
        let mut items = items(text);
        let first = items.next().unwrap_or_default();
        let name = first.strip_prefix("on ").map(str::trim);
        let Some(release) = name.and_then(value) else {
            let reason = format!("a path begins with `on` and a release, as in `{EXAMPLE}`");
            return Err(invalid(first, &reason));
        };
        let mut path = UpgradePath::new(seed, Setup::new(release));
        path.setup.environment = EnvironmentKind::Ideal;
        path.apply_items(items)?;
        UpgradePathBuilder::of(path).build()
    }

    fn apply_items<'a>(&mut self, mut items: impl Iterator<Item = &'a str>) -> Result<(), Error> {
        items.try_for_each(|item| self.apply(item).map_err(|reason| invalid(item, &reason)))
    }

    /// The error says what is wrong with the item.
    fn apply(&mut self, item: &str) -> Result<(), String> {
        let words: Vec<&str> = item.split_whitespace().collect();
        let last = self.steps.last_mut().expect("a path has its first start");
        let wrong_value = "its value is not valid; docs/upgrade-properties.md lists the items";
        match words[..] {
            ["salt", salt] => last.salt = value(salt).ok_or(wrong_value)?,
            ["fault", name] => {
                if last.fault.replace(parse_fault(name)?).is_some() {
                    return Err("its step has a fault already; keep one of them".to_owned());
                }
            }
            ["random-order" | "stop-after" | "old-node-down", ..] => {
                let reason = "`random-order` and `stop-after N` must follow a roll of all nodes, and `old-node-down` a refused upgrade";
                last.step = last.step.with_option(&words).ok_or(reason)?;
            }
            // Every path begins with the first start, and every step ends with such a wait.
            ["start", "all"] if last.step == Step::Start => {}
            ["run", "until", "stable"] => {}
            _ if self.apply_setting(&words).ok_or(wrong_value)? => {}
            _ => {
                let step = old::step(&words, self);
                self.push(step.map_or_else(|| step_text::parse(item, self.last_release()), Ok)?);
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
            ["history", history] => setup.history = variant(History::VARIANTS, history)?,
            ["no-clients"] => setup.has_clients = false,
            ["wildcard-listener"] => setup.has_wildcard_listener = true,
            ["touch-records"] => setup.touches_records = true,
            ["maintenance"] => setup.has_maintenance = true,
            ["precautions"] => {
                self.precautions = Precaution::ALL.map(|(precaution, _)| precaution).into();
            }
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
                let scope = variant(&[Scope::Topic, Scope::Cluster, Scope::Server], scope)?;
                self.configs.push(StoredConfig::new(key, value, scope));
            }
            _ => return Some(false),
        }
        Some(true)
    }
}

impl UpgradePathBuilder {
    /// Adds the step of a scenario command, such as `roll to 4.4.0`. It takes any items of [`UpgradePath::parse`] but the first.
    pub fn command(self, text: &str) -> Self {
        self.change(|path| path.apply_items(items(text)))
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
    let mut all = Fault::ALL.iter().copied();
    let fault = all.find(|fault| fault.name() == name);
    fault.or_else(|| old::fault(name)).ok_or_else(|| {
        let names: Vec<_> = Fault::ALL.iter().map(|fault| fault.name()).collect();
        format!("there is no such fault; write one of {}", names.join(", "))
    })
}
