//! The configuration of one node, as the user wrote it.

use std::collections::BTreeSet;

use releases::is_known_key;

use super::container::image::Image;
use super::container::mounts::Mount;
use super::container::service::Service;
use super::container::{bitnami, properties};
use super::lines::Lines;
use super::not_checked::NotChecked;
use super::setting::Setting;
use crate::misplaced_secret::{has_secret, shown_name};
use terminal::Diagnosis;

/// Properties that no release has validated yet, and how they came about.
#[derive(Clone, Debug, Default)]
pub(super) struct NodeSource {
    /// The file that the user named.
    pub(super) file: String,
    pub(super) lines: Lines,
    pub(super) container: Option<Container>,
    pub(super) notes: Vec<String>,
    pub(super) not_checked: Vec<NotChecked>,
    /// Why a config provider would fail if the node ran on this machine.
    pub(super) local_failure: Option<Diagnosis>,
}

/// A service with the image whose rules apply to it.
#[derive(Clone, Debug)]
pub(super) struct Container {
    pub(super) service: Service,
    pub(super) image: Image,
    /// Whether the image's own entry point runs.
    pub(super) runs_entry_point: bool,
}

impl NodeSource {
    pub(super) fn of_properties(file: &str) -> Result<Self, Diagnosis> {
        let lines = Lines::read(file)?;
        let mut notes = lines.notes.clone();
        let variables = lines
            .settings()
            .filter(|(key, _)| key.starts_with("KAFKA_") || *key == "export");
        let ignored = |(_, setting)| {
            format!("Kafka ignores {setting}: this is a properties file, not an environment")
        };
        notes.extend(variables.map(ignored));
        Ok(NodeSource {
            file: file.to_owned(),
            notes,
            lines,
            ..NodeSource::default()
        })
    }

    /// Applies the rules of the `chosen` image, or else of the one that the service names or suggests.
    pub(super) fn of_service(service: Service, chosen: Option<Image>) -> Result<Self, Diagnosis> {
        let environment = &service.environment;
        let known = chosen.or_else(|| Image::of_reference(service.image.as_ref()?));
        let image = known.unwrap_or_else(|| Image::of_environment(environment));
        let lines = properties::of_service(&service, image)?;
        let mut notes = vec![match (known, image.name()) {
            (Some(Image::Other), _) => {
                "the variables are read without the defaults of any image".to_owned()
            }
            (Some(_), name) => format!("the variables are read with the rules of the image {name}"),
            (None, name) => format!(
                "the variables are read with the rules of the image {name}; --image chooses another"
            ),
        }];
        notes.extend(environment.notes.iter().chain(&lines.notes).cloned());
        let misplaced = lines.settings().filter(|(key, setting)| {
            key.starts_with("cfg.") && setting.name.starts_with(bitnami::PREFIX)
        });
        notes.extend(
            misplaced.map(|(_, setting)| format!("{setting} has no effect in {}", image.name())),
        );

        let mut not_checked = Vec::new();
        if let Some(name) = service
            .name
            .clone()
            .filter(|_| service.has_custom_command())
        {
            not_checked.push(NotChecked::CustomCommand { service: name });
        } else if image == Image::Other || known.is_none() && service.name.is_some() {
            let image = service
                .image
                .clone()
                .unwrap_or_else(|| format!("of {}", service.file));
            not_checked.push(NotChecked::UnknownImage { image });
        }
        let runs_entry_point = not_checked.is_empty();
        let any = |names: Vec<String>| (!names.is_empty()).then_some(names);
        not_checked.extend(
            any(environment.unset.iter().cloned().collect())
                .map(|names| NotChecked::UnsetVariables { names }),
        );
        not_checked.extend(
            any(unused(&service, image, &lines)).map(|names| NotChecked::ImageVariables { names }),
        );
        not_checked
            .extend(any(service.unread.clone()).map(|parts| NotChecked::ComposeParts { parts }));
        Ok(NodeSource {
            file: service.file.clone(),
            lines,
            container: Some(Container {
                service,
                image,
                runs_entry_point,
            }),
            notes,
            not_checked,
            local_failure: None,
        })
    }

    pub(super) fn service(&self) -> Option<&Service> {
        self.container.as_ref().map(|container| &container.service)
    }

    /// Where a path of the node is mounted from.
    pub(super) fn mount(&self, path: &str) -> Option<Mount> {
        self.service()?.mounts.locate(path)
    }

    pub(super) fn host_path(&self, path: &str) -> String {
        let mounted = self
            .service()
            .and_then(|service| service.mounts.on_host(path));
        mounted.unwrap_or_else(|| path.to_owned())
    }

    pub(super) fn setting(&self, key: &str) -> Setting {
        match (self.lines.setting(key), &self.lines.file, &self.container) {
            (Some(setting), ..) => setting.clone(),
            (None, None, Some(container)) => {
                container.service.setting(&container.image.variable(key))
            }
            (None, file, _) => Setting::property(key, file.as_ref().unwrap_or(&self.file), None),
        }
    }
}

/// The variables that set no property of any release, Kafka's first.
fn unused(service: &Service, image: Image, lines: &Lines) -> Vec<String> {
    let used = lines.settings().filter(|(key, _)| is_known_key(key));
    let mut used: BTreeSet<&str> = used.map(|(_, setting)| setting.name.as_str()).collect();
    used.extend(image.cluster_id_variables());
    let names = service.environment.variables.keys();
    let has_secret = has_secret(names.clone().map(String::as_str));
    let is_usual = |name: &str| name.contains('_') && !name.contains(char::is_lowercase);
    let mut names: Vec<String> = names
        .filter(|name| !used.contains(name.as_str()))
        .map(|name| shown_name(name))
        .map(|name| {
            if has_secret && !is_usual(&name) {
                "***".to_owned()
            } else {
                name
            }
        })
        .collect();
    names.sort_by_key(|name| !name.starts_with("KAFKA_"));
    names
}
