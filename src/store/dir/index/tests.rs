//! A state gives the same records and errors with an index as without one.

#![cfg(target_os = "linux")]

use super::*;
use crate::testing::{TestClock, record};
use crate::{DirStore, Records, State, block_on};
use pravo_model::{Attributes, PrivateData, TransactionId};
use std::os::unix::fs::{MetadataExt, symlink};
use std::time::Duration;
use tempfile::TempDir;

const COUNT: usize = 3 * BLOCK;

struct Fixture {
    dir: TempDir,
    options: IndexOptions,
}

impl Fixture {
    /// A state of varied records, with a clock that is a minute ahead of their files.
    fn new() -> Self {
        let dir = TempDir::new().unwrap();
        let made = Time::from(dir.path().metadata().unwrap().modified().unwrap());
        let options = IndexOptions {
            directory: dir.path().join("cache"),
            build: "one".to_owned(),
            now: made + Duration::from_secs(60),
        };
        let fixture = Self { dir, options };
        block_on(State::open_write(
            Arc::new(fixture.objects()),
            &TestClock::new(),
        ))
        .unwrap()
        .unwrap();
        fs::create_dir(fixture.path(RECORDS)).unwrap();
        (0..COUNT).for_each(|number| fixture.write(&varied(number)));
        // Later writes have to fall into another tick of the file system's clock.
        thread::sleep(Duration::from_millis(30));
        fixture
    }

    fn path(&self, key: &str) -> PathBuf {
        self.dir.path().join("state").join(key)
    }

    fn write(&self, record: &Record) {
        fs::write(self.path(&record_key(&record.addr)), record.to_text()).unwrap();
    }

    fn objects(&self) -> DirStore {
        DirStore::with_index(self.path(""), "state", self.options.clone())
    }

    /// Reads the records with and without the index, and compares them.
    fn read(&self) -> Result<Records, String> {
        let [with, without] =
            [self.objects(), DirStore::new(self.path(""), "state")].map(|objects| {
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
        0 => made.extras.private = PrivateData::new(vec![0, 255]),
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
        let fixture = Fixture::new();
        let before = fixture.read();
        assert_eq!(fixture.confirmed(), COUNT);
        change(&fixture.path("resources/r0.json")).unwrap();
        assert!(fixture.read() != before, "change {number}");
    }
}

#[test]
fn a_linked_record_is_read_each_time() {
    let fixture = Fixture::new();
    let (link, target) = (fixture.path("resources/r0.json"), fixture.path("elsewhere"));
    fs::rename(&link, &target).unwrap();
    symlink(&target, &link).unwrap();
    let before = fixture.read().unwrap();
    assert_eq!((before.len(), fixture.confirmed()), (COUNT, COUNT - 1));
    edit_keeping_size_and_time(&target).unwrap();
    assert!(fixture.read().unwrap() != before);
}

#[test]
fn a_damaged_index_is_written_again() {
    let fixture = Fixture::new();
    fixture.read().unwrap();
    let damages: [fn(&mut Vec<u8>); 5] = [
        Vec::clear,
        |bytes| bytes.truncate(bytes.len() / 2),
        |bytes| bytes[100] ^= 1,
        |bytes| bytes.fill(0),
        |bytes| bytes.fill(255),
    ];
    for damage in damages {
        let mut bytes = fs::read(fixture.index_file()).unwrap();
        damage(&mut bytes);
        fs::write(fixture.index_file(), bytes).unwrap();
        assert!(fixture.confirmed() < COUNT);
        fixture.read().unwrap();
        assert_eq!(fixture.confirmed(), COUNT);
    }
}

#[test]
fn only_the_same_build_with_the_same_head_reads_an_index() {
    let mut fixture = Fixture::new();
    fixture.read().unwrap();
    assert_eq!(
        fixture.index_file().metadata().unwrap().mode() & 0o777,
        0o600
    );
    assert!(!String::from_utf8_lossy(&fs::read(fixture.index_file()).unwrap()).contains("hunter"));
    fixture.options.build = "two".to_owned();
    assert_eq!(fixture.confirmed(), 0);
    fixture.read().unwrap();

    // Sealing a state replaces its head in this way.
    let root = fixture.objects().0;
    let head = root.get(META).unwrap().unwrap();
    root.replace(
        META,
        &head.bytes,
        &head.version,
        crate::Durability::Unsynced,
    )
    .unwrap();
    fixture.read().unwrap();
    assert_eq!(secret(&fixture.path(META)), None);
    root.prepare().unwrap();
    assert!(secret(&fixture.path(META)).is_some());
    assert_eq!(fixture.confirmed(), 0);
}

#[test]
fn files_that_have_just_changed_are_left_out() {
    let mut fixture = Fixture::new();
    fixture.options.now = fixture
        .path("resources/r0.json")
        .metadata()
        .unwrap()
        .modified()
        .unwrap()
        .into();
    fixture.read().unwrap();
    assert!(!fixture.options.directory.exists());
}

#[test]
fn an_index_follows_many_changes_and_ends_with_its_records() {
    let fixture = Fixture::new();
    fixture.read().unwrap();
    for (changed, confirmed) in [(2, COUNT - 2), (20, COUNT)] {
        (0..changed).for_each(|number| fixture.write(&varied(number)));
        fixture.read().unwrap();
        assert_eq!(fixture.confirmed(), confirmed);
    }
    fs::remove_dir_all(fixture.path(RECORDS)).unwrap();
    fs::create_dir(fixture.path(RECORDS)).unwrap();
    assert!(fixture.read().unwrap().is_empty());
    assert!(!fixture.index_file().exists());
}

#[test]
fn a_cache_directory_that_cannot_be_made_hinders_nothing() {
    let fixture = Fixture::new();
    fs::write(&fixture.options.directory, "").unwrap();
    assert_eq!(fixture.read().unwrap().len(), COUNT);
}
