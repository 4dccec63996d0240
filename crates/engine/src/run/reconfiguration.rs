//! Passes the properties that a scenario sets to the machines. Between two `set` lines, a configuration may contradict itself.

use config::ConfigError;
use records::NodeId;
use releases::Release;
use scenario::action::{Action, Declaration, DiskAction, ProcessAction};
use scenario::{Problem, Span};

use super::Run;

impl Run {
    /// Like [`Self::declare`], but a configuration that a later line could complete is refused only when it is read.
    pub(crate) fn declare_for_next_start(
        &mut self,
        declaration: &Declaration,
        span: &Span,
    ) -> Result<(), Problem> {
        self.spec.apply(declaration, span);
        self.spec.configure_starts(&mut self.world);
        let (Declaration::Set { .. } | Declaration::Unset { .. }) = declaration else {
            return Ok(());
        };
        for id in self.spec.nodes() {
            if let Err(problem) = self.configure(id, self.last_release(id)) {
                if self.has_invalid_value(id) {
                    return Err(problem);
                }
                self.unconfigured.insert(id);
            }
        }
        Ok(())
    }

    /// Whether every release refuses the value of a property, whatever the other properties are.
    fn has_invalid_value(&self, id: NodeId) -> bool {
        Release::ALL.iter().all(|release| {
            let properties = self.spec.properties_of(id);
            matches!(
                self.spec.parse_config(*release, properties),
                Err(ConfigError::Value { .. } | ConfigError::DuplicateRole { .. })
            )
        })
    }

    /// Configures all machines. Running processes keep the configuration of their start.
    pub(super) fn configure_all(&mut self) -> Result<(), Problem> {
        let mut nodes = self.spec.nodes().into_iter();
        nodes.try_for_each(|id| self.configure(id, self.last_release(id)))
    }

    /// Fails if a configuration is still not valid, although no further line can complete it.
    pub(crate) fn check_configs(&self) -> Result<(), Problem> {
        let mut nodes = self.unconfigured.iter();
        nodes.try_for_each(|id| self.spec.config(*id, self.last_release(*id)).map(drop))
    }

    /// Configures the machines that were left unconfigured, if this action reads their properties.
    pub(super) fn configure_readers(&mut self, action: &Action) -> Result<(), Problem> {
        for id in self.unconfigured.clone() {
            let release = match action {
                Action::Process(ProcessAction::Start(nodes, release))
                    if !self.is_up(id) && self.select_all(nodes).contains(&id) =>
                {
                    self.release_at_start(id, *release)
                }
                Action::Disk(DiskAction::Format(format))
                    if self.select_all(&format.nodes).contains(&id) =>
                {
                    self.spec.tool_release(format.release)
                }
                _ => continue,
            };
            self.configure(id, release)?;
        }
        Ok(())
    }

    fn last_release(&self, id: NodeId) -> Release {
        let machine = self.world.machine(id);
        machine.map_or_else(
            || self.spec.process_release(None),
            |machine| machine.rules().release,
        )
    }

    /// Gives a machine its properties, as `reader` parses them.
    fn configure(&mut self, id: NodeId, reader: Release) -> Result<(), Problem> {
        let config = self.spec.config(id, reader)?;
        self.world
            .add(config, self.spec.rules(self.last_release(id)));
        self.world.set_wall_clock(id, self.spec.clock_ms);
        self.unconfigured.remove(&id);
        Ok(())
    }
}
