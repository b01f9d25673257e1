//! A state gives the same records and errors with an index as without one.

#![cfg(target_os = "linux")]

use super::*;
use crate::testing::{World, record};
use crate::{DirObjects, Records, State, block_on};
use pravo_state::{Attributes, Opaque, TransactionId};
use std::os::unix::fs::{MetadataExt, symlink};
use std::time::Duration;
use tempfile::TempDir;

const COUNT: usize = 3 * BLOCK;

struct Place {
    dir: TempDir,
    options: IndexOptions,
}

impl Place {
    /// A state of varied records, with a clock that is a minute ahead of their files.
    fn new() -> Self {
        let dir = TempDir::new().unwrap();
        let made = Time::from(dir.path().metadata().unwrap().modified().unwrap());
        let options = IndexOptions {
            folder: dir.path().join("cache"),
            build: "one".to_owned(),
            now: made + Duration::from_secs(60),
        };
        let place = Self { dir, options };
        block_on(State::open_write(Arc::new(place.objects()), &World::new()))
            .unwrap()
            .unwrap();
        fs::create_dir(place.path(RECORDS)).unwrap();
        (0..COUNT).for_each(|number| place.write(&varied(number)));
        // Later writes have to fall into another tick of the file system's clock.
        thread::sleep(Duration::from_millis(30));
        place
    }

    fn path(&self, key: &str) -> PathBuf {
        self.dir.path().join("state").join(key)
    }

    fn write(&self, record: &Record) {
        fs::write(self.path(&record_key(&record.addr)), record.to_text()).unwrap();
    }

    fn objects(&self) -> DirObjects {
        DirObjects::with_index(self.path(""), "state", self.options.clone())
    }

    /// Reads the records with and without the index, and compares them.
    fn read(&self) -> Result<Records, String> {
        let [with, without] =
            [self.objects(), DirObjects::new(self.path(""), "state")].map(|objects| {
                let read = async { State::open_read(Arc::new(objects)).await?.records().await };
                block_on(read).unwrap().map_err(|error| error.to_string())
            });
        assert!(with == without, "{:?} and {:?}", with.err(), without.err());
        with
    }

    fn index_file(&self) -> PathBuf {
        Index::of(&self.objects().0).unwrap().path
    }

    /// Counts the records that the index would give now.
    fn confirmed(&self) -> usize {
        Index::of(&self.objects().0).map_or(0, |index| {
            index
                .blocks()
                .filter_map(|bytes| index.confirm(bytes))
                .map(|(_, entries)| entries.len())
                .sum()
        })
    }
}

fn varied(number: usize) -> Record {
    let mut made = record(&match number % 3 {
        0 => format!("r{number}"),
        1 => format!("r[{number}]"),
        _ => format!("r.\"é-{}\"", "x".repeat(number)),
    });
    made.attributes = Attributes::parse(r#"{"password":"hunter2"}"#).unwrap();
    made.txn = TransactionId::parse(&format!("T{}", number % 5)).ok();
    match number % 7 {
        0 => made.extras.private = Opaque::new(vec![0, 255]),
        1 => made.refreshed_at = Time::from_unix_ms(1234),
        2 => made.prevent_destroy = true,
        3 => made.extras.rest = serde_json::from_str(r#"{"newer":1}"#).unwrap(),
        4 => made.extras.deposed = vec![made.deposed_by(&TransactionId::unknown())],
        5 => made.extras.identity = Some(Attributes::default()),
        _ => made.dependencies = [record("r0").addr].into(),
    }
    made
}

fn edit_keeping_size_and_time(path: &Path) -> io::Result<()> {
    let modified = path.metadata()?.modified()?;
    fs::write(
        path,
        fs::read_to_string(path)?.replace("hunter2", "hunter3"),
    )?;
    File::open(path)?.set_modified(modified)
}

#[test]
fn every_change_of_a_file_is_seen() {
    let changes: [fn(&Path) -> io::Result<()>; 8] = [
        edit_keeping_size_and_time,
        |path| fs::remove_file(path),
        |path| fs::write(path, "{"),
        |path| fs::write(path.with_file_name("new.json"), record("new").to_text()),
        |path| fs::rename(path, path.with_file_name("other.json")),
        |path| fs::rename(path.with_file_name("r3.json"), path),
        |path| fs::remove_file(path).and_then(|()| fs::create_dir(path)),
        |path| fs::remove_file(path).and_then(|()| symlink("nowhere", path)),
    ];
    for (number, change) in changes.iter().enumerate() {
        let place = Place::new();
        let before = place.read();
        assert_eq!(place.confirmed(), COUNT);
        change(&place.path("resources/r0.json")).unwrap();
        assert!(place.read() != before, "change {number}");
    }
}

#[test]
fn a_linked_record_is_read_each_time() {
    let place = Place::new();
    let (link, target) = (place.path("resources/r0.json"), place.path("elsewhere"));
    fs::rename(&link, &target).unwrap();
    symlink(&target, &link).unwrap();
    let before = place.read().unwrap();
    assert_eq!((before.len(), place.confirmed()), (COUNT, COUNT - 1));
    edit_keeping_size_and_time(&target).unwrap();
    assert!(place.read().unwrap() != before);
}

#[test]
fn a_damaged_index_is_written_again() {
    let place = Place::new();
    place.read().unwrap();
    let damages: [fn(&mut Vec<u8>); 5] = [
        Vec::clear,
        |bytes| bytes.truncate(bytes.len() / 2),
        |bytes| bytes[100] ^= 1,
        |bytes| bytes.fill(0),
        |bytes| bytes.fill(255),
    ];
    for damage in damages {
        let mut bytes = fs::read(place.index_file()).unwrap();
        damage(&mut bytes);
        fs::write(place.index_file(), bytes).unwrap();
        assert!(place.confirmed() < COUNT);
        place.read().unwrap();
        assert_eq!(place.confirmed(), COUNT);
    }
}

#[test]
fn only_the_same_build_with_the_same_head_reads_an_index() {
    let mut place = Place::new();
    place.read().unwrap();
    assert_eq!(place.index_file().metadata().unwrap().mode() & 0o777, 0o600);
    assert!(!String::from_utf8_lossy(&fs::read(place.index_file()).unwrap()).contains("hunter"));
    place.options.build = "two".to_owned();
    assert_eq!(place.confirmed(), 0);
    place.read().unwrap();

    // Sealing a state replaces its head in this way.
    let root = place.objects().0;
    let head = root.get(META).unwrap().unwrap();
    root.replace(META, &head.bytes, &head.version, crate::Lasting::ForNow)
        .unwrap();
    place.read().unwrap();
    assert_eq!(secret(&place.path(META)), None);
    root.prepare().unwrap();
    assert!(secret(&place.path(META)).is_some());
    assert_eq!(place.confirmed(), 0);
}

#[test]
fn files_that_have_just_changed_are_left_out() {
    let mut place = Place::new();
    place.options.now = place
        .path("resources/r0.json")
        .metadata()
        .unwrap()
        .modified()
        .unwrap()
        .into();
    place.read().unwrap();
    assert!(!place.options.folder.exists());
}

#[test]
fn an_index_follows_many_changes_and_ends_with_its_records() {
    let place = Place::new();
    place.read().unwrap();
    for (changed, confirmed) in [(2, COUNT - 2), (20, COUNT)] {
        (0..changed).for_each(|number| place.write(&varied(number)));
        place.read().unwrap();
        assert_eq!(place.confirmed(), confirmed);
    }
    fs::remove_dir_all(place.path(RECORDS)).unwrap();
    fs::create_dir(place.path(RECORDS)).unwrap();
    assert!(place.read().unwrap().is_empty());
    assert!(!place.index_file().exists());
}

#[test]
fn a_cache_folder_that_cannot_be_made_hinders_nothing() {
    let place = Place::new();
    fs::write(&place.options.folder, "").unwrap();
    assert_eq!(place.read().unwrap().len(), COUNT);
}
