//! `--from` and `--to`, which make `explore` generate random upgrades between these releases.

use std::fmt;

use clap::Args;
use releases::Release;
use scenario::action::QuorumKind;
use terminal::Diagnosis;
use upgrade::{Generator, UpgradePath};

use super::release_set::ReleaseSet;

const ANY: &str = "any";
const CONFLICTING_OPTIONS: [&str; 4] = ["kafka", "situations", "table", "rules"];

#[derive(Clone, Debug, Args)]
pub(super) struct UpgradeArgs {
    /// Test upgrade paths that begin on these releases or rule sets, or on `any`, which is the default with --to
    #[arg(long, value_name = "RELEASE,…", value_parser = ReleaseList::parse, conflicts_with_all = CONFLICTING_OPTIONS)]
    pub(super) from: Option<ReleaseList>,
    /// The releases, rule sets or jars:DIR to upgrade to, or `any`; the default with --from is the newest release
    #[arg(long, value_name = "RELEASE,…", value_parser = ReleaseList::parse, conflicts_with_all = CONFLICTING_OPTIONS)]
    pub(super) to: Option<ReleaseList>,
    /// Run this path with each seed, such as 'on 4.3.1; roll to 4.4.0; fault power-loss'; it needs --to
    #[arg(long, value_name = "TEXT", requires = "to", conflicts_with_all = ["shard", "baseline", "voters", "quorum", "brokers", "unsupported", "profile", "rule"])]
    steps: Option<String>,
}

impl UpgradeArgs {
    /// The path of `--steps`. Without an item `on`, it begins on the release of `--from`.
    pub(super) fn path(&self) -> Result<Option<UpgradePath>, Diagnosis> {
        let Some(text) = &self.steps else {
            return Ok(None);
        };
        let text = match self.from.as_ref().map(|list| &list.0[..]) {
            Some([from]) if text.split_whitespace().next() != Some("on") => {
                format!("on {from}; {text}")
            }
            _ => text.clone(),
        };
        let path = UpgradePath::parse(1, &text);
        path.map(Some)
            .map_err(|error| Diagnosis::new(error).at("--steps"))
    }

    /// The pairs of releases that paths connect; empty without `--from` and `--to`.
    pub(super) fn pairs(&self, quorum: Option<QuorumKind>) -> Vec<(Release, Release)> {
        let Some((from, to)) = self.sources_and_targets() else {
            return Vec::new();
        };
        let generator = quorum
            .into_iter()
            .fold(Generator::new(from.0, to.0), Generator::quorum);
        generator.pairs().unwrap_or_default()
    }

    /// A note for each requested release that is not tested, because no supported upgrade starts or ends on it.
    pub(super) fn untested_notes(&self, quorum: Option<QuorumKind>) -> Vec<String> {
        let Some((from, to)) = self.sources_and_targets() else {
            return Vec::new();
        };
        let (sources, targets): (Vec<_>, Vec<_>) = self.pairs(quorum).into_iter().unzip();
        let mut notes = Vec::new();
        for (option, requested, used) in [("from", from.0, sources), ("to", to.0, targets)] {
            if requested != Generator::all_releases() {
                for release in requested.iter().filter(|release| !used.contains(release)) {
                    notes.push(format!(
                        "not tested: these options allow no upgrade {option} {release}"
                    ));
                }
            }
        }
        notes
    }

    /// `--from` and `--to` with their defaults applied; `None` if neither is given.
    pub(super) fn sources_and_targets(&self) -> Option<(ReleaseList, ReleaseList)> {
        self.from.as_ref().or(self.to.as_ref())?;
        let all = Generator::all_releases();
        let newest = ReleaseList(all.last().copied().into_iter().collect());
        Some((
            self.from.clone().unwrap_or(ReleaseList(all)),
            self.to.clone().unwrap_or(newest),
        ))
    }
}

#[derive(Clone, Debug)]
pub(super) struct ReleaseList(pub(super) Vec<Release>);

impl ReleaseList {
    fn parse(text: &str) -> Result<Self, String> {
        let mut releases = Vec::new();
        for name in text.split(',').map(str::trim) {
            if name.eq_ignore_ascii_case(ANY) {
                releases.extend(Generator::all_releases());
            } else {
                releases.push(crate::builds::parse_release(name)?);
            }
        }
        Ok(ReleaseList(releases))
    }
}

impl fmt::Display for ReleaseList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 == Generator::all_releases() {
            return f.write_str(ANY);
        }
        ReleaseSet(self.0.clone()).fmt(f)
    }
}
