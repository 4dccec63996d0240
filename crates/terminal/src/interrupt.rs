//! Handles Ctrl-C and shows progress bars for long commands.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use determinism::unless_stopped;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

/// Calls `run`, and returns `None` if Ctrl-C aborts its simulation. [`Interrupt::install`] must have been called first.
pub fn catch_interrupt<R>(run: impl FnOnce() -> R) -> Option<R> {
    unless_stopped(|| SIGNAL_RECEIVED.load(Ordering::Relaxed), run)
}

/// Creates a progress bar on standard error. The bar is hidden unless standard error is a terminal.
pub fn progress_bar(count: u64, template: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(Some(count), ProgressDrawTarget::stderr());
    let style = ProgressStyle::with_template(template);
    bar.with_style(style.expect("the template is well formed"))
}

/// A handle that reports whether Ctrl-C was pressed. The first signal sets a flag, and the second terminates the program.
#[derive(Clone, Copy, Debug)]
pub struct Interrupt(&'static AtomicBool);

static SIGNAL_RECEIVED: AtomicBool = AtomicBool::new(false);
static HANDLER_INSTALLED: OnceLock<()> = OnceLock::new();

/// Signals within this interval count as one, because `timeout(1)` signals both the program and its process group.
const DEBOUNCE_INTERVAL: Duration = Duration::from_millis(500);

/// The status that a shell reports for a program that SIGINT terminated.
const INTERRUPTED_STATUS: i32 = 130;

impl Interrupt {
    /// Installs the signal handler, unless it is already installed.
    pub fn install() -> Self {
        HANDLER_INSTALLED.get_or_init(|| {
            let mut first_signal_at = None;
            let result = ctrlc::set_handler(move || {
                SIGNAL_RECEIVED.store(true, Ordering::Relaxed);
                if first_signal_at.get_or_insert_with(Instant::now).elapsed() > DEBOUNCE_INTERVAL {
                    std::process::exit(INTERRUPTED_STATUS);
                }
            });
            // If no handler can be installed, Ctrl-C still terminates the program.
            drop(result);
        });
        Interrupt(&SIGNAL_RECEIVED)
    }

    pub fn is_received(self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}
