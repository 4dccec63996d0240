//! Backward compatibility: the public names of earlier kraftsim releases, and what their rehearsals accept.

pub(crate) mod verdicts;
