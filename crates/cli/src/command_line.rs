//! Parses a command line, runs the command, and converts the result to an exit status.

use std::ffi::OsString;

use clap::{CommandFactory as _, FromArgMatches as _};
use files::invisible::Invisible;
use output::{Block, Summary, Tone};
use terminal::guard::{Guard, Stream};
use terminal::{CommandError, Console, Diagnosis, Exit, Layout, Style};

use crate::verdict::{Ending, Requested};
use crate::{cli, command, help};

/// Runs a command line, whose first argument is the program name, and writes its output to `console`.
///
/// ```
/// # use cli as kraftsim;
/// # use terminal::{Console, Exit, Style};
///
/// let (mut out, mut err) = (Vec::new(), Vec::new());
/// let exit = kraftsim::run(["kraftsim", "--version"], &mut Console::new(&mut out, &mut err, Style::Plain));
/// assert_eq!(exit, Exit::Success);
/// assert!(String::from_utf8_lossy(&out).starts_with("kraftsim "));
/// ```
pub fn run<I, A>(args: I, console: &mut Console) -> Exit
where
    I: IntoIterator<Item = A>,
    A: Into<OsString> + Clone,
{
    let mut out = Guard::new(&mut *console.out, Stream::Results, console.style);
    let mut err = Guard::new(&mut *console.err, Stream::Diagnostics, console.style);
    let mut guarded = Console::new(&mut out, &mut err, console.style);
    let args: Vec<OsString> = args.into_iter().map(Into::into).collect();
    let command_line = args.iter().map(|word| word.to_string_lossy().into_owned());
    guarded.typed = command_line.collect();
    let args = match command::format::normalize_args(args) {
        Ok(args) => args,
        Err(usage) => {
            let written = writeln!(guarded.err, "not formatted: usage: {usage}");
            let result = written.map(|()| Exit::Failed).map_err(CommandError::from);
            return finish(result, &mut guarded);
        }
    };
    let root = help::customize_subcommands(cli::Cli::command());
    let matches = help::grouped(root, &args).try_get_matches_from(&args);
    let parsed = matches.and_then(|matches| cli::Cli::from_arg_matches(&matches));
    match &parsed {
        // `collect` writes a binary archive, so it bypasses the `Guard`, which escapes control characters and ignores a closed pipe.
        Ok(cli) if matches!(cli.command, cli::CliCommand::Collect(_)) => {
            let mut raw_console = Console::new(&mut *console.out, &mut err, console.style);
            return finish(cli.command.run(&mut raw_console), &mut raw_console);
        }
        Err(help) if !help.use_stderr() => return print_clap_message(help, &mut guarded),
        _ => {}
    }
    let requested = Requested::by(
        args.get(1..).unwrap_or_default(),
        crate::command::rehearse::path_file::lines_as_options,
    );
    requested.begin();
    let result = match parsed {
        Ok(cli) => cli.command.run(&mut guarded),
        Err(error) => Ok(print_clap_message(&error, &mut guarded)),
    };
    let known_count = guarded.errors.len();
    let (exit, errors) = (finish(result, &mut guarded), guarded.errors);
    let ending = Ending {
        exit,
        is_aborted: errors.len() > known_count,
        errors,
        has_output: out.is_used(),
    };
    requested.end(
        &mut Console::new(&mut out, &mut err, console.style),
        &ending,
    );
    exit
}

/// Flushes standard output, prints the command's error if there is one, and returns the exit status.
fn finish(result: Result<Exit, CommandError>, console: &mut Console) -> Exit {
    // If both streams go to the same terminal, the earlier output must come before the error.
    let flushed = console.out.flush();
    let diagnosis = match (result, flushed) {
        (Ok(exit), Ok(())) => return exit,
        (Err(CommandError::Diagnosis(diagnosis)), _) => *diagnosis,
        (Err(CommandError::Output(error)), _) | (Ok(_), Err(error)) => {
            Diagnosis::new(format!("cannot write the output: {error}"))
        }
    };
    // A failed write to standard error cannot be reported.
    let text = Layout::new(Style::Plain).blocks(&[diagnosis.to_block()]);
    let _ = console.err.write_all(text.as_bytes());
    console.errors.push(diagnosis.to_summary());
    Exit::BadInput
}

/// Prints clap's output for `--help`, `--version` or a usage error.
fn print_clap_message(error: &clap::Error, console: &mut Console) -> Exit {
    let rendered = error.render();
    let text = match console.style {
        Style::Plain => rendered.to_string(),
        Style::Colour => rendered.ansi().to_string(),
    };
    if error.use_stderr() {
        let _ = console.err.write_all(wrap_usage_error(&text).as_bytes());
        let invisible =
            |(at, argument): (usize, &String)| Some((at, Invisible::first_in(argument)?));
        if let Some((at, found)) = console.typed.iter().enumerate().skip(1).find_map(invisible) {
            let _ = writeln!(console.err, "note: argument {at} has {found}");
        }
        console.errors.push(usage_error(&rendered.to_string()));
        return Exit::BadInput;
    }
    let result = console
        .out
        .write_all(text.as_bytes())
        .map_err(CommandError::from);
    finish(result.map(|()| Exit::Success), console)
}

/// The first line of clap's text is the message.
fn usage_error(text: &str) -> Summary {
    let mut lines = text.lines().filter(|line| !line.is_empty());
    let message = lines.next().unwrap_or_default();
    Summary::new(Tone::Bad, "error", message.trim_start_matches("error: "))
        .with(Block::lines(lines))
}

/// clap wraps only its help, and an error can list all releases.
fn wrap_usage_error(text: &str) -> String {
    let options = textwrap::Options::new(Layout::new(Style::Plain).width())
        .subsequent_indent("  ")
        .break_words(false)
        .word_separator(textwrap::WordSeparator::AsciiSpace)
        .word_splitter(textwrap::WordSplitter::NoHyphenation);
    text.lines()
        .map(|line| textwrap::fill(line, &options) + "\n")
        .collect()
}

#[cfg(test)]
pub(crate) mod testing {
    use terminal::{Console, Exit, Style};

    /// The standard output of a command line, which must be valid.
    pub(crate) fn output(args: &[&str]) -> String {
        let (mut out, mut err) = (Vec::new(), Vec::new());
        let line = ["kraftsim"].iter().chain(args).copied();
        let exit = super::run(line, &mut Console::new(&mut out, &mut err, Style::Plain));
        assert_ne!(exit, Exit::BadInput, "{}", String::from_utf8_lossy(&err));
        String::from_utf8(out).unwrap()
    }
}

#[cfg(test)]
mod tests {
    use std::io::{self, Write};

    use super::*;

    fn print_help_to(mut out: impl Write) -> (Exit, String) {
        let mut err = Vec::new();
        let exit = run(
            ["kraftsim", "--help"],
            &mut Console::new(&mut out, &mut err, Style::Plain),
        );
        (exit, String::from_utf8(err).unwrap())
    }

    #[test]
    fn a_closed_pipe_is_not_a_failure() {
        let (_, closed_pipe) = io::pipe().unwrap();
        assert_eq!(print_help_to(closed_pipe), (Exit::Success, String::new()));
    }

    #[test]
    fn a_write_error_is_a_failure() {
        let (exit, message) = print_help_to(io::Cursor::new([0; 0]));
        assert_eq!(exit, Exit::BadInput);
        assert!(
            message.starts_with("error: cannot write the output: "),
            "{message}"
        );
    }
}
