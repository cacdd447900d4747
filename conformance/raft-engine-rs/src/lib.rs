//! Test programs built on the raft-engine crate. They read directories that our engine wrote, write directories that it
//! reads, and serve as a benchmark baseline. See `conformance/README.md` for how to run them.

pub mod bench;
pub mod data;
pub mod dump;
pub mod entry;
pub mod program;
pub mod script;
pub mod store;
