//! `rehearse`, `diagnose` and `collect`.
