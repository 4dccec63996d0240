//! Ctrl-C, and the progress of long commands.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use determinism::unless_stopped;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

/// Calls a function on this thread. After [`Interrupt::awaited`], Ctrl-C ends the runs in it, and there is no result.
pub fn until_interrupted<R>(run: impl FnOnce() -> R) -> Option<R> {
    unless_stopped(|| CAME.load(Ordering::Relaxed), run)
}

/// A bar on standard error, if that is a terminal.
pub fn progress_bar(count: u64, template: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(Some(count), ProgressDrawTarget::stderr());
    let style = ProgressStyle::with_template(template);
    bar.with_style(style.expect("the template is well formed"))
}

/// Whether Ctrl-C was pressed. The first time it is noted, the second time it ends the program.
#[derive(Clone, Copy, Debug)]
pub struct Interrupt(&'static AtomicBool);

static CAME: AtomicBool = AtomicBool::new(false);
static AWAITED: OnceLock<()> = OnceLock::new();

/// `timeout` signals the program and then its process group. Signals within this time are one request.
const SAME_SIGNAL: Duration = Duration::from_millis(500);

/// What a shell shows of a program that was ended by Ctrl-C.
const ENDED_BY_INTERRUPT: i32 = 130;

impl Interrupt {
    pub fn awaited() -> Self {
        AWAITED.get_or_init(|| {
            let mut first = None;
            let noted = ctrlc::set_handler(move || {
                CAME.store(true, Ordering::Relaxed);
                if first.get_or_insert_with(Instant::now).elapsed() > SAME_SIGNAL {
                    std::process::exit(ENDED_BY_INTERRUPT);
                }
            });
            // Where no handler can be set, Ctrl-C goes on ending the program.
            drop(noted);
        });
        Interrupt(&CAME)
    }

    pub fn came(self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}
