//! [`LoggedFault`]: a fault that a real node has passed to a fault handler, and survived.

use std::fmt;

use determinism::Time;
use node::external::Fault;
use records::NodeId;

use crate::signature::hyphenate;

/// A fault that Kafka's classes have passed to a handler that only logs it. It is a warning, and no violation.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LoggedFault {
    pub at: Time,
    pub node: NodeId,
    /// A key that is equal across runs and builds: [`Self::ID`], the exception, and the method that threw it.
    pub signature: String,
    /// The message of the root cause.
    pub message: String,
    /// The message that the handler got, and the stack trace on further lines.
    pub stack_trace: String,
    /// Whether the root cause is the exception with which the simulated disk fails.
    pub is_disk_error: bool,
}

impl LoggedFault {
    /// The first part of each signature, where a violation has the id of its invariant.
    pub const ID: &str = "FAULT";

    pub(crate) fn new(at: Time, node: NodeId, fault: &Fault) -> Self {
        // javac's numbering of lambdas varies between builds.
        let method = hyphenate(&fault.method.replace(char::is_numeric, ""));
        let parts = [
            Self::ID,
            &hyphenate(fault.exception.unwrap_or("message")),
            &method,
        ];
        LoggedFault {
            at,
            node,
            signature: parts.join("/").trim_end_matches('/').to_owned(),
            message: fault.message.clone(),
            stack_trace: fault.stack_trace.clone(),
            is_disk_error: fault.exception == Some("IOException"),
        }
    }
}

impl fmt::Display for LoggedFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let LoggedFault {
            at,
            node,
            signature,
            message,
            ..
        } = self;
        write!(
            f,
            "node {node}, after {at}: Kafka logs {signature}: {message}"
        )
    }
}
