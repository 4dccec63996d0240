//! Embeds the WebAssembly build of the simulator in HTML reports, if an environment variable specifies its path.
#![expect(
    clippy::disallowed_methods,
    reason = "the environment affects only the build, not a simulation"
)]

use std::path::Path;
use std::{env, fs};

/// The environment variable with the path of the compressed module, which is base64 text.
const PATH_ENV: &str = "KRAFTSIM_PAGE_SIMULATOR";

fn main() {
    println!("cargo::rerun-if-env-changed={PATH_ENV}");
    let out_dir = env::var("OUT_DIR").expect("cargo sets OUT_DIR");
    let module = env::var(PATH_ENV).map_or_else(
        |_| String::new(),
        |path| {
            println!("cargo::rerun-if-changed={path}");
            fs::read_to_string(&path).unwrap_or_else(|error| panic!("{PATH_ENV}={path}: {error}"))
        },
    );
    fs::write(Path::new(&out_dir).join("simulator"), module).expect("OUT_DIR is writable");
}
