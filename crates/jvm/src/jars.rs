//! [`Jars`]: a build of Kafka, with the JVMs that run it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};

use disk::Disk;
use node::external::{Driver, DriverError, FormatCommand, Handle, Output, Runner, StartCommand};
use releases::Release;

use crate::command;
use crate::launch::Launcher;
use crate::levels::{self, Levels};
use crate::mirror::Tree;
use crate::patch::{PatchCoverage, Side};
use crate::process::{Process, SharedState, Slot, StartJvm, lock};

/// A build of Kafka and its JVMs. It is leaked, because `Release` values refer to it; [`Self::shut_down`] kills its JVMs.
pub struct Jars {
    path: PathBuf,
    base: Release,
    /// `None` in tests that replay recorded responses instead of running a JVM.
    launcher: Option<&'static Launcher>,
    levels: Option<Levels>,
    shared: SharedState,
    slots: Mutex<Vec<Arc<Mutex<Slot>>>>,
}

impl Jars {
    /// Reads a class path, compiles the bridge (the Java code that drives Kafka), and queries the feature levels. Results are cached.
    ///
    /// An entry is a jar, a directory of classes or of jars, or the parent of `libs`. If it is a version like `4.4.0`, and no file has
    /// that name, Maven fetches the release once.
    pub fn open(path: &Path) -> Result<&'static Jars, DriverError> {
        let launcher: &Launcher = Box::leak(Box::new(Launcher::new(path)?));
        launcher.class_path.check_order()?;
        let (levels, base) = (Levels::read(launcher)?, launcher.class_path.base);
        let jars = Jars::new(base, Box::new(move || Ok(Box::new(launcher.start()?))));
        let build = levels.custom_build(base.rule_set().line())?;
        lock(&jars.shared.notes).extend(build.map_or_default(levels::describe));
        (jars.path, jars.launcher, jars.levels) = (path.to_owned(), Some(launcher), Some(levels));
        Ok(jars)
    }

    pub(crate) fn new(base: Release, start_jvm: Box<StartJvm>) -> &'static mut Jars {
        Box::leak(Box::new(Jars {
            path: PathBuf::new(),
            base,
            launcher: None,
            levels: None,
            shared: SharedState {
                start_jvm,
                failure: OnceLock::new(),
                notes: Mutex::default(),
            },
            slots: Mutex::default(),
        }))
    }

    /// Returns the jars that [`Self::bind`] attached to `release`; `None` if the release runs kraftsim's own model of Kafka.
    pub fn for_release(release: Release) -> Option<&'static Jars> {
        (Runner::for_release(release)? as &dyn std::any::Any).downcast_ref()
    }

    /// The class path, as the user specified it.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The modelled release whose behaviour is expected of the jars.
    pub fn base(&self) -> Release {
        self.base
    }

    /// Returns a copy of `release` that takes its storage tool, controllers and feature levels from these jars.
    pub fn bind(&'static self, release: Release) -> Release {
        let bound = release.bound_to(Box::leak(Box::new(Runner(self))));
        let build = self.levels.as_ref().map_or(Ok(None), |levels| {
            levels.custom_build(release.rule_set().line())
        });
        let build = build.map_err(|error| self.fail(error)).unwrap_or_default();
        build.map_or(bound, |build| bound.with_build(build))
    }

    /// Fails if driving a JVM has failed, or if the class path has changed. Either invalidates all results from these jars.
    pub fn check(&self) -> Result<(), DriverError> {
        self.shared.check()?;
        self.launcher
            .map_or(Ok(()), |launcher| launcher.class_path.check_unchanged())
    }

    /// Whether these jars have run a storage tool or a node.
    pub fn were_used(&self) -> bool {
        !lock(&self.slots).is_empty()
    }

    /// Informational messages about the runs so far, such as features that were not tested.
    pub fn notes(&self) -> Vec<String> {
        lock(&self.shared.notes).iter().cloned().collect()
    }

    fn launcher(&self) -> Result<&Launcher, DriverError> {
        self.launcher
            .ok_or_else(|| DriverError("these jars have no class path".to_owned()))
    }

    /// A digest of the files on the class path, the bridge, the JDK's version and the JVM's options. Paths and timestamps are ignored.
    pub fn digest(&self) -> Result<String, DriverError> {
        Ok(self.launcher()?.digest())
    }

    /// The classes that are new or changed relative to `baseline`, named like `kafka.Outer$Inner`. Debug information is ignored.
    ///
    /// Log4j and whole modules that the baseline lacks are left out. So are interfaces without code, unless nothing else differs.
    pub fn changed_classes(&self, baseline: &Jars) -> Result<BTreeSet<String>, DriverError> {
        self.launcher()?
            .class_path
            .changed_classes(&baseline.launcher()?.class_path)
    }

    /// The classes of the class path that any JVM has initialized so far. No code of the other classes has run.
    pub fn loaded_classes(&self) -> Result<BTreeSet<String>, DriverError> {
        self.launcher()?.loaded_classes()
    }

    /// Makes the JVMs record which of the lines that differ from `baseline` they execute. Call it before the first run.
    ///
    /// The first use fetches the library ASM with Maven. If anything fails, the runs are not affected, and
    /// [`Self::patch_coverage`] returns the error.
    pub fn measure_patch(&self, baseline: &Jars) {
        if let (Some(launcher), Some(baseline)) = (self.launcher, baseline.launcher) {
            launcher.add_probes([&launcher.class_path, &baseline.class_path], Side::Patched);
        }
    }

    /// Like [`Self::measure_patch`], for a baseline. Its [`Self::patch_coverage`] then has the guards that `patched` has removed, and
    /// each of their places is reached if a condition has held.
    pub fn measure_removed_guards(&self, patched: &Jars) {
        if let (Some(launcher), Some(patched)) = (self.launcher, patched.launcher) {
            launcher.add_probes([&patched.class_path, &launcher.class_path], Side::Baseline);
        }
    }

    /// What all JVMs have executed since [`Self::measure_patch`].
    pub fn patch_coverage(&self) -> Result<PatchCoverage, DriverError> {
        let probes = self.launcher()?.probes.get();
        let probes = probes.ok_or_else(|| DriverError("these jars have no baseline".to_owned()))?;
        probes.as_ref().map_err(Clone::clone)?.coverage()
    }

    /// Kills the JVMs, and waits for them to exit.
    pub fn shut_down(&self) {
        for slot in lock(&self.slots).iter() {
            lock(slot).pipe = None;
        }
    }

    /// Creates a simulated process in this thread's JVM, or else in an idle or new JVM.
    fn new_process(&'static self, properties: &BTreeMap<String, String>) -> Process {
        let (mut slots, owner) = (lock(&self.slots), Some(std::thread::current().id()));
        // A locked slot is in use by another thread.
        let thread_slot = slots
            .iter()
            .find(|slot| slot.try_lock().is_ok_and(|slot| slot.owner == owner));
        let slot = thread_slot
            .or_else(|| slots.iter().find(|slot| Arc::strong_count(slot) == 1))
            .cloned();
        let slot = slot.unwrap_or_else(|| slots.push_mut(Arc::default()).clone());
        lock(&slot).owner = owner;
        Process::new(&self.shared, slot, properties)
    }
}

impl Driver for Jars {
    fn format(
        &'static self,
        format: &FormatCommand<'_>,
        disk: &mut dyn Disk,
    ) -> Result<Vec<Output>, DriverError> {
        let mut tool = self.new_process(format.properties);
        tool.is_tool = true;
        let tree = Tree::read(disk, &format.directories)?;
        let frame = command::encode_format(tool.target(disk), format, &tree);
        tool.execute(frame, disk)
    }

    fn start(
        &'static self,
        start: &StartCommand<'_>,
        disk: &mut dyn Disk,
    ) -> Result<(Box<dyn Handle>, Vec<Output>), DriverError> {
        let mut process = self.new_process(start.properties);
        let tree = Tree::read(disk, &start.directories)?;
        let frame = command::encode_start(process.target(disk), start, &tree);
        let outputs = process.execute(frame, disk)?;
        Ok((Box::new(process), outputs))
    }

    fn fail(&self, error: DriverError) {
        self.shared.failure.get_or_init(|| error);
    }

    fn failure(&self) -> Option<DriverError> {
        self.shared.check().err()
    }
}
