use campaign::ProfileKind;
use clap::builder::{PossibleValue, TypedValueParser};
use clap::error::ErrorKind;

/// Parses `--profile`: a built-in name or the path of a TOML file. Shell completions offer the built-in names.
#[derive(Clone)]
pub(super) struct ProfileParser;

impl TypedValueParser for ProfileParser {
    type Value = ProfileKind;

    fn parse_ref(
        &self,
        command: &clap::Command,
        argument: Option<&clap::Arg>,
        value: &std::ffi::OsStr,
    ) -> Result<ProfileKind, clap::Error> {
        let text = value.to_string_lossy();
        ProfileKind::named(&text).map_err(|reason| {
            let argument = argument.map_or_default(ToString::to_string);
            let message = format!("invalid value '{text}' for '{argument}': {reason}\n");
            clap::Error::raw(ErrorKind::ValueValidation, message).with_cmd(command)
        })
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(ProfileKind::names().map(PossibleValue::new)))
    }
}
