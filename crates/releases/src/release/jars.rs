//! Releases whose controllers run real Kafka jars. The rules of the base release describe their expected behaviour.

use std::any::Any;

use records::build::Build;
use records::feature::FeatureTable;

use super::Release;
use super::custom::CustomRelease;
use super::runner::{Jars, Runner};

#[doc(hidden)]
impl Release {
    /// Returns a variant of the base release that runs real jars once [`Self::bound_to`] gives it a runner. `number` counts a
    /// scenario's sets of jars from 1, and determines the name: `BASE+jars`, `BASE+jars2`, etc.
    #[must_use]
    pub fn with_jars(self, number: u8) -> Release {
        let name = match number {
            1 => format!("{}+jars", self.base()),
            _ => format!("{}+jars{number}", self.base()),
        };
        CustomRelease::intern(self.base(), Vec::new(), name, Some(Jars::default()))
    }

    /// Returns a release of the same name that is bound to `runner`, the driver that executes the jars.
    #[must_use]
    pub fn bound_to(self, runner: &'static Runner) -> Release {
        let jars = Some(Jars {
            runner: Some(runner),
            build: None,
        });
        CustomRelease::intern(self.base(), Vec::new(), self.name().to_owned(), jars)
    }

    /// Returns a copy that uses the feature levels and record schemas of `build`, a custom build of Kafka.
    #[must_use]
    pub fn with_build(self, build: &'static Build) -> Release {
        let jars = Jars {
            build: Some(build),
            ..self.jars().unwrap_or_default()
        };
        CustomRelease::intern(self.base(), Vec::new(), self.name().to_owned(), Some(jars))
    }

    /// The feature levels of the build passed to [`Self::with_build`], or else those of the release's minor version.
    pub fn features(self) -> &'static FeatureTable {
        let build = self.jars().and_then(|jars| jars.build);
        build.map_or(FeatureTable::for_line(self.rule_set().line()), |build| {
            &build.features
        })
    }

    /// Whether the release's controllers run real Kafka classes instead of the model.
    pub fn runs_on_jars(self) -> bool {
        self.jars().is_some()
    }

    /// The runner passed to [`Self::bound_to`]; `None` if the release is not bound.
    pub fn runner(self) -> Option<&'static dyn Any> {
        Some(self.jars()?.runner?)
    }

    pub(super) fn jars(self) -> Option<Jars> {
        match self {
            Release::Custom(custom) => custom.jars,
            _ => None,
        }
    }

    /// Parses a name such as `4.4.0+jars`. `FromStr` rejects such names, because only a scenario file can use jars.
    pub fn parse_jars_name(name: &str) -> Option<Release> {
        let (base, number) = name.split_once("+jars")?;
        let base = Release::built_in(base)?;
        let number = match number {
            "" => 1,
            digits => digits.parse().ok().filter(|number| *number > 1)?,
        };
        Some(base.with_jars(number))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_round_trips_without_its_runner() {
        static RUNNERS: [u8; 2] = [1, 2];
        let unbound = Release::V4_0_2.with_jars(2);
        let bound = unbound.bound_to(&RUNNERS[0]);
        assert_eq!(Release::parse_jars_name(bound.name()), Some(unbound));
        assert!(unbound.runs_on_jars() && unbound.runner().is_none());
        assert_eq!(bound.runner().unwrap().downcast_ref(), Some(&1_u8));
        assert_ne!(bound, unbound.bound_to(&RUNNERS[1]));
        assert_ne!(Release::V4_0_2.bound_to(&RUNNERS[0]), Release::V4_0_2);
        assert!(unbound.name().parse::<Release>().is_err());
    }
}
