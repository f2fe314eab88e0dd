//! The files and rows that are not read. A student who sent nothing else still gets a row.

use std::collections::BTreeSet;

use kvorum_script::text::decode;

use crate::homework::{ANSWER_MARK, BadHomework};
use crate::submissions::account::Account;
use crate::submissions::{NoAnswer, Submission, Submissions};

/// Reasons for skipping.
pub(super) const NO_TEXT: &str =
    "it isn't a text file; ask for the link or a file that contains it";
pub(crate) const SYSTEM_FILE: &str = "it's a system file";
pub(super) const TOTALS: &str = "it's a summary row";
pub(super) const TEST_STUDENT: &str = "it belongs to Canvas's test student";

/// The folder in which macOS packs the attributes of files.
const MAC_FOLDER: &str = "__MACOSX/";

impl Submissions {
    pub(super) fn skip(&mut self, name: &str, why: &str) {
        self.skipped.push((name.to_string(), why.to_string()));
    }

    /// Call this after the last file: it adds a row for each student who sent only files that were
    /// skipped.
    pub fn complete(&mut self) {
        let folder = |name: &str| name.rsplit_once('/').map(|(folder, _)| format!("{folder}/"));
        let key =
            |account: Account<'_>| (account.scope.map(str::to_string), account.id.to_string());
        let mut accounts: BTreeSet<_> =
            self.answers.iter().filter_map(Submission::account).map(key).collect();
        for (name, why) in std::mem::take(&mut self.skipped) {
            let is_alone = why == NO_TEXT
                && match Account::of(&name, false) {
                    Some(account) => accounts.insert(key(account)),
                    None => folder(&name).is_none_or(|folder| {
                        !self.answers.iter().any(|answer| answer.from.starts_with(&folder))
                    }),
                };
            if is_alone {
                self.push(name, String::new(), Err(NoAnswer::NoText))
            } else {
                self.skipped.push((name, why))
            }
        }
        // The other files stay among the skipped ones, where the teacher finds the exact reason.
        for (name, why) in self.skipped.clone() {
            let is_upload = ![TOTALS, TEST_STUDENT].contains(&&*why) && !name.contains(MAC_FOLDER);
            let account =
                Account::of(&name, false).filter(|account| is_upload && !account.is_test_student());
            if account.is_some_and(|account| accounts.insert(key(account))) {
                self.push(name, String::new(), Err(NoAnswer::Bad(BadHomework::NoLink)));
            }
        }
    }
}

pub(super) fn is_binary(text: &str) -> bool {
    text.chars().take(1_000).any(|c| c == '\0') || text.starts_with("%PDF")
}

/// Whether a file was added by an operating system or an editor, and not by a person. A hidden text
/// with an answer is a student's.
pub(super) fn is_system_file(name: &str, bytes: &[u8]) -> bool {
    let file = name.rsplit(['/', '\\']).next().unwrap_or_default();
    let known = ["desktop.ini", "thumbs.db", "icon\r"];
    let has_answer = || {
        let (text, _) = decode(bytes);
        !is_binary(&text) && text.contains(ANSWER_MARK)
    };
    file.starts_with("~$")
        || known.contains(&&*file.to_lowercase())
        || name.contains(MAC_FOLDER)
        || (file.starts_with('.') && !has_answer())
}
