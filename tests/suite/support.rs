//! What the tests of several areas share. It has no tests of its own.

pub(crate) mod agent;
pub(crate) mod bucket;
pub(crate) mod commands;
pub(crate) mod estate;
pub(crate) mod folder;
pub(crate) mod judge;
pub(crate) mod sealing;
pub(crate) mod site;
pub(crate) mod stored_plans;
pub(crate) mod things;
pub(crate) mod transcript;
pub(crate) mod viewer;
pub(crate) mod world;
