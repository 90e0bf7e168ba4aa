//! The `devart-notify` process.

fn main() -> anyhow::Result<()> {
    devart_notify::main()
}
