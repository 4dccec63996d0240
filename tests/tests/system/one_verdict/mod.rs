//! Every entry point gives the same verdict on the same run.

mod cases;
mod entry_points;
mod generator;
mod properties;
