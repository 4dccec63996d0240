//! The macro that declares known bugs, and the properties that a declaration can list.

/// A property of a known bug that decides how searches and checks treat it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum BugProperty {
    /// A minor defect that loses no data. Only a scenario that declares `pedantic` reports it.
    Pedantic,
    /// The bug only causes a delay. Disabling it shifts all later events, so a changed outcome does not implicate the bug.
    OnlyDelays,
    /// The bug needs faults that random runs do not inject.
    OutsideFaultModel,
    /// The fix changes the schedule even of runs that do not reach the bug.
    ChangesMostRuns,
    /// The bug needs a transaction of several batches, which random runs write only if all such bugs are fixed, or one is injected.
    NeedsSplitTransaction,
    /// The bug is the behaviour of its rule, so a rule set or a rule change that selects this behaviour adds the bug to a release.
    ComesWithRule,
}

/// Declares a constant of [`KnownBug`](crate::KnownBug) for each bug, and a list of them all. The doc comment is the bug's summary.
/// `scenario` defaults to the file of the bug's name in `simulations/museum`. `except_in` gives one release another faulty behaviour.
macro_rules! known_bugs {
    ($list:ident: $(
        $(#[doc = $summary:literal])+
        $name:ident = $id:literal {
            harm: $severity:ident $harm:literal,
            sets: $component:ident.$rule:ident = $behaviour:expr,
            $(except_in: $release:ident => $other:expr,)?
            affects: $affects:expr,
            source: $source:literal,
            $(scenario: $scenario:expr,)?
            $(properties: [$($property:ident),+],)?
            $(precondition: $precondition:literal,)?
            $(workaround: $workaround:expr,)?
        }
    )+) => {
        #[allow(clippy::doc_markdown, reason = "the summaries are printed as plain text")]
        impl $crate::KnownBug { $(
            $(#[doc = $summary])+
            pub const $name: &'static Self = &Self {
                id: $id,
                affects: $affects,
                field: concat!(stringify!($component), ".", stringify!($rule)),
                summary: concat!($($summary),+).trim_ascii(),
                harm: $crate::Harm::new($crate::Severity::$severity, $harm),
                source: $source,
                scenario: [$($scenario,)? Some(concat!("simulations/museum/", $id, ".scenario"))][0],
                properties: &[$($($crate::bug_declaration::BugProperty::$property),+)?],
                precondition: [$($precondition,)? concat!($($summary),+).trim_ascii()][0],
                workaround: [$(Some($workaround),)? None][0],
                apply: |rules| {
                    rules.$component.$rule = match rules.release.base() {
                        $($crate::Release::$release => $other,)?
                        _ => $behaviour,
                    };
                },
            };
        )+ }

        pub(crate) const $list: &[$crate::KnownBug] = &[$(*$crate::KnownBug::$name),+];
    };
}

pub(crate) use known_bugs;
