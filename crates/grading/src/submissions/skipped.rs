//! Decides which files to skip, and gives a row to each student who sent nothing else.

use std::collections::BTreeSet;

use kvorum_course::{ANSWER_MARK, BadHomework, MAX_SUBMISSION_BYTES};
use kvorum_determinism::text::counts::grouped;
use kvorum_script::text::decode_lossy;

use crate::submissions::account::Account;
use crate::submissions::archive::MAX_FILES;
use crate::submissions::spreadsheet::xlsx::MAX_CELLS;
use crate::submissions::{MAX_ARCHIVE_DEPTH, NoAnswer, Submission, Submissions};

const MAX_MIB: u64 = MAX_SUBMISSION_BYTES >> 20;

/// Why a file or a row wasn't graded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum SkipReason {
    #[error("it isn't a text file; ask for the link or a file that contains it")]
    NotText,
    #[error("it's a system file")]
    SystemFile,
    #[error("it's a summary row")]
    SummaryRow,
    #[error("it belongs to Canvas's test student")]
    TestStudent,
    /// The file is an assignment, which counts only if the teacher chooses it.
    #[error("it's an assignment, not a submission")]
    Assignment,
    #[error("it is too large to grade; the limit is {MAX_MIB} MiB")]
    TooLarge,
    #[error("this archive is too large; the limit is {MAX_MIB} MiB when unpacked")]
    TooLargeUnpacked,
    #[error("this archive has too many files; the limit is {}", grouped(MAX_FILES as u64))]
    TooManyFiles,
    #[error(
        "this spreadsheet is too large; the limit is {} cells in a sheet",
        grouped(MAX_CELLS as u64)
    )]
    TooManyCells,
    #[error("the archives are nested too deeply; the limit is {MAX_ARCHIVE_DEPTH} levels")]
    NestedTooDeeply,
    /// The file is damaged or can't be used for another reason, which the text gives.
    #[error("{0}")]
    Unusable(&'static str),
}

impl SkipReason {
    /// Whether such files and rows are a normal part of a download, so that no work is missing.
    pub fn is_routine(self) -> bool {
        matches!(
            self,
            Self::NotText
                | Self::SystemFile
                | Self::SummaryRow
                | Self::TestStudent
                | Self::Assignment
        )
    }
}

/// The folder in which macOS stores file attributes when it creates an archive.
const MACOS_METADATA_FOLDER: &str = "__MACOSX/";

impl Submissions {
    pub fn skip(&mut self, name: &str, reason: SkipReason) {
        self.skipped.push((name.to_string(), reason));
    }

    /// Adds a row for each student whose files were all skipped. Call this after the last file.
    pub fn complete(&mut self) {
        let key = |account: Account| (account.moodle_download, account.id);
        let mut accounts_with_row: BTreeSet<_> =
            self.answers.iter().filter_map(Submission::account).map(key).collect();
        let mut sources: BTreeSet<String> =
            self.answers.iter().map(|submission| submission.from.clone()).collect();

        // A picture or PDF becomes the student's row if they sent nothing else.
        for (name, reason) in std::mem::take(&mut self.skipped) {
            let needs_row = match (reason, Account::from_path(&name, false)) {
                (SkipReason::NotText, Some(account)) => accounts_with_row.insert(key(account)),
                (SkipReason::NotText, None) => !has_source_in_same_folder(&sources, &name),
                _ => false,
            };
            if needs_row {
                sources.insert(name.clone());
                self.push(name, String::new(), Err(NoAnswer::NoText));
            } else {
                self.skipped.push((name, reason));
            }
        }

        // The other files stay among the skipped ones, where the teacher finds the exact reason.
        for (name, reason) in self.skipped.clone() {
            if let Some(account) = uploader(&name, reason)
                && accounts_with_row.insert(key(account))
            {
                self.push(name, String::new(), Err(NoAnswer::Bad(BadHomework::NoLink)));
            }
        }
    }
}

fn has_source_in_same_folder(sources: &BTreeSet<String>, path: &str) -> bool {
    let Some((folder, _)) = path.rsplit_once('/') else { return false };
    let prefix = format!("{folder}/");
    sources.range(prefix.clone()..).next().is_some_and(|source| source.starts_with(&prefix))
}

/// Returns the real student who uploaded a skipped file, if there is one.
fn uploader(path: &str, reason: SkipReason) -> Option<Account> {
    let is_generated = matches!(reason, SkipReason::SummaryRow | SkipReason::TestStudent);
    if is_generated || path.contains(MACOS_METADATA_FOLDER) {
        return None;
    }
    Account::from_path(path, false).filter(|account| !account.is_test_student())
}

/// Whether a decoded file is a PDF or has a null character near its start.
pub(super) fn is_binary(text: &str) -> bool {
    const SAMPLE_CHARS: usize = 1_000;
    text.chars().take(SAMPLE_CHARS).any(|c| c == '\0') || text.starts_with("%PDF")
}

/// Whether a file was created by an operating system or an editor rather than by a person.
pub(super) fn is_system_file(path: &str, bytes: &[u8]) -> bool {
    const SYSTEM_FILES: [&str; 3] = ["desktop.ini", "thumbs.db", "icon\r"];

    let file = path.rsplit(['/', '\\']).next().unwrap_or_default();
    let is_office_lock_file = file.starts_with("~$");

    // A hidden file is a student's after all if it contains a submission link.
    let has_submission = || {
        let (text, _) = decode_lossy(bytes);
        !is_binary(&text) && text.contains(ANSWER_MARK)
    };
    is_office_lock_file
        || SYSTEM_FILES.contains(&&*file.to_lowercase())
        || path.contains(MACOS_METADATA_FOLDER)
        || (file.starts_with('.') && !has_submission())
}
