//! Tells the program which profile it is built in. It builds everything else in the same one.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let directory = std::env::var("PROFILE").expect("cargo sets PROFILE");
    println!("cargo::rustc-env=DEVART_PROFILE_DIRECTORY={directory}");
}
