//! Guesses which columns of a table contain a student's name, email address, and ID.
//!
//! Teachers write their own headers, so we compare each header's words with the lists below.
//! Picking the wrong column, such as "Tutor's email", would merge a whole class into one student.
//! A header therefore counts as an address or an ID only if we know all of its words, as in "What
//! is your email address?" For a name, one word is enough unless another word contradicts it.

use kvorum_course::names::{NameMatch, joined_key};
use unicode_normalization::UnicodeNormalization;

use crate::submissions::account::Account;
use crate::submissions::identity::{Identity, lowercase_words};

/// Parts of words that mark a column of names, in a few languages.
const NAME_STEMS: &str = "name student nom teilnehm person apellido 氏名 姓名";

/// Words that show that a column is about someone or something other than the student.
const OTHER_SUBJECT_WORDS: &str = "group team partner tutor teacher instructor course class \
    section school file assignment challenge comment comments link answer gruppenname dateiname \
    filename ta tas gsi assistant grader marker lecturer professor supervisor advisor mentor \
    teammate tutors tutorin dozent dozenten betreuer tuteur enseignant profesor";

/// A header that consists of these words and fillers can only mean the student's own name.
const OWN_NAME_WORDS: &str = "student full first last given family middle surname forename \
    firstname lastname preferred and vorname nachname dein ihr prénom nom votre nombre apellido \
    apellidos";

/// Words that mark each part of a name, in the order in which we write the parts.
const NAME_PART_WORDS: [&str; 3] = [
    "first given forename firstname vorname prénom nombre",
    "middle",
    "last family surname lastname nachname familienname nom apellido apellidos",
];

/// Words that mark a column of email addresses, of logins, and of other IDs.
const EMAIL_WORDS: &str = "email mail messagerie courriel correo メールアドレス 邮箱";
const LOGIN_WORDS: &str = "username login netid nutzername benutzername";
const ID_WORDS: &str = "id identifier identifiant uid userid studentid matrikelnummer matrikelnr \
    matrikel 学籍番号 学号";

/// `Student number` means an ID, although neither word does by itself.
const OWNER_WORDS: &str = "student étudiant participant candidate roll registration matriculation";
const NUMBER_WORDS: &str = "number numéro no nr";

const FILLER_WORDS: &str = "what is your the please enter e s d de address adresse dirección \
    electrónico user name sis university school campus canvas moodle";

/// Says which columns identify a student. Each number is an index into a row's cells.
#[derive(Clone, Debug, Default)]
pub(super) struct Columns {
    /// The given name comes before the family name, whichever column is first.
    names: Vec<usize>,
    /// Names that may be someone else's. They're used only if a row has none of the `names`.
    fallback_names: Vec<usize>,
    emails: Vec<usize>,
    ids: Vec<(usize, IdKind)>,
    /// The columns whose headers say nothing about the student.
    others: Vec<usize>,
    /// All columns except a quiz's scores.
    non_scores: Vec<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum IdKind {
    Login,
    Number,
    /// Just `ID`, which is the student's in Canvas but the response's in Microsoft Forms.
    Plain,
}

enum HeaderKind {
    Name,
    Email,
    Id(IdKind),
    Other,
}

impl HeaderKind {
    fn of(header: &str) -> Self {
        let words = lowercase_words(header);
        let has = |list: &str| has_any(&words, list);
        let is_known = are_all_known(&words);

        if is_known && has(EMAIL_WORDS) {
            return Self::Email;
        }
        if is_known && (has(LOGIN_WORDS) || (has("user") && has("name"))) {
            return Self::Id(IdKind::Login);
        }
        if words == ["id"] {
            return Self::Id(IdKind::Plain);
        }
        if is_known && mentions_id(&words) {
            return Self::Id(IdKind::Number);
        }
        if has(OTHER_SUBJECT_WORDS) {
            return Self::Other;
        }

        // A form may explain the format in words that we don't know: `Student number (7 digits)`.
        let main_words = main_words(header);
        if are_all_known(&main_words) && mentions_id(&main_words) {
            return Self::Id(IdKind::Number);
        }

        let has_name_stem = |word: &String| NAME_STEMS.split(' ').any(|stem| word.contains(stem));
        if words.iter().any(has_name_stem) && !has(EMAIL_WORDS) { Self::Name } else { Self::Other }
    }
}

impl Columns {
    pub(super) fn new(headers: &[String]) -> Self {
        // East Asian keyboards type full-width brackets and letters, which NFKC turns into ASCII.
        let headers: Vec<String> = headers.iter().map(|header| header.nfkc().collect()).collect();
        let mut columns = Self::default();
        let is_ms_form =
            headers.iter().any(|header| lowercase_words(header) == ["completion", "time"]);

        for (column, header) in headers.iter().enumerate() {
            if is_score_column(header, &headers) {
                continue;
            }
            columns.non_scores.push(column);

            match HeaderKind::of(header) {
                HeaderKind::Name => columns.names.push(column),
                HeaderKind::Email => columns.emails.push(column),
                HeaderKind::Id(IdKind::Login) => {
                    // Google Forms calls the verified email address `Username`.
                    columns.emails.push(column);
                    columns.ids.push((column, IdKind::Login));
                }
                HeaderKind::Id(IdKind::Plain) if is_ms_form => {}
                HeaderKind::Id(kind) => columns.ids.push((column, kind)),
                HeaderKind::Other => columns.others.push(column),
            }
        }

        // We can't list everything else that might have a name. So if the student's whole name is
        // in columns that clearly mean it, the unclear columns are only a fallback.
        let (own, unclear): (Vec<usize>, Vec<usize>) =
            columns.names.iter().partition(|column| is_own_name(&headers[**column]));
        if own.len() > 1 || own.iter().any(|column| is_whole_name(&headers[*column])) {
            columns.names = own;
            columns.fallback_names = unclear;
        }
        sort_name_parts(&mut columns.names, &headers);
        columns
    }

    /// Identifies a student by their account or, if they have none, by the cells in their row.
    pub(super) fn identity(&self, account: Option<&Account>, cells: &[String]) -> Identity {
        if let Some(Account { name, id, .. }) = account {
            return Identity { name: name.clone(), email: String::new(), id: id.clone() };
        }
        let name = self.name(&self.names, cells);
        Identity { email: self.email(cells, &name), id: self.id(cells), name }
    }

    /// Returns the best label for a row's student. If the table has no column of names or student
    /// numbers, we guess that the first cell with a word in it is the name.
    pub(super) fn label(&self, cells: &[String]) -> String {
        let Identity { name, email, id } = self.identity(None, cells);

        let may_guess = self.names.is_empty()
            && self.ids.iter().all(|(_, kind)| *kind != IdKind::Number)
            && !cells.iter().any(|cell| is_anonymous(cell));
        let could_be_name = |cell: &&str| {
            cell.contains(char::is_alphabetic) && !is_timestamp(cell) && !cell.contains("://")
        };
        let mut candidates = filled_cells(&self.non_scores, cells);
        let guess = if may_guess { candidates.find(could_be_name) } else { None };

        let labels = [name, guess.unwrap_or_default().to_string(), email, id];
        labels.into_iter().find(|label| !label.is_empty()).unwrap_or_default()
    }

    /// Returns a row's name without moving the given name to the front.
    pub(super) fn name_in_column_order(&self, cells: &[String]) -> String {
        let mut columns = self.names.clone();
        columns.sort_unstable();
        self.name(&columns, cells)
    }

    /// Joins a row's name cells, such as a first and a last name, without repeating a name.
    fn name(&self, name_columns: &[usize], cells: &[String]) -> String {
        let has_name = filled_cells(name_columns, cells).next().is_some();
        let columns = if has_name { name_columns } else { &self.fallback_names };

        let mut name = String::new();
        for cell in filled_cells(columns, cells) {
            // A form that records the student's full name may also ask for it.
            let known = lowercase_words(&name);
            let is_repeat =
                known.len() >= 2 && lowercase_words(cell).iter().any(|word| known.contains(word));
            if !is_repeat {
                name = format!("{name} {cell}");
            }
        }
        name.trim().to_string()
    }

    /// Returns a row's email address in lowercase, or an empty string. An address under an unknown
    /// header could be anyone's, so it counts only if it contains part of the student's `name`.
    fn email(&self, cells: &[String], name: &str) -> String {
        let resembles_name = |cell: &&str| {
            let mailbox = cell.split('@').next().unwrap_or_default();
            let mut parts = mailbox.split(|c: char| !c.is_alphabetic());
            parts.any(|part| NameMatch::compare(name, &joined_key(part)) != NameMatch::None)
        };

        let others = filled_cells(&self.others, cells).filter(resembles_name);
        let email = filled_cells(&self.emails, cells).chain(others).find(|cell| is_email(cell));
        email.unwrap_or_default().to_lowercase()
    }

    /// Returns the first usable ID or login in a row, or an empty string.
    fn id(&self, cells: &[String]) -> String {
        // Microsoft Forms uses its `ID` column to number the responses. In every language, we can
        // recognize a response by its start time and completion time.
        let is_form_response = cells.iter().filter(|cell| is_timestamp(cell)).count() > 1;

        let id_in_column = |(column, kind): &(usize, IdKind)| {
            let cell = filled_cells(std::slice::from_ref(column), cells).next()?;
            let cell: String = cell.nfkc().collect();
            match kind {
                IdKind::Login => is_login(&cell).then_some(cell),
                IdKind::Plain if is_form_response => None,
                IdKind::Plain | IdKind::Number => parse_id(&cell).map(str::to_string),
            }
        };
        self.ids.iter().find_map(id_in_column).unwrap_or_default()
    }
}

/// Puts the columns for the parts of a name in order. Columns for a whole name keep their places.
fn sort_name_parts(columns: &mut [usize], headers: &[String]) {
    let part_of = |column: &usize| {
        let words = main_words(&headers[*column]);
        let parts: Vec<usize> = (0..NAME_PART_WORDS.len())
            .filter(|part| has_any(&words, NAME_PART_WORDS[*part]))
            .collect();

        // A header such as "First and last name" asks for the whole name.
        if let [part] = parts[..] { Some(part) } else { None }
    };

    let mut sorted: Vec<usize> =
        columns.iter().copied().filter(|column| part_of(column).is_some()).collect();
    sorted.sort_by_key(part_of);
    let places = columns.iter_mut().filter(|column| part_of(column).is_some());
    for (place, column) in places.zip(sorted) {
        *place = column;
    }
}

/// Returns a header's words without the explanation in a header like `Name (as on your card)`.
fn main_words(header: &str) -> Vec<String> {
    lowercase_words(header.split(['(', '[', '【']).next().unwrap_or_default())
}

/// Whether a name column's header clearly means all or part of the student's own name.
fn is_own_name(header: &str) -> bool {
    are_all_listed(&main_words(header), &[OWN_NAME_WORDS, FILLER_WORDS])
}

/// Whether a name column's header means the whole name, as `Your name` does but `Surname` doesn't.
fn is_whole_name(header: &str) -> bool {
    are_all_listed(&main_words(header), &["student full dein ihr", FILLER_WORDS])
}

/// Whether each of these words is one that we expect in the header of an email address or an ID.
fn are_all_known(words: &[String]) -> bool {
    let lists = [EMAIL_WORDS, LOGIN_WORDS, ID_WORDS, OWNER_WORDS, NUMBER_WORDS, FILLER_WORDS];
    are_all_listed(words, &lists)
}

fn mentions_id(words: &[String]) -> bool {
    has_any(words, ID_WORDS) || (has_any(words, OWNER_WORDS) && has_any(words, NUMBER_WORDS))
}

fn are_all_listed(words: &[String], lists: &[&str]) -> bool {
    words.iter().all(|word| lists.iter().any(|list| is_listed(word, list)))
}

fn has_any(words: &[String], list: &str) -> bool {
    words.iter().any(|word| is_listed(word, list))
}

fn is_listed(word: &str, list: &str) -> bool {
    list.split(' ').any(|known| known == word)
}

/// Yields a row's trimmed cells in these columns, except those that are empty or say "anonymous".
fn filled_cells<'c>(columns: &[usize], cells: &'c [String]) -> impl Iterator<Item = &'c str> {
    let cells = columns.iter().filter_map(|column| cells.get(*column)).map(|cell| cell.trim());
    cells.filter(|cell| !cell.is_empty() && !is_anonymous(cell))
}

/// Whether a quiz added this column to a question, like Google's `Name [Score]` or Microsoft's
/// `Points - Name`. In other languages, we can tell because the question has its own column too.
fn is_score_column(header: &str, headers: &[String]) -> bool {
    let google = header.strip_suffix(']').and_then(|header| header.rsplit_once(" ["));
    let microsoft = header.split_once(" - ").map(|(word, question)| (question, word));
    google.into_iter().chain(microsoft).any(|(question, word)| {
        is_listed(&word.to_lowercase(), "score points feedback")
            || headers.iter().any(|other| other.eq_ignore_ascii_case(question))
    })
}

/// Whether a cell is what Microsoft Forms writes for someone who isn't signed in.
fn is_anonymous(cell: &str) -> bool {
    const WORDS: &str = "anonymous anonym anonyme anónimo anônimo anonimo anoniem 匿名";
    is_listed(&cell.trim().to_lowercase(), WORDS)
}

/// Whether a cell looks like a date and time, such as `2031/03/14 9:26:53 PM GMT+1`.
fn is_timestamp(cell: &str) -> bool {
    cell.starts_with(|c: char| c.is_ascii_digit()) && cell.contains(':')
}

fn is_email(cell: &str) -> bool {
    let Some((mailbox, host)) = cell.split_once('@') else { return false };
    !mailbox.is_empty() && !host.is_empty() && !cell.contains([' ', '/'])
}

fn is_login(cell: &str) -> bool {
    cell.len() > 1 && cell.chars().all(|c| c.is_alphanumeric() || "._-".contains(c))
}

/// Extracts the ID from a cell. Returns `None` for a placeholder such as `0` or `n/a`, and for a
/// number that a spreadsheet has rounded to `1.23E+11`.
fn parse_id(cell: &str) -> Option<&str> {
    /// Longer text before the digits is a word rather than part of the ID, as in `Participant 101`
    /// in Moodle's grading worksheet.
    const MAX_PREFIX_BYTES: usize = 7;

    // Some exports write every number with a decimal place.
    let cell = cell.strip_suffix(".0").unwrap_or(cell);

    let prefix = cell.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_word = prefix.len() > MAX_PREFIX_BYTES && !prefix.contains(|c: char| c.is_ascii_digit());
    let id = if is_word { &cell[prefix.len()..] } else { cell };

    let has_nonzero_digit = id.contains(|c| matches!(c, '1'..='9'));
    let is_rounded_or_time = id.contains(['+', ':']);
    if has_nonzero_digit && !is_rounded_or_time { Some(id) } else { None }
}

/// Whether a cell contains the URL of an uploaded file, which is all that a form's table shows.
pub(super) fn is_upload_url(cell: &str) -> bool {
    const UPLOAD_HINTS: &str =
        "drive sharepoint 1drv dropbox docs.google upload /files/ pluginfile .txt .zip";
    let cell = cell.trim().to_lowercase();
    cell.starts_with("http") && UPLOAD_HINTS.split(' ').any(|hint| cell.contains(hint))
}
