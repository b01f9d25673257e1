//! Terraform's state file: taking it over, publishing it, and its lock.

mod by_default;
mod contents;
mod cost;
mod dynamodb;
mod encrypted;
mod histories;
mod lock;
mod migration;
mod notice;
mod publish;
mod servers;
mod shared_folder;
mod status;
mod take_over;
mod turns;
