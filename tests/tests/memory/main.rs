//! The tests that count allocations. They are a program of their own, because the counting allocator slows every test down.

mod damage;
mod search;
mod sharing;
