//! The `devart-sandbox` process, which runs sandboxes on this machine. With the argument `inside`,
//! it is the first process in a sandbox.

use devart_sandbox::inside;

fn main() -> anyhow::Result<()> {
    let mut arguments = std::env::args().skip(1);
    match (arguments.next().as_deref(), arguments.next()) {
        // This must run before any thread starts, because existing threads would escape the limits.
        (Some(inside::ARGUMENT), Some(limits)) => inside::main(&limits),
        _ => devart_sandbox::main(),
    }
}
