//! The laws of the verdict in `docs/verdicts.md`, each tested through the program on generated input.

mod acceptance;
mod causes;
mod every_run;
mod meaning;
mod routes;
mod unchecked;
mod varied;
mod accepted_problems;
mod new_cluster;
mod path_versions;
mod requirements;
mod unsettled_loss;
