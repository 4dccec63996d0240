//! Checks the history of requests and responses against the [reference model](crate::controller_model), in strict runs.
//!
//! | level | file | tracked state | checks |
//! |---|---|---|---|
//! | LIN-2 | `responses` | all committed metadata | the response is possible at some moment of the request |
//! | LIN-3 | `effects` | the sessions of brokers | a request has the exact response and effect |

mod effects;
mod responses;

pub(crate) use effects::Effects;
pub(crate) use responses::Responses;
