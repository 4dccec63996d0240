//! Terminal support for commands: output streams, error messages, exit statuses, progress bars and Ctrl-C.
//!
//! Reading order: [`Console`] (the streams and their style), [`Layout`] (summaries as text), [`guard`] (keeps control characters
//! out of the streams), [`Diagnosis`] (the format of errors), [`Exit`], [`Interrupt`].

pub mod console;
pub mod diagnosis;
pub mod exit;
pub mod guard;
mod interrupt;
mod layout;
mod style;

pub use console::Console;
pub use diagnosis::{CommandError, Diagnosis};
pub use exit::Exit;
pub use interrupt::{Interrupt, catch_interrupt, progress_bar, with_progress};
pub use layout::{Detail, Layout, PIPE_WIDTH, fit_to_terminal};
pub use style::Style;
