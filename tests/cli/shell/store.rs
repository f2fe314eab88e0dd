//! A store that has lost data never passes for a smaller one, and `load` writes all or nothing.

use std::fs;

use expect_test::expect;
use test_server::Client;

use super::{APP, DUMP, start_store};
use crate::folder::{Folder, assert_contains_all};

fn dump_line(key: usize, value: &str) -> String {
    format!("{{\"key\":\"k{key}\",\"value\":\"{value}\"}}\n")
}

/// A folder with a store whose server was killed after two loads, and its dump in `backup`. Also
/// returns the journal from between the loads.
fn folder_with_backup() -> (Folder, String) {
    let folder = Folder::with_files(&[("first", DUMP), ("second", &dump_line(1, "last"))]);
    let (_server, address) = start_store(&folder);

    folder.stdout(&format!("load {address} first"), 0);
    let earlier_journal = folder.read("store/run.journal");
    folder.stdout(&format!("load {address} second"), 0);
    folder.stdout("dump store -o backup", 0);
    (folder, earlier_journal)
}

/// Checks that a dump and the server reject the store with the same error, and returns it.
fn rejection(folder: &Folder) -> String {
    let backup = folder.read("backup");
    let (_, error) = folder.stdout_and_stderr("dump store -o backup", 2);
    assert_eq!(folder.read("backup"), backup);

    fs::write(folder.0.path().join(APP.0), APP.1).expect("the folder is writable");
    let serve = "--data store --port 0 --no-open --with-parent --page .";
    assert_eq!(folder.stdout_and_stderr(serve, 2).1, error);
    error.replace('\\', "/")
}

#[test]
fn a_store_without_its_journal_is_rejected_until_the_user_starts_over() {
    let (folder, _) = folder_with_backup();
    fs::remove_file(folder.0.path().join("store/run.journal")).unwrap();

    expect![[r#"
        error: store/run.journal is missing, although this store has saved data there. Put the file back, or restore a backup. To start over with an empty store, delete store/last-sync.
    "#]].assert_eq(&rejection(&folder));

    fs::remove_file(folder.0.path().join("store/last-sync")).unwrap();
    let (_server, address) = start_store(&folder);
    assert_eq!(folder.stdout(&format!("dump {address}"), 0), "");
}

#[test]
fn a_shortened_journal_is_rejected_until_the_user_accepts_it() {
    let (folder, earlier_journal) = folder_with_backup();
    fs::write(folder.0.path().join("store/run.journal"), earlier_journal).unwrap();

    expect![[r#"
        error: store/run.journal ends before the last acknowledged write, so it's either damaged or an older copy. The file wasn't changed. Restore a backup, or delete store/last-sync to use the journal as it is and give up the later writes. Run `kvorum dump --salvage store/run.journal` to print the intact keys.
    "#]].assert_eq(&rejection(&folder));

    // Salvaging reports the loss, and doesn't replace the backup either.
    folder.stdout("dump --salvage store -o backup", 2);
    folder.stdout("dump --salvage store/run.journal -o intact", 1);
    assert_eq!(folder.read("intact"), DUMP);

    fs::remove_file(folder.0.path().join("store/last-sync")).unwrap();
    let (_server, address) = start_store(&folder);
    folder.stdout(&format!("dump {address} -o restored"), 0);
    assert_eq!(folder.read("restored"), DUMP);
}

#[test]
fn load_writes_nothing_if_the_store_is_too_small_for_the_dump() {
    let value = "x".repeat(65_000);
    let large: String = (100..740).map(|key| dump_line(key, &value)).collect();
    let folder = Folder::with_files(&[("small", DUMP), ("large", &large)]);
    let (_server, address) = start_store(&folder);
    folder.stdout(&format!("load {address} small"), 0);

    // The total includes the 11 bytes that are already in the store.
    expect![[r#"
        error: large: the store would hold 41,602,571 bytes of keys and values, but its limit is 40,000,000. Nothing was loaded.
    "#]].assert_eq(&folder.stdout_and_stderr(&format!("load {address} large"), 2).1);
    assert_eq!(folder.stdout("dump store", 0).lines().count(), 1);
}

#[test]
fn load_writes_nothing_if_a_line_has_an_invalid_byte() {
    let folder = Folder::with_files(&[]);
    let (_server, address) = start_store(&folder);
    let dump = [DUMP.as_bytes(), b"{\"key\":\"drink\",\"value\":\"caf\xe9\"}\n"].concat();
    fs::write(folder.0.path().join("data"), dump).unwrap();

    let (_, error) = folder.stdout_and_stderr(&format!("load {address} data"), 2);

    assert_contains_all(&error, &["line 2", "UTF-8", "Nothing was loaded"]);
    assert_eq!(folder.stdout("dump store", 0), "");
}

#[test]
fn load_reads_the_utf_16_that_windows_powershell_writes() {
    let folder = Folder::with_files(&[]);
    let (_server, address) = start_store(&folder);
    let text = format!("\u{feff}{}", DUMP.replace('ü', r"\u00fc"));
    let bytes: Vec<_> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    fs::write(folder.0.path().join("data"), bytes).unwrap();

    assert_eq!(folder.stdout_and_stderr(&format!("load {address} data"), 0).1, "");

    folder.stdout("dump store -o backup", 0);
    assert_eq!(folder.read("backup"), DUMP);
}

/// Returns the revision of the first key in a store.
fn revision_at(address: &str) -> u64 {
    let listing =
        Client::from_url(&format!("http://{address}")).fetch_json("GET /keys?values=true");
    listing["entries"][0]["revision"].as_u64().unwrap()
}

#[test]
fn each_load_of_a_dump_gives_out_higher_revisions_than_the_last() {
    let mut revisions = Vec::new();
    for is_served in [true, false, true] {
        let folder = Folder::with_files(&[("backup", DUMP)]);
        if !is_served {
            folder.stdout("load store backup", 0);
        }
        let (_server, address) = start_store(&folder);
        if is_served {
            folder.stdout(&format!("load {address} backup"), 0);
        }

        assert_eq!(folder.stdout("dump store -o copy", 0), "");
        assert_eq!(folder.read("copy"), DUMP);
        revisions.push(revision_at(&address));
    }

    assert!(revisions.is_sorted_by(|a, b| a < b) && revisions[2] < 1 << 53, "{revisions:?}");
}

#[test]
fn load_waits_for_a_lock_that_was_taken_with_a_low_token() {
    const TAKE_LOCK: &str = "POST /set?key=a-lock&value=Ada&revision=0&ttl=9m";
    let folder = Folder::with_files(&[("backup", DUMP)]);
    let (_server, address) = start_store(&folder);
    let mut client = Client::from_url(&format!("http://{address}"));
    let load = format!("load {address} backup");
    client.fetch_ok(TAKE_LOCK, "");

    let (_, error) = folder.stdout_and_stderr(&load, 2);
    assert_contains_all(&error, &["Nothing was loaded", "a-lock", "--allow-low-revisions"]);
    assert_eq!(client.fetch_ok("GET /dump", "").lines().count(), 1);

    // The next holder's token is high enough.
    client.fetch_ok("POST /delete?key=a-lock", "");
    client.fetch_ok(TAKE_LOCK, "");
    folder.stdout(&load, 0);
}

#[test]
fn load_rejects_a_folder_that_has_a_store_and_a_missing_target() {
    let folder = Folder::with_files(&[("first", DUMP), ("second", &dump_line(1, "a"))]);
    folder.stdout("load store first", 0);

    assert_contains_all(&folder.stdout_and_stderr("load store second", 2).1, &["already holds"]);
    assert_contains_all(&folder.stdout_and_stderr("load second", 2).1, &["second is a file"]);
    assert_eq!(folder.stdout("dump store", 0).lines().count(), 1);
}

#[test]
fn load_does_not_take_a_host_without_a_port_for_a_folder() {
    let folder = Folder::with_files(&[("backup", DUMP), ("token", "secret")]);

    for line in ["load localhost backup", "load store.example backup --token-file token"] {
        assert_contains_all(&folder.stdout_and_stderr(line, 2).1, &["isn't a server's address"]);
    }
    folder.stdout("load ./localhost backup", 0);
}

#[test]
fn a_nightly_dump_keeps_the_one_before_and_never_replaces_another_stores() {
    let (folder, _) = folder_with_backup();
    let first = folder.read("backup");
    let (_server, address) = start_store(&folder);
    Client::from_url(&format!("http://{address}")).fetch_ok("POST /set?key=new&value=1", "");

    folder.stdout("dump ./store/run.journal -o backup", 0);
    let second = folder.read("backup");
    assert!(second.contains("new") && folder.read("backup.previous") == first);

    folder.stdout("load other second", 0);
    let (_, error) = folder.stdout_and_stderr("dump other -o backup", 2);
    assert_contains_all(&error, &["backup of another store", "--overwrite"]);
    assert_eq!([folder.read("backup"), folder.read("backup.previous")], [second, first]);

    folder.stdout("dump other -o backup --overwrite", 0);
    assert_eq!(folder.read("backup"), dump_line(1, "last"));
}

#[test]
fn a_dump_from_an_unknown_store_is_kept_for_good() {
    let (folder, _) = folder_with_backup();
    fs::write(folder.0.path().join("backup"), dump_line(7, "mine")).unwrap();

    folder.stdout("dump store -o backup", 0);

    assert_eq!(folder.read("backup.old"), dump_line(7, "mine"));
}

#[cfg(unix)]
#[test]
fn other_users_cannot_read_a_dump() {
    use std::os::unix::fs::PermissionsExt;

    let (folder, _) = folder_with_backup();
    let mode_of = |name| fs::metadata(folder.0.path().join(name)).unwrap().permissions().mode();
    assert_eq!(mode_of("backup") & 0o777, 0o600);

    // A file that the user has shared with only a group stays that way.
    for (before, after) in [(0o644, 0o600), (0o640, 0o640)] {
        let permissions = fs::Permissions::from_mode(before);
        fs::set_permissions(folder.0.path().join("backup"), permissions).unwrap();
        folder.stdout("dump store -o backup", 0);
        assert_eq!(mode_of("backup") & 0o777, after);
    }
}
