//! [`Options`]: combines kraftsim's default JVM options with the user's.

/// The options that only tune the JVM. The user's choice replaces them.
const TUNING_OPTIONS: &[&str] = &[
    // Disable the optimizing JIT compiler, which costs more time than it saves in runs of up to a minute.
    "-XX:TieredStopAtLevel=1",
    // One compiler thread keeps up with the one thread that runs Kafka, and further ones add a tenth to the start.
    "-XX:CICompilerCount=1",
    // Compile early: the code that starts a node runs only a few times per simulation, and would stay interpreted for a minute.
    "-XX:Tier0InvokeNotifyFreqLog=6",
    "-XX:Tier3InvocationThreshold=60",
    "-XX:Tier3MinInvocationThreshold=10",
    "-XX:Tier3BackEdgeThreshold=5000",
    // Reflection generates a class for a method after this many calls, which pays off only for methods used in every simulation step.
    "-Dsun.reflect.inflationThreshold=500",
    "-XX:+UseSerialGC",
    // Nearly all objects die within a simulation step, and a small young generation touches less memory.
    "-Xmn32m",
    "-XX:+UseTransparentHugePages",
    "-Xms512m",
    "-Xmx2g",
    // The default metaspace size causes full garbage collections while the classes are loaded.
    "-XX:MetaspaceSize=128m",
    "-XX:-UsePerfData",
];
/// The options on which the runs depend. They follow those of `JAVA_TOOL_OPTIONS`, and so override them.
const REQUIRED_OPTIONS: &[&str] = &[
    // Kafka would catch an `OutOfMemoryError`, and turn it into a fault or a response.
    "-XX:+ExitOnOutOfMemoryError",
    // Kafka iterates over maps whose keys have identity hashes, such as its listeners. This makes all of those hashes equal.
    "-XX:+UnlockExperimentalVMOptions",
    "-XX:hashCode=2",
    // Compiled code would omit the stack trace that shows the location of a fault.
    "-XX:-OmitStackTraceInFastThrow",
    // `Determinism.java` replaces the hash salt of `ImmutableCollections`. Delay JIT compilation, which would inline the old salt.
    "-XX:CompileCommand=quiet",
    "-XX:CompileCommand=CompileThresholdScaling,java/util/ImmutableCollections*.*,70.0",
    // Keep the JVM's own messages off standard output, which carries its replies to kraftsim.
    "-XX:+DisplayVMOutputToStderr",
    "-Xlog:disable",
    "-Djava.nio.file.spi.DefaultFileSystemProvider=kraftsim.TracedProvider",
    "-Duser.timezone=UTC",
    "-Duser.language=en",
];
/// The environment variable with extra options. Setting it also shows the JVM's output and enables the build's logging backend.
const KRAFTSIM_VARIABLE: &str = "KRAFTSIM_JAVA_OPTS";
/// The environment variables from which every JVM reads options.
pub(crate) const JAVA_VARIABLES: [&str; 3] =
    ["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"];

/// The user's JVM options: the name and value of each environment variable that supplies some.
pub(crate) struct Options(Vec<(&'static str, String)>);

fn is_debugger(option: &str) -> bool {
    option.starts_with("-agentlib:jdwp=") || option.starts_with("-Xrunjdwp:")
}

/// The name of what an option sets. Options that can contradict each other have the same name.
fn setting(option: &str) -> &str {
    let name = option.split_once('=').map_or(option, |(name, _)| name);
    let name = name
        .trim_start_matches("-XX:")
        .trim_start_matches(['+', '-']);
    match name {
        "MaxHeapSize" | "InitialHeapSize" | "MaxRAMPercentage" | "InitialRAMPercentage" => "heap",
        _ if name.starts_with("Xmx") || name.starts_with("Xms") => "heap",
        "TieredStopAtLevel" | "TieredCompilation" | "CICompilerCount" => "compilers",
        "NewSize" | "MaxNewSize" => "young generation",
        _ if name.starts_with("Xmn") => "young generation",
        "UseSerialGC" | "UseParallelGC" | "UseG1GC" | "UseZGC" | "UseShenandoahGC"
        | "UseEpsilonGC" => "collector",
        _ => name,
    }
}

impl Options {
    pub(crate) fn from_environment() -> Self {
        let names = JAVA_VARIABLES.into_iter().chain([KRAFTSIM_VARIABLE]);
        let variables = names.filter_map(|name| Some((name, std::env::var(name).ok()?)));
        Options(variables.collect())
    }

    pub(crate) fn variable_names(&self) -> Vec<&'static str> {
        self.0.iter().map(|(name, _)| *name).collect()
    }

    pub(crate) fn user_options(&self) -> impl Iterator<Item = &str> {
        self.0
            .iter()
            .flat_map(|(_, value)| value.split_whitespace())
    }

    pub(crate) fn has_debugger(&self) -> bool {
        self.user_options().any(is_debugger)
    }

    pub(crate) fn shows_output(&self) -> bool {
        self.variable_names().contains(&KRAFTSIM_VARIABLE) || self.has_debugger()
    }

    /// Returns the JVM arguments, without the defaults that conflict with the user's options.
    pub(crate) fn arguments(&self) -> Vec<&str> {
        let mut arguments = TUNING_OPTIONS.to_vec();
        arguments.retain(|default| {
            self.user_options()
                .all(|option| setting(option) != setting(default))
        });
        arguments.extend(REQUIRED_OPTIONS);
        if !self.shows_output() {
            // Log4j's warning that it has no backend could be mistaken for the cause of a failure.
            arguments.push("-Dlog4j2.statusLoggerLevel=OFF");
        }
        let extra_options = self.0.iter().filter(|(name, _)| *name == KRAFTSIM_VARIABLE);
        arguments.extend(extra_options.flat_map(|(_, value)| value.split_whitespace()));
        arguments
    }
}

/// Rewrites a debugger option to listen on a free port, for use when another JVM holds the configured one. Other options are unchanged.
pub(crate) fn with_free_port(option: &str) -> &str {
    if is_debugger(option) && option.contains("server=y") {
        "-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:0"
    } else {
        option
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn user_options_override_conflicting_defaults() {
        for variable in JAVA_VARIABLES.into_iter().chain([KRAFTSIM_VARIABLE]) {
            let dropped_defaults = |user_options: &str| {
                let options = Options(vec![(variable, user_options.to_owned())]);
                let mut defaults = [TUNING_OPTIONS, REQUIRED_OPTIONS].concat();
                defaults.retain(|default| !options.arguments().contains(default));
                defaults.join(" ")
            };
            for (user_options, expected) in [
                ("-ea -Duser.language=de", ""),
                ("-ea -XX:+UseG1GC", "-XX:+UseSerialGC"),
                ("-Xmx4g", "-Xms512m -Xmx2g"),
                ("-Xms4g", "-Xms512m -Xmx2g"),
                ("-XX:MaxRAMPercentage=50", "-Xms512m -Xmx2g"),
                ("-Xmn1g", "-Xmn32m"),
                (
                    "-XX:TieredStopAtLevel=4",
                    "-XX:TieredStopAtLevel=1 -XX:CICompilerCount=1",
                ),
                ("-XX:+UsePerfData", "-XX:-UsePerfData"),
            ] {
                assert_eq!(dropped_defaults(user_options), expected);
            }
        }
    }
}
