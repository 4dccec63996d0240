//! Finds the files that a command or a scenario names.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Component, Path, PathBuf};

use crate::compat::files::Fixture;

/// The content of files, by their path in a fixture.
pub(crate) type Inputs = BTreeMap<PathBuf, Vec<u8>>;

/// The files that the words of `text` name, relative to `folder`, and those that these files name in turn. A word that only looks
/// like a name does no harm: it can make two runs differ, but never makes them equal.
pub(crate) fn named_files(files: &Fixture, folder: &Path, text: &str) -> Inputs {
    let mut inputs = Inputs::new();
    add_named(&mut inputs, files.0.path(), folder, text);
    inputs
}

fn add_named(inputs: &mut Inputs, root: &Path, folder: &Path, text: &str) {
    let lines = text.lines().filter(|line| !line.starts_with(['#', '|']));
    let words = lines.flat_map(|line| line.split([' ', ',', '=', '"']));
    for path in words.filter_map(|word| resolve(folder, word)) {
        // A name can continue inside of an archive or a recording.
        let file = path.ancestors().find(|path| root.join(path).is_file());
        for file in files_below(root, file.unwrap_or(&path)) {
            add_file(inputs, root, &file);
        }
    }
}

/// The path of `word` below the fixture, if it stays there.
fn resolve(folder: &Path, word: &str) -> Option<PathBuf> {
    let mut path = folder.to_owned();
    for component in Path::new(word).components() {
        match component {
            Component::Normal(name) => path.push(name),
            Component::ParentDir if path.pop() => {}
            Component::CurDir => {}
            _ => return None,
        }
    }
    (!word.is_empty()).then_some(path)
}

/// The files in the folder `path`, or else `path` itself. All paths are relative to `root`.
pub(crate) fn files_below(root: &Path, path: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(root.join(path)) else {
        return vec![path.to_owned()];
    };
    let paths = entries.map(|entry| path.join(entry.unwrap().file_name()));
    paths.flat_map(|path| files_below(root, &path)).collect()
}

fn add_file(inputs: &mut Inputs, root: &Path, path: &Path) {
    if !inputs.contains_key(path)
        && let Ok(content) = fs::read(root.join(path))
    {
        inputs.insert(path.to_owned(), content);
        let folder = match path.extension().and_then(|extension| extension.to_str()) {
            Some("scenario" | "path" | "toml") => path.parent().unwrap(),
            // Kafka resolves `log.dirs` in its working directory.
            Some("properties") => Path::new(""),
            _ => return,
        };
        let text = String::from_utf8_lossy(&inputs[path]).into_owned();
        add_named(inputs, root, folder, &text);
    }
}
