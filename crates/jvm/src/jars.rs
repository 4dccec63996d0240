//! [`Jars`]: a build of Kafka, with the JVMs that run it.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};

use disk::Disk;
use node::external::{Driver, DriverError, Format, Handle, Output, Runner, Start};
use releases::Release;

use crate::command;
use crate::directory::Directory;
use crate::launch::{self, Jvm};
use crate::mirror::Tree;
use crate::process::{Connect, Process, Shared, Slot, lock};

/// A directory of Kafka's jars. Releases refer to it, so it lives as long as the program; [`Self::shut_down`] ends its JVMs.
pub struct Jars {
    path: PathBuf,
    base: Release,
    shared: Shared,
    slots: Mutex<Vec<Arc<Mutex<Slot>>>>,
}

impl Jars {
    /// Reads the names of the jars, and compiles the Java side if that was never done. No JVM starts before a node needs it.
    pub fn open(path: &Path) -> Result<&'static Jars, DriverError> {
        let Directory { jars, base } = Directory::read(path)?;
        let classes = launch::compiled()?;
        Ok(Jars::over(
            path.to_owned(),
            base,
            Box::new(move || Ok(Box::new(Jvm::start(&classes, &jars)?))),
        ))
    }

    pub(crate) fn over(path: PathBuf, base: Release, connect: Box<Connect>) -> &'static Jars {
        Box::leak(Box::new(Jars {
            path,
            base,
            shared: Shared {
                connect,
                failure: OnceLock::new(),
                notes: Mutex::default(),
            },
            slots: Mutex::default(),
        }))
    }

    /// The jars to which a release is bound.
    pub fn of(release: Release) -> Option<&'static Jars> {
        (Runner::of(release)? as &dyn std::any::Any).downcast_ref()
    }

    /// The directory, as the user has named it.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The modelled release that says what is expected of the jars.
    pub fn base(&self) -> Release {
        self.base
    }

    /// A release with the name of `release`, whose tool and controllers are these jars.
    pub fn bind(&'static self, release: Release) -> Release {
        release.bound_to(Box::leak(Box::new(Runner(self))))
    }

    /// Fails if any run could not be simulated. All results with these jars are unknown then.
    pub fn check(&self) -> Result<(), DriverError> {
        self.shared.check()
    }

    /// Whether they have run a tool or a node.
    pub fn were_used(&self) -> bool {
        !lock(&self.slots).is_empty()
    }

    /// What the user should know about the runs so far, and what no verdict says.
    pub fn notes(&self) -> Vec<String> {
        lock(&self.shared.notes).iter().cloned().collect()
    }

    /// Kills the JVMs, and waits for them.
    pub fn shut_down(&self) {
        for slot in lock(&self.slots).iter() {
            lock(slot).pipe = None;
        }
    }

    /// A process in the JVM of this thread, or else in one that no process uses.
    fn process(&'static self) -> Process {
        let (mut slots, owner) = (lock(&self.slots), std::thread::current().id());
        // A slot that is locked is at work for another thread.
        let own = slots
            .iter()
            .find(|slot| slot.try_lock().is_ok_and(|slot| slot.owner == owner));
        let slot = own
            .or_else(|| slots.iter().find(|slot| Arc::strong_count(slot) == 1))
            .cloned();
        let slot = slot.unwrap_or_else(|| {
            let new = Arc::new(Mutex::new(Slot {
                owner,
                pipe: None,
                generation: 0,
                next_id: 0,
            }));
            slots.push(new.clone());
            new
        });
        lock(&slot).owner = owner;
        Process::new(&self.shared, slot)
    }
}

impl Driver for Jars {
    fn format(
        &'static self,
        format: &Format<'_>,
        disk: &mut dyn Disk,
    ) -> Result<Vec<Output>, DriverError> {
        let (mut tool, tree) = (self.process(), Tree::read(disk, &format.directories)?);
        tool.execute(command::format(tool.target(disk), format, &tree), disk)
    }

    fn start(
        &'static self,
        start: &Start<'_>,
        disk: &mut dyn Disk,
    ) -> Result<(Box<dyn Handle>, Vec<Output>), DriverError> {
        let (mut process, tree) = (self.process(), Tree::read(disk, &start.directories)?);
        let outputs = process.execute(command::start(process.target(disk), start, &tree), disk)?;
        Ok((Box::new(process), outputs))
    }

    fn fail(&self, error: DriverError) {
        self.shared.failure.get_or_init(|| error);
    }

    fn failure(&self) -> Option<DriverError> {
        self.check().err()
    }
}
