//! `--vary`: the values for the parameters of a file.

use clap::Args;
use engine::describe::shell;
use files::scenarios::ScenarioText;
use releases::Release;
use scenario::axis::{Axis, Combination, combinations};
use scenario::rule_file::is_rule_file;
use scenario::{Problem, Scenario};
use terminal::Diagnosis;

/// The option that gives values to parameters.
#[derive(Clone, Debug, Default, Args)]
pub struct VaryArgs {
    /// Give these values to a parameter of the file: a list, or a range FIRST..LAST[:STEP] that includes both. Several combinations give
    /// one table. A/B=1/2,3/4 varies two parameters together
    #[arg(long = "vary", value_name = "NAME=VALUE,…", value_parser = parse_axis)]
    pub(crate) axes: Vec<Axis>,
}

fn parse_axis(text: &str) -> Result<Axis, String> {
    text.parse().map_err(|problem: Problem| problem.to_string())
}

/// Parses a scenario, and checks all that needs no run.
pub(crate) fn parse_checked(text: &str) -> Result<Scenario, Problem> {
    let scenario = scenario::parse(text)?;
    scenario::check(&scenario)?;
    Ok(scenario)
}

/// The error for a problem of `--vary`, or of a line of `source` with its values.
fn diagnosis(problem: Problem, source: &ScenarioText) -> Diagnosis {
    let problem = problem
        .without_secrets(&source.text)
        .with_line(&source.text);
    let place = problem.line.map_or("--vary".to_owned(), |line| {
        format!("{}:{line}", source.name)
    });
    let error = Diagnosis::new(problem.message).at(place);
    problem
        .suggestion
        .into_iter()
        .fold(error, Diagnosis::advice)
}

fn flags(values: &[(String, String)]) -> String {
    let flag = |(name, value): &(String, String)| {
        " --vary ".to_owned() + &shell::path(format!("{name}={value}"))
    };
    values.iter().map(flag).collect()
}

/// A file with one combination of values.
pub(crate) struct Variant {
    pub(crate) combination: Combination,
    pub(crate) source: ScenarioText,
    /// If a fault has size zero here, a combination in which it has a size.
    pub(crate) witness: Option<Combination>,
}

impl Variant {
    fn of(source: &ScenarioText, combination: Combination) -> Result<Self, Diagnosis> {
        let mut values = combination.values.clone();
        for (_, value) in values.iter_mut().filter(|(_, value)| is_rule_file(value)) {
            let release = files::rule_files::release(value)
                .map_err(|reason| Diagnosis::new(reason).at("--vary"))?;
            release.name().clone_into(value);
        }
        let text = match values[..] {
            [] => source.text.clone(),
            _ => scenario::variants::bind(&source.text, &values)
                .map_err(|problem| diagnosis(problem, source))?,
        };
        let source = ScenarioText {
            path: source.path.clone(),
            name: source.name.clone(),
            text,
        };
        Ok(Variant {
            combination,
            source,
            witness: None,
        })
    }

    /// The options that select this variant in a printed command, each after a space.
    pub(crate) fn flags(&self) -> String {
        flags(&self.combination.values)
    }

    /// Like [`Self::flags`], with the values of the witness too, without which a fault of size zero has no effect anywhere.
    pub(crate) fn flags_with_witness(&self) -> String {
        let mut both = self.combination.values.clone();
        let others = self.witness.iter().flat_map(|witness| &witness.values);
        for ((_, value), (_, other)) in both.iter_mut().zip(others) {
            if value != other {
                *value = format!("{value},{other}");
            }
        }
        flags(&both)
    }

    /// The command that runs this variant.
    pub(crate) fn run_command(&self) -> String {
        format!(
            "kraftsim run{} {}",
            self.flags(),
            shell::path(&self.source.path)
        )
    }

    /// Refuses a value that does not fit its line of a scenario.
    fn check_scenario(&self) -> Result<(), Diagnosis> {
        parse_checked(&self.source.text)
            .map(drop)
            .map_err(|problem| diagnosis(problem, &self.source).found(&self.combination))
    }
}

impl VaryArgs {
    pub(crate) fn is_given(&self) -> bool {
        !self.axes.is_empty()
    }

    /// Whether there are several combinations, so that the answer is a table.
    pub(crate) fn is_table(&self) -> bool {
        self.axes.iter().any(|axis| axis.values.len() > 1)
    }

    /// The file with each combination; without the option, the file as it is.
    pub(crate) fn variants(&self, source: &ScenarioText) -> Result<Vec<Variant>, Diagnosis> {
        let all = combinations(&self.axes).map_err(|problem| diagnosis(problem, source))?;
        all.into_iter()
            .map(|combination| Variant::of(source, combination))
            .collect()
    }

    /// The [variants](Self::variants) of a scenario, each of them valid. One in which a fault has size zero is the control of the others.
    pub(crate) fn scenario_variants(
        &self,
        source: &ScenarioText,
    ) -> Result<Vec<Variant>, Diagnosis> {
        let mut variants = self.variants(source)?;
        variants.iter().try_for_each(Variant::check_scenario)?;
        let texts = variants.iter_mut().map(|variant| &mut variant.source.text);
        let witnesses = scenario::variants::mark_controls(&mut Vec::from_iter(texts));
        for (index, witness) in witnesses.into_iter().enumerate() {
            variants[index].witness = witness.map(|other| variants[other].combination.clone());
        }
        Ok(variants)
    }

    /// The only variant, for a command that makes no table.
    pub(crate) fn only(&self, source: &ScenarioText) -> Result<Variant, Diagnosis> {
        if self.is_table() {
            let error =
                Diagnosis::new("this command takes one value for each parameter").at("--vary");
            return Err(error.advice("`run`, `sweep` and `rehearse` take several"));
        }
        Ok(self.variants(source)?.remove(0))
    }

    /// Refuses `--kafka` beside a varied release, because the table would name releases that never ran.
    pub(crate) fn check_release(&self, forced: Option<Release>) -> Result<(), Diagnosis> {
        let release = self
            .axes
            .iter()
            .flat_map(|axis| axis.values.iter().flatten())
            .find(|value| is_rule_file(value) || value.parse::<Release>().is_ok());
        if let (Some(release), Some(_)) = (release, forced) {
            let message = format!("--kafka would replace the release {release} of --vary");
            return Err(Diagnosis::new(message).advice("leave out --kafka"));
        }
        Ok(())
    }

    /// Refuses the options that are given, because they are for one combination.
    pub(crate) fn refuse_in_table(options: &[(&str, bool)]) -> Result<(), Diagnosis> {
        match options.iter().find(|(_, is_given)| *is_given) {
            Some((option, _)) => Err(Diagnosis::new(format!(
                "{option} is for one combination, and --vary gives several"
            ))
            .advice("leave it out, or give each parameter one value")),
            None => Ok(()),
        }
    }
}
