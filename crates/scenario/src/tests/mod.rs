mod arguments;
mod condition_table;
mod conditions;
mod old;
mod problems;
mod round_trip;
mod strategies;
mod values;
