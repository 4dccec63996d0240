//! BRK-4: a broker's epoch identifies its process.

use protocol::controller::ControllerRequest;
use records::metadata::{MetadataRecord, RegisterBrokerRecord};

use super::{Check, Promise};
use crate::metadata_facts::{Change, Exchange};
use crate::{Breach, Context, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct EpochsIdentifyProcesses;

impl Promise for EpochsIdentifyProcesses {
    const CHECK: Check = Check {
        id: "BRK-4",
        statement: "A new process of a broker registers fenced and with a higher epoch, a process that registers again keeps its \
            epoch and its state, and a request with an earlier epoch is refused.",
        details: "",
        source: "KIP-380; KIP-631; KIP-858",
        input: "a broker's registration",
    };

    fn on_change(&mut self, cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        let MetadataRecord::RegisterBroker(new) = change.record else {
            return Ok(());
        };
        cx.coverage.mark();
        let offset = change.offset;
        let subject = format!("broker {}", new.broker_id);
        let state = |broker: &RegisterBrokerRecord| {
            (
                broker.broker_epoch,
                broker.fenced,
                broker.in_controlled_shutdown,
            )
        };
        match change.before.broker(new.broker_id) {
            Some(old) if old.incarnation_id == new.incarnation_id => {
                if state(old) == state(new) {
                    Ok(())
                } else {
                    Err(Breach::RunningBrokerChanged { subject, offset })
                }
            }
            Some(old) if new.broker_epoch <= old.broker_epoch => {
                Err(Breach::BrokerEpochReused { subject, offset })
            }
            _ if !new.fenced || new.in_controlled_shutdown => {
                Err(Breach::NewBrokerNotFenced { subject, offset })
            }
            _ => Ok(()),
        }
    }

    fn on_exchange(&mut self, cx: &mut Context<'_>, exchange: &Exchange<'_>) -> Result<(), Breach> {
        let (broker, epoch) = match exchange.request {
            ControllerRequest::BrokerHeartbeat(request) => {
                (request.broker_id.0, request.broker_epoch)
            }
            ControllerRequest::AlterPartition(request) => (request.broker, request.broker_epoch),
            ControllerRequest::AssignReplicas(request) => (request.broker, request.broker_epoch),
            ControllerRequest::AllocateProducerIds {
                broker,
                broker_epoch,
            } => (broker.0, *broker_epoch),
            _ => return Ok(()),
        };
        let registered = exchange.before.broker(broker);
        if exchange.outcome.is_ok()
            && registered.is_some_and(|registered| epoch < registered.broker_epoch)
            && !cx.excuse_if(exchange.leader.is_none(), Skip::DeposedController)
        {
            return Err(Breach::StaleEpochAccepted {
                subject: format!("broker {broker}"),
                offset: exchange.offset,
            });
        }
        Ok(())
    }
}
