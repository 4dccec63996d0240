//! Parses and prints the commands that edit the disks of nodes, such as `format`, `load` and `truncate`.

use std::fmt;

use releases::Release;
use winnow::combinator::{alt, empty, opt, preceded, seq, terminated};
use winnow::prelude::*;
use winnow::stream::Stream;

use crate::action::{
    DiskAction, Format, FormatVoters, QuorumKind, RELEASE_VERSION, ReformatPolicy, TruncateTo,
};
use crate::condition_syntax::metadata_version;
use crate::file_ref::file_ref;
use crate::grammar::{
    Input, ParseResult, after, after_either, formatted_feature_level, keyword, number, release,
    spanned, text,
};
use crate::grammar::{flag, refuse, variant};
use crate::metadata_syntax::word;
use crate::nodes::{fixed_node, nodes};
use crate::token::{optional, word_or_quoted};

pub(crate) fn disk(input: &mut Input<'_>) -> ParseResult<DiskAction> {
    alt((
        after("format", format).map(DiskAction::Format),
        after(
            "load",
            seq!(DiskAction::Load {
                node: fixed_node,
                path: after("from", text("a path")),
                into: opt(after("into", word("a directory")))
            }),
        ),
        after("wipe", nodes).map(DiskAction::Wipe),
        after("swap", seq!(DiskAction::Swap(fixed_node, fixed_node))),
        after(
            "back-up",
            seq!(DiskAction::BackUp {
                node: fixed_node,
                name: after("as", text("a name")),
                is_synced_only: flag("synced-only")
            }),
        ),
        after(
            "restore",
            seq!(DiskAction::Restore {
                name: text("a name"),
                node: after("to", fixed_node)
            }),
        ),
        after(
            "clone",
            seq!(DiskAction::Clone {
                from: fixed_node,
                to: after("to", fixed_node)
            }),
        ),
        files,
    ))
    .parse_next(input)
}

/// Parses the commands on single files. `copy` saves a file under a name, and `put` writes a saved file to a node.
fn files(input: &mut Input<'_>) -> ParseResult<DiskAction> {
    alt((
        after(
            "copy",
            seq!(DiskAction::Copy {
                file: file_ref,
                name: after("as", text("a name"))
            }),
        ),
        after(
            "put",
            seq!(DiskAction::Put {
                name: text("a name"),
                file: after("at", file_ref)
            }),
        ),
        after("remove", file_ref).map(DiskAction::Remove),
        after(
            "truncate",
            seq!(DiskAction::Truncate {
                file: file_ref,
                keep: after("to", truncation_point)
            }),
        ),
        after(
            "corrupt",
            seq!(DiskAction::Corrupt {
                file: file_ref,
                byte: preceded(keyword("at"), after("byte", number("a byte position")))
            }),
        ),
    ))
    .parse_next(input)
}

fn truncation_point(input: &mut Input<'_>) -> ParseResult<TruncateTo> {
    let count = |unit| terminated(number("a number"), keyword(unit));
    let records = opt(preceded(keyword("and"), count("records")));
    alt((
        (keyword("control"), keyword("batches")).value(TruncateTo::ControlBatches),
        terminated(number("a number"), keyword("bytes")).map(TruncateTo::Bytes),
        (count("batches"), records).map(|(batches, records)| match records {
            Some(records) => TruncateTo::Records { batches, records },
            None => TruncateTo::Batches(batches),
        }),
    ))
    .parse_next(input)
}

enum FormatOption {
    Release(Release),
    Voters(Option<FormatVoters>),
    ClusterId(String),
    MetadataVersion(String),
    Feature((String, i16)),
    Scram(String),
    Formatted(ReformatPolicy),
}

/// Parses what follows `initial-controllers`. There, `with` can begin the next option too, and only a release has a digit or a dot.
fn initial_controllers(input: &mut Input<'_>) -> ParseResult<FormatVoters> {
    let names_release = input.iter_offsets().nth(1).is_some_and(|(_, token)| {
        let word = token.kind.as_written();
        word.contains(|c: char| c.is_ascii_digit() || c == '.')
    });
    if names_release {
        return Ok(FormatVoters::InitialControllers);
    }
    alt((
        after("with", variant("a mistake such as no-port")).map(FormatVoters::FlawedControllers),
        empty.value(FormatVoters::InitialControllers),
    ))
    .parse_next(input)
}

fn format_option(input: &mut Input<'_>) -> ParseResult<FormatOption> {
    let voters = alt((
        keyword("standalone").value(FormatVoters::Standalone),
        after("initial-controllers", initial_controllers),
        keyword("no-initial-controllers").value(FormatVoters::NoInitialControllers),
    ));
    let reformat_policy = alt((
        keyword("again").value(ReformatPolicy::Again),
        keyword("ignore-formatted").value(ReformatPolicy::IgnoreFormatted),
    ));
    alt((
        after("with", release).map(FormatOption::Release),
        voters.map(Some).map(FormatOption::Voters),
        // One line serves both kinds if a parameter names the kind.
        super::declaration::quorum
            .map(|kind| (kind == QuorumKind::Dynamic).then_some(FormatVoters::InitialControllers))
            .map(FormatOption::Voters),
        after("cluster-id", text("a cluster id")).map(|id| FormatOption::ClusterId(id.value)),
        after_either(["metadata-version", RELEASE_VERSION], metadata_version)
            .map(FormatOption::MetadataVersion),
        after("feature", formatted_feature_level).map(FormatOption::Feature),
        after("scram", alt((shell_quoted, text("a user"))))
            .map(|user| FormatOption::Scram(user.value)),
        reformat_policy.map(FormatOption::Formatted),
    ))
    .parse_next(input)
}

fn format(input: &mut Input<'_>) -> ParseResult<Format> {
    fn set<T>(field: &mut Option<T>, value: T, name: &'static str) -> Option<&'static str> {
        field.replace(value).map(|_| name)
    }
    let mut format = Format::new([], None, None);
    format.nodes = nodes(input)?;
    while let Some(option) = opt(spanned(format_option)).parse_next(input)? {
        let repeated = match option.value {
            FormatOption::Release(release) => set(&mut format.release, release, "release"),
            FormatOption::Voters(voters) => {
                voters.and_then(|voters| set(&mut format.voters, voters, "choice of voters"))
            }
            FormatOption::ClusterId(id) => set(&mut format.cluster_id, id, "cluster id"),
            FormatOption::MetadataVersion(version) => {
                set(&mut format.metadata_version, version, "metadata.version")
            }
            FormatOption::Formatted(policy) => {
                let name = "treatment of a formatted directory";
                set(&mut format.formatted, policy, name)
            }
            FormatOption::Feature(feature) => {
                format.features.push(feature);
                None
            }
            FormatOption::Scram(user) => {
                format.scram.push(user);
                None
            }
        };
        if let Some(name) = repeated {
            let last = input.previous_tokens().next();
            let span = last.map_or(option.span, |token| token.span.clone());
            let message = format!("the {name} is given twice");
            return refuse(input, span, message, "keep one of them");
        }
    }
    Ok(format)
}

/// Parses a value of `scram` in single quotes, as it is copied from a command line.
fn shell_quoted(input: &mut Input<'_>) -> ParseResult<crate::Spanned<String>> {
    crate::grammar::word_of_kind(input, "a user", |word| {
        let inner = word.strip_prefix('\'')?;
        (inner.ends_with('\'') || inner.starts_with("SCRAM-")).then(|| word.to_owned())
    })
}

impl fmt::Display for DiskAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DiskAction::Format(format) => format.fmt(f),
            DiskAction::Load { node, path, into } => {
                let into = optional("into", into.as_deref().map(word_or_quoted));
                write!(f, "load {node} from {}{into}", word_or_quoted(&path.value))
            }
            DiskAction::Copy { file, name } => {
                write!(f, "copy {file} as {}", word_or_quoted(&name.value))
            }
            DiskAction::Put { name, file } => {
                write!(f, "put {} at {file}", word_or_quoted(&name.value))
            }
            DiskAction::Remove(file) => write!(f, "remove {file}"),
            DiskAction::Truncate { file, keep } => write!(f, "truncate {file} to {keep}"),
            DiskAction::Corrupt { file, byte } => write!(f, "corrupt {file} at byte {byte}"),
            DiskAction::Wipe(nodes) => write!(f, "wipe {nodes}"),
            DiskAction::Swap(a, b) => write!(f, "swap {a} {b}"),
            DiskAction::BackUp {
                node,
                name,
                is_synced_only,
            } => {
                let flag = if *is_synced_only { " synced-only" } else { "" };
                write!(f, "back-up {node} as {}{flag}", word_or_quoted(&name.value))
            }
            DiskAction::Restore { name, node } => {
                write!(f, "restore {} to {node}", word_or_quoted(&name.value))
            }
            DiskAction::Clone { from, to } => write!(f, "clone {from} to {to}"),
        }
    }
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "format {}{}", self.nodes, optional("with", self.release))?;
        if let Some(voters) = self.voters {
            write!(f, " {voters}")?;
        }
        if let Some(id) = &self.cluster_id {
            write!(f, " cluster-id {}", word_or_quoted(id))?;
        }
        if let Some(version) = &self.metadata_version {
            write!(f, " metadata-version {version}")?;
        }
        for (name, level) in &self.features {
            write!(f, " feature {name}={level}")?;
        }
        for user in &self.scram {
            write!(f, " scram {}", word_or_quoted(user))?;
        }
        self.formatted
            .map_or(Ok(()), |policy| write!(f, " {policy}"))
    }
}
