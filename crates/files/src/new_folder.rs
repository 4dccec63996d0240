//! Creates output files and folders safely, even if their names come from untrusted archives, scenarios or configurations.
//!
//! The folder itself must not exist. Every name is checked with [`disk::path::sanitize_relative`]. Links are not followed, and
//! existing files are not opened.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use disk::path::{PathError, sanitize_relative};
use disk::{Disk, EntryKind, path};
use engine::describe::escape_unprintable;
use terminal::{Console, Diagnosis};

use crate::replace::{folder_of, temp_builder};
pub use crate::replace::{replace_file, save_file};

/// Who may read a new file or folder. The mode is set when it is created, so nobody else can open it in between.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// The default permissions, restricted only by the process's umask.
    Umask,
    /// For content that can hold secrets.
    OwnerOnly,
}

impl Access {
    fn mode(self) -> u32 {
        match self {
            Access::Umask => 0o777,
            Access::OwnerOnly => 0o700,
        }
    }

    fn create_file(self, path: &Path) -> io::Result<File> {
        OpenOptions::new()
            .write(true)
            .create_new(true)
            .mode(self.mode() & 0o666)
            .open(path)
    }

    fn create_dir(self, path: &Path) -> io::Result<()> {
        DirBuilder::new().mode(self.mode()).create(path)
    }

    /// Like [`new_file`], with these permissions.
    pub fn new_file(self, path: &Path, option: &str) -> Result<File, Diagnosis> {
        self.create_file(path)
            .map_err(|error| creation_error(path, option, &error))
    }

    /// For [`Access::OwnerOnly`], prints a warning that the output at `path` may contain secrets.
    pub fn warn(self, path: &Path, console: &mut Console) {
        if self == Access::OwnerOnly {
            // A closed standard error must not prevent the result from being printed.
            let _ = writeln!(
                console.err,
                "warning: {} can hold secrets, such as SCRAM keys and passwords; it is written with mode 0600, do not share it",
                escape_unprintable(&path.display().to_string())
            );
        }
    }
}

/// A folder that did not exist before.
#[derive(Debug)]
pub struct NewFolder {
    path: PathBuf,
    access: Access,
}

/// Why a file or folder could not be written.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    /// The name is not a safe relative path, for example because it is absolute or leaves the folder.
    #[error("{name}: {why}, so it is not written")]
    Name { name: String, why: PathError },
    #[error("{}: a file or folder with this name exists", path.display())]
    Exists { path: PathBuf },
    #[error("{}: {error}", path.display())]
    Io { path: PathBuf, error: io::Error },
    /// The data to be written cannot be read.
    #[error("{0}")]
    Disk(#[from] disk::DiskError),
}

fn io_error_at(path: &Path) -> impl FnOnce(io::Error) -> WriteError {
    let path = path.to_path_buf();
    move |error| match error.kind() {
        io::ErrorKind::AlreadyExists => WriteError::Exists { path },
        _ => WriteError::Io { path, error },
    }
}

/// Creates a new file. `option` is the command-line option that named it, such as `--write`, and is used in error messages.
pub fn new_file(path: &Path, option: &str) -> Result<File, Diagnosis> {
    Access::Umask.new_file(path, option)
}

/// Checks before a long run that no two command-line options specify the same output path. `targets` is `(option, path)`.
pub fn check_different(targets: &[(&str, &Option<PathBuf>)]) -> Result<(), Diagnosis> {
    let mut options_by_path: BTreeMap<PathBuf, &str> = BTreeMap::new();
    for (option, path) in targets {
        let Some(path) = path else { continue };
        let path = std::path::absolute(path).unwrap_or_else(|_| path.clone());
        // Rebuilding the path from its components removes any trailing slash.
        let path: PathBuf = path.components().collect();
        if let Some(other) = options_by_path.insert(path.clone(), option) {
            let error = Diagnosis::new(format!("{other} and {option} have the same name"));
            return Err(error.at(path.display()).advice("use two names"));
        }
    }
    Ok(())
}

/// Checks that [`new_file`] could create this file, so that a long run fails early.
pub fn check_new_file(path: &Path, option: &str) -> Result<(), Diagnosis> {
    let folder = folder_of(path);
    if path.is_dir() || path.as_os_str().as_encoded_bytes().ends_with(b"/") {
        let example = path.join("name-of-a-file");
        return Err(
            Diagnosis::new(format!("{option} creates a file, and this is a folder"))
                .at(path.display())
                .advice(format!("name a file, such as {}", example.display())),
        );
    }
    let (kind, why) = if path.symlink_metadata().is_ok() {
        (io::ErrorKind::AlreadyExists, "it exists already")
    } else if folder != Path::new(".") && !folder.is_dir() {
        (io::ErrorKind::NotFound, "there is no such folder")
    } else {
        return check_writable(folder).map_err(|error| creation_error(path, option, &error));
    };
    Err(creation_error(path, option, &io::Error::new(kind, why)))
}

/// Checks that files could be created below this folder, which need not exist yet.
pub fn check_folder(path: &Path, option: &str) -> Result<(), Diagnosis> {
    let exists = |folder: &&Path| folder.symlink_metadata().is_ok();
    let existing = path.ancestors().find(exists).unwrap_or(Path::new("."));
    let diagnosis = if !existing.is_dir() {
        Diagnosis::new(format!("{option} needs a folder, but this is a file"))
            .advice("name another folder")
    } else if let Err(error) = check_writable(existing) {
        Diagnosis::new(format!("{option} cannot write into this folder: {error}"))
            .advice(write_advice(&error))
    } else {
        return Ok(());
    };
    Err(diagnosis.at(existing.display()))
}

fn check_writable(folder: &Path) -> io::Result<()> {
    temp_builder(0o600).tempfile_in(folder)?.close()
}

/// What to do about an error of a write, by its kind.
pub fn write_advice(error: &io::Error) -> &'static str {
    use io::ErrorKind::{FileTooLarge, NotFound, QuotaExceeded, StorageFull};
    match error.kind() {
        StorageFull | QuotaExceeded => {
            "the disk is full: free some space, or choose a path on another disk"
        }
        FileTooLarge => "raise the limit of a file's size (`ulimit -f`)",
        NotFound => "create the folder, or choose a path in one that exists",
        _ => "choose a path that you can write to",
    }
}

/// Checks that [`NewFolder::for_option`] could create this folder, so that a long run fails early.
pub fn check_new_folder(path: &Path, option: &str) -> Result<(), Diagnosis> {
    if path.symlink_metadata().is_ok() {
        return Err(WriteError::Exists { path: path.into() }.to_diagnosis(option));
    }
    check_folder(path, option)
}

fn creation_error(path: &Path, option: &str, error: &io::Error) -> Diagnosis {
    let advice = match error.kind() {
        io::ErrorKind::AlreadyExists => {
            format!("{option} creates a new file; use another name, or remove the existing file")
        }
        io::ErrorKind::NotFound => {
            format!("{option} creates a file in an existing folder; create the folder first")
        }
        _ => write_advice(error).to_owned(),
    };
    write_error(path, error).advice(advice)
}

/// Removes a partly written file from [`new_file`], so that the same command can run again. Returns the diagnosis for `error`.
pub fn discard_partial_file(path: &Path, error: &io::Error) -> Diagnosis {
    // If this fails too, only the first error is reported.
    let _ = fs::remove_file(path);
    write_error(path, error)
}

/// The error for a file that was not written.
pub fn write_error(path: &Path, error: &io::Error) -> Diagnosis {
    Diagnosis::new(format!("the file cannot be written: {error}")).at(path.display())
}

fn validate_name(name: &str) -> Result<String, WriteError> {
    sanitize_relative(name).map_err(|why| WriteError::Name {
        name: name.to_owned(),
        why,
    })
}

impl WriteError {
    /// The diagnosis for the command-line option that specified the new folder.
    pub fn to_diagnosis(&self, option: &str) -> Diagnosis {
        match self {
            WriteError::Exists { .. } => {
                Diagnosis::new(format!("{option} writes a new folder only: {self}"))
                    .advice("name a folder that does not exist yet")
            }
            WriteError::Io { path, error } => {
                Diagnosis::new(format!("{option} cannot write this: {error}"))
                    .at(path.display())
                    .advice(write_advice(error))
            }
            WriteError::Name { .. } | WriteError::Disk(_) => {
                Diagnosis::new(format!("{option} cannot write everything: {self}"))
            }
        }
    }
}

impl NewFolder {
    /// Creates the folder for an option such as `--write`, and calls `fill` to populate it. On failure, the folder is removed.
    pub fn for_option(
        dir: &Path,
        option: &str,
        fill: impl FnOnce(&NewFolder) -> Result<(), Diagnosis>,
    ) -> Result<(), Diagnosis> {
        NewFolder::with_access(dir, option, Access::Umask, fill)
    }

    /// Like [`Self::for_option`], with the permissions `access` for the folder and its content.
    pub fn with_access(
        dir: &Path,
        option: &str,
        access: Access,
        fill: impl FnOnce(&NewFolder) -> Result<(), Diagnosis>,
    ) -> Result<(), Diagnosis> {
        let name = dir.file_name().and_then(|name| name.to_str());
        let Some(name) = name else {
            let message = format!("{option} needs the name of a new folder");
            return Err(Diagnosis::new(message).at(dir.display()));
        };
        let folder = NewFolder::create_with(folder_of(dir), name, access)
            .map_err(|error| error.to_diagnosis(option))?;
        let result = fill(&folder);
        if result.is_err() {
            // If this fails too, only the first error is reported.
            let _ = fs::remove_dir_all(&folder.path);
        }
        result
    }

    /// Creates the folder `name` in `parent`. If `parent` does not exist, it is created too.
    pub fn create_with(parent: &Path, name: &str, access: Access) -> Result<Self, WriteError> {
        let name = validate_name(name)?;
        fs::create_dir_all(parent).map_err(io_error_at(parent))?;
        let path = parent.join(name);
        access.create_dir(&path).map_err(io_error_at(&path))?;
        Ok(NewFolder { path, access })
    }

    /// Creates the folder `name` in `parent` atomically: `fill` writes to a temporary folder, which is renamed only on success.
    pub fn create_filled(
        parent: &Path,
        name: &str,
        fill: impl FnOnce(&NewFolder) -> Result<(), WriteError>,
    ) -> Result<(), WriteError> {
        let path = parent.join(validate_name(name)?);
        fs::create_dir_all(parent).map_err(io_error_at(parent))?;
        let access = Access::Umask;
        let staging = temp_builder(access.mode()).tempdir_in(parent);
        let mut staging = staging.map_err(io_error_at(parent))?;
        fill(&NewFolder {
            path: staging.path().to_owned(),
            access,
        })?;
        fs::rename(staging.path(), &path).map_err(io_error_at(&path))?;
        staging.disable_cleanup(true);
        Ok(())
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Creates a subfolder, with its parents.
    pub fn folder(&self, name: &str) -> Result<(), WriteError> {
        let mut path = self.path.clone();
        for part in validate_name(name)?.split('/') {
            path.push(part);
            match self.access.create_dir(&path) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                    let metadata = fs::symlink_metadata(&path).map_err(io_error_at(&path))?;
                    if !metadata.is_dir() {
                        return Err(WriteError::Exists { path });
                    }
                }
                result => result.map_err(io_error_at(&path))?,
            }
        }
        Ok(())
    }

    /// Creates a new file in this folder, with its parent folders.
    pub fn file(&self, name: &str, content: &[u8]) -> Result<(), WriteError> {
        let name = validate_name(name)?;
        match path::parent(&name) {
            "" => {}
            parent => self.folder(parent)?,
        }
        let path = self.path.join(&name);
        let file = self.access.create_file(&path);
        file.and_then(|mut file| file.write_all(content))
            .map_err(io_error_at(&path))
    }

    /// Copies everything below `from` on a disk to the folder `name`.
    pub fn copy(&self, disk: &mut dyn Disk, from: &str, name: &str) -> Result<(), WriteError> {
        self.folder(name)?;
        for entry in disk.list(from)? {
            let (source, target) = (path::join(from, &entry.name), path::join(name, &entry.name));
            match entry.kind {
                EntryKind::Directory => self.copy(disk, &source, &target)?,
                EntryKind::File { .. } => self.file(&target, &disk.read(&source)?)?,
                EntryKind::Special(special) => {
                    let error = io::Error::other(special.to_string());
                    return Err(io_error_at(Path::new(&source))(error));
                }
            }
        }
        Ok(())
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn writes_stay_inside_the_folder_and_never_overwrite() {
        let temp = tempfile::tempdir().unwrap();
        let root = temp.path();
        fs::write(root.join("outside"), "kept").unwrap();
        let create = |parent: &Path, name| NewFolder::create_with(parent, name, Access::Umask);
        let folder = create(&root.join("a/b"), "new").unwrap();
        folder.file("d/f", b"x").unwrap();
        assert_eq!(fs::read(root.join("a/b/new/d/f")).unwrap(), b"x");
        for name in ["../up", "d/../../../outside", "/etc/x", "", "n\0"] {
            let result = folder.file(name, b"y");
            assert!(matches!(result, Err(WriteError::Name { .. })), "{name:?}");
            assert!(folder.folder(name).is_err(), "{name:?}");
        }
        let exists = |error| matches!(error, WriteError::Exists { .. });
        assert!(folder.file("d/f", b"y").is_err_and(exists));
        assert!(create(&root.join("a/b"), "new").is_err_and(exists));
        symlink(root, folder.path().join("link")).unwrap();
        assert!(folder.file("link/outside", b"y").is_err());
        assert!(folder.file("link/fresh", b"y").is_err());
        symlink("nowhere", root.join("dangling")).unwrap();
        assert!(create(root, "dangling").is_err());
        assert!(create(root, "..").is_err());
        assert!(NewFolder::create_filled(root, "all", |folder| folder.file("..", b"y")).is_err());
        let names = |dir| fs::read_dir(dir).unwrap().count();
        assert_eq!(names(root), 3, "a failed fill leaves no folder");
        NewFolder::create_filled(root, "all", |folder| folder.file("f", b"y")).unwrap();
        assert!(NewFolder::create_filled(root, "all", |folder| folder.file("f", b"z")).is_err());
        assert_eq!(fs::read(root.join("all/f")).unwrap(), b"y");
        assert_eq!(fs::read(root.join("outside")).unwrap(), b"kept");
        assert!(!root.join("fresh").exists());
    }

    #[test]
    fn concurrent_writers_with_the_same_process_id_do_not_mix_their_files() {
        let temp = tempfile::tempdir().unwrap();
        let root = temp.path();
        let first = NewFolder::create_filled(root, "all", |folder| {
            folder.file("f", b"first")?;
            NewFolder::create_filled(root, "all", |folder| folder.file("f", b"second"))
        });
        assert!(first.is_err());
        assert_eq!(fs::read(root.join("all/f")).unwrap(), b"second");
        assert_eq!(fs::read_dir(root).unwrap().count(), 1);
    }

    #[test]
    fn a_full_disk_leaves_nothing_and_is_reported() {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path().join("new");
        let diagnosis = NewFolder::for_option(&dir, "--write", |folder| {
            folder.file("1.scenario", b"x").unwrap();
            let error = io::ErrorKind::StorageFull.into();
            let path = folder.path().join("2.scenario");
            Err(WriteError::Io { path, error }.to_diagnosis("--write"))
        });
        let diagnosis = diagnosis.unwrap_err().to_string();
        assert!(
            diagnosis.contains("hint:     the disk is full: free some space"),
            "{diagnosis}"
        );
        assert!(!diagnosis.contains("does not exist yet"), "{diagnosis}");
        assert!(!dir.exists());
    }
}
