//! BRK-1 and BRK-2: brokers act only on committed metadata, and support all finalized feature levels.

use std::collections::BTreeMap;

use records::feature::{KRAFT_VERSION, UnstableFeatureVersions, VersionRange};
use records::{NodeId, Uuid};
use releases::Release;

use crate::metadata::levels_of;
use crate::{Breach, Check, Checker, Context, Observed, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct BrokerImage {
    /// The maximum high watermark of all leaders so far. BRK-1 does not trust a broker's own high watermark.
    committed_end: i64,
}

impl Checker for BrokerImage {
    const CHECK: Check = Check {
        id: "BRK-1",
        statement: "The metadata on which a broker acts are a replay of a committed prefix of the log.",
        details: "",
        source: "KIP-500; KIP-631",
        input: "a broker that has loaded metadata",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, event: &Observed<'_>) -> Result<(), Breach> {
        match *event {
            // A leader's high watermark has moved to `offset`.
            Observed::Commits { offset, .. } => self.committed_end = self.committed_end.max(offset),
            Observed::BrokerImage(view) => {
                let offset = view.offset;
                let committed = self.committed_end.max(cx.logs.imported_end());
                cx.coverage.mark();
                if offset >= committed {
                    return Err(Breach::BrokerAhead { offset, committed });
                }
                return super::image_ladder::check_equal(cx);
            }
            _ => {}
        }
        Ok(())
    }
}

type SupportedFeatures = Vec<(&'static str, VersionRange)>;

/// Checks BRK-2. The supported levels come from the release of a broker process, and not from its registration.
#[derive(Clone, Debug, Default)]
pub(crate) struct BrokerFeatures {
    support_by_incarnation: BTreeMap<Uuid, (Release, SupportedFeatures)>,
    last_image_hash: u64,
}

impl Checker for BrokerFeatures {
    const CHECK: Check = Check {
        id: "BRK-2",
        statement: "The release of every unfenced broker supports all finalized feature levels.",
        details: "",
        source: "KIP-584; KIP-778",
        input: "an unfenced broker of a known release",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, event: &Observed<'_>) -> Result<(), Breach> {
        match *event {
            Observed::BrokerStarted { incarnation, rules } => {
                let supported = rules
                    .features
                    .supported_features(UnstableFeatureVersions::Enabled);
                self.support_by_incarnation
                    .insert(incarnation, (rules.release, supported));
            }
            Observed::Image(view)
                if !self.support_by_incarnation.is_empty() && self.last_image_hash != view.hash =>
            {
                self.last_image_hash = view.hash;
                let brokers = view.image.cluster().brokers();
                for broker in brokers.filter(|broker| !broker.fenced) {
                    let Some((release, supported)) =
                        self.support_by_incarnation.get(&broker.incarnation_id)
                    else {
                        cx.excuse(Skip::UnknownRelease);
                        continue;
                    };
                    cx.coverage.mark();
                    let is_unsupported = |(name, level): &(&str, i16)| {
                        !supported
                            .iter()
                            .any(|(feature, range)| feature == name && range.contains(*level))
                            && !cx.excuse_if(*name == KRAFT_VERSION, Skip::KRaftVersion)
                    };
                    if let Some((name, level)) = levels_of(view.image).find(is_unsupported) {
                        return Err(Breach::BrokerLacksFeature {
                            broker: NodeId(broker.broker_id),
                            release: *release,
                            name: name.to_owned(),
                            level,
                        });
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{BrokerImage, Observed, Release};
    use crate::observation::Voters;
    use crate::test_harness::Harness;
    use crate::testing::view;

    #[test]
    fn a_broker_must_not_act_on_uncommitted_records() {
        let (image, rules) = (&image::MetadataImage::empty(), &Release::V4_4_0.rules());
        let mut harness = Harness::<BrokerImage>::default();
        let voters = Voters::new(1, &[]);
        harness.accept(1, Observed::Commits { offset: 5, voters });
        let view = |offset| Observed::BrokerImage(view(offset, image, rules));
        harness.accept(11, view(4));
        harness.reject(11, view(5));
    }
}
