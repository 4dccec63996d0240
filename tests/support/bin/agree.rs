//! The same as `cargo xtask agree`.

fn main() -> std::process::ExitCode {
    kraftsim_tests::xtask::agree()
}
