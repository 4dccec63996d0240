use std::fmt;
use std::ops::Range;

use super::Path;
use crate::visit::{Secrecy, Visitor};

/// Receives the position of each field while a record is read. Inner fields come before the field that contains them.
pub trait FieldTrace: fmt::Debug {
    /// `bytes` is the range of the field in the bytes of the record, including any length prefix. `show` shows the value to a visitor.
    fn field(
        &self,
        path: &Path<'_>,
        bytes: Range<usize>,
        secrecy: Secrecy,
        show: &dyn Fn(&mut dyn Visitor),
    );
}
