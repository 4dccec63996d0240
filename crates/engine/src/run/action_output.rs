use scenario::Problem;

/// The output of an action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ActionOutput {
    /// Description of the effect.
    Line(String),
    /// The reason why the action had no effect, with its position in the scenario text.
    Warning(Problem),
}
