//! `explore` and `merge`.
