//! Nobody is told a secret: by no answer of the API, no row that can be read, and no log.

mod answers;
mod logs;
mod rows;
mod world;
