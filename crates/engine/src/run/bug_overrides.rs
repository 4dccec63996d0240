use releases::{BugProperty, KNOWN_BUGS, KnownBug, Release, Rules, UnknownBug};
use scenario::Spanned;
use scenario::action::Declaration;

/// Marks an entry of [`BugOverrides::without`] that undoes a fix. No name of a bug has this form, so no judge understands it.
const UNANNOUNCED: &str = "unannounced:";

/// Applies an entry of [`BugOverrides::without`].
pub(super) fn remove_bug(rules: &Rules, name: &str) -> Result<Rules, UnknownBug> {
    match name.strip_prefix(UNANNOUNCED) {
        Some(id) => rules.with(id),
        None => rules.without(name),
    }
}

/// Whether one of these entries names the bug.
fn lists_bug(entries: &[String], bug: &KnownBug) -> bool {
    // Looking up an unknown name is slow, because its error suggests a similar one.
    let mut names = entries.iter().filter(|name| !name.starts_with(UNANNOUNCED));
    names.any(|name| Rules::known_bug(name) == Ok(bug.id))
}

/// Known bugs that are added to every release, and known bugs that are removed from every release.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BugOverrides {
    /// The ids of the added bugs.
    pub with: Vec<String>,
    /// The ids of the removed bugs. They are removed after the others are added.
    pub without: Vec<String>,
}

impl BugOverrides {
    pub fn is_empty(&self) -> bool {
        self.with.is_empty() && self.without.is_empty()
    }

    /// Gives every release this bug while declaring it fixed, like a regression in Kafka. It tests the attribution of failures.
    #[doc(hidden)]
    #[must_use]
    pub fn with_unannounced(mut self, bug: &KnownBug) -> Self {
        self.without
            .extend([bug.id.to_owned(), format!("{UNANNOUNCED}{bug}")]);
        self
    }

    /// Also removes every known bug of these releases, so that only new failures remain. A bug stays if it is injected, or if only
    /// the rule changes of a custom release add it.
    #[must_use]
    pub fn without_known_bugs(self, releases: &[Release]) -> Self {
        self.without_matching(releases, |_| true)
    }

    /// Also removes the [pedantic](KnownBug::is_pedantic) bugs of these releases that were not added.
    #[must_use]
    pub fn without_pedantic_bugs(self, releases: &[Release]) -> Self {
        self.without_matching(releases, KnownBug::is_pedantic)
    }

    fn without_matching(mut self, releases: &[Release], is_removed: fn(&KnownBug) -> bool) -> Self {
        for bug in KNOWN_BUGS.iter().filter(|bug| is_removed(bug)) {
            let is_overridden = lists_bug(&self.with, bug) || lists_bug(&self.without, bug);
            let is_built_in = |release: &Release| bug.is_in(*release) && bug.is_in(release.base());
            if !is_overridden && releases.iter().any(is_built_in) {
                self.without.push(bug.id.to_owned());
            }
        }
        self
    }

    /// The rules of a release with these changes.
    ///
    /// # Errors
    ///
    /// Fails if there is no known bug with one of these ids.
    pub fn rules(&self, release: Release) -> Result<Rules, UnknownBug> {
        self.apply_to(release.rules())
    }

    /// Whether a node of one of these releases may have the bug after these changes.
    pub fn has_bug(&self, bug: &KnownBug, releases: impl IntoIterator<Item = Release>) -> bool {
        let is_added = |release| {
            bug.has(BugProperty::ComesWithRule)
                && !self.with.is_empty()
                && self
                    .rules(release)
                    .is_ok_and(|rules| rules.active_bugs().any(|active| active == bug))
        };
        let mut releases = releases.into_iter();
        !lists_bug(&self.without, bug)
            && (lists_bug(&self.with, bug)
                || releases.any(|release| bug.is_in(release) || is_added(release)))
    }

    /// Applies these changes to rules that may already have other changes.
    pub(super) fn apply_to(&self, rules: Rules) -> Result<Rules, UnknownBug> {
        let with = |rules: Rules, bug: &String| rules.with(bug);
        let without = |rules: Rules, bug: &String| remove_bug(&rules, bug);
        let injected = self.with.iter().try_fold(rules, with)?;
        self.without.iter().try_fold(injected, without)
    }

    /// The same changes as declarations of a scenario.
    pub fn declarations(&self) -> impl Iterator<Item = Declaration> {
        let spanned = |id: &String| Spanned::unspanned(id.clone());
        let with = self.with.iter().map(spanned).map(Declaration::With);
        let without = self.without.iter().map(spanned).map(Declaration::Without);
        with.chain(without)
    }
}
