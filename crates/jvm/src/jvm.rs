//! [`Jvm`]: exchanges frames with a running JVM, and diagnoses its failures.

use std::io::{self, BufRead as _, BufReader, PipeReader, PipeWriter, Read, Write};
use std::process::{Child, Command, ExitStatus};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use bytes::Bytes;
use node::external::DriverError;
use tempfile::TempDir;

use crate::options::Options;

pub(crate) const NEEDS_JDK: &str =
    "real nodes need a JDK 25 or later, in JAVA_HOME or, if that is not set, on the PATH";
const MAX_OUTPUT_BYTES: usize = 1 << 16;
const MAX_REASON_LINES: usize = 8;
/// How long to wait for a failed JVM to print its error and exit.
const EXIT_TIMEOUT: Duration = Duration::from_secs(3);

/// A connection to a JVM. Each frame that is sent has exactly one frame as its reply.
pub(crate) trait Pipe: Send {
    fn exchange(&mut self, frame: &[u8]) -> Result<Bytes, DriverError>;
}

/// Joins the last lines of a JVM's output, skipping informational messages and stack frames.
pub(crate) fn failure_reason(output: &str) -> String {
    const IGNORED: [&str; 7] = [
        "SLF4J",
        "WARNING",
        "Picked up ",
        "NOTE: ",
        "Listening for ",
        "at ",
        "... ",
    ];
    let is_ignored = |line: &str| IGNORED.iter().any(|prefix| line.starts_with(prefix));
    let lines: Vec<&str> = output
        .lines()
        .map(|line| line.trim_matches(['#', ' ', '\t']))
        .filter(|line| !line.is_empty() && !is_ignored(line))
        .collect();
    lines[lines.len().saturating_sub(MAX_REASON_LINES)..].join("; ")
}

/// Reads a JVM's output until it exits, copies it to `echo`, and returns the last `MAX_OUTPUT_BYTES`.
fn tail_output(mut output: PipeReader, mut echo: Option<io::Stderr>) -> Vec<u8> {
    let (mut tail, mut buffer) = (Vec::new(), [0; 8192]);
    while let Ok(length @ 1..) = output.read(&mut buffer) {
        echo.take_if(|stderr| stderr.write_all(&buffer[..length]).is_err());
        tail.extend_from_slice(&buffer[..length]);
        tail.drain(..tail.len().saturating_sub(MAX_OUTPUT_BYTES));
    }
    tail
}

type Channel = (Box<dyn Write + Send>, Box<dyn Read + Send>);

/// Creates the streams for commands and replies, and redirects everything else that the JVM prints to `output`.
fn connect(java: &mut Command, options: &Options, output: PipeWriter) -> io::Result<Channel> {
    java.stderr(output.try_clone()?);
    // Agents such as the debugger print to standard output. If the user sets JVM options, frames use a slower socket instead.
    #[cfg(unix)]
    if !options.variable_names().is_empty() {
        let (socket, child_socket) = std::os::unix::net::UnixStream::pair()?;
        java.arg("socket")
            .stdin(std::os::fd::OwnedFd::from(child_socket))
            .stdout(output);
        return Ok((Box::new(socket.try_clone()?), Box::new(socket)));
    }
    let ((stdin, commands), (replies, stdout)) = (io::pipe()?, io::pipe()?);
    java.stdin(stdin).stdout(stdout);
    Ok((Box::new(commands), Box::new(replies)))
}

/// A running JVM. The process is killed on drop, and exits by itself when its standard input closes.
pub(crate) struct Jvm {
    child: Child,
    commands: Box<dyn Write + Send>,
    replies: BufReader<Box<dyn Read + Send>>,
    /// Receives the tail of the JVM's output after the JVM has exited.
    output: mpsc::Receiver<Vec<u8>>,
    option_env_vars: Vec<&'static str>,
    failure: Option<DriverError>,
    /// The temporary directory with the files of the JVM's nodes.
    _directory: TempDir,
    /// Tokens that are held until the JVM is dropped. The launcher checks their reference counts to learn whether the JVM still runs.
    _leases: Vec<Arc<()>>,
}

impl Jvm {
    pub(crate) fn start(
        mut java: Command,
        options: &Options,
        directory: TempDir,
        leases: Vec<Arc<()>>,
    ) -> Result<Self, DriverError> {
        let start_error = |error: io::Error| match error.kind() {
            io::ErrorKind::NotFound => {
                DriverError(format!("java does not start: {error}; {NEEDS_JDK}"))
            }
            _ => DriverError(format!("java does not start: {error}")),
        };
        let (reader, writer) = io::pipe().map_err(start_error)?;
        let (commands, replies) = connect(&mut java, options, writer).map_err(start_error)?;
        let ((sender, output), echo) = (mpsc::channel(), options.shows_output().then(io::stderr));
        std::thread::Builder::new()
            .spawn(move || sender.send(tail_output(reader, echo)))
            .map_err(start_error)?;
        // In a separate process group, the JVM does not receive Ctrl-C, so that kraftsim can shut down cleanly. A JVM that a debugger
        // may have suspended stays in the group, because it would not notice the shutdown.
        #[cfg(unix)]
        if !options.has_debugger() {
            std::os::unix::process::CommandExt::process_group(&mut java, 0);
        }
        Ok(Jvm {
            child: java.spawn().map_err(start_error)?,
            commands,
            replies: BufReader::with_capacity(1 << 16, replies),
            output,
            option_env_vars: options.variable_names(),
            failure: None,
            _directory: directory,
            _leases: leases,
        })
    }

    fn transfer(&mut self, frame: &[u8]) -> io::Result<Bytes> {
        let size = u32::try_from(frame.len()).map_err(io::Error::other)?;
        self.commands
            .write_all(&[&size.to_be_bytes(), frame].concat())?;
        // Detect stray text, such as a crash report. A length prefix that starts with a printable byte would mean 512 MiB or more.
        if let Ok([b' '..=u8::MAX, ..]) = self.replies.fill_buf() {
            let reason = "something else writes to its standard output";
            return Err(io::Error::other(reason));
        }
        let mut size = [0; 4];
        self.replies.read_exact(&mut size)?;
        let mut reply = vec![0; u32::from_be_bytes(size) as usize];
        self.replies.read_exact(&mut reply)?;
        Ok(reply.into())
    }

    fn kill(&mut self) -> io::Result<ExitStatus> {
        // The JVM may have exited already.
        let _ = self.child.kill();
        self.child.wait()
    }

    /// Kills the JVM after a failed transfer, and builds an error from its exit status and output.
    fn diagnose(&mut self, error: &io::Error) -> DriverError {
        let (status, output) = match (self.output.recv_timeout(EXIT_TIMEOUT), self.kill()) {
            (Ok(mut output), Ok(status)) => {
                // Ignore errors: the socket may have been reset.
                let _ = self.replies.read_to_end(&mut output);
                (status.to_string(), output)
            }
            _ => (error.to_string(), self.replies.buffer().to_vec()),
        };
        let output = String::from_utf8_lossy(&output);
        let mut parts = vec![failure_reason(&output)];
        if parts[0].is_empty() {
            "it printed no reason; a machine that is short of memory kills processes, and --jobs limits the JVMs".clone_into(&mut parts[0]);
        } else if output.contains("UnsupportedClassVersionError") {
            parts.push(NEEDS_JDK.to_owned());
        } else if output.contains("OutOfMemoryError") || output.contains("object heap") {
            parts.push("-Xmx in KRAFTSIM_JAVA_OPTS sets the size of the heap".to_owned());
        }
        if !self.option_env_vars.is_empty() {
            let variables = self.option_env_vars.join(" and ");
            parts.push(format!("it has options from {variables}"));
        }
        let details = parts.join("; ");
        DriverError(format!("the JVM has failed ({status}): {details}"))
    }
}

impl Pipe for Jvm {
    fn exchange(&mut self, frame: &[u8]) -> Result<Bytes, DriverError> {
        self.transfer(frame).map_err(|error| {
            let failure = self.failure.take().unwrap_or_else(|| self.diagnose(&error));
            self.failure.insert(failure).clone()
        })
    }
}

impl Drop for Jvm {
    fn drop(&mut self) {
        // Nothing depends on the exit status of a JVM that is no longer needed.
        let _ = self.kill();
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_failure_reason_omits_notices_and_stack_frames() {
        let output = "Picked up JAVA_TOOL_OPTIONS: -ea\nfirst\n\tat a.B.c(B.java:1)\n#\n# second\n";
        assert_eq!(super::failure_reason(output), "first; second");
    }
}
