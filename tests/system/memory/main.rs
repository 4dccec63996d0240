//! Tests that count allocations. They have a separate binary, because the counting allocator would slow down all other tests.
#![cfg_attr(
    not(feature = "long-tests"),
    allow(dead_code, reason = "only a larger tier uses some helpers")
)]

mod damage;
mod search;
mod sharing;
