//! The exit status of a command.

use std::process::ExitCode;

/// An exit status. The variants are ordered from best to worst, so `max` combines the statuses of several checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Exit {
    /// 0: success. Every expectation and invariant held.
    Success,
    /// 2: nothing has failed, but what was asked for was not checked.
    NoVerdict,
    /// 130: Ctrl-C or a limit ended the command early, and no finished run has failed.
    Interrupted,
    /// 1: an invariant violation, a failed expectation, a refused storage format, or a corrupt file.
    Failed,
    /// 2: wrong usage or bad input. This includes input that was not read completely.
    BadInput,
}

impl Exit {
    /// Returns `Failed` if the count `failures` is not zero, and success otherwise.
    pub fn failed_if(failures: u64) -> Self {
        if failures == 0 {
            Exit::Success
        } else {
            Exit::Failed
        }
    }

    /// Returns `BadInput` if the count of `unreadable` inputs is not zero, and success otherwise.
    pub fn bad_input_if(unreadable: u64) -> Self {
        if unreadable == 0 {
            Exit::Success
        } else {
            Exit::BadInput
        }
    }

    /// Returns `Interrupted` if some of the requested work was not done, and success otherwise.
    pub fn interrupted_if(is_incomplete: bool) -> Self {
        if is_incomplete {
            Exit::Interrupted
        } else {
            Exit::Success
        }
    }

    pub fn code(self) -> u8 {
        match self {
            Exit::Success => 0,
            Exit::Failed => 1,
            Exit::NoVerdict | Exit::BadInput => 2,
            Exit::Interrupted => 130,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        ExitCode::from(exit.code())
    }
}

#[cfg(test)]
mod tests {
    use super::Exit;

    #[test]
    fn the_worst_status_wins() {
        assert_eq!(Exit::failed_if(0).max(Exit::bad_input_if(0)), Exit::Success);
        assert_eq!(Exit::failed_if(3).max(Exit::bad_input_if(0)), Exit::Failed);
        assert_eq!(
            Exit::failed_if(3).max(Exit::bad_input_if(1)),
            Exit::BadInput
        );
        assert_eq!(Exit::failed_if(1).max(Exit::Interrupted), Exit::Failed);
        assert_eq!(Exit::failed_if(0).max(Exit::Interrupted), Exit::Interrupted);
    }
}
