//! Secrets stay out of all that pravo prints and caches.

mod every_command;
mod expressions;
mod leaks;
mod marks;
