//! The terminal debugger of `kraftsim step`, which steps through a scenario event by event.
//!
//! Reading order: `replay` (a finished run), `lanes`, `log_row` and `changes` (the displayed data), `stepper` (the UI state), `keys` (key
//! bindings), `view` (rendering).

mod changes;
mod keys;
mod lanes;
mod log_row;
mod replay;
mod stepper;
#[cfg(test)]
mod tests;
mod view;

use std::io::{self, IsTerminal as _};
use std::thread;
use std::time::Duration;

use files::json::Secrets;
use files::problems::LocatedProblem;
use files::scenarios::ScenarioText;
use ratatui::DefaultTerminal;
use ratatui::crossterm::event::{self, Event, KeyEventKind};
use terminal::{CommandError, Console, Diagnosis, Exit, Interrupt};

use crate::tui::keys::handle_key;
use crate::tui::stepper::Stepper;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Opens a scenario in the debugger, and returns when the user quits.
pub fn run(
    source: &ScenarioText,
    secrets: Secrets,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    if !io::stdin().is_terminal() || !io::stdout().is_terminal() {
        let error = Diagnosis::new("`kraftsim step` needs a terminal for its input and its output");
        let advice =
            "`kraftsim run FILE --trace` prints the events; `--report` writes an HTML report";
        return Err(error.advice(advice).into());
    }
    let mut stepper = match Stepper::new(source, secrets) {
        Ok(stepper) => stepper,
        Err(problem) => {
            return crate::printing::reject(console, &LocatedProblem::new(source, problem));
        }
    };
    // `try_init` also installs a panic hook that restores the terminal.
    let result =
        ratatui::try_init().and_then(|mut terminal| event_loop(&mut terminal, &mut stepper));
    let restore_result = ratatui::try_restore();
    let exit = result.map_err(|error| terminal_error(&error))?;
    restore_result.map_err(|error| terminal_error(&error))?;
    Ok(exit)
}

/// Runs a scenario, and returns the verdict that the debugger would show. This needs no terminal.
pub fn verdict(source: &ScenarioText) -> Result<engine::judge::Judgement, scenario::Problem> {
    Stepper::new(source, Secrets::Redacted).map(|stepper| stepper.replay.judgement)
}

fn terminal_error(error: &io::Error) -> Diagnosis {
    Diagnosis::new(format!("the terminal cannot be used: {error}"))
}

/// Forces an exit one second after a signal. The event loop hangs when the terminal window is closed, because crossterm loops on EOF.
fn exit_watchdog(interrupt: Interrupt) {
    while !interrupt.is_received() {
        thread::sleep(POLL_INTERVAL);
    }
    thread::sleep(10 * POLL_INTERVAL);
    // There may be no terminal left that could be restored.
    let _ = ratatui::try_restore();
    std::process::exit(i32::from(Exit::Interrupted.code()));
}

fn event_loop(terminal: &mut DefaultTerminal, stepper: &mut Stepper) -> io::Result<Exit> {
    let interrupt = Interrupt::install();
    thread::spawn(move || exit_watchdog(interrupt));
    loop {
        terminal.draw(|frame| view::draw(frame, stepper))?;
        while !event::poll(POLL_INTERVAL)? {
            if interrupt.is_received() {
                return Ok(Exit::Interrupted);
            }
        }
        if let Event::Key(key) = event::read()?
            && key.kind != KeyEventKind::Release
            && let Some(exit) = handle_key(stepper, key)
        {
            return Ok(exit);
        }
    }
}
