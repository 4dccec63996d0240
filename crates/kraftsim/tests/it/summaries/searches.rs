//! `sweep`, `exhaust`, `shrink` and `matrix`.
