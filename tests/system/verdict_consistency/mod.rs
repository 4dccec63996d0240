//! Tests that every command and library function gives the same verdict (pass or fail, with causes) for the same run.

mod acceptance;
mod cases;
mod entry_points;
mod generator;
mod one_answer;
mod one_list;
mod properties;
mod saved_runs;
mod searches;
mod skips;
mod statuses;
