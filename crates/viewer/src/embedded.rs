//! Embeds the files that a scenario loads into its HTML report, so that the report can rerun the scenario.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use engine::playback::Files;

use crate::redact;

/// How a report embeds the files that its scenarios load.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Embedding {
    /// Credentials are masked.
    #[default]
    Redacted,
    /// The files are unchanged, and include all credentials.
    Verbatim,
}

/// A kind of content that a report omits. The report shows a notice for each omission.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Omission {
    Secrets,
    LargeFiles,
    UnreadableFiles,
    Records,
    UnreadableRecords,
    Events(usize),
}

impl Omission {
    pub(crate) fn text(self) -> String {
        match self {
            Omission::Secrets => "Credentials, and the content of files that no controller reads, are masked. A run on this page can therefore have another hash.".to_owned(),
            Omission::LargeFiles => "The directories are too large to embed, so this page cannot run the scenario again.".to_owned(),
            Omission::UnreadableFiles => "The directories hold bytes that cannot be checked for secrets. They are not embedded, so this page cannot run the scenario again.".to_owned(),
            Omission::Records => "Large files, large batches and the older part of long logs are listed by size only; kraftsim inspect shows them.".to_owned(),
            Omission::UnreadableRecords => "The content of damaged or unknown records and files is left out, because it may hold secrets.".to_owned(),
            Omission::Events(count) => format!("{count} routine events (messages, disk operations, callbacks or appends) are left out."),
        }
    }
}

/// For each path of a `load` command: the names of its files, and their contents as base64.
pub(crate) type EncodedFiles<'a> = BTreeMap<&'a str, Vec<(&'a str, String)>>;

impl Embedding {
    /// Encodes the files as base64. Fails unless all of them can be embedded, because a rerun on a subset would be misleading.
    pub(crate) fn encode(
        self,
        loaded_files: &BTreeMap<String, Files>,
        max_bytes: usize,
    ) -> Result<EncodedFiles<'_>, Omission> {
        let sizes = loaded_files
            .values()
            .flatten()
            .map(|(name, content)| name.len() + content.len());
        if sizes.sum::<usize>() > max_bytes {
            return Err(Omission::LargeFiles);
        }
        let mut encoded_files = EncodedFiles::new();
        for (path, files) in loaded_files {
            let list = encoded_files.entry(path).or_default();
            for (name, content) in files {
                let content = match self {
                    Embedding::Verbatim => content.clone(),
                    Embedding::Redacted => {
                        redact::redact_file(name, content).ok_or(Omission::UnreadableFiles)?
                    }
                };
                list.push((name, BASE64_STANDARD.encode(content)));
            }
        }
        Ok(encoded_files)
    }
}
