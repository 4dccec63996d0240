//! `explain`, `inspect` and the other small commands.
