//! Knowledge: the decisions for which SQL would be slow or could not make them. What is added and
//! searched, and how, is in sql/idempotent/knowledge/knowledge.sql and those after it.

mod split;
mod visible;
