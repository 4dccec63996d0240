//! Handles Ctrl-C and shows progress bars for long commands.

use std::borrow::Cow;
use std::io::IsTerminal as _;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use determinism::unless_stopped;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

/// Calls `run`, and returns `None` if Ctrl-C aborts its simulation. [`Interrupt::install`] must have been called first.
pub fn catch_interrupt<R>(run: impl FnOnce() -> R) -> Option<R> {
    unless_stopped(|| SIGNAL_RECEIVED.load(Ordering::Relaxed), run)
}

/// A command that ends sooner shows no progress.
const PROGRESS_DELAY: Duration = Duration::from_millis(500);

/// Creates a progress bar on standard error, which is cleared when it is dropped. It is hidden unless standard error is a terminal.
pub fn progress_bar(count: u64, template: &str) -> ProgressBar {
    let style = ProgressStyle::with_template(template).expect("the template is well formed");
    let bar =
        ProgressBar::with_draw_target(Some(count), ProgressDrawTarget::hidden()).with_style(style);
    if std::io::stderr().is_terminal() {
        let weak = bar.downgrade();
        std::thread::spawn(move || {
            std::thread::sleep(PROGRESS_DELAY);
            if let Some(bar) = weak.upgrade().filter(|bar| !bar.is_finished()) {
                bar.set_draw_target(ProgressDrawTarget::stderr());
                // One run can take long, and the bar must show that the program is alive.
                bar.enable_steady_tick(PROGRESS_DELAY / 2);
            }
        });
    }
    bar
}

/// Shows `activity` and the elapsed time while `work` runs.
pub fn with_progress<R>(activity: impl Into<Cow<'static, str>>, work: impl FnOnce() -> R) -> R {
    let _bar = progress_bar(0, "{msg}, {elapsed}").with_message(activity);
    work()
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
