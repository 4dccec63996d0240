use std::ops::{Index, IndexMut};
use std::sync::Arc;

use crate::machine::Machine;

/// The machines of a world, in the order in which they were added. A clone shares each machine until it borrows that one mutably.
#[derive(Clone, Debug)]
pub(super) struct Machines(pub(super) Vec<Arc<Machine>>);

impl Index<u16> for Machines {
    type Output = Machine;

    fn index(&self, index: u16) -> &Machine {
        &self.0[usize::from(index)]
    }
}

impl IndexMut<u16> for Machines {
    #[inline]
    fn index_mut(&mut self, index: u16) -> &mut Machine {
        Arc::make_mut(&mut self.0[usize::from(index)])
    }
}
