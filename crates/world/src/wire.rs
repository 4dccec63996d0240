/// Whether messages are encoded and decoded on their way.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Wire {
    /// Messages arrive as the original values. This is faster.
    #[default]
    Off,
    /// Messages are encoded and decoded in the version that both sides agree on. Fields that this version does not
    /// have are lost.
    On,
}
