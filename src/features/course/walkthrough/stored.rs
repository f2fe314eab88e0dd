//! Saves and finds the lessons that aren't built in. They come from this browser's storage, a file,
//! the URL, or an assignment.

use std::cell::{OnceCell, RefCell};

use kvorum_course::{
    CourseFile, Entry, Lesson, Part, Slug, StoredWalkthroughs, WALKTHROUGH_MARK, Walkthrough,
    check_lesson, walkthrough_fragment, walkthrough_from_link,
};
use kvorum_render::format::sentences::sentence;

use crate::browser::{random, url};
use crate::features::course::homework::student::stored::{
    assignment_links, first_valid_assignment,
};
use crate::features::course::walkthrough::mistakes::mistakes_notice;
use crate::features::shared::opened_link;
use crate::model::guide::activity::GuidePosition;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::model::notice::{Notice, Offer};
use crate::ui::session::Session;
use crate::ui::stored_value::{StorageSpec, StoredValue};

const WALKTHROUGHS: StorageSpec<StoredWalkthroughs> = StorageSpec {
    storage_key: "kvorum-talks",
    to_text: StoredWalkthroughs::to_text,
    parse: StoredWalkthroughs::parse,
    read_failure: "Your saved lessons couldn't be read, so they've been set aside.",
    save_failure: "Your browser's storage is full or blocked. Before you close the page, use \
        Share to save your lesson as a file.",
};

thread_local! {
    /// The version of the walkthrough that this tab last saved or resumed. If the stored version
    /// differs, another tab has changed it.
    static LAST_SEEN: RefCell<Option<Walkthrough>> = const { RefCell::new(None) };

    /// The file of the walkthrough that was deleted last, until the user restores it.
    static LAST_DELETED: RefCell<Option<(Slug, String)>> = const { RefCell::new(None) };

    /// The file that was opened last, while it waits for the JavaScript engine to be checked.
    static UNCHECKED_FILE: RefCell<Option<(Lesson, String)>> = const { RefCell::new(None) };
}

/// Returns the handle to the saved walkthroughs. The whole app shares one handle, because it holds
/// the only copy if the browser has no storage.
fn storage(session: &Session) -> StoredValue<StoredWalkthroughs> {
    thread_local! {
        static HANDLE: OnceCell<StoredValue<StoredWalkthroughs>> = const { OnceCell::new() };
    }
    HANDLE
        .with(|cell| cell.get_or_init(|| StoredValue::new(&WALKTHROUGHS, session.clone())).clone())
}

/// Returns the saved walkthroughs, starting with the most recently changed one.
pub(crate) fn saved_walkthroughs(session: &Session) -> Vec<Walkthrough> {
    storage(session).get().texts().filter_map(|text| Walkthrough::parse(text).ok()).collect()
}

fn saved_version(session: &Session, id: &Slug) -> Option<Walkthrough> {
    saved_walkthroughs(session).into_iter().find(|walkthrough| walkthrough.id == *id)
}

/// Saves the walkthrough that this tab is editing. If another tab has changed it in the meantime,
/// that version becomes a separate walkthrough.
pub(crate) fn save(session: &Session, walkthrough: &Walkthrough) {
    let last_seen = LAST_SEEN.take();
    let mut conflicting = saved_version(session, &walkthrough.id)
        .filter(|saved| saved != walkthrough && Some(saved) != last_seen.as_ref());
    if let Some(conflicting) = &mut conflicting {
        conflicting.id = new_id();
        conflicting.title += " (other tab)";
    }

    storage(session).change(|saved| {
        for version in conflicting.iter().chain([walkthrough]) {
            saved.save(&version.id, version.to_string());
        }
    });
    LAST_SEEN.set(saved_version(session, &walkthrough.id));

    if let Some(conflicting) = conflicting {
        session.send(Notice::info(format!(
            "You also edited this lesson in another tab. You can find that version under \
             Lessons as “{}”.",
            conflicting.title
        )));
    }
}

/// Deletes a walkthrough, and offers to undo that.
pub(super) fn delete(session: &Session, walkthrough: &Walkthrough) {
    let id = &walkthrough.id;
    storage(session).change(|saved| {
        LAST_DELETED.set(saved.delete(id).map(|text| (id.clone(), text)));
    });

    let notice = Notice::info(format!("Deleted “{}”.", walkthrough.title));
    session.send(notice.with_offer(Offer::RestoreWalkthrough));
}

/// Brings back the walkthrough that was deleted last.
#[inline(never)]
pub(crate) fn restore_deleted(session: &Session) {
    let Some((id, text)) = LAST_DELETED.take() else { return };
    session.send(Notice::info("The lesson is back under Lessons."));

    // Another tab may have saved it again, in which case that version is the newer one.
    if saved_version(session, &id).is_none() {
        storage(session).change(|saved| saved.save(&id, text));
    }
}

pub(crate) fn new_id() -> Slug {
    Slug::new(&format!("talk-{}", random::id())).expect("hexadecimal digits are valid in an ID")
}

/// Saves and starts the lesson in a file's `text`, and lists its mistakes. As long as it can be
/// parsed, it opens despite them, so that the teacher can see where it goes wrong.
pub(crate) fn open_file(session: &Session, text: &str) {
    let Ok(lesson) = Lesson::parse(text) else { return show_mistakes(session, text) };

    let lesson = save_file(session, text, lesson);
    if lesson.needs_engine() {
        UNCHECKED_FILE.set(Some((lesson.clone(), text.to_string())));
        start_lesson(session, lesson);
    } else {
        start_lesson(session, lesson);
        show_mistakes(session, text);
    }
}

/// Lists the mistakes in the file of the `started` lesson, if it had to wait for the engine.
pub(crate) fn check_waiting_file(session: &Session, started: Option<&Lesson>) {
    if let Some((lesson, text)) = UNCHECKED_FILE.take()
        && started == Some(&lesson)
    {
        show_mistakes(session, &text);
    }
}

fn show_mistakes(session: &Session, text: &str) {
    if let Err(mistakes) = check_lesson(text) {
        session.send(mistakes_notice(&mistakes));
    }
}

/// Saves a lesson that was parsed from a file's `text`, and returns it as it was saved. It replaces
/// an earlier version of the file, but never a built-in lesson or the teacher's edits.
fn save_file(session: &Session, text: &str, lesson: Lesson) -> Lesson {
    let Ok(walkthrough) = Walkthrough::parse(text) else { return lesson };

    if let Some(entry) = Entry::named(walkthrough.id.as_str()) {
        let is_unmodified = Lesson::parse(entry.text).is_ok_and(|built_in| built_in == lesson);
        if is_unmodified {
            return lesson;
        }

        // A modified version of a built-in lesson needs an ID of its own.
        let copy = walkthrough.copy(new_id());
        save(session, &copy);
        return copy.to_lesson().unwrap_or(lesson);
    }

    back_up_edited_version(session, &walkthrough);
    storage(session).change(|saved| saved.save(&walkthrough.id, text.to_string()));
    lesson
}

/// Saves a copy of the walkthrough that `replacement` is about to overwrite, if it was edited here.
fn back_up_edited_version(session: &Session, replacement: &Walkthrough) {
    let is_overwritten = |saved: &Walkthrough| saved.id == replacement.id && saved != replacement;
    let Some(previous) = saved_walkthroughs(session).into_iter().find(is_overwritten) else {
        return;
    };

    // A file is saved verbatim, whereas the editor saves a walkthrough in its canonical form.
    let was_edited = storage(session).get().texts().any(|text| previous.is_written_as(text));
    if !was_edited {
        return;
    }

    let copy = previous.copy(new_id());
    save(session, &copy);
    session.send(Notice::info(format!(
        "You can still find the previous version under Lessons as “{}”.",
        copy.title
    )));
}

/// Puts a walkthrough's source text into the URL's fragment.
#[inline(never)]
pub(crate) fn put_in_url(text: &str) {
    url::replace_query_and_fragment(&format!("{}#{}", url::query(), walkthrough_fragment(text)));
}

/// Returns the source text of the walkthrough in the URL, if there is one and it can be decoded.
pub(super) fn text_in_url() -> Option<String> {
    walkthrough_from_link(&opened_link::walkthrough()?)?.ok()
}

/// Returns the walkthrough in the URL if it's ready to start. If it's invalid, or if its program
/// still needs the user's consent, this shows a notice instead.
fn lesson_in_url(session: &Session, has_consent: bool) -> Option<Lesson> {
    let text = walkthrough_from_link(&opened_link::walkthrough()?)?.map_err(String::from);
    let parse = |text: String| Lesson::parse(&text).map_err(|error| sentence(&error.to_string()));

    let notice = match text.and_then(parse) {
        Ok(lesson) if has_consent || !lesson.has_program() => return Some(lesson),
        Ok(lesson) => Notice::info(
            "This lesson runs a JavaScript program. The program can't access the network or \
             your data.",
        )
        .with_title(lesson.heading.title)
        .with_offer(Offer::StartWalkthrough),
        Err(problem) => Notice::problem(problem),
    };
    session.send(notice);
    None
}

fn start_lesson(session: &Session, lesson: Lesson) {
    let first_step = 1;
    session.send(GuideRequest::BeginFile(CourseFile::Lesson(lesson).into(), first_step));
}

/// Starts the walkthrough in the URL. If it has a program, the user must have consented to that.
pub(crate) fn start_from_url(session: &Session, has_consent: bool) {
    if let Some(lesson) = lesson_in_url(session, has_consent) {
        start_lesson(session, lesson);
    }
}

/// Resumes the walkthrough or recording that this tab was in before a reload. If there was none,
/// this starts the walkthrough in the URL.
#[inline(never)]
pub(crate) fn resume(session: &Session, position: Option<GuidePosition>) {
    let GuidePosition { id, number } = position.unwrap_or_default();
    if let Some(id) = id.strip_prefix(GuidePosition::RECORDING).and_then(Slug::new) {
        resume_recording(session, id, number);
        return;
    }

    let has_id = |lesson: &Lesson| lesson.heading.id.as_str() == id;
    let previous = if id.is_empty() { None } else { find_lesson(session, has_id) };
    let step = url::parameter("step").and_then(|step| step.parse().ok()).unwrap_or(1);

    let lesson = previous.map(|(lesson, _)| lesson).or_else(|| lesson_in_url(session, false));
    if let Some(lesson) = lesson {
        session.send(GuideRequest::BeginAtStartup(CourseFile::Lesson(lesson).into(), step));
    }
}

/// Continues recording the walkthrough `id` after the first `kept_steps` of its saved version.
fn resume_recording(session: &Session, id: Slug, kept_steps: usize) {
    let saved = saved_version(session, &id);
    LAST_SEEN.set(saved.clone());

    let request = WalkthroughRequest::RecordAgain(id, saved.map(Into::into), kept_steps);
    session.send(GuideRequest::Walkthrough(request));
}

/// Removes the walkthrough from the URL unless it's `lesson`. Otherwise, a reload would bring it
/// back.
pub(crate) fn remove_other_from_url(lesson: Option<&Lesson>) {
    if text_in_url().is_some_and(|text| Lesson::parse(&text).ok().as_ref() != lesson) {
        url::take_fragment(WALKTHROUGH_MARK);
    }
}

/// Returns the first lesson that satisfies `is_match`, along with its source text. It searches the
/// URL, then the saved walkthroughs, and then the student's assignment.
pub(crate) fn find_lesson(
    session: &Session,
    is_match: impl Fn(&Lesson) -> bool,
) -> Option<(Lesson, String)> {
    let saved: Vec<String> = storage(session).get().texts().map(String::from).collect();

    let assignment = first_valid_assignment(&assignment_links());
    let parts = assignment.into_iter().flat_map(|assignment| assignment.parts);
    let assigned = parts.filter_map(|part| match part {
        Part::Own(text) => Some(text),
        Part::Known(_) => None,
    });

    let mut texts = text_in_url().into_iter().chain(saved).chain(assigned);
    texts.find_map(|text| {
        let lesson = Lesson::parse(&text).ok()?;
        if is_match(&lesson) { Some((lesson, text)) } else { None }
    })
}
