//! The `devart-gateway` process.

fn main() -> anyhow::Result<()> {
    devart_gateway::process::main()
}
