//! Unpacks the archive of a module. People pack these with any tool, so only a name that leaves
//! the directory is refused.

use crate::archive::{LIMITS, store};
use std::fs::{self, File};
use std::io::{self, BufReader, Read};
use std::path::{Path, PathBuf};
use tar::EntryType;

/// The endings of archives, which are also the values of `?archive=`.
pub(super) const FORMATS: [&str; 9] = [
    "zip", "tar.gz", "tgz", "tar.bz2", "tar.tbz2", "tbz2", "tar.xz", "txz", "tar",
];

/// The maximum length of the target of a link in a zip archive.
const MAX_TARGET: u64 = 4096;

/// Unpacks an archive into an empty directory. The caller has to check where its links lead.
pub(super) fn unpack(file: File, format: &str, directory: &Path) -> Result<(), String> {
    let mut unpacker = Unpacker {
        directory,
        entries: 0,
        space: LIMITS.1,
        links: Vec::new(),
    };

    let file = BufReader::new(file);
    let unpacked = match format {
        "zip" => unpacker.zip(file),
        "tar" => unpacker.tar(file),
        "tar.gz" | "tgz" => unpacker.tar(flate2::read::MultiGzDecoder::new(file)),
        "tar.bz2" | "tar.tbz2" | "tbz2" => unpacker.tar(bzip2::read::MultiBzDecoder::new(file)),
        "tar.xz" | "txz" => unpacker.tar(lzma_rust2::XzReader::new(file, true)),
        _ => return Err(format!("want an archive in one of {}", FORMATS.join(", "))),
    };
    unpacked
        .and_then(|()| unpacker.make_links())
        .map_err(|error| format!("it is not a usable archive: {error}"))
}

struct Unpacker<'a> {
    directory: &'a Path,
    entries: usize,
    /// The number of bytes that may still be written.
    space: u64,
    /// The symbolic links with their targets. They are made last, so that nothing is written
    /// through one.
    links: Vec<(PathBuf, PathBuf)>,
}

impl Unpacker<'_> {
    fn zip(&mut self, file: BufReader<File>) -> io::Result<()> {
        let mut archive = zip::ZipArchive::new(file)?;
        for index in 0..archive.len() {
            let mut entry = archive.by_index(index)?;
            let path = self.next_path(&entry.name()?)?;

            if entry.is_dir() {
                fs::create_dir_all(path)?;
            } else if entry.is_symlink() {
                let target = io::read_to_string(entry.take(MAX_TARGET))?;
                self.add_link(path, target.into())?;
            } else {
                let mode = entry.unix_mode().unwrap_or(0o644);
                self.add_file(&mut entry, &path, mode)?;
            }
        }
        Ok(())
    }

    fn tar(&mut self, from: impl Read) -> io::Result<()> {
        for entry in tar::Archive::new(from.take(LIMITS.1)).entries()? {
            let mut entry = entry?;
            let path = self.next_path(&String::from_utf8_lossy(&entry.path_bytes()))?;
            let mode = entry.header().mode().unwrap_or(0o644);
            let target = entry.link_name()?.unwrap_or_default().into_owned();

            match entry.header().entry_type() {
                EntryType::Directory => fs::create_dir_all(path)?,
                EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse => {
                    self.add_file(&mut entry, &path, mode)?;
                }
                EntryType::Symlink => self.add_link(path, target)?,
                EntryType::Link => {
                    let mut original = File::open(self.path_of(&target.to_string_lossy())?)?;
                    self.add_file(&mut original, &path, mode)?;
                }
                // Devices, pipes and global headers have no content.
                _ => {}
            }
        }
        Ok(())
    }

    /// Counts an entry, and returns its path.
    fn next_path(&mut self, name: &str) -> io::Result<PathBuf> {
        self.entries += 1;
        if self.entries > LIMITS.0 {
            return Err(io::Error::other(format!(
                "it holds more than {} files",
                LIMITS.0
            )));
        }
        self.path_of(name)
    }

    fn path_of(&self, name: &str) -> io::Result<PathBuf> {
        if name.split(['/', '\\']).any(|step| step == "..") {
            return Err(io::Error::other(format!(
                "its entry {name:?} leaves the directory of the package"
            )));
        }
        Ok(self.directory.join(name.trim_start_matches('/')))
    }

    /// Writes a file. A later entry of the same name replaces an earlier one.
    fn add_file(&mut self, from: &mut impl Read, path: &Path, mode: u32) -> io::Result<()> {
        if path.is_file() {
            fs::remove_file(path)?;
        }
        store(from, path, mode, &mut self.space).map(drop)
    }

    fn add_link(&mut self, path: PathBuf, target: PathBuf) -> io::Result<()> {
        fs::create_dir_all(path.parent().unwrap_or(self.directory))?;
        self.links.push((path, target));
        Ok(())
    }

    fn make_links(&self) -> io::Result<()> {
        for (path, target) in &self.links {
            std::os::unix::fs::symlink(target, path)?;
        }
        Ok(())
    }
}
