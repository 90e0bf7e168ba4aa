//! Turns what this machine lacks into `cfg` names, so that the tests that need it are reported as
//! ignored. `devart setup --tests` writes the list (dev/stack/src/setup/lacking.rs).

use std::path::Path;

const LIST: &str = ".devart/tools/lacking";
const NAMES: [&str; 5] = ["kubernetes", "model", "namespaces", "pgbouncer", "root"];
/// What tests use only if a variable names it.
const GIVEN: [(&str, &str); 2] = [
    ("docker", "DEVART_TEST_DOCKER_HOST"),
    ("cluster", "DEVART_TEST_KUBECONFIG"),
];

fn main() {
    let is_root = |folder: &&Path| folder.join("Cargo.lock").exists();
    let root = ["..", "../.."].map(Path::new).into_iter().find(is_root);
    let list = root.expect("the package is in the workspace").join(LIST);
    println!("cargo::rerun-if-changed={}", list.display());
    println!("cargo::rerun-if-env-changed=DEVART_KUBERNETES");
    // The core's sources are compiled into the test program `core`.
    println!("cargo::rustc-check-cfg=cfg(feature, values(\"openapi\"))");
    let lacking = std::fs::read_to_string(list).unwrap_or_default();
    for (name, variable) in GIVEN {
        println!("cargo::rustc-check-cfg=cfg(no_{name})");
        println!("cargo::rerun-if-env-changed={variable}");
        if std::env::var(variable).unwrap_or_default().is_empty() {
            println!("cargo::rustc-cfg=no_{name}");
        }
    }
    let kubernetes = std::env::var("DEVART_KUBERNETES").unwrap_or_default();
    for name in NAMES {
        println!("cargo::rustc-check-cfg=cfg(no_{name})");
        let is_lacking = match (name, kubernetes.as_str()) {
            ("kubernetes", "stand-in") => true,
            ("kubernetes", "real") => false,
            _ => lacking.lines().any(|it| it == name),
        };
        if is_lacking {
            println!("cargo::rustc-cfg=no_{name}");
        }
    }
}
