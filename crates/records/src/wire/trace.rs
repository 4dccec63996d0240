use std::fmt;
use std::ops::Range;

use super::Path;
use crate::visit::{Secrecy, Visitor};

/// Receives the position of each field while a record is read. Inner fields come before the field that contains them.
pub trait FieldTrace: fmt::Debug {
    /// Reports one field. `bytes` is its range in the record, including any length prefix.
    /// `visit_value` passes the decoded value to a visitor.
    fn field(
        &self,
        path: &Path<'_>,
        bytes: Range<usize>,
        secrecy: Secrecy,
        visit_value: &dyn Fn(&mut dyn Visitor),
    );
}
