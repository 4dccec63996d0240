//! Size limits for a schedule, the list of commands that `kraftsim drive` reads. They keep bad input from exhausting memory.

pub(super) const MAX_NODES: usize = 100;
/// Maximum size of a line in a schedule, in bytes.
pub const MAX_LINE_BYTES: usize = 16 << 20;
pub(super) const MAX_RECORDS: i64 = 1 << 20; // Per command.
/// The highest node id. The port of a node is 9000 plus its id.
pub(super) const MAX_NODE_ID: i32 = 65_535 - 9_000;
