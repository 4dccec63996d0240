//! Tests that count allocations. They have a separate binary, because the counting allocator would slow down all other tests.

mod damage;
mod search;
mod sharing;
