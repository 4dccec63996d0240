//! Masks the other nodes beside a masked archive, in memory.

use disk::path;
use raft_log::FileKind;

use super::masking::Masker;
use super::subject::InputNode;

/// Masks every node as much as the most masked one. Otherwise equal logs would seem to diverge at their first secret.
pub(super) fn mask_alike(inputs: &mut [InputNode]) {
    let masking = inputs.iter().map(|input| input.masking).max();
    let masking = masking.unwrap_or_default();
    let Some(mut masker) = Masker::new(masking) else {
        return;
    };
    for input in inputs.iter_mut().filter(|input| input.masking < masking) {
        mask_node(&mut masker, input);
        input.masking = masking;
    }
}

/// Masks the files whose records are compared between nodes.
fn mask_node(masker: &mut Masker, input: &mut InputNode) {
    let disk = &mut input.loaded.disk;
    let files = disk.files_in("").filter(|file| {
        let name = path::file_name(file.name);
        FileKind::has_records(name) || FileKind::original_segment_name(name).is_some()
    });
    let files = files.map(|file| (file.name.to_owned(), file.content()));
    for (file, original) in files.collect::<Vec<_>>() {
        let content = masker.mask_bytes(&file, &original);
        if content != original {
            for found in &mut input.found {
                if found.content == original {
                    found.content = content.clone();
                }
            }
            disk.put(&file, content);
        }
    }
}
