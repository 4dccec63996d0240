//! Types and macros for declaring rules. A rule is an aspect of Kafka that varies by release, with an enum of its behaviours.

/// One possible behaviour for a rule, as `kraftsim explain` shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Behaviour {
    /// Name of the enum's variant.
    pub name: &'static str,
    /// Description of the behaviour.
    pub sentence: &'static str,
}

/// An enum of behaviours, made by the macro `behaviours!`.
pub trait Behaviours: Copy + 'static {
    /// All behaviours in order of declaration.
    const ALL: &'static [Behaviour];
    /// The entry of [`Self::ALL`] for this value.
    fn behaviour(self) -> &'static Behaviour;
    /// A different behaviour, or `self` if there is only one. Consecutive values of `choice` cycle through the other behaviours.
    #[must_use]
    fn other(self, choice: u64) -> Self;
}

/// One rule of a rule set, for printing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RuleRow {
    /// The component that implements the rule, such as `controller`.
    pub room: &'static str,
    /// Name of the field, such as `empty_log_test`.
    pub name: &'static str,
    /// The question that the rule answers.
    pub question: &'static str,
    /// The location in Kafka's source.
    pub source: &'static str,
    /// The behaviour that applies.
    pub behaviour: &'static Behaviour,
    /// All possible behaviours.
    pub behaviours: &'static [Behaviour],
}

/// The value of the last entry of `changes` at or before `release`, or else `oldest`. `changes` must be in ascending order.
pub(crate) fn value_at<R: Copy + PartialOrd, T: Copy>(
    release: R,
    oldest: T,
    changes: &[(R, T)],
) -> T {
    let last_change = changes.iter().rev().find(|(since, _)| *since <= release);
    last_change.map_or(oldest, |(_, value)| *value)
}

/// Declares an enum of behaviours. The doc comment of each variant is printed as its description.
macro_rules! behaviours {
    ($(
        $(#[doc = $question:literal])+
        $name:ident { $( $(#[doc = $sentence:literal])+ $variant:ident, )+ }
    )+) => { $(
        $(#[doc = $question])+
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name { $( $(#[doc = $sentence])+ $variant, )+ }

        impl $crate::rule::Behaviours for $name {
            const ALL: &'static [$crate::rule::Behaviour] = &[ $(
                $crate::rule::Behaviour {
                    name: stringify!($variant),
                    sentence: concat!($($sentence),+).trim_ascii(),
                },
            )+ ];
            fn behaviour(self) -> &'static $crate::rule::Behaviour {
                &Self::ALL[self as usize]
            }
            fn other(self, choice: u64) -> Self {
                let all = [$( Self::$variant, )+];
                let skipped = choice.checked_rem(all.len() as u64 - 1).unwrap_or(0);
                all[(self as usize + 1 + skipped as usize) % all.len()]
            }
        }
    )+ };
}

/// Declares the rules of one component. Each field has its question, its enum, the behaviour of the oldest rule set,
/// the later rule sets with another behaviour (in the order of [`RuleSet::ALL`](crate::RuleSet::ALL)), and the
/// source.
macro_rules! rules {
    (
        $(#[doc = $about:literal])+
        $name:ident, $component:literal {
            $(
                $(#[doc = $question:literal])+
                $field:ident: $kind:ident = $oldest:ident $(, since $since:ident $newer:ident)*;
                    $source:literal;
            )+
        }
    ) => {
        $(#[doc = $about])+
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct $name { $( $(#[doc = $question])+ pub $field: $kind, )+ }

        impl $name {
            /// The rules of this component in a rule set, without any known bug.
            pub(crate) fn of(rule_set: $crate::RuleSet) -> Self {
                $name { $(
                    $field: $crate::rule::value_at(
                        rule_set,
                        $kind::$oldest,
                        &[$(($crate::RuleSet::$since, $kind::$newer)),*],
                    ),
                )+ }
            }

            /// Switches each rule to a different behaviour if `is_varied([component, name, behaviour])` is true.
            pub(crate) fn vary(&mut self, is_varied: &dyn Fn([&'static str; 3]) -> bool, choice: u64) {
                use $crate::rule::Behaviours as _;
                $( if is_varied([$component, stringify!($field), self.$field.behaviour().name]) {
                    self.$field = self.$field.other(choice);
                } )+
            }

            /// Applies `change` if it targets a rule of this component.
            pub(crate) fn apply(&mut self, change: $crate::RuleChange) {
                use $crate::rule::Behaviours as _;
                $( if (change.room, change.name) == ($component, stringify!($field)) {
                    let mut all = (0..<$kind>::ALL.len() as u64).map(|choice| self.$field.other(choice));
                    self.$field = all.find(|value| value.behaviour().name == change.behaviour).unwrap_or(self.$field);
                } )+
            }

            /// The rules of this component, for printing.
            pub fn rows(&self) -> Vec<$crate::RuleRow> {
                use $crate::rule::Behaviours as _;
                vec![ $(
                    $crate::RuleRow {
                        room: $component,
                        name: stringify!($field),
                        question: concat!($($question),+).trim_ascii(),
                        source: $source,
                        behaviour: self.$field.behaviour(),
                        behaviours: <$kind as $crate::rule::Behaviours>::ALL,
                    },
                )+ ]
            }
        }
    };
}

pub(crate) use behaviours;
pub(crate) use rules;

#[cfg(test)]
mod tests {
    use super::value_at;
    use crate::RuleSet;

    #[test]
    fn the_last_change_up_to_a_rule_set_applies() {
        let changes = [(RuleSet::V4_0, 'b'), (RuleSet::V4_4, 'c')];
        let values: String = RuleSet::ALL
            .iter()
            .map(|rule_set| value_at(*rule_set, 'a', &changes))
            .collect();
        assert_eq!(values, "aaabbbbcc");
    }
}
