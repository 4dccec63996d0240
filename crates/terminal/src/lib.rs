//! Terminal support for commands: output streams, error messages, exit statuses, progress bars and Ctrl-C.
//!
//! Reading order: [`Console`] (the streams and their style), [`guard`] (keeps control characters out of them), [`Diagnosis`]
//! (the format of errors), [`Exit`], [`Interrupt`].

mod compat;
pub mod console;
pub mod diagnosis;
pub mod exit;
pub mod guard;
mod interrupt;

#[doc(hidden)]
pub use compat::until_interrupted;
pub use console::{Console, Style};
pub use diagnosis::{CommandError, Diagnosis};
pub use exit::Exit;
pub use interrupt::{Interrupt, catch_interrupt, progress_bar};
