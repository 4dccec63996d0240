//! Creates the file of `--report`. It may replace an earlier report, but no other file.

use std::fs::File;
use std::io::{self, BufWriter, Read as _, Write as _};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use files::new_folder::{Access, check_new_file, discard_partial_file, write_error};
use terminal::Diagnosis;

const OPTION: &str = "--report";
/// Only the styles, the verdict and the list of runs precede the part that identifies a report.
const MAX_EXAMINED_BYTES: u64 = 16 << 20;
const PAGE_END: &[u8] = b"</script>\n</body>\n</html>\n";

/// Whether `path` is a report of kraftsim. A link is not, because its target can be anywhere, and nor is a report with text after its end.
pub(crate) fn exists(path: &Path) -> bool {
    let is_report = |file: File| -> io::Result<bool> {
        let (mut start, mut end) = (Vec::new(), [0; PAGE_END.len()]);
        let end_at = file.metadata()?.len().saturating_sub(end.len() as u64);
        file.read_exact_at(&mut end, end_at)?;
        file.take(MAX_EXAMINED_BYTES).read_to_end(&mut start)?;
        Ok(end == PAGE_END && viewer::is_report(&String::from_utf8_lossy(&start)))
    };
    path.symlink_metadata().is_ok_and(|file| file.is_file())
        && File::open(path).and_then(is_report).unwrap_or(false)
}

/// Checks that [`save`] could write this file, if there is one, so that a long run fails early.
pub(crate) fn check(path: Option<&Path>) -> Result<(), Diagnosis> {
    match path {
        None => Ok(()),
        Some(path) if exists(path) => files::check_replaceable(path).map_err(|error| {
            write_error(path, &error).advice("use another name, or make the earlier report and its folder writable")
        }),
        Some(path) if path.symlink_metadata().is_ok() && !path.is_dir() => {
            Err(Diagnosis::new("this file exists, and is not a report of kraftsim, or has additions")
                .at(path.display())
                .advice("--report creates a new file, or replaces an earlier report; use another name, or remove the file"))
        }
        Some(path) => check_new_file(path, OPTION),
    }
}

/// Writes a report. If that fails, an earlier report is unchanged, and no partial one remains.
pub(crate) fn save(
    path: &Path,
    access: Access,
    write: impl FnOnce(&mut BufWriter<&File>) -> io::Result<()>,
) -> Result<(), Diagnosis> {
    let fill = |file: &File| {
        let mut out = BufWriter::new(file);
        write(&mut out).and_then(|()| out.flush())
    };
    if exists(path) {
        let mode = match access {
            Access::OwnerOnly => 0o600,
            Access::Umask => 0o666,
        };
        files::replace_with(path, mode, fill).map_err(|error| write_error(path, &error))
    } else {
        fill(&access.new_file(path, OPTION)?).map_err(|error| discard_partial_file(path, &error))
    }
}
