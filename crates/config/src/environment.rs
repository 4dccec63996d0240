//! Converts between the `KAFKA_*` environment variables of container images and server properties.

use crate::properties::Properties;

const PREFIX: &str = "KAFKA_";
/// Some Docker images use the prefix `KAFKA_CFG_`, which [`property_name`] converts to a leading `cfg.`.
const CFG_PREFIX: &str = "cfg.";

/// Variables that are not properties, although their names begin with `KAFKA_`
/// (`4.4:core/…/kafka/docker/KafkaDockerWrapper.scala`).
const NON_PROPERTY_VARIABLES: [&str; 11] = [
    "KAFKA_GC_LOG_OPTS",
    "KAFKA_HEAP_OPTS",
    "KAFKA_JMX_HOSTNAME",
    "KAFKA_JMX_OPTS",
    "KAFKA_JVM_PERFORMANCE_OPTS",
    "KAFKA_LOG4J_LOGGERS",
    "KAFKA_LOG4J_OPTS",
    "KAFKA_LOG4J_ROOT_LOGLEVEL",
    "KAFKA_OPTS",
    "KAFKA_TOOLS_LOG4J_LOGLEVEL",
    "KAFKA_VERSION",
];

/// Converts a file of environment variables to server properties as Kafka's Docker images do: `KAFKA_NODE_ID` becomes `node.id`. `_` means
/// a dot, `__` an underscore and `___` a dash. Quotation marks around a value are removed. Any other file is returned unchanged.
pub fn to_server_properties(file: Properties) -> Properties {
    if !is_environment(&file) {
        return file;
    }
    file.filter_map(|name, value| {
        let key = property_name_in_any_image(name)?;
        let quoted = |quote| value.strip_circumfix(quote, quote);
        let value = quoted('"').or_else(|| quoted('\'')).unwrap_or(value);
        Some((key, value.to_owned()))
    })
}

/// Whether all keys look like environment variable names, and at least one starts with `KAFKA_`.
fn is_environment(file: &Properties) -> bool {
    let is_name = |name: &str| {
        name.bytes()
            .all(|byte| byte == b'_' || byte.is_ascii_alphanumeric())
    };
    file.iter().all(|(name, _)| is_name(name))
        && file.iter().any(|(name, _)| name.starts_with(PREFIX))
}

/// The property that a variable sets in the Apache and Confluent images; `None` if it is not a property variable.
pub fn property_name(variable: &str) -> Option<String> {
    let name = variable
        .strip_prefix(PREFIX)
        .filter(|_| !NON_PROPERTY_VARIABLES.contains(&variable))?;
    let dotted = name.to_lowercase().replace('_', ".");
    Some(dotted.replace("...", "-").replace("..", "_"))
}

/// Like [`property_name`], but `KAFKA_CFG_` is accepted as a prefix too.
pub fn property_name_in_any_image(variable: &str) -> Option<String> {
    let key = property_name(variable)?;
    Some(key.strip_prefix(CFG_PREFIX).unwrap_or(&key).to_owned())
}

/// The inverse of [`property_name`].
pub fn variable_name(key: &str) -> String {
    let name = key.replace('_', "__").replace('-', "___").replace('.', "_");
    format!("{PREFIX}{}", name.to_uppercase())
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    fn read(text: &'static str) -> Vec<(String, String)> {
        let file = Properties::parse("f", &Bytes::from(text)).expect("these are properties");
        let properties = to_server_properties(file);
        let owned = |(key, value): (&str, &str)| (key.to_owned(), value.to_owned());
        properties.iter().map(owned).collect()
    }

    #[test]
    fn variables_map_to_properties_as_in_the_docker_images() {
        let environment = "PATH=/bin\nCLUSTER_ID=x\nKAFKA_HEAP_OPTS=-Xmx1g\nKAFKA_NODE_ID=1\nKAFKA_CFG_LOG_DIRS: '/a'\n\
                           KAFKA_LISTENERS=CONTROLLER://:9093\nKAFKA_A__B___C=d\n";
        let expected = [
            ("node.id", "1"),
            ("log.dirs", "/a"),
            ("listeners", "CONTROLLER://:9093"),
            ("a_b-c", "d"),
        ];
        assert_eq!(
            read(environment),
            expected.map(|(key, value)| (key.to_owned(), value.to_owned()))
        );
    }

    #[test]
    fn an_ordinary_properties_file_is_unchanged() {
        assert_eq!(read("node.id=1\nKAFKA_NODE_ID='2'\n").len(), 2);
        assert_eq!(read("node.id=1\nKAFKA_NODE_ID='2'\n")[1].1, "'2'");
    }
}
