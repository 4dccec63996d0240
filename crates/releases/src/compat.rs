//! Backward compatibility: the API names of earlier kraftsim releases, and the known bugs that their invocations accept.

mod accepted_by_default;
