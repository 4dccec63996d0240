//! LIN-2.

use std::collections::{BTreeMap, BTreeSet};

use image::parts::configs::BROKER;
use raft::message::Errors;
use raft_log::batch::Batch;
use records::NodeId;
use records::control::ControlRecord;
use records::feature::METADATA_VERSION;
use records::metadata::MetadataRecord;

use crate::admin_model::{Request, Response, Server};
use crate::content::CommittedBatch;
use crate::controller_model::{Replay, State};
use crate::logs::Logs;
use crate::observation::{AdminChange, Answer};
use crate::{Breach, Compared, Observation, Observed};

const ELR: &str = "eligible.leader.replicas.version";
const MIN_ISR: &str = "min.insync.replicas";

/// The configs of brokers by their owner and key. Those of the cluster have no owner.
type BrokerConfigs = BTreeMap<(String, String), String>;

/// Compares each response with the model in every committed state between the request and the response.
#[derive(Clone, Debug, Default)]
pub(super) struct Responses {
    pub(super) compared: Compared,
    open: BTreeMap<u32, Open>,
    /// All changes that were ever requested.
    requested: BTreeSet<AdminChange>,
    /// The number of requests to change the registration of each node.
    registrations: BTreeMap<NodeId, u32>,
    /// The static `min.insync.replicas` of the servers that were asked to update features.
    static_min_isr: BTreeSet<i32>,
    /// The voter sets in any log, with their offsets.
    voter_sets: BTreeSet<(i64, BTreeSet<NodeId>)>,
    /// The offset of the committed voter set.
    voters_offset: Option<i64>,
    /// The last epoch that each node led.
    led: BTreeMap<NodeId, i32>,
    /// The epoch of the last committed batch.
    epoch: i32,
    /// The last committed state of each earlier epoch in `led`. A deposed controller still responds from that state.
    ended: BTreeMap<i32, State>,
    /// Whether the current batch has bootstrap records, which nobody requests.
    is_bootstrap: bool,
    /// The configs before the current batch, if it enables eligible leader replicas.
    before_elr: Option<BrokerConfigs>,
}

#[derive(Clone, Debug)]
struct Open {
    request: Request,
    server: Server,
    /// `None` if the model did not know the response at some moment.
    allowed: Option<Vec<Errors>>,
    was_fulfilled: bool,
    /// The high watermark and [`Responses::voters_offset`] at the time of the request.
    since: (i64, Option<i64>),
    /// The last epoch that the receiver had led at the time of the request.
    led: Option<i32>,
}

impl Open {
    fn consider(&mut self, state: &State) {
        let more = state.allowed(&self.request, &self.server);
        self.allowed = self.allowed.take().zip(more).map(|(mut all, mut more)| {
            more.retain(|code| !all.contains(code));
            all.append(&mut more);
            all
        });
        self.was_fulfilled |= state.fulfils(&self.request);
    }
}

fn voter_set(batch: &Batch) -> Option<BTreeSet<NodeId>> {
    batch
        .shared_control_records()
        .ok()?
        .iter()
        .find_map(|record| match record {
            ControlRecord::KRaftVoters(record) => Some(
                record
                    .voters
                    .iter()
                    .map(|voter| NodeId(voter.voter_id))
                    .collect(),
            ),
            _ => None,
        })
}

impl Responses {
    /// Handles an observation. If it is a committed batch, `model` has not applied that batch yet.
    #[inline]
    pub(super) fn observe(
        &mut self,
        logs: &Logs,
        model: &Replay,
        seen: &Observation<'_>,
    ) -> Result<(), Breach> {
        match seen.what {
            Observed::Requested {
                number,
                request,
                server,
            } => {
                self.requested(logs, model, number, (request, server));
            }
            // Only the request itself says whether an update of features is a dry run.
            Observed::Asked { wish, .. } if !matches!(wish, AdminChange::SetFeature(..)) => {
                self.requested.insert(wish.clone());
            }
            Observed::Responded { number, response } => {
                return self.responded(logs, number, response);
            }
            Observed::Committed(batch) => self.begin_batch(model, batch),
            Observed::Appended(batch) if batch.is_control() => {
                self.voter_sets
                    .extend(voter_set(batch).map(|voters| (batch.last_offset(), voters)));
            }
            Observed::Leads(epoch) => _ = self.led.insert(seen.node, epoch),
            _ => {}
        }
        Ok(())
    }

    fn requested(
        &mut self,
        logs: &Logs,
        model: &Replay,
        number: u32,
        (request, server): (&Request, &Server),
    ) {
        match request.clone() {
            Request::UpdateFeatures {
                levels,
                is_dry_run: false,
                ..
            } => {
                self.static_min_isr.insert(server.min_insync_replicas);
                let each = levels.into_iter();
                self.requested
                    .extend(each.map(|(name, level)| AdminChange::SetFeature(name, level)));
            }
            Request::UnregisterController(id) | Request::RegisterBroker { id, .. } => {
                *self.registrations.entry(id).or_default() += 1;
            }
            Request::CreateTopic { name, .. } => {
                self.requested.insert(AdminChange::CreateTopic(name));
            }
            Request::DeleteTopic(name) => _ = self.requested.insert(AdminChange::DeleteTopic(name)),
            Request::SetTopicConfig { topic, key, value } => {
                self.requested
                    .insert(AdminChange::SetTopicConfig(topic, key, value));
            }
            _ => {}
        }
        let request = request.general_form().unwrap_or_else(|| request.clone());
        let server = server.clone();
        let since = (logs.committed_end(), self.voters_offset);
        let mut open = Open {
            led: self.led.get(&server.id).copied(),
            request,
            server,
            allowed: Some(Vec::new()),
            was_fulfilled: false,
            since,
        };
        open.consider(model.stable());
        if let Some(stale) = open.led.and_then(|epoch| self.ended.get(&epoch)) {
            open.consider(stale);
        }
        self.open.insert(number, open);
    }

    /// Whether a request explains this change. An edit of a list explains any new value, which only the controller computes.
    fn was_requested(&self, change: &AdminChange) -> bool {
        self.requested.contains(change)
            || matches!(change, AdminChange::SetTopicConfig(topic, key, _)
                if self.requested.contains(&AdminChange::EditTopicConfig(topic.clone(), key.clone())))
    }

    fn responded(&mut self, logs: &Logs, number: u32, response: &Response) -> Result<(), Breach> {
        let Some(open) = self.open.remove(&number) else {
            return Ok(());
        };
        let is_right = match response {
            Response::Missing => return Ok(()),
            Response::Code(code)
                if Answer::of(*code) == Answer::SaysNothing
                    || self.may_precede_a_commit(&open.request, *code) =>
            {
                return Ok(());
            }
            // A refusal can be based on records that the next leader has truncated.
            Response::Code(code) if *code != Errors::NONE && self.is_deposed(&open) => {
                return Ok(());
            }
            Response::Code(code) if open.allowed.iter().any(|all| !all.contains(code)) => {
                return Err(Breach::WrongResponse {
                    request: open.request.to_string(),
                    found: *code,
                    expected: open.allowed.unwrap_or_default(),
                });
            }
            Response::Code(code) => *code != Errors::NONE || open.was_fulfilled,
            Response::Quorum {
                leader,
                high_watermark,
                voters,
            } => {
                let (committed, voters_offset) = open.since;
                let is_logged = |(offset, set): &(i64, BTreeSet<NodeId>)| {
                    Some(*offset) >= voters_offset && set == voters
                };
                let is_configured = voters_offset.is_none()
                    && (open.server.static_voters.is_empty()
                        || voters.iter().eq(&open.server.static_voters));
                *leader == open.server.id
                    && (*high_watermark == -1
                        || (committed..=logs.committed_end()).contains(high_watermark))
                    && (is_configured || self.voter_sets.iter().any(is_logged))
            }
        };
        self.compared
            .mark_if(logs.is_complete() && open.allowed.is_some());
        if is_right {
            Ok(())
        } else {
            Err(Breach::WrongResult {
                request: open.request.to_string(),
            })
        }
    }

    fn is_deposed(&self, open: &Open) -> bool {
        open.led
            .is_some_and(|epoch| self.led.values().any(|other| *other > epoch))
    }

    /// Kafka returns these errors immediately, so they can be based on an uncommitted record of another request.
    fn may_precede_a_commit(&self, request: &Request, code: Errors) -> bool {
        let is_repeated = |id| self.registrations.get(id).is_some_and(|count| *count > 1);
        match (request, code) {
            (Request::UnregisterController(id), Errors::CONTROLLER_ID_NOT_REGISTERED) => {
                let is_update =
                    |open: &Open| matches!(open.request, Request::UpdateFeatures { .. });
                is_repeated(id) || self.open.values().any(is_update)
            }
            (Request::Heartbeat { id, .. }, Errors::STALE_BROKER_EPOCH) => is_repeated(id),
            _ => false,
        }
    }

    fn begin_batch(&mut self, model: &Replay, batch: &CommittedBatch) {
        let before = std::mem::replace(&mut self.epoch, batch.leader_epoch());
        if before != self.epoch {
            self.ended.insert(before, model.state.clone());
            self.ended
                .retain(|epoch, _| self.led.values().any(|led| led == epoch));
        }
        if batch.is_control() && voter_set(batch).is_some() {
            self.voters_offset = Some(batch.last_offset());
        }
        self.is_bootstrap = model.state.level(METADATA_VERSION) == 0;
        let enables_elr = batch.metadata().iter().any(|one| {
            matches!(&one.record, MetadataRecord::FeatureLevel(it) if it.name == ELR && it.feature_level > 0)
        });
        let is_upgrade = enables_elr && !self.is_bootstrap && !model.is_in_transaction();
        self.before_elr = is_upgrade.then(|| model.state.configs_of(BROKER));
    }

    pub(super) fn reached(&mut self, state: &State) {
        self.open.values_mut().for_each(|open| open.consider(state));
    }

    /// Checks a committed record after the model has applied it.
    pub(super) fn applied(
        &mut self,
        model: &Replay,
        record: &MetadataRecord,
        change: Option<&AdminChange>,
    ) -> Result<(), Breach> {
        self.reached(&model.state);
        // These texts are frozen, because run hashes cover them.
        let change = match (record, change.filter(|it| !self.was_requested(it))) {
            _ if self.is_bootstrap || model.is_in_transaction() => return Ok(()),
            (MetadataRecord::UnregisterController(it), _)
                if !self.registrations.contains_key(&NodeId(it.controller_id)) =>
            {
                format!("Unregistration(NodeId({}))", it.controller_id)
            }
            (_, Some(AdminChange::SetFeature(name, level))) => {
                format!("Feature(\"{name}\", {level})")
            }
            (_, Some(AdminChange::CreateTopic(name))) => format!("NewTopic(\"{name}\")"),
            (_, Some(AdminChange::DeleteTopic(name))) => format!("DeletedTopic(\"{name}\")"),
            (_, Some(AdminChange::SetTopicConfig(topic, key, value))) => {
                format!(
                    "TopicConfig(\"{topic}\", \"{key}\", \"{}\")",
                    crate::config_value::shown(key, value)
                )
            }
            _ => return Ok(()),
        };
        Err(Breach::UnrequestedChange { change })
    }

    /// With eligible leader replicas, all brokers need the same `min.insync.replicas`. An upgrade therefore gives the cluster the
    /// controller's value unless it has one, removes those of single brokers, and changes nothing else (KIP-966).
    pub(super) fn end_batch(&mut self, state: &State) -> Result<(), Breach> {
        let Some(mut expected) = self.before_elr.take() else {
            return Ok(());
        };
        let (found, of_cluster) = (
            state.configs_of(BROKER),
            (String::new(), MIN_ISR.to_owned()),
        );
        let written = found.get(&of_cluster).filter(|value| {
            value
                .parse()
                .is_ok_and(|value| self.static_min_isr.contains(&value))
        });
        let written = written.cloned().unwrap_or_default();
        expected.retain(|(owner, key), _| owner.is_empty() || key != MIN_ISR);
        expected.entry(of_cluster).or_insert(written);
        let mut places = expected.keys().chain(found.keys());
        match places
            .find(|at| expected.get(*at) != found.get(*at))
            .cloned()
        {
            Some((owner, key)) => Err(Breach::ElrConfig { owner, key }),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use releases::Release;

    use records::metadata::{ConfigRecord, FeatureLevelRecord, VersionedRecord};

    use super::*;
    use crate::testing::{data, metadata_version, voters};
    use crate::{Invariants, Symptom};

    /// The invariants of a strict run on one node.
    struct Bench(Invariants);

    impl Bench {
        fn see(&mut self, node: i32, what: Observed<'_>) -> Result<(), Symptom> {
            let node = NodeId(node);
            self.0
                .observe(determinism::Time::ZERO, &Observation { node, what });
            let found = self.0.violations().iter().find(|one| one.id == "LIN-2");
            found.map_or(Ok(()), |one| Err(one.breach.symptom()))
        }
    }

    #[test]
    fn an_upgrade_that_enables_elr_writes_exactly_its_configs() {
        let min_isr = |owner: &str, value: Option<&str>| {
            let record = ConfigRecord {
                resource_type: BROKER,
                resource_name: owner.to_owned(),
                name: MIN_ISR.to_owned(),
                value: value.map(str::to_owned),
                ..ConfigRecord::default()
            };
            VersionedRecord::new(0, record)
        };
        let upgraded = |before: VersionedRecord, written: &[VersionedRecord]| {
            let mut bench = Bench(Invariants::strict());
            let (number, server) = (1, &Server::new(NodeId(1), Release::V4_4_0));
            let request = &Request::UpdateFeatures {
                levels: [(ELR.to_owned(), 1)].into(),
                is_upgrade: true,
                is_dry_run: false,
            };
            let level = FeatureLevelRecord {
                name: ELR.to_owned(),
                feature_level: 1,
                ..Default::default()
            };
            let written = [written, &[VersionedRecord::new(0, level)]].concat();
            bench.see(
                1,
                Observed::Appended(&data(0, 1, &[metadata_version(30), before])),
            )?;
            bench.see(
                1,
                Observed::Requested {
                    number,
                    request,
                    server,
                },
            )?;
            bench.see(1, Observed::Appended(&data(2, 1, &written)))?;
            bench.see(1, Observed::HighWatermark(2 + written.len() as i64))
        };
        let (own, removal) = (|| min_isr("7", Some("3")), || min_isr("7", None));
        let cluster = |value| min_isr("", Some(value));
        assert_eq!(upgraded(own(), &[cluster("1"), removal()]), Ok(()));
        assert_eq!(upgraded(cluster("2"), &[]), Ok(()));
        for (before, written) in [
            (own(), vec![cluster("1")]),
            (own(), vec![removal()]),
            (own(), vec![cluster("2"), removal()]),
            (cluster("2"), vec![cluster("1")]),
        ] {
            assert_eq!(upgraded(before, &written), Err(Symptom::ElrConfig));
        }
    }

    /// A quorum of two at level 30 gets the request. The batch is committed before the response.
    fn checked(
        request: &Request,
        meanwhile: Option<Batch>,
        response: &Response,
    ) -> Result<(), Symptom> {
        let mut bench = Bench(Invariants::strict());
        bench.see(1, Observed::Appended(&voters(0, 1, &[1, 2])))?;
        bench.see(1, Observed::Appended(&data(1, 1, &[metadata_version(30)])))?;
        bench.see(1, Observed::HighWatermark(2))?;
        let (number, server) = (1, &Server::new(NodeId(1), Release::V4_4_0));
        bench.see(
            1,
            Observed::Requested {
                number,
                request,
                server,
            },
        )?;
        if let Some(batch) = meanwhile {
            bench.see(1, Observed::Appended(&batch))?;
            bench.see(1, Observed::HighWatermark(3))?;
        }
        bench.see(1, Observed::Responded { number, response })
    }

    #[test]
    fn the_code_and_the_result_must_both_be_right() {
        let upgrade = |level| Request::UpdateFeatures {
            levels: [(METADATA_VERSION.to_owned(), level)].into(),
            is_upgrade: true,
            is_dry_run: false,
        };
        let written = |level| Some(data(2, 1, &[metadata_version(level)]));
        let [granted, refused] = [Errors::NONE, Errors::INVALID_UPDATE_VERSION].map(Response::Code);
        assert_eq!(checked(&upgrade(31), written(31), &granted), Ok(()));
        assert_eq!(checked(&upgrade(29), None, &refused), Ok(()));
        for (level, meanwhile, response, expected) in [
            (31, None, &refused, Symptom::WrongResponse),
            (99, written(99), &granted, Symptom::WrongResponse),
            (31, None, &granted, Symptom::WrongResult),
            (31, written(32), &granted, Symptom::UnrequestedChange),
        ] {
            assert_eq!(checked(&upgrade(level), meanwhile, response), Err(expected));
        }
    }

    #[test]
    fn a_description_has_the_leader_the_high_watermark_and_the_voters() {
        let holds = |leader, high_watermark, voters: &[i32]| {
            let voters = voters.iter().copied().map(NodeId).collect();
            checked(
                &Request::DescribeQuorum,
                None,
                &Response::Quorum {
                    leader: NodeId(leader),
                    high_watermark,
                    voters,
                },
            )
            .is_ok()
        };
        assert!(holds(1, 2, &[1, 2]));
        assert!(
            !holds(2, 2, &[1, 2])
                && !holds(1, 1, &[1, 2])
                && !holds(1, 3, &[1, 2])
                && !holds(1, 2, &[1])
        );
    }
}
