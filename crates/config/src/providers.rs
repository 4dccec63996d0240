//! Config providers: references to external values, in the form `${PROVIDER:PATH:KEY}`
//! (4.4:clients/…/common/config/AbstractConfig.java, ConfigTransformer.java). Kafka's own three providers are
//! supported. The caller supplies the files and environment variables.

use std::collections::BTreeMap;

use disk::path;
use regex_lite::Regex;

use crate::ConfigError;
use crate::properties::{Properties, escape_non_ascii};

/// The files and environment variables that providers can read.
pub trait Sources {
    /// The content of a regular file; `None` if it cannot be read.
    fn file(&mut self, path: &str) -> Option<Vec<u8>>;
    fn variable(&self, name: &str) -> Option<String>;
}

/// Maximum number of bytes that all providers of a configuration can return together: 16 MiB. A file counts once for
/// each reference to it.
const MAX_PROVIDED_BYTES: usize = 16 << 20;

/// Wraps [`Sources`] and enforces [`MAX_PROVIDED_BYTES`].
struct LimitedSources<'a> {
    sources: &'a mut dyn Sources,
    bytes: usize,
}

impl LimitedSources<'_> {
    fn file(&mut self, path: &str) -> Result<Option<Vec<u8>>, ConfigError> {
        let content = self.sources.file(path);
        self.add_bytes(content.as_ref().map_or(0, Vec::len))?;
        Ok(content)
    }

    fn variable(&mut self, name: &str) -> Result<Option<String>, ConfigError> {
        let value = self.sources.variable(name);
        self.add_bytes(value.as_ref().map_or(0, String::len))?;
        Ok(value)
    }

    fn add_bytes(&mut self, bytes: usize) -> Result<(), ConfigError> {
        self.bytes += bytes;
        if self.bytes <= MAX_PROVIDED_BYTES {
            return Ok(());
        }
        Err(ConfigError::TooMuch {
            what: format!("config providers give {} bytes", self.bytes),
            most: MAX_PROVIDED_BYTES,
        })
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    File,
    Directory,
    Environment,
    /// A plug-in, such as Strimzi's provider of Kubernetes secrets.
    Plugin,
}

/// What to do if a provider's class or file is not available on this machine.
#[derive(Clone, Copy, PartialEq, Eq)]
enum UnavailablePolicy {
    Fail,
    KeepReference,
}

struct Provider {
    kind: Kind,
    policy: UnavailablePolicy,
    /// The provider can read only files below these paths, unless there are none.
    allowed_paths: Vec<String>,
    /// The provider can read only variables whose names match; `None` means any variable.
    allowed_variables: Option<Regex>,
}

enum Lookup {
    Value(String),
    /// The provider has no such value. As in Kafka, the reference stays in the text.
    NotFound,
    /// The value is unavailable on this machine, but may exist on the real node.
    Unavailable,
}

const PROVIDERS: &str = "config.providers";

/// Expands the provider references in `lines`, the (key, value) pairs of a configuration. A reference without a value stays unchanged.
pub fn resolve<'a>(
    lines: impl IntoIterator<Item = (&'a str, &'a str)>,
    sources: &mut dyn Sources,
) -> Result<BTreeMap<String, String>, ConfigError> {
    resolve_with(lines, sources, UnavailablePolicy::Fail).map(|(lines, _)| lines)
}

/// Like [`resolve`], for the configuration of another machine: references to plug-in providers and to missing files stay
/// unchanged too. Also returns the keys with references that only that machine can resolve.
pub fn resolve_available<'a>(
    lines: impl IntoIterator<Item = (&'a str, &'a str)>,
    sources: &mut dyn Sources,
) -> Result<(BTreeMap<String, String>, Vec<String>), ConfigError> {
    resolve_with(lines, sources, UnavailablePolicy::KeepReference)
}

fn resolve_with<'a>(
    lines: impl IntoIterator<Item = (&'a str, &'a str)>,
    sources: &mut dyn Sources,
    policy: UnavailablePolicy,
) -> Result<(BTreeMap<String, String>, Vec<String>), ConfigError> {
    let lines = lines
        .into_iter()
        .map(|(key, value)| (key.to_owned(), value.to_owned()));
    let mut lines: BTreeMap<String, String> = lines.collect();
    let providers = parse_providers(&lines, policy)?;
    let mut unresolved = Vec::new();
    let mut sources = LimitedSources { sources, bytes: 0 };
    for (key, value) in &mut lines {
        let is_available;
        (*value, is_available) = resolve_value(value, &providers, &mut sources)?;
        if !is_available {
            unresolved.push(key.clone());
        }
    }
    Ok((lines, unresolved))
}

fn parse_providers(
    lines: &BTreeMap<String, String>,
    policy: UnavailablePolicy,
) -> Result<BTreeMap<String, Provider>, ConfigError> {
    let mut providers = BTreeMap::new();
    let names = lines.get(PROVIDERS).map_or("", String::as_str);
    for name in names.split(',').filter(|name| !name.is_empty()) {
        let key = format!("{PROVIDERS}.{name}.class");
        let Some(class) = lines.get(&key) else {
            continue;
        };
        let builtin = class.strip_prefix("org.apache.kafka.common.config.provider.");
        let kind = match builtin {
            Some("FileConfigProvider") => Kind::File,
            Some("DirectoryConfigProvider") => Kind::Directory,
            Some("EnvVarConfigProvider") => Kind::Environment,
            None if policy == UnavailablePolicy::KeepReference => Kind::Plugin,
            _ => {
                let problem =
                    format!("{key}={class} is not one of Kafka's built-in config providers");
                return Err(ConfigError::Provider { problem });
            }
        };
        let allowed = lines.get(&format!("{PROVIDERS}.{name}.param.allowed.paths"));
        let allowed_paths = match allowed {
            Some(paths) if !paths.is_empty() => paths.split(',').map(str::to_owned).collect(),
            _ => Vec::new(),
        };
        if let Some(path) = allowed_paths.iter().find(|path| !path.starts_with('/')) {
            let problem = format!("{path} of config provider {name} is not an absolute path");
            return Err(ConfigError::Provider { problem });
        }
        let pattern = lines.get(&format!("{PROVIDERS}.{name}.param.allowlist.pattern"));
        let pattern = pattern.filter(|_| kind == Kind::Environment);
        let provider = Provider {
            kind,
            policy,
            allowed_paths,
            allowed_variables: pattern
                .map(|pattern| compile_allowlist(name, pattern))
                .transpose()?,
        };
        providers.insert(name.to_owned(), provider);
    }
    Ok(providers)
}

/// Compiles `allowlist.pattern`, which must match an entire name (4.4:clients/…/config/provider/EnvVarConfigProvider.java).
fn compile_allowlist(provider: &str, pattern: &str) -> Result<Regex, ConfigError> {
    // Validate the bare pattern first, because the anchoring group could balance its unmatched parentheses.
    let anchored = Regex::new(pattern).and_then(|_| Regex::new(&format!("^(?:{pattern})$")));
    anchored.map_err(|error| ConfigError::Provider {
        problem: format!(
            "allowlist.pattern of {provider} is invalid, or has Java syntax that kraftsim cannot evaluate: {error}"
        ),
    })
}

/// Replaces each `${PROVIDER:PATH:KEY}` or `${PROVIDER:KEY}` in a value. Also returns whether all were available on this machine.
fn resolve_value(
    value: &str,
    providers: &BTreeMap<String, Provider>,
    sources: &mut LimitedSources,
) -> Result<(String, bool), ConfigError> {
    let (mut result, mut is_available) = (String::new(), true);
    let mut rest = value;
    while let Some((before, tail)) = rest.split_once("${")
        && let Some((reference, after)) = tail.split_once('}')
    {
        result.push_str(before);
        let lookup = if let Some((name, path_and_key)) = reference.split_once(':')
            && let Some(provider) = providers.get(name)
        {
            let (path, key) = path_and_key.split_once(':').unwrap_or(("", path_and_key));
            provider.get(path, key, sources)?
        } else {
            Lookup::NotFound
        };
        is_available &= !matches!(lookup, Lookup::Unavailable);
        match lookup {
            Lookup::Value(value) => result.push_str(&value),
            Lookup::NotFound | Lookup::Unavailable => result.extend(["${", reference, "}"]),
        }
        rest = after;
    }
    result.push_str(rest);
    Ok((result, is_available))
}

impl Provider {
    fn get(
        &self,
        path: &str,
        key: &str,
        sources: &mut LimitedSources,
    ) -> Result<Lookup, ConfigError> {
        let allowed = self.allowed_variables.as_ref();
        let value = match self.kind {
            Kind::Plugin => None,
            Kind::Environment if !path.is_empty() => {
                let problem = format!("a config provider of variables has no path: {path}");
                return Err(ConfigError::Provider { problem });
            }
            Kind::Environment if allowed.is_none_or(|pattern| pattern.is_match(key)) => {
                sources.variable(key)?
            }
            Kind::Directory if self.allows(path) => {
                let content = sources.file(&format!("{path}/{key}"))?;
                content.map(|content| String::from_utf8_lossy(&content).into_owned())
            }
            Kind::File if self.allows(path) => return self.get_from_file(path, key, sources),
            _ => return Ok(Lookup::NotFound),
        };
        Ok(value.map_or(Lookup::Unavailable, Lookup::Value))
    }

    fn get_from_file(
        &self,
        path: &str,
        key: &str,
        sources: &mut LimitedSources,
    ) -> Result<Lookup, ConfigError> {
        let unreadable = || ConfigError::Provider {
            problem: format!("a config provider cannot read {path}"),
        };
        let content = sources.file(path)?;
        if content.is_none() && self.policy == UnavailablePolicy::KeepReference {
            return Ok(Lookup::Unavailable);
        }
        let content = content.and_then(|content| String::from_utf8(content).ok());
        // The properties parser reads ISO 8859-1, so non-ASCII characters must be escaped first.
        let escaped = escape_non_ascii(&content.ok_or_else(unreadable)?);
        let properties = Properties::parse(path, &escaped.into()).map_err(|_| unreadable())?;
        let value = properties.get(key).map(str::to_owned);
        Ok(value.map_or(Lookup::NotFound, Lookup::Value))
    }

    fn allows(&self, path: &str) -> bool {
        if path.is_empty() {
            return false;
        }
        let path = path::normalize(path);
        let is_below = |allowed: &String| {
            let rest = path.strip_prefix(path::normalize(allowed).trim_end_matches('/'));
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        self.allowed_paths.is_empty()
            || path.starts_with('/') && self.allowed_paths.iter().any(is_below)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct FixedSources;

    impl Sources for FixedSources {
        fn file(&mut self, path: &str) -> Option<Vec<u8>> {
            match path {
                "/s" => Some("id=5\nname=\u{e4}\n".as_bytes().to_vec()),
                "/escaped" => Some(r"name=\ä\\ä\\\ä".as_bytes().to_vec()),
                "/d/id" => Some(b"7".to_vec()),
                "/large" => Some(vec![b'#'; 1 << 20]),
                _ => None,
            }
        }

        fn variable(&self, name: &str) -> Option<String> {
            (name == "ID").then(|| "9".to_owned())
        }
    }

    fn resolved(text: &str) -> Result<String, ConfigError> {
        let class = "org.apache.kafka.common.config.provider";
        let (file, directory, env) = (
            format!("{class}.FileConfigProvider"),
            format!("{class}.DirectoryConfigProvider"),
            format!("{class}.EnvVarConfigProvider"),
        );
        let lines = [
            ("config.providers", "file,directory,env,allowed"),
            ("config.providers.file.class", file.as_str()),
            ("config.providers.directory.class", directory.as_str()),
            ("config.providers.env.class", env.as_str()),
            ("config.providers.allowed.class", file.as_str()),
            ("config.providers.allowed.param.allowed.paths", "/d,/e"),
            ("x", text),
        ];
        resolve(lines, &mut FixedSources).map(|lines| lines["x"].clone())
    }

    #[test]
    fn references_are_replaced() {
        for (text, expected) in [
            ("${file:/s:id}", "5"),
            ("a${file:/s:name}b${env:ID}", "a\u{e4}b9"),
            ("${file:/escaped:name}", r"ä\ä\ä"),
            ("${file:/s:none}", "${file:/s:none}"),
            ("${file:id}", "${file:id}"),
            ("${directory:/d:id}", "7"),
            ("${directory:/d:none}", "${directory:/d:none}"),
            ("${allowed:/s:id}", "${allowed:/s:id}"),
            ("${vault:a:b} ${x} ${", "${vault:a:b} ${x} ${"),
        ] {
            assert_eq!(resolved(text).as_deref(), Ok(expected), "{text}");
        }
        assert!(resolved("${file:/nowhere:id}").is_err());
        assert!(resolved("${env:a:ID}").is_err());
    }

    #[test]
    fn an_allowlist_must_match_the_whole_name() {
        let resolve_with_allowlist = |pattern: &str, reference: &str| {
            let class = "org.apache.kafka.common.config.provider.EnvVarConfigProvider";
            let lines = [
                ("config.providers", "env"),
                ("config.providers.env.class", class),
                ("config.providers.env.param.allowlist.pattern", pattern),
                ("x", reference),
            ];
            let (lines, unresolved) = resolve_available(lines, &mut FixedSources).ok()?;
            Some((lines["x"].clone(), unresolved.len()))
        };
        for (pattern, reference, value, unresolved) in [
            ("A|I.", "${env:ID}", "9", 0),
            ("I|D", "${env:ID}", "${env:ID}", 0),
            ("I.", "${env:IP}", "${env:IP}", 1),
        ] {
            let expected = Some((value.to_owned(), unresolved));
            assert_eq!(resolve_with_allowlist(pattern, reference), expected);
        }
        for pattern in ["*", "a)(b", "(?!A).*"] {
            assert_eq!(resolve_with_allowlist(pattern, ""), None, "{pattern}");
        }
    }

    #[test]
    fn provider_output_is_limited() {
        let repeated = |times| resolved(&"${file:/large:k}".repeat(times));
        assert!(repeated(16).is_ok());
        assert!(matches!(repeated(17), Err(ConfigError::TooMuch { .. })));
    }

    #[test]
    fn without_providers_nothing_is_replaced() {
        let lines = resolve([("x", "${env:ID}")], &mut FixedSources).unwrap();
        assert_eq!(lines["x"], "${env:ID}");
    }
}
