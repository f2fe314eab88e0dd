//! The lessons that are not part of the course: the talks in this browser, the one in the address,
//! and those of an assignment.

use std::cell::{OnceCell, RefCell};

use kvorum_course::{
    Assignment, CourseFile, Entry, Feedback, Lesson, Part, Rehearsal, Slug, TALK_MARK, Talk, Talks,
    talk_fragment, talk_in,
};
use kvorum_render::format::sentences::sentence;

use crate::browser::{opened_link, random, url};
use crate::features::course::homework::student::stored::assignment_links;
use crate::model::guide::activity::GuidePosition;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::model::notice::{Notice, Offer};
use crate::ui::session::Session;
use crate::ui::stored_value::{StorageSpec, StoredValue};

const TALKS: StorageSpec<Talks> = StorageSpec {
    storage_key: "kvorum-talks",
    to_text: Talks::to_text,
    parse: Talks::parse,
    read_failure: "Your saved walkthroughs couldn't be read, so they've been set aside.",
    save_failure: "Your browser's storage is full or blocked. Before you close the page, use \
        Share to save your walkthrough as a file.",
};

/// All parts of the page share one handle, because it has the only copy in a browser without
/// storage.
pub(crate) fn stored(session: &Session) -> StoredValue<Talks> {
    thread_local! {
        static STORED: OnceCell<StoredValue<Talks>> = const { OnceCell::new() };
    }
    STORED.with(|cell| cell.get_or_init(|| StoredValue::new(&TALKS, session.clone())).clone())
}

/// The stored talks, the one that was changed last first.
pub(crate) fn all(session: &Session) -> Vec<Talk> {
    stored(session).get().texts().filter_map(|text| Talk::parse(text).ok()).collect()
}

thread_local! {
    /// The stored version of the walkthrough that this tab is editing or recording.
    static EDITED: RefCell<Option<Talk>> = const { RefCell::new(None) };
}

fn stored_version(session: &Session, id: &Slug) -> Option<Talk> {
    all(session).into_iter().find(|talk| talk.id == *id)
}

/// Stores the walkthrough that this tab is editing. If another tab has changed it in the meantime,
/// that version becomes a separate walkthrough.
pub(crate) fn keep(session: &Session, talk: &Talk) {
    let edited = EDITED.take();
    let other = stored_version(session, &talk.id)
        .filter(|stored| stored != talk && Some(stored) != edited.as_ref())
        .map(|mut other| {
            other.id = new_id();
            other.title += " (other tab)";
            other
        });
    stored(session).change(|talks| {
        for talk in other.iter().chain([talk]) {
            talks.keep(&talk.id, talk.to_string());
        }
    });
    EDITED.set(stored_version(session, &talk.id));
    if let Some(other) = other {
        session.send(Notice::info(format!(
            "You also edited this walkthrough in another tab. You can find that version under \
             Lessons as “{}”.",
            other.title
        )));
    }
}

pub(crate) fn new_id() -> Slug {
    Slug::new(&format!("talk-{}", random::id())).expect("hexadecimal digits fit a name")
}

/// Stores and begins a lesson that was opened as a file. It also opens with a step that can't be
/// played, so that the editor can mend it.
pub(crate) fn open_file(session: &Session, text: &str, lesson: Lesson) {
    // The engine for a program may not be there yet.
    let problem = (!lesson.has_program()).then(|| Rehearsal::of(&lesson).whole().err()).flatten();
    begin(session, keep_file(session, text, lesson));
    if let Some(why) = problem {
        session.show_error(&why);
    }
}

/// Stores a lesson that was opened as a file, and returns it as it was stored. It replaces an
/// earlier version of that file, but neither a lesson of the course nor a talk that was edited
/// here.
fn keep_file(session: &Session, text: &str, lesson: Lesson) -> Lesson {
    let Ok(talk) = Talk::parse(text) else { return lesson };
    if let Some(entry) = Entry::named(talk.id.as_str()) {
        if Lesson::parse(entry.text).is_ok_and(|built_in| built_in == lesson)
            && Feedback::of(entry.text) == Feedback::of(text)
        {
            return lesson;
        }
        let copy = talk.copy(new_id());
        keep(session, &copy);
        return copy.to_lesson().unwrap_or(lesson);
    }
    let earlier = all(session).into_iter().find(|other| other.id == talk.id && *other != talk);
    let is_edited =
        |talk: &Talk| stored(session).get().texts().any(|text| text == talk.to_string());
    if let Some(copy) = earlier.filter(is_edited).map(|earlier| earlier.copy(new_id())) {
        keep(session, &copy);
        session.send(Notice::info(format!(
            "You can still find the previous version under Lessons as “{}”.",
            copy.title
        )));
    }
    stored(session).change(|talks| talks.keep(&talk.id, text.to_string()));
    lesson
}

/// Puts a talk into the address.
#[inline(never)]
pub(crate) fn link(text: &str) {
    url::replace_query_and_fragment(&format!("{}#{}", url::query(), talk_fragment(text)));
}

/// The text of the talk in the address, if it can be read.
pub(crate) fn linked() -> Option<String> {
    talk_in(&opened_link::walkthrough()?)?.ok()
}

/// The talk in the address, or else a notice about it. One with a program needs the user's consent.
fn linked_lesson(session: &Session, has_consent: bool) -> Option<Lesson> {
    let text = talk_in(&opened_link::walkthrough()?)?.map_err(String::from);
    let parse = |text: String| Lesson::parse(&text).map_err(|why| sentence(&why.to_string()));
    let notice = match text.and_then(parse) {
        Ok(lesson) if has_consent || !lesson.has_program() => return Some(lesson),
        Ok(lesson) => Notice::info(
            "This walkthrough runs a JavaScript program. The program can't access the network or \
             your data.",
        )
        .with_title(lesson.heading.title)
        .with_offer(Offer::StartWalkthrough),
        Err(why) => Notice::problem(why),
    };
    session.send(notice);
    None
}

fn begin(session: &Session, lesson: Lesson) {
    session.send(GuideRequest::BeginFile(CourseFile::Lesson(lesson).into(), 1));
}

pub(crate) fn begin_linked(session: &Session, has_consent: bool) {
    if let Some(lesson) = linked_lesson(session, has_consent) {
        begin(session, lesson);
    }
}

/// Resumes the talk or the recording that this tab was in before the reload, or else begins the
/// talk in the address.
#[inline(never)]
pub(crate) fn resume(session: &Session, position: Option<GuidePosition>) {
    let GuidePosition { id, number } = position.unwrap_or_default();
    if let Some(id) = id.strip_prefix(GuidePosition::RECORDING).and_then(Slug::new) {
        let stored = stored_version(session, &id);
        EDITED.set(stored.clone());
        let stored = stored.map(Into::into);
        return session
            .send(GuideRequest::Walkthrough(WalkthroughRequest::RecordAgain(id, stored, number)));
    }
    let own = (!id.is_empty())
        .then(|| find(session, |lesson| lesson.heading.id.as_str() == id))
        .flatten();
    let step = url::parameter("step").and_then(|step| step.parse().ok()).unwrap_or(1);
    if let Some(lesson) = own.map(|(lesson, _)| lesson).or_else(|| linked_lesson(session, false)) {
        session.send(GuideRequest::BeginAtStartup(CourseFile::Lesson(lesson).into(), step));
    }
}

/// Removes the talk from the address unless it is this lesson, so that a reload does not bring it
/// back.
pub(crate) fn unlink_other(lesson: Option<&Lesson>) {
    if linked().is_some_and(|text| Lesson::parse(&text).ok().as_ref() != lesson) {
        url::take_fragment(TALK_MARK);
    }
}

/// The first of these lessons that fits, with its text.
pub(crate) fn find(session: &Session, fits: impl Fn(&Lesson) -> bool) -> Option<(Lesson, String)> {
    let stored: Vec<String> = stored(session).get().texts().map(String::from).collect();
    let assignment = assignment_links().iter().find_map(|link| Assignment::parse(link).ok());
    let assigned = assignment.into_iter().flat_map(|assignment| assignment.parts).filter_map(
        |part| match part {
            Part::Own(text) => Some(text),
            Part::Known(_) => None,
        },
    );
    let mut texts = linked().into_iter().chain(stored).chain(assigned);
    texts.find_map(|text| Some((Lesson::parse(&text).ok().filter(&fits)?, text)))
}

/// The text that a lesson was parsed from, if this browser has it.
pub(crate) fn source_of(lesson: &Lesson, session: &Session) -> Option<String> {
    // A teacher's lesson can have the ID of a built-in one, but different steps.
    let built_in = Entry::named(lesson.heading.id.as_str())
        .filter(|entry| Lesson::parse(entry.text).as_ref() == Ok(lesson));
    match built_in {
        Some(entry) => Some(entry.text.to_string()),
        None => find(session, |other| other == lesson).map(|(_, text)| text),
    }
}
