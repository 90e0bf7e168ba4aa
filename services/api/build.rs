//! `include_dir!` does not tell cargo which files it read. It also needs the console's build folder
//! to exist, even if it is empty.

const CONSOLE: &str = "../../dashboards/console/dist";

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    std::fs::create_dir_all(CONSOLE).expect("dashboards/console/dist is there, or can be made");
    println!("cargo:rerun-if-changed={CONSOLE}");
}
