//! Converts between the `KAFKA_*` environment variables of container images and server properties.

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

/// The property that a variable sets in the Apache and Confluent images; `None` if it is not a property variable.
/// `KAFKA_NODE_ID` sets `node.id`: `_` means a dot, `__` an underscore and `___` a dash.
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
    #[test]
    fn variables_map_to_properties_as_in_the_docker_images() {
        for (variable, property) in [
            ("PATH", None),
            ("KAFKA_HEAP_OPTS", None),
            ("KAFKA_NODE_ID", Some("node.id")),
            ("KAFKA_CFG_LOG_DIRS", Some("log.dirs")),
            ("KAFKA_A__B___C", Some("a_b-c")),
        ] {
            assert_eq!(
                super::property_name_in_any_image(variable).as_deref(),
                property
            );
        }
    }
}
