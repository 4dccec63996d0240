//! Builds the steps that send an admin request.

use quorum_controller::request::Execution;
use records::Uuid;
use scenario::action::{ClientAction, MetadataRequest, RELEASE_VERSION};
use scenario::{ExpectedOutcome, Problem, Spanned, check_feature, feature_level};

use super::builder::{Built, StepBuilder};
use super::error::PlanErrorKind;
use super::line::PathStep;
use crate::Step;
use crate::command_step::named_id;

impl StepBuilder<'_> {
    pub(super) fn request(&mut self, request: &ClientAction, step: &PathStep) -> Built {
        request.items().iter().try_for_each(check_item)?;
        // These steps know the effect that they must have.
        let known = match request {
            _ if step.outcome != ExpectedOutcome::Effect => None,
            ClientAction::AddVoter(node) if let Some(id) = named_id(node) => {
                Some(Step::AddVoter(self.check_node_exists(id)?))
            }
            ClientAction::RemoveVoter {
                node,
                directory: None,
            } => named_id(node).map(Step::RemoveVoter),
            ClientAction::UnregisterController(node) => {
                named_id(node).map(Step::UnregisterController)
            }
            ClientAction::Metadata(MetadataRequest::UnregisterBroker(id)) => {
                Some(Step::UnregisterBroker(*id))
            }
            ClientAction::UpdateFeature {
                feature,
                level,
                change,
                execution: Execution::Apply,
            } => Some(Step::UpdateFeature {
                feature: feature.value.clone(),
                level: level_of(&feature.value, level)?,
                change: *change,
            }),
            _ => None,
        };
        let Some(known) = known else {
            return self.push_as_written(step);
        };
        self.plan.steps.push(known);
        Ok(())
    }
}

fn check_item(item: &ClientAction) -> Built {
    match item {
        ClientAction::UpdateFeature { feature, level, .. } => {
            level_of(&feature.value, level).map(drop)
        }
        ClientAction::AddVoterWithDirectory { directory, .. }
        | ClientAction::RemoveVoter {
            directory: Some(directory),
            ..
        } if directory.value.parse::<Uuid>().is_err() => {
            let message = format!("`{directory}` is not the id of a directory");
            let problem = Problem::new(directory.span.clone(), message);
            let advice = "write the directory.id of the node's meta.properties";
            Err(PlanErrorKind::Command(problem.with_suggestion(advice)))
        }
        _ => Ok(()),
    }
}

fn level_of(feature: &str, level: &Spanned<String>) -> Built<i16> {
    let name_check = match feature {
        // kafka-features takes only names here (`4.4:tools/src/main/java/org/apache/kafka/tools/FeatureCommand.java`).
        RELEASE_VERSION => match level.value.parse() {
            Ok(number) => return Err(PlanErrorKind::ReleaseVersionIsNumber(number)),
            Err(_) => Ok(()),
        },
        _ => check_feature(feature, &(0..0)),
    };
    name_check
        .and_then(|()| feature_level(feature, level))
        .map_err(PlanErrorKind::Command)
}
