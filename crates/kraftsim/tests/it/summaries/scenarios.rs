//! `run`, `examples`, `replay` and `migrate`.
