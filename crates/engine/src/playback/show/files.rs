use world::Machine;

use crate::describe;
use crate::playback::table::Table;

const INDEX_SUFFIXES: [&str; 3] = [".index", ".timeindex", ".txnindex"];

/// The files in the metadata log directory, except the indexes, with a description of their content.
pub(crate) fn files(machine: &Machine) -> Vec<String> {
    let mut table = Table::default();
    for file in machine.disk().files_in(machine.metadata_dir()) {
        if INDEX_SUFFIXES
            .iter()
            .any(|suffix| file.name.ends_with(suffix))
        {
            continue;
        }
        let text = describe::file(file.name, &file.content());
        table.row([file.name.to_owned(), text]);
    }
    let lines = table.lines();
    if lines.is_empty() {
        vec!["nothing".to_owned()]
    } else {
        lines
    }
}
