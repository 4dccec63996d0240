//! Node ids as the arguments of generated actions.

use records::NodeId;
use scenario::Spanned;
use scenario::action::NodeSelector;

pub(crate) fn selector(id: NodeId) -> Spanned<NodeSelector> {
    Spanned::made(NodeSelector::Number(id))
}
