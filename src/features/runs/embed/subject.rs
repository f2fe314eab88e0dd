//! The things that can be embedded, and the list that offers them.

use std::ops::RangeInclusive;
use std::rc::Rc;

use kvorum_board::BOARD_STEPS;
use kvorum_course::demonstrations;
use kvorum_course::{CHALLENGES, Entry, LESSONS, Lesson, STORIES};
use kvorum_playground::director::Demonstration;
use kvorum_render::format::address::BoardLink;

use crate::features::course::walkthrough::stored;
use crate::features::runs::own_lesson::{Notes, OwnLesson};
use crate::features::runs::share_lesson::{active_lesson, own_text};
use crate::ui::session::Session;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Subject {
    Run {
        title: String,
        fragment: String,
        step_count: usize,
    },
    Board(BoardLink),
    /// A built-in lesson or challenge.
    Course(&'static Entry),
    /// The user's own lesson. The text still has its private notes.
    Own {
        title: String,
        text: String,
    },
    Demonstration(Demonstration),
}

impl Subject {
    pub(super) fn title(&self) -> &str {
        match self {
            Self::Run { title, .. } | Self::Own { title, .. } => title,
            Self::Board(_) => "Blackboard",
            Self::Course(entry) => entry.title(),
            Self::Demonstration(demonstration) => demonstration.label(),
        }
    }

    /// The name in the list of subjects.
    pub(super) fn label(&self) -> &str {
        match self {
            Self::Run { .. } => "This run",
            Self::Board(_) => "This board",
            Self::Course(_) | Self::Own { .. } | Self::Demonstration(_) => self.title(),
        }
    }

    pub(super) fn is_challenge(&self) -> bool {
        matches!(self, Self::Course(entry) if entry.is_challenge())
    }

    /// Whether the app shows this in the guide's panel.
    pub(super) fn has_guide(&self) -> bool {
        matches!(self, Self::Course(_) | Self::Own { .. })
    }

    /// The parameters that name this in a URL's query, if any.
    pub(super) fn parameters(&self) -> Option<String> {
        match self {
            Self::Board(board) => Some(board.to_query().trim_start_matches('?').to_string()),
            Self::Course(entry) if entry.is_challenge() => Some(format!("challenge={}", entry.id)),
            Self::Course(entry) => Some(format!("lesson={}", entry.id)),
            Self::Demonstration(it) => Some(format!("demonstration={}", demonstrations::id(*it))),
            Self::Run { .. } | Self::Own { .. } => None,
        }
    }

    /// The URL's fragment, without the `#`. It never includes private notes.
    pub(super) fn fragment(&self) -> Option<String> {
        match self {
            Self::Run { fragment, .. } => Some(fragment.clone()),
            Self::Own { text, .. } => Some(OwnLesson::parse(text)?.fragment(Notes::Omitted)),
            Self::Board(_) | Self::Course(_) | Self::Demonstration(_) => None,
        }
    }

    pub(super) fn lesson(&self) -> Option<Rc<Lesson>> {
        let text = match self {
            Self::Course(entry) => entry.text,
            Self::Own { text, .. } => text,
            Self::Run { .. } | Self::Board(_) | Self::Demonstration(_) => return None,
        };
        Lesson::parse(text).ok().map(Rc::new)
    }

    /// Returns a caption for each step, which is empty if only playing the step would tell.
    pub(super) fn step_captions(&self) -> Vec<String> {
        match self {
            Self::Run { step_count, .. } => vec![String::new(); *step_count],
            Self::Board(_) => BOARD_STEPS.map(String::from).to_vec(),
            Self::Demonstration(it) => vec![String::new(); demonstrations::steps(*it)],
            Self::Course(_) | Self::Own { .. } => {
                let Some(lesson) = self.lesson() else { return Vec::new() };
                lesson.steps.iter().map(|step| step.sentence.replace('`', "")).collect()
            }
        }
    }

    /// The numbers of the steps from `first` to the last one. A challenge counts as one step.
    pub(super) fn steps_from(&self, first: usize) -> RangeInclusive<usize> {
        let last = self.step_captions().len().max(1);
        first.clamp(1, last)..=last
    }
}

/// Everything that the dialog offers, under the headings of its list.
pub(super) struct Catalog {
    pub(super) groups: [(&'static str, Vec<Subject>); 6],
    /// What the user is looking at, and the number of its current step.
    pub(super) current: (Subject, usize),
}

impl Catalog {
    /// `run_fragment` is `None` if the run doesn't fit in a link. With `prefers_run`, the run is
    /// current even during a lesson.
    pub(super) fn new(session: &Session, run_fragment: Option<String>, prefers_run: bool) -> Self {
        let run = run_fragment.map(|fragment| {
            let playground = session.playground();
            let step_count = demonstrations::step_count(playground.recording());
            Subject::Run { title: playground.title(), fragment, step_count }
        });
        let board = session.state().board_view().map(|board| {
            Subject::Board(BoardLink { hides_answers: board.hidden == [true; 3], logs: board.text })
        });
        let guided = if prefers_run { None } else { guided_subject(session) };

        let at_first_step = |subject: &Option<Subject>| Some((subject.clone()?, 1));
        let current = at_first_step(&board).or(guided).or_else(|| at_first_step(&run));
        let current = current.unwrap_or((Subject::Course(&LESSONS[0]), 1));

        let course = |entries: &'static [Entry]| entries.iter().map(Subject::Course).collect();
        let demonstrations = Demonstration::CLASSICS.into_iter().chain(Demonstration::OF_CLIENTS);
        let mut groups: [(_, Vec<Subject>); 6] = [
            ("On screen", board.into_iter().chain(run).collect()),
            ("Your lessons", saved_lessons(session)),
            ("Demonstrations", demonstrations.map(Subject::Demonstration).collect()),
            ("Lessons", course(LESSONS)),
            ("Counterexamples and incidents", course(STORIES)),
            ("Challenges", course(CHALLENGES)),
        ];

        // A lesson from a link or a blackboard isn't in any of the lists.
        if !groups.iter().any(|(_, subjects)| subjects.contains(&current.0)) {
            let [(_, on_screen), ..] = &mut groups;
            on_screen.insert(0, current.0.clone());
        }
        Self { groups, current }
    }

    /// The subject at `index`, counting through all the groups.
    pub(super) fn get(&self, index: usize) -> Option<&Subject> {
        self.groups.iter().flat_map(|(_, subjects)| subjects).nth(index)
    }
}

/// The lesson or demonstration that's on screen, and the number of its current step.
fn guided_subject(session: &Session) -> Option<(Subject, usize)> {
    let Some((lesson, step)) = active_lesson(session) else {
        return Some((Subject::Demonstration(demonstrations::running(&session.playground())?), 1));
    };

    let subject = match own_text(session, &lesson) {
        Some(text) => Subject::Own { title: lesson.heading.title, text },
        None => Subject::Course(Entry::named(lesson.heading.id.as_str())?),
    };
    Some((subject, step))
}

fn saved_lessons(session: &Session) -> Vec<Subject> {
    // The check's line numbers must refer to the file as it was written, so look up its own text.
    let subjects = stored::saved_walkthroughs(session).into_iter().filter_map(|saved| {
        let (lesson, text) = stored::find_lesson(session, |it| it.heading.id == saved.id)?;
        Some(Subject::Own { title: lesson.heading.title, text })
    });
    subjects.collect()
}
