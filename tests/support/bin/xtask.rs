//! `cargo xtask`.

fn main() -> std::process::ExitCode {
    kraftsim_tests::xtask::main()
}
