//! Tests of the notes of branches.
