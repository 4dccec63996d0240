//! The laws of the verdict in `docs/verdicts.md`, each tested through the program on generated input.

mod meaning;
mod varied;
mod acceptance;
mod every_run;
mod unchecked;
mod causes;
