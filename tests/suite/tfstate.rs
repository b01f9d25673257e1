//! Terraform's state file: taking it over, publishing it, and its lock.

mod by_default;
mod contents;
mod cost;
mod dynamodb;
mod encrypted;
mod histories;
mod lock;
mod migration;
mod publish;
mod servers;
mod shared_folder;
mod take_over;
mod turns;
