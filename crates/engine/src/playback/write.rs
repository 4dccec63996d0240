//! Executes `write`, which submits metadata records from files to the active controller.

use std::collections::BTreeMap;

use bytes::Bytes;
use determinism::Time;
use quorum_controller::ControllerRequest;
use records::NodeId;
use records::metadata::VersionedRecord;
use scenario::action::NodeSelector;
use scenario::condition::{Count, Fact};
use scenario::verbs::time::WriteUntil;
use scenario::{Condition, Problem, Span, Spanned};
use world::{AdminRequest, AdminResponse};

use super::saver::SavePoint;
use super::sim::Sim;

const BATCH_TIMEOUT: Time = Time::from_secs(30);

impl Sim {
    /// Submits the batches to the active controller in order. Each loaded file is one batch: a sequence of encoded
    /// records, each prefixed with its length as a big-endian `u32`.
    pub(super) fn write(
        &mut self,
        path: &Spanned<String>,
        until: WriteUntil,
        span: &Span,
    ) -> Result<(), Problem> {
        let Some(active) = self.run.active() else {
            let why = "no controller is active, so no node can write it";
            self.agent.warn(&mut self.run, span, why);
            return Ok(());
        };
        let problem =
            |why: String| Problem::new(path.span.clone(), format!("cannot be written: {why}"));
        let files = self.files_at(&path.value).map_err(&problem)?;
        let batches = files.iter().map(|(name, bytes)| {
            decode_records(bytes).map_err(|why| problem(format!("batch {name}: {why}")))
        });
        let batches = batches.collect::<Result<Vec<_>, _>>()?;
        let first = self.log_end_offset(active);
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for records in batches {
            for record in &records {
                *counts.entry(record.record.type_name()).or_default() += 1;
            }
            if !self.write_batch(active, records, until)? {
                self.agent.print_journal(&self.run);
                let message = format!("node {active} did not write all of it");
                self.agent.fail(&self.run, span, &message);
                break;
            }
        }
        self.agent.print_journal(&self.run);
        let last = self.log_end_offset(active) - 1;
        let summary = counts.iter().map(|(name, count)| format!("{count} {name}"));
        let summary = summary.collect::<Vec<_>>().join(", ");
        let line =
            format!("node {active} writes what is given, offsets {first} to {last}: {summary}");
        self.agent.print(&self.run, &line);
        Ok(())
    }

    /// Submits one batch. Returns false if the write fails or times out.
    fn write_batch(
        &mut self,
        active: NodeId,
        records: Vec<VersionedRecord>,
        until: WriteUntil,
    ) -> Result<bool, Problem> {
        let process = self.run.process(active);
        if process.is_some_and(|node| node.model().is_none()) {
            return Err(crate::run::model_only_error("`write`", &(0..0)));
        }
        let end = self.log_end_offset(active) + records.len() as i64;
        let admin_request = AdminRequest::Controller(ControllerRequest::WriteRecords(records));
        self.run.send_unrecorded(active, admin_request);
        self.agent
            .save_state(&mut self.run, SavePoint::PartOfAction);
        let condition: Condition = match until {
            WriteUntil::Committed => Fact::RequestsCompleted.into(),
            WriteUntil::Logged => {
                let on = Spanned::unspanned(NodeSelector::Number(active));
                Fact::LogEnd(Count::AtLeast(end), Some(on)).into()
            }
        };
        let mut is_written = self.advance(BATCH_TIMEOUT, Some(&condition))?;
        for response in self.run.take_unrecorded_responses() {
            if let AdminResponse::Controller(Err(error)) = response {
                is_written = false;
                self.agent
                    .print(&self.run, &format!("not written: {error}"));
            }
        }
        Ok(is_written)
    }

    fn log_end_offset(&self, id: NodeId) -> i64 {
        let node = self.run.process(id);
        node.map_or(0, node::NodeView::log_end_offset)
    }
}

fn decode_records(bytes: &Bytes) -> Result<Vec<VersionedRecord>, String> {
    let mut records = Vec::new();
    let mut rest: &[u8] = bytes;
    while let Some((length, payload)) = rest.split_first_chunk::<4>() {
        let length = u32::from_be_bytes(*length) as usize;
        let frame = payload
            .get(..length)
            .ok_or_else(|| format!("a record of {length} bytes is cut short"))?;
        records.push(VersionedRecord::decode(frame).map_err(|error| error.to_string())?);
        rest = &payload[length..];
    }
    if rest.is_empty() {
        Ok(records)
    } else {
        Err(format!("{} bytes are left over", rest.len()))
    }
}
