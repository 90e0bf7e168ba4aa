//! The `devart-git` process: delivers the topics `git.*` with the `git` program.

fn main() -> anyhow::Result<()> {
    devart_git::main()
}
