//! Names the level of a feature update in the report.

use scenario::Action;

use crate::facts::level_name;
use crate::plan::{Step, update_request};

/// Replaces the numeric level with its name in the request text of each (request, response) pair. Only the report is affected.
pub(super) fn insert_level_name(step: Option<&Step>, responses: &mut [(String, String)]) {
    let Some(Step::UpdateFeature {
        feature,
        level,
        change,
    }) = step
    else {
        return;
    };
    let [sent, shown] = [level.to_string(), level_name(feature, *level)]
        .map(|level| Action::Client(update_request(feature, level, *change)).to_string());
    for (request, _) in responses.iter_mut().filter(|(request, _)| *request == sent) {
        request.clone_from(&shown);
    }
}
