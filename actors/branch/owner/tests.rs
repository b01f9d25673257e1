//! The table of owners.
