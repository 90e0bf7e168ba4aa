//! The `devart-openai` process: delivers the topic `openai.embedding`, which the database uses to
//! request embeddings.

fn main() -> anyhow::Result<()> {
    devart_openai::main()
}
