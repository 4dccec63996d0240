//! Includes the simulator as a WebAssembly module in the page, if an environment variable names the module.
#![expect(
    clippy::disallowed_methods,
    reason = "the environment and its file decide only about the build, not about a run"
)]

use std::path::Path;
use std::{env, fs};

/// The environment variable with the path of the compressed module, which is base64 text.
const VARIABLE: &str = "KRAFTSIM_PAGE_SIMULATOR";

fn main() {
    println!("cargo::rerun-if-env-changed={VARIABLE}");
    let out = env::var("OUT_DIR").expect("cargo names the folder");
    let text = env::var(VARIABLE).map_or_else(
        |_| String::new(),
        |path| {
            println!("cargo::rerun-if-changed={path}");
            fs::read_to_string(&path).unwrap_or_else(|error| panic!("{VARIABLE}={path}: {error}"))
        },
    );
    fs::write(Path::new(&out).join("simulator"), text).expect("cargo's folder can be written");
}
