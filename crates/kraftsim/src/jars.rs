//! Runs controllers from real Kafka jars in place of the model.

use std::fmt;
use std::num::NonZeroU8;
use std::path::Path;

use engine::judge::Judgement;
use invariants::Skip;
use node::external::{Driver as _, DriverError};

use crate::{Problem, Release, scenario};

/// A build of Kafka whose real classes run the storage tool and the controllers. It needs a JDK 25 or later.
///
/// A `Jars` value owns its JVMs and can be shared between threads. Once it is dropped, runs that use its [release](Self::release) fail.
///
/// ```no_run
/// use kraftsim::property::{Checker, UpgradePath};
/// use kraftsim::{Jars, Release};
///
/// let jars = Jars::open("kafka/libs")?;
/// let path = UpgradePath::builder(Release::V4_3_1).roll(jars.release()).finalize().build()?;
/// Checker::strict().check(&path)?;
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[non_exhaustive]
pub struct Jars {
    driver: &'static jvm::Jars,
    release: Release,
}

/// The error returned by [`Jars::open`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
#[non_exhaustive]
pub struct JarsError(DriverError);

impl Jars {
    /// Opens `path`, which is the `libs` directory of a Kafka build.
    ///
    /// # Errors
    /// If the directory does not contain the jars of a supported release, or there is no JDK.
    pub fn open(path: impl AsRef<Path>) -> Result<Self, JarsError> {
        let driver = jvm::Jars::open(path.as_ref()).map_err(JarsError)?;
        let release = driver.bind(driver.base().with_jars(1));
        Ok(Jars { driver, release })
    }

    /// Adds a number to the release name, as in `4.4.0+jars2`. Two builds with the same base release need different names in one cluster.
    #[must_use]
    pub fn numbered(mut self, number: NonZeroU8) -> Self {
        self.release = self.driver.bind(self.driver.base().with_jars(number.get()));
        self
    }

    /// The release for a [`Cluster`](crate::Cluster) or an [upgrade path](crate::property), with a name like `4.4.0+jars`.
    ///
    /// Brokers on this release still run the model. [`Release::with_rules`] returns a release that runs the model, not the jars.
    pub fn release(&self) -> Release {
        self.release
    }

    /// Like [`judge`](crate::judge()), but runs these jars wherever the scenario uses their release or its [base](Release::base).
    /// A failure gets a known cause only if the run has shown that bug's mechanism, or the model has the same failure.
    ///
    /// # Errors
    /// If the scenario cannot be run, needs a feature that only simulated nodes have, or starts no real node, or if the JVM fails.
    pub fn judge(&self, text: &str) -> Result<Judgement, Problem> {
        let releases = [self.release, self.driver.bind(self.release.base())];
        let judgement = scenario::judge_with_jars(text, &releases)?;
        // Some checks are skipped on real nodes, so such a skip proves that a node ran these jars.
        if judgement
            .checks()
            .skipped()
            .any(|skip| skip == Skip::RealNode)
        {
            return Ok(judgement);
        }
        let problem = Problem::new(
            0..0,
            "the scenario starts no real node, so there is no verdict on the jars",
        );
        Err(problem.with_suggestion(format!("start a controller on {}", self.release)))
    }

    /// Warnings about these jars from the runs so far. They affect no verdict. One example is that an RPC is limited to an older version.
    pub fn notes(&self) -> Vec<String> {
        self.driver.notes()
    }
}

impl Drop for Jars {
    fn drop(&mut self) {
        // Mark the driver as failed, so that a surviving `Release` value cannot start a JVM that is never stopped.
        self.driver
            .fail(DriverError("their `Jars` value was dropped".to_owned()));
        self.driver.shut_down();
    }
}

impl fmt::Debug for Jars {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Jars")
            .field("path", &self.driver.path())
            .field("release", &self.release.name())
            .finish()
    }
}
