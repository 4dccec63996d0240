//! Functions for paths. Paths are strings with `/` between components; the file system is never consulted.
//!
//! [`sanitize_relative`] is the only function that validates untrusted names (from archives, scenarios and configurations) before
//! they are joined to a directory.

/// Maximum length of an untrusted path, in bytes. It is the same as in Linux.
pub const MAX_PATH_BYTES: usize = 4096;
/// The maximum length of one component of an untrusted path, in bytes (Linux's `NAME_MAX`).
pub const MAX_NAME_BYTES: usize = 255;

/// Why an untrusted name cannot be joined to a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PathError {
    /// The name is empty.
    #[error("an empty name")]
    Empty,
    /// The name begins with `/`.
    #[error("an absolute path, which leads out of the directory")]
    Absolute,
    /// Path traversal: the name contains a `..` component.
    #[error("a path with `..`, which leads out of the directory")]
    Upwards,
    /// The name contains a NUL byte, which ends a name in the file system.
    #[error("a name with a NUL byte")]
    Nul,
    /// The name is longer than a file system allows.
    #[error("a path of more than {MAX_PATH_BYTES} bytes, or a name of more than {MAX_NAME_BYTES}")]
    TooLong,
}

/// Returns `name` as a relative path, without `.` and without double or trailing slashes. Names that could lead out
/// of the directory are refused.
///
/// ```
/// use disk::path::{PathError, sanitize_relative};
/// assert_eq!(sanitize_relative("./node-1//meta.properties").as_deref(), Ok("node-1/meta.properties"));
/// assert_eq!(sanitize_relative("node-1/../../secret"), Err(PathError::Upwards));
/// ```
pub fn sanitize_relative(name: &str) -> Result<String, PathError> {
    if name.starts_with('/') {
        return Err(PathError::Absolute);
    }
    if name.contains('\0') {
        return Err(PathError::Nul);
    }
    if name.split('/').any(|part| part == "..") {
        return Err(PathError::Upwards);
    }
    let clean = clean(name);
    if clean.is_empty() {
        return Err(PathError::Empty);
    }
    let is_too_long = |part: &str| part.len() > MAX_NAME_BYTES;
    if clean.len() > MAX_PATH_BYTES || clean.split('/').any(is_too_long) {
        return Err(PathError::TooLong);
    }
    Ok(clean)
}

/// Returns the *clean* form of a path: no repeated or trailing slashes, and no `.` components. A leading slash is kept.
pub fn clean(path: &str) -> String {
    let mut clean = String::with_capacity(path.len());
    if path.starts_with('/') {
        clean.push('/');
    }
    for name in path
        .split('/')
        .filter(|name| !name.is_empty() && *name != ".")
    {
        if !clean.is_empty() && !clean.ends_with('/') {
            clean.push('/');
        }
        clean.push_str(name);
    }
    clean
}

/// Like [`clean`], but also removes each `..` together with the name before it, even if that name is a symbolic link.
/// Java's `Files.createDirectories` does the same if parent directories are missing.
pub fn normalize(path: &str) -> String {
    let path = clean(path);
    let root = if path.starts_with('/') { "/" } else { "" };
    let mut names: Vec<&str> = Vec::new();
    for name in path.split('/').filter(|name| !name.is_empty()) {
        match (name, names.last()) {
            ("..", Some(last)) if *last != ".." => {
                names.pop();
            }
            ("..", None) if !root.is_empty() => {}
            _ => names.push(name),
        }
    }
    format!("{root}{}", names.join("/"))
}

/// The parent directory of a clean path: `""` for a relative name, and `/` for a name in the root.
pub fn parent(path: &str) -> &str {
    match path.rfind('/') {
        None => "",
        Some(0) => "/",
        Some(index) => &path[..index],
    }
}

/// The last component of a path.
pub fn file_name(path: &str) -> &str {
    path.trim_end_matches('/')
        .rsplit('/')
        .next()
        .unwrap_or(path)
}

/// Joins `dir` and `name` with a single slash.
pub fn join(dir: &str, name: &str) -> String {
    if dir.is_empty() || dir.ends_with('/') {
        [dir, name].concat()
    } else {
        [dir, "/", name].concat()
    }
}

/// The prefixes of a clean path, shortest first, including the path itself but not `/`.
pub(crate) fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    let end_indexes = path
        .char_indices()
        .filter(|(index, character)| *character == '/' && *index > 0)
        .map(|(index, _)| index)
        .chain((path.len() > 1 || !path.starts_with('/')).then_some(path.len()));
    end_indexes
        .map(|end| &path[..end])
        .filter(|ancestor| !ancestor.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_cleaned_split_and_joined() {
        assert_eq!(clean("/a//b/"), "/a/b");
        assert_eq!(clean("./a/./b"), "a/b");
        assert_eq!(clean("/"), "/");
        assert_eq!(normalize("/a/../b/c/.."), "/b");
        assert_eq!(normalize("../a/../../b"), "../../b");
        assert_eq!(normalize("/.."), "/");
        assert_eq!(parent("/a"), "/");
        assert_eq!(parent("a"), "");
        assert_eq!(parent("a/b/c"), "a/b");
        assert_eq!(file_name("a/b/"), "b");
        assert_eq!(join("/", "a"), "/a");
        assert_eq!(join("a", "b"), "a/b");
        assert_eq!(ancestors("/a/b").collect::<Vec<_>>(), ["/a", "/a/b"]);
        assert_eq!(ancestors("a/b").collect::<Vec<_>>(), ["a", "a/b"]);
        assert_eq!(ancestors("/").count(), 0);
    }

    #[test]
    fn untrusted_paths_cannot_escape() {
        for (name, expected) in [
            ("a", Ok("a")),
            ("./a//b/", Ok("a/b")),
            ("...", Ok("...")),
            ("..a/b..", Ok("..a/b..")),
            ("", Err(PathError::Empty)),
            ("./.", Err(PathError::Empty)),
            ("/a", Err(PathError::Absolute)),
            ("..", Err(PathError::Upwards)),
            ("a/../b", Err(PathError::Upwards)),
            ("a/..", Err(PathError::Upwards)),
            ("a\0/b", Err(PathError::Nul)),
        ] {
            assert_eq!(
                sanitize_relative(name).as_deref(),
                expected.as_deref(),
                "{name:?}"
            );
        }
        assert_eq!(sanitize_relative(&"a".repeat(256)), Err(PathError::TooLong));
        assert_eq!(
            sanitize_relative(&"a/".repeat(2049)),
            Err(PathError::TooLong)
        );
    }
}
