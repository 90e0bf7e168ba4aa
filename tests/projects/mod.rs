//! Projects: several teams in one installation.

