//! Finds a student's name, email address and id among the columns of a table.
//!
//! A wrong column, such as the tutor's address, would make one student of a whole class. So a
//! header counts as that of an address or id only if all its words are known.

use crate::grading::submissions::account::Account;
use crate::grading::submissions::identity::{Identity, words};
use crate::homework::names::{NameMatch, joined_key};

/// Parts of words that mark a column of names, in a few languages.
const NAME_MARKS: &str = "name student nom teilnehm person apellido 氏名 姓名";

/// Words that give a column of names to something other than the student.
const OTHER_NAMES: &str = "group team partner tutor teacher instructor course class section \
    school file assignment challenge comment comments link answer gruppenname dateiname filename \
    ta tas gsi assistant grader marker lecturer professor supervisor advisor mentor teammate \
    tutors tutorin dozent dozenten betreuer tuteur enseignant profesor";

/// The words of a header that can only mean the student's own name, besides the fillers below.
const OWN_NAME_WORDS: &str = "student full first last given family middle surname forename \
    firstname lastname preferred and vorname nachname dein ihr prénom nom votre nombre apellido \
    apellidos";

/// Words that mark a column of email addresses, of logins, and of other ids.
const EMAIL_WORDS: &str = "email mail messagerie courriel correo メールアドレス 邮箱";
const LOGIN_WORDS: &str = "username login netid nutzername benutzername";
const ID_WORDS: &str = "id identifier identifiant uid userid studentid matrikelnummer matrikelnr \
    matrikel 学籍番号 学号";

/// `Student number` is an id, but neither word is one by itself.
const OWNER_WORDS: &str = "student étudiant participant candidate roll registration matriculation";
const NUMBER_WORDS: &str = "number numéro no nr";

/// The other words that may be in the header of an address or id.
const FILLERS: &str = "what is your the please enter e s d de address adresse dirección \
    electrónico user name sis university school campus canvas moodle";

/// The meanings of a table's columns, each as indexes into a row.
#[derive(Clone, Debug, Default)]
pub(super) struct Columns {
    names: Vec<usize>,
    /// Names that may be somebody else's. They count only in a row without any of `names`.
    spare_names: Vec<usize>,
    emails: Vec<usize>,
    ids: Vec<(usize, IdKind)>,
    /// The columns whose headers say nothing about the student.
    others: Vec<usize>,
    /// All columns except a quiz's scores.
    all: Vec<usize>,
    /// The submission status in Moodle's grading worksheet.
    status: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum IdKind {
    Login,
    Number,
    /// A plain `ID`: the student's in Canvas's gradebook, but the response's in Microsoft Forms.
    Plain,
}

impl Columns {
    pub(super) fn new(heads: &[String]) -> Self {
        let status = heads.iter().position(|head| head == "Status");
        let mut columns = Self { status, ..Self::default() };
        let is_form = heads.iter().any(|head| words(head) == ["completion", "time"]);
        for (place, head) in heads.iter().enumerate().filter(|(_, head)| !is_score(head, heads)) {
            columns.all.push(place);
            let words = words(head);
            let has = |list: &str| words.iter().any(|word| is_in(word, list));
            let lists = [EMAIL_WORDS, LOGIN_WORDS, ID_WORDS, OWNER_WORDS, NUMBER_WORDS, FILLERS];
            let are_known = |words: &[String]| {
                words.iter().all(|word| lists.iter().any(|list| is_in(word, list)))
            };
            let is_known = are_known(&words);
            let is_name = |word: &String| NAME_MARKS.split(' ').any(|mark| word.contains(mark));
            // A form explains the format: `Student number (7 digits)`.
            let bare = main_words(head);
            let is_id = (is_known && names_id(&words))
                || (are_known(&bare) && names_id(&bare) && !has(OTHER_NAMES));
            if is_known && has(EMAIL_WORDS) {
                columns.emails.push(place);
            } else if is_known && (has(LOGIN_WORDS) || (has("user") && has("name"))) {
                // Google Forms calls the verified address `Username`.
                columns.emails.push(place);
                columns.ids.push((place, IdKind::Login));
            } else if words == ["id"] {
                if !is_form {
                    columns.ids.push((place, IdKind::Plain));
                }
            } else if is_id {
                columns.ids.push((place, IdKind::Number));
            } else if words.iter().any(is_name) && !has(OTHER_NAMES) && !has(EMAIL_WORDS) {
                columns.names.push(place);
            } else {
                columns.others.push(place);
            }
        }
        // No list has every other thing with a name. A whole name of the student needs no more.
        let (own, unclear): (Vec<usize>, Vec<usize>) =
            columns.names.iter().partition(|place| is_own_name(&heads[**place]));
        if own.len() > 1 || own.iter().any(|place| is_whole_name(&heads[*place])) {
            columns.names = own;
            columns.spare_names = unclear;
        }
        columns
    }

    /// Whether the row's status is like "Submitted for grading - 2 hours late - Graded".
    pub(super) fn has_late_status(&self, cells: &[String]) -> bool {
        let Some(status) = self.status.and_then(|column| cells.get(column)) else { return false };
        status.starts_with("Submitted")
            && status.split('-').any(|part| part.trim().ends_with(" late"))
    }

    /// Identifies a student by their account or, if they have none, by the cells in their row.
    pub(super) fn identity(&self, account: Option<&Account>, cells: &[String]) -> Identity {
        if let Some(Account { name, id, .. }) = account {
            return Identity { name: name.clone(), email: String::new(), id: id.clone() };
        }
        let name = self.name(cells);
        Identity { email: self.email(cells, &name), id: self.id(cells), name }
    }

    /// The label for a row's student. Without a column of names or student ids, that is the first
    /// cell with a word.
    pub(super) fn label(&self, cells: &[String]) -> String {
        let Identity { name, email, id } = self.identity(None, cells);
        let may_guess = self.names.is_empty()
            && self.ids.iter().all(|(_, kind)| *kind != IdKind::Number)
            && !cells.iter().any(|cell| is_anonymous(cell));
        let is_word = |cell: &&str| {
            may_guess
                && cell.contains(char::is_alphabetic)
                && !is_time(cell)
                && !cell.contains("://")
        };
        let guess = filled(&self.all, cells).find(is_word).unwrap_or_default().to_string();
        [name, guess, email, id].into_iter().find(|cell| !cell.is_empty()).unwrap_or_default()
    }

    /// Joins first and last names. A form that records the name may also ask for it, and that
    /// repetition is left out.
    fn name(&self, cells: &[String]) -> String {
        let mut name = String::new();
        let has_own = filled(&self.names, cells).next().is_some();
        for cell in filled(if has_own { &self.names } else { &self.spare_names }, cells) {
            let known = words(&name);
            if known.len() < 2 || !words(cell).iter().any(|word| known.contains(word)) {
                name = format!("{name} {cell}");
            }
        }
        name.trim().to_string()
    }

    /// Under an unknown header, an address counts only if it has a part of the student's name.
    fn email(&self, cells: &[String], name: &str) -> String {
        let is_own = |cell: &&str| {
            let mailbox = cell.split('@').next().unwrap_or_default();
            let mut parts = mailbox.split(|letter: char| !letter.is_alphabetic());
            parts.any(|part| NameMatch::of(name, &joined_key(part)) != NameMatch::None)
        };
        let others = filled(&self.others, cells).filter(is_own);
        let email = filled(&self.emails, cells).chain(others).find(|cell| is_email(cell));
        email.unwrap_or_default().to_lowercase()
    }

    fn id(&self, cells: &[String]) -> String {
        // In every language, a response of Microsoft Forms has a start time and a completion time.
        let is_response = cells.iter().filter(|cell| is_time(cell)).count() > 1;
        let id = |(place, kind): &(usize, IdKind)| {
            let cell = filled(std::slice::from_ref(place), cells).next()?;
            match kind {
                IdKind::Login => Some(cell).filter(|cell| cell.len() > 1 && is_token(cell)),
                IdKind::Plain if is_response => None,
                IdKind::Plain | IdKind::Number => number(cell),
            }
        };
        self.ids.iter().find_map(id).unwrap_or_default().to_string()
    }
}

/// Leaves out a form's explanation, as in `Name (as on your card)`.
fn main_words(head: &str) -> Vec<String> {
    words(head.split(['(', '[']).next().unwrap_or_default())
}

fn is_own_name(head: &str) -> bool {
    main_words(head).iter().all(|word| is_in(word, OWN_NAME_WORDS) || is_in(word, FILLERS))
}

fn is_whole_name(head: &str) -> bool {
    main_words(head).iter().all(|word| is_in(word, "student full dein ihr") || is_in(word, FILLERS))
}

fn names_id(words: &[String]) -> bool {
    let has = |list: &str| words.iter().any(|word| is_in(word, list));
    has(ID_WORDS) || (has(OWNER_WORDS) && has(NUMBER_WORDS))
}

fn is_in(word: &str, list: &str) -> bool {
    list.split(' ').any(|known| known == word)
}

/// The cells at these places that say something.
fn filled<'c>(places: &[usize], cells: &'c [String]) -> impl Iterator<Item = &'c str> {
    let cells = places.iter().filter_map(|place| cells.get(*place)).map(|cell| cell.trim());
    cells.filter(|cell| !cell.is_empty() && !is_anonymous(cell))
}

/// Whether a quiz added this column to a question: Google's `Name [Score]`, or Microsoft's
/// `Points - Name`. Other languages are recognized by the question's own column.
fn is_score(head: &str, heads: &[String]) -> bool {
    let google = head.strip_suffix(']').and_then(|head| head.rsplit_once(" ["));
    let microsoft = head.split_once(" - ").map(|(word, question)| (question, word));
    google.into_iter().chain(microsoft).any(|(question, word)| {
        is_in(&word.to_lowercase(), "score points feedback")
            || heads.iter().any(|head| head.eq_ignore_ascii_case(question))
    })
}

/// Whether a cell is what Microsoft Forms writes for somebody who is not signed in.
fn is_anonymous(cell: &str) -> bool {
    is_in(
        &cell.trim().to_lowercase(),
        "anonymous anonym anonyme anónimo anônimo anonimo anoniem 匿名",
    )
}

/// A timestamp can contain letters: `2031/03/14 9:26:53 PM GMT+1`.
fn is_time(cell: &str) -> bool {
    cell.starts_with(|c: char| c.is_ascii_digit()) && cell.contains(':')
}

fn is_email(cell: &str) -> bool {
    let parts = cell.split_once('@').filter(|_| !cell.contains([' ', '/']));
    parts.is_some_and(|(mailbox, host)| !mailbox.is_empty() && !host.is_empty())
}

fn is_token(cell: &str) -> bool {
    cell.chars().all(|letter| letter.is_alphanumeric() || "._-".contains(letter))
}

/// The id in a cell. `0`, `n/a` and a number that a spreadsheet has rounded to `1.23E+11` are none.
fn number(cell: &str) -> Option<&str> {
    /// A longer text before the digits is a word, as in `Participant 101` of Moodle's grading
    /// worksheet.
    const MAX_PREFIX_BYTES: usize = 7;
    // Some exports write every number with a fraction.
    let cell = cell.strip_suffix(".0").unwrap_or(cell);
    let prefix = cell.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_word = prefix.len() > MAX_PREFIX_BYTES && !prefix.contains(|c: char| c.is_ascii_digit());
    let id = if is_word { &cell[prefix.len()..] } else { cell };
    (id.contains(|c| matches!(c, '1'..='9')) && !id.contains(['+', ':'])).then_some(id)
}

/// Whether a cell holds the address of an uploaded file, as forms write it in place of the file.
pub(super) fn is_file_address(cell: &str) -> bool {
    const MARKS: &str =
        "drive sharepoint 1drv dropbox docs.google upload /files/ pluginfile .txt .zip";
    let cell = cell.trim().to_lowercase();
    cell.starts_with("http") && MARKS.split(' ').any(|mark| cell.contains(mark))
}
