//! Collects the [`Outputs`] of a run: the files of the storage tool, the committed records and the responses.

use config::meta_properties::FILE_NAME as META_PROPERTIES;
use determinism::Time;
use invariants::one_line::joined;
use invariants::outputs::{Nature, Output, Outputs, RecordOutputs};
use itertools::Itertools as _;
use raft_log::batch::read_batches;
use records::NodeId;
use scenario::action::{DiskAction, Format};
use world::{AdminResponse, EPOCH_MS};

use super::effects::{AMBIGUOUS_ERRORS, Effect};
use super::output_log::ToolRun;
use super::responses::response_code;
use super::{RefusedItem, Run};
use crate::observer::ResponseCode;

impl Run {
    /// Whether the run can be compared with another: it uses jars, or it is forced onto a release, as the model is for a comparison with
    /// jars. What the model's tool writes before any jars are used is the same for all builds.
    pub(super) fn keeps_tool_runs(&self) -> bool {
        self.has_used_jars() || self.spec.forced_release.is_some()
    }

    pub(super) fn record_tool_run(
        &mut self,
        node: NodeId,
        format: &Format,
        changed: &[String],
        effect: Effect,
    ) {
        let disk = self.world.machine(node).map(world::Machine::disk);
        let Some(disk) = disk.filter(|_| self.keeps_tool_runs()) else {
            return;
        };
        let files = changed.iter().map(|name| (name.clone(), disk.peek(name)));
        self.output_log.tool_runs.push(ToolRun {
            at: self.world.now(),
            node,
            // The two builds have different names.
            format: Format {
                release: None,
                ..format.clone()
            },
            effect,
            files: files.collect(),
        });
    }

    /// What the run has shown so far, for a comparison with the same run on another build or on the model.
    #[doc(hidden)]
    pub fn outputs(&self) -> Outputs {
        let mut outputs = Outputs::default();
        (outputs.end, outputs.has_mixed_formats) =
            (self.now(), !self.observer.is_uniformly_formatted());
        for run in &self.output_log.tool_runs {
            let command = self.spec.echo(&DiskAction::Format(run.format.clone()));
            outputs.tool.extend(run.outputs(&command));
        }
        let mut records = RecordOutputs::default();
        for batch in self.observer.invariants().logs().committed() {
            let written = batch.max_timestamp().saturating_sub(EPOCH_MS).max(0);
            let at = self.observer.commit_time(batch.last_offset());
            let at = at.unwrap_or(Time::from_millis(
                written.min(i32::MAX.into()).cast_unsigned(),
            ));
            outputs.records.extend(records.of(at, batch));
        }
        for (number, (sent, response)) in &self.output_log.requests {
            if let Some((at, index)) = *response {
                let (command, response) = &self.responses()[index];
                let output = Output::of_command(*sent, at, command);
                outputs.responses.push(with_response(output, response));
            } else if let Some((_, command, _)) = self.requests.open.get(number) {
                let mut output = Output::of_command(*sent, self.now(), command);
                output.nature = Nature::Undecided;
                outputs.responses.push(output);
            }
        }
        outputs
    }
}

fn with_response(mut output: Output, response: &AdminResponse) -> Output {
    let code = response_code(response);
    output.values.push(("the result", code.name.to_owned()));
    let refused = RefusedItem::all_of(response);
    if refused.len() > 1 {
        let codes = refused.iter().map(|item| item.code().name);
        output.values.push(("the errors", joined(codes.sorted())));
    }
    // An unexpected exception comes from the request, whatever its timing.
    let is_ambiguous = AMBIGUOUS_ERRORS.contains(&code.name) && code.code >= 0;
    if code == ResponseCode::DISCONNECTED || is_ambiguous {
        output.nature = Nature::Undecided;
    } else if let AdminResponse::Told(features) = response {
        let levels = features.levels.iter();
        let levels = joined(levels.map(|(name, level)| format!("{name} {level}")));
        output.values.push(("the levels", levels));
        output.nature = Nature::Incidental;
    }
    output
}

impl ToolRun {
    fn outputs(&self, command: &str) -> Vec<Output> {
        let (at, node) = (self.at, self.node);
        let mut result = Output::of_command(at, at, command);
        "result of the storage tool".clone_into(&mut result.kind);
        result.subject = format!("on node {node}, {}", result.subject);
        let verdict = match self.effect {
            Effect::Succeeded => "formatted",
            Effect::None => "skipped",
            Effect::Refused(_) => "refused",
            _ => "failed",
        };
        result.values.push(("the result", verdict.to_owned()));
        let mut outputs = vec![result];
        for (path, content) in &self.files {
            let name = path.rsplit('/').next().unwrap_or(path);
            let (kind, place) = (format!("file {name}"), format!("{path} of node {node}"));
            let mut file = Output::new(at, kind.clone(), place.clone());
            let (content, mut records) = (content.clone().unwrap_or_default(), Vec::new());
            if name == META_PROPERTIES {
                file.values
                    .push(("the lines", without_directory_id(&content)));
            } else if content.is_empty() {
                file.values.push(("the size", "0".to_owned()));
            } else {
                let mut reader = RecordOutputs::default();
                for batch in read_batches(name, &content, 0).map_while(Result::ok) {
                    records.extend(reader.of(at, &batch));
                }
            }
            outputs.push(file);
            records.retain(|record| record.nature != Nature::Clock);
            for mut record in records {
                (record.kind, record.nature) = (kind.clone(), Nature::Determined);
                record.subject = format!("{} in {place}", record.subject);
                outputs.push(record);
            }
        }
        outputs
    }
}

/// The properties of a `meta.properties` in sorted order, without the value that the tool draws at random.
fn without_directory_id(content: &[u8]) -> String {
    let text = String::from_utf8_lossy(content);
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    let lines = lines.map(|line| match line.split_once('=') {
        Some((key @ "directory.id", _)) => key,
        _ => line,
    });
    joined(lines.sorted())
}
