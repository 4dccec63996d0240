//! The laws of the verdict in `docs/verdicts.md`, each tested through the program on generated input.

mod acceptance;
mod accepted_problems;
mod causes;
mod every_run;
mod meaning;
mod new_cluster;
mod path_versions;
mod requirements;
mod routes;
mod unchecked;
mod unsettled_loss;
mod varied;
