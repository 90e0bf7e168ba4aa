//! Cutting documents into passages.

use devart_core::passages;
use pgrx::prelude::*;

#[pg_schema]
mod devart_private {
    use super::*;

    /// Splits plain text or Markdown into passages, in order, each with the headings above it.
    #[pg_extern(immutable, parallel_safe)]
    fn split_document(
        content: &str,
    ) -> TableIterator<'static, (name!(headings, String), name!(content, String))> {
        let passages = passages::split(content).into_iter();
        let rows: Vec<_> = passages.map(|it| (it.headings, it.content)).collect();
        TableIterator::new(rows)
    }
}
