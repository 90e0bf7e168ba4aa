//! The guides' examples run, and the reference is current.
//!
//! A guide that needs the fixtures of one area is tested in that area's folder.

mod guides;
mod interactive;
mod references;
