//! Prints the simulated output of Kafka's command-line tools.

use std::io;

use rehearse::ToolOutput;
use terminal::Console;
use terminal::console::Tone;

pub(in crate::command) fn print(console: &mut Console, outputs: &[ToolOutput]) -> io::Result<()> {
    for output in outputs {
        let command = console.paint(Tone::Strong, output.command);
        writeln!(console.out, "  {command}")?;
        for line in &output.lines {
            writeln!(console.out, "    {line}")?;
        }
    }
    Ok(())
}
