//! How a tool reaches the cluster: an address, and on a secured listener the user's client settings.

use releases::KafkaCommand;

use super::Instruction;
use crate::client_settings::option_of;

const CONTROLLER_SETTINGS: &str = "CONTROLLER_CLIENT_PROPERTIES";
const BROKER_SETTINGS: &str = "BROKER_CLIENT_PROPERTIES";

pub(super) struct Connection {
    /// It is quoted for the shell.
    pub(super) address: String,
    /// The shell variable that names the file with the settings. The two kinds of listeners often need different ones.
    variable: &'static str,
    /// `None` if no given node has the listener.
    is_secured: Option<bool>,
    /// A call that connects, and changes nothing.
    probe: KafkaCommand,
}

impl Connection {
    pub(super) fn to_controllers(address: String, is_secured: bool) -> Self {
        Connection {
            address,
            variable: CONTROLLER_SETTINGS,
            is_secured: Some(is_secured),
            probe: KafkaCommand::DescribeQuorum,
        }
    }

    pub(super) fn to_broker(address: String, is_secured: Option<bool>) -> Self {
        Connection {
            address,
            variable: BROKER_SETTINGS,
            is_secured,
            probe: KafkaCommand::ListOfflinePartitions,
        }
    }

    /// The shell expansion for the file with the settings; `None` unless they are required.
    pub(super) fn settings(&self) -> Option<String> {
        let variable = self.required_variable()?;
        Some(format!(
            "\"${{{variable}:?set it to the file with your client settings for this listener}}\""
        ))
    }

    fn required_variable(&self) -> Option<&'static str> {
        (self.is_secured == Some(true)).then_some(self.variable)
    }

    /// The call of a tool, which reads its settings from `file` if there is one.
    pub(super) fn call_with(
        &self,
        file: Option<&str>,
        command: KafkaCommand,
        values: &[(&str, &str)],
    ) -> String {
        let (option, variable) = (option_of(command), self.variable);
        let settings = match file {
            Some(file) => format!(" {option} {file}"),
            None if self.is_secured.is_none() => {
                format!(" ${{{variable}:+{option} \"${variable}\"}}")
            }
            None => String::new(),
        };
        let target = format!("{}{settings}", self.address);
        command.with(&[values, &[("BROKER", &*target), ("CONTROLLER", &*target)]].concat())
    }

    /// On a secured listener, a call that fails unless the settings in `file` work, with its `&&`.
    pub(super) fn probe(&self, file: Option<&str>) -> String {
        file.map_or_default(|_| format!("{} && ", self.call_with(file, self.probe, &[])))
    }

    /// The call that makes a change, after the probe.
    pub(super) fn change(&self, command: KafkaCommand, values: &[(&str, &str)]) -> String {
        let file = self.settings();
        self.probe(file.as_deref()) + &self.call_with(file.as_deref(), command, values)
    }

    /// Records what an instruction that calls `tool` needs on its host.
    pub(super) fn add_needs(&self, instruction: &mut Instruction, tool: Option<&'static str>) {
        instruction.tool = tool;
        instruction.client_settings = tool.and(self.required_variable());
    }
}
