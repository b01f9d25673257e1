//! Finds the package that a module was downloaded with.

use super::without_links;
use crate::host::{Host, RemoteModule};
use pravo_model::file_path::clean;

/// Returns the directory of the package that a module in `directory` belongs to. A local module
/// belongs to that of its caller, if the caller has one.
pub(super) fn of(
    module: &RemoteModule,
    directory: &str,
    of_caller: Option<&str>,
) -> Option<String> {
    let first_step = module.source.split(['/', '\\']).next();
    if matches!(first_step, Some("" | "." | "..")) {
        return of_caller.map(str::to_owned);
    }

    // A source may name a directory inside its package.
    let top = format!("modules/{}/", module.key);
    let end = directory.find(&top).map(|start| start + top.len() - 1);
    Some(directory[..end.unwrap_or(directory.len())].to_owned())
}

/// Returns true if a path leads into a package, also after following its links.
pub(super) fn contains(host: &dyn Host, package: &str, path: &str) -> bool {
    let real = |path: &str| {
        let start = if path.starts_with('/') {
            String::new()
        } else {
            host.root()
        };
        without_links(host, &clean(&format!("{start}/{path}"))).map(|it| it + "/")
    };
    matches!((real(package), real(path)), (Ok(package), Ok(path)) if path.starts_with(&package))
}
