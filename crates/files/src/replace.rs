//! Saves a file atomically. If the process is killed or the disk fills up, the file has either its old or its new content.

use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

/// Returns a builder for hidden temporary files. Their names are random, because process ids repeat across containers.
pub(crate) fn temp_builder(mode: u32) -> tempfile::Builder<'static, 'static> {
    let mut builder = tempfile::Builder::new();
    builder.prefix(".kraftsim.").suffix(".tmp");
    builder.permissions(Permissions::from_mode(mode));
    builder
}

/// The parent directory of a file; `.` for a bare file name.
pub(crate) fn folder_of(file: &Path) -> &Path {
    match file.parent() {
        Some(parent) if parent != Path::new("") => parent,
        _ => Path::new("."),
    }
}

/// Creates or replaces a file atomically. Only a writable file is replaced, and it keeps its mode. A symbolic link to it stays a
/// link; other hard links keep the old text.
pub fn save_file(path: &Path, text: &str) -> io::Result<()> {
    let (path, old) = open_target(path)?;
    let new = write_temporary(&path, old.as_ref(), text)?;
    rename(new, &path)
}

/// Like [`save_file`], but a file with several hard links is overwritten in place, not atomically, so that all links see the new text.
pub fn replace_file(path: &Path, text: &str) -> io::Result<()> {
    let (path, old) = open_target(path)?;
    let new = write_temporary(&path, old.as_ref(), text)?;
    match old {
        Some(mut old) if old.metadata()?.nlink() > 1 => {
            // The temporary file is discarded here. Writing it first showed that the disk has room for the text.
            old.set_len(text.len() as u64)?;
            write_synced(&mut old, text)
        }
        _ => rename(new, &path),
    }
}

/// Like [`save_file`], for content that `fill` streams. The new file has only the permissions that both `mode` and the old one have.
pub fn replace_with(
    path: &Path,
    mode: u32,
    fill: impl FnOnce(&File) -> io::Result<()>,
) -> io::Result<()> {
    let (path, old) = open_target(path)?;
    let old_mode = old.map_or(Ok(0o666), |old| old.metadata().map(|old| old.mode()))?;
    let new = temp_builder(mode & old_mode).tempfile_in(folder_of(&path))?;
    fill(new.as_file())?;
    new.as_file().sync_all()?;
    rename(new, &path)
}

/// Checks that [`replace_with`] has the rights that it needs. The file stays unchanged.
pub fn check_replaceable(path: &Path) -> io::Result<()> {
    let (path, _) = open_target(path)?;
    temp_builder(0o600).tempfile_in(folder_of(&path))?.close()
}

/// Resolves symbolic links, and opens the file for writing. The file is `None` if it does not exist yet.
fn open_target(path: &Path) -> io::Result<(PathBuf, Option<File>)> {
    let path = match fs::canonicalize(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound && !path.is_symlink() => {
            return Ok((path.to_owned(), None));
        }
        result => result?,
    };
    let old = OpenOptions::new().write(true).open(&path)?;
    if old.metadata()?.permissions().readonly() {
        // Check the mode explicitly, because root can open a read-only file for writing.
        let kind = io::ErrorKind::PermissionDenied;
        return Err(io::Error::new(kind, "it is read-only"));
    }
    Ok((path, Some(old)))
}

fn write_temporary(path: &Path, old: Option<&File>, text: &str) -> io::Result<NamedTempFile> {
    // The old file can be private, so nobody else may open the new one before it has the same mode.
    let mode = if old.is_some() { 0o600 } else { 0o666 };
    let mut new = temp_builder(mode).tempfile_in(folder_of(path))?;
    if let Some(old) = old {
        new.as_file()
            .set_permissions(old.metadata()?.permissions())?;
    }
    write_synced(new.as_file_mut(), text)?;
    Ok(new)
}

fn rename(new: NamedTempFile, path: &Path) -> io::Result<()> {
    new.persist(path)?;
    // Sync the folder to make the rename durable. Ignore errors, because not every file system supports this.
    let _ = File::open(folder_of(path)).and_then(|folder| folder.sync_all());
    Ok(())
}

fn write_synced(file: &mut File, text: &str) -> io::Result<()> {
    file.write_all(text.as_bytes())?;
    file.sync_all()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    fn text(path: &Path) -> String {
        fs::read_to_string(path).unwrap()
    }

    #[test]
    fn temporary_files_of_a_killed_process_with_the_same_pid_are_harmless() {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("shard.json");
        for content in ["first", "second"] {
            let leftover = write_temporary(&path, None, "half").unwrap();
            leftover.keep().unwrap();
            save_file(&path, content).unwrap();
            assert_eq!(text(&path), content);
        }
    }

    #[test]
    fn a_partly_written_file_is_never_visible() {
        let temp = tempfile::tempdir().unwrap();
        let content = "x".repeat(1 << 20);
        for round in 0..8 {
            let path = temp.path().join(round.to_string());
            std::thread::scope(|scope| {
                // The two writers simulate two pods whose processes have the same id.
                let writers = [(); 2].map(|()| scope.spawn(|| save_file(&path, &content).unwrap()));
                while writers.iter().any(|writer| !writer.is_finished()) {
                    if let Ok(metadata) = fs::metadata(&path) {
                        assert_eq!(metadata.len(), content.len() as u64);
                    }
                    std::thread::yield_now();
                }
            });
        }
        assert_eq!(fs::read_dir(temp.path()).unwrap().count(), 8);
    }

    #[test]
    fn a_streamed_replacement_is_complete_or_absent_and_never_less_private() {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("report");
        fs::write(&path, "old").unwrap();
        let result = replace_with(&path, 0o666, |mut file| {
            file.write_all(b"half")?;
            Err(io::ErrorKind::StorageFull.into())
        });
        assert!(result.is_err());
        assert_eq!(text(&path), "old");
        assert_eq!(fs::read_dir(temp.path()).unwrap().count(), 1);
        for mode in [0o600, 0o666] {
            replace_with(&path, mode, |mut file| write!(file, "{mode}")).unwrap();
            assert_eq!(text(&path), mode.to_string());
            assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
        }
    }

    #[test]
    fn modes_and_links_are_preserved() {
        let temp = tempfile::tempdir().unwrap();
        let [file, plain, soft, hard] =
            ["file", "plain", "soft", "hard"].map(|name| temp.path().join(name));
        let mode = |path: &Path| fs::metadata(path).unwrap().mode() & 0o777;
        fs::write(&plain, "").unwrap();
        save_file(&file, "1").unwrap();
        assert_eq!(mode(&file), mode(&plain));
        fs::set_permissions(&file, Permissions::from_mode(0o640)).unwrap();
        symlink(&file, &soft).unwrap();
        fs::hard_link(&file, &hard).unwrap();
        replace_file(&soft, "2").unwrap();
        save_file(&soft, "3").unwrap();
        assert_eq!([text(&file), text(&hard)], ["3", "2"]);
        assert!(soft.is_symlink());
        assert_eq!(mode(&file), 0o640);
        fs::set_permissions(&file, Permissions::from_mode(0o440)).unwrap();
        assert!(save_file(&file, "4").is_err());
        assert_eq!(text(&file), "3");
    }
}
