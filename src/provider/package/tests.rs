//! Checksums of packages, with values that other programs computed.

use super::*;

#[test]
fn checksums_are_those_of_other_programs() {
    let directory = tempfile::tempdir().unwrap();
    fs::create_dir(directory.path().join("b")).unwrap();
    fs::write(directory.path().join("b/c"), "L\n").unwrap();
    fs::write(
        directory.path().join("terraform-provider-x_v1.0.0"),
        "hello\n",
    )
    .unwrap();
    let sum = checksum(directory.path()).unwrap();
    assert_eq!(sum, "h1:q3/rpiqCRhujDWsZl37xIxX5O3Gm5XdlQUJ1B0Vz0pI=");
    let empty = tempfile::tempdir().unwrap();
    let sum = checksum(empty.path()).unwrap();
    assert_eq!(sum, "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=");
    fs::write(empty.path().join("a\nb"), "").unwrap();
    checksum(empty.path()).unwrap_err();
}

#[test]
fn a_checksum_is_cached_until_a_file_changes() {
    let (package, cache) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (package, cache) = (package.path(), cache.path());
    let cached = || super::cached_checksum(package, Some(cache)).unwrap();
    let plugin = package.join("plugin");
    let rewrite_keeping_size_and_time = || {
        let modified = fs::metadata(&plugin).unwrap().modified().unwrap();
        fs::write(&plugin, "two").unwrap();
        let file = fs::File::options().write(true).open(&plugin).unwrap();
        file.set_modified(modified).unwrap();
    };
    let add_a_file = || fs::write(package.join("more"), "").unwrap();
    let remove_a_file = || fs::remove_file(package.join("more")).unwrap();
    fs::write(&plugin, "one").unwrap();
    let changes: [&dyn Fn(); 3] = [&rewrite_keeping_size_and_time, &add_a_file, &remove_a_file];
    for change in changes {
        // Files that were written just now are not cached yet.
        let entry = loop {
            assert_eq!(cached(), checksum(package).unwrap());
            if let Some(entry) = fs::read_dir(cache).unwrap().next() {
                break entry.unwrap().path();
            }
        };
        let text = fs::read_to_string(&entry).unwrap();
        fs::write(&entry, text.replace("h1:", "cached:")).unwrap();
        assert!(cached().starts_with("cached:"));
        change();
        assert_eq!(cached(), checksum(package).unwrap());
        fs::remove_file(entry).unwrap();
    }
    let unusable = super::cached_checksum(package, Some(&plugin));
    assert_eq!(unusable.unwrap(), checksum(package).unwrap());
}
