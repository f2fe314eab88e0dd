//! The *Lessons* dialog. Its tabs are the course, a student's homework, and the tools for teachers.

mod chapters;
mod item;
mod next_lesson;

use kvorum_course::{CHALLENGES, EXERCISES, LESSONS, Progress, is_story};
use yew::{Callback, Html, Properties, component, html, use_state};

use self::chapters::ListContext;
use crate::features::course::homework::HomeworkMenu;
use crate::features::course::plans::lecture_plans;
use crate::features::course::practice_links;
use crate::features::course::walkthrough::list::{WalkthroughChapter, WalkthroughTools};
use crate::features::shared::figures::blackboard_buttons;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_callback, close_then_send};
use crate::ui::widgets::dialog_tabs::DialogTabs;
use crate::ui::widgets::events::set_state;

pub(super) use self::item::ItemButton;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) progress: Progress,
    /// The name of the student whose progress this is, or an empty string.
    pub(crate) student: String,
    /// Whether the JavaScript engine is loaded, which the pictures of other protocols need.
    pub(crate) has_engine: bool,
    /// The menu items for presenting, which belong to other features.
    #[prop_or_default]
    pub(crate) children: Html,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Tab {
    Course,
    Homework,
    Teachers,
}

impl Tab {
    const ALL: [Self; 3] = [Self::Course, Self::Homework, Self::Teachers];

    fn title(self) -> &'static str {
        match self {
            Self::Course => "Course",
            Self::Homework => "Homework",
            Self::Teachers => "For teachers",
        }
    }
}

#[component]
pub(crate) fn CourseContents(props: &Props) -> Html {
    let session = &props.session;
    let on_request = close_then_send::<GuideRequest>(session);
    let tab = use_state(|| Tab::Course);

    let page = match *tab {
        Tab::Course => course(props, &on_request),
        Tab::Homework => student_tools(session),
        Tab::Teachers => teacher_tools(props, &on_request),
    };

    html! {
        <Dialog
            class="dialog wide at-top contents"
            id="contents-title"
            title="Lessons and challenges"
            on_close={close_callback(session)}
        >
            <DialogTabs
                label="Sections"
                titles={Tab::ALL.map(Tab::title).to_vec()}
                selected={*tab as usize}
                on_select={set_state(&tab).reform(|index: usize| Tab::ALL[index])}
            >
                { page }
            </DialogTabs>
            <div class="dialog-foot">{ footer_buttons(session) }</div>
        </Dialog>
    }
}

fn course(props: &Props, on_request: &Callback<GuideRequest>) -> Html {
    let Props { session, progress, student, has_engine, .. } = props;
    let context = ListContext { progress, has_engine: *has_engine, on_request };

    html! {
        <div key="course" class="course-list">
            <div class="next-step stack">
                { next_lesson::banner(progress, on_request) }
                <p class="quiet">
                    if !student.is_empty() {
                        { "Working as " }
                        <b class="student-name"><bdi>{ student }</bdi></b>
                        { ". " }
                    }
                    { progress_summary(progress) }
                </p>
            </div>
            { chapters::index(progress) }
            <div>
                <WalkthroughChapter session={session.clone()} {on_request} />
                { chapters::chapters(context) }
            </div>
        </div>
    }
}

fn student_tools(session: &Session) -> Html {
    html! {
        <div key="students" class="contents-tools">
            <HomeworkMenu session={session.clone()} />
            { blackboard_buttons(&close_then_send(session)) }
        </div>
    }
}

fn teacher_tools(props: &Props, on_request: &Callback<GuideRequest>) -> Html {
    let Props { session, children, .. } = props;
    html! {
        <div key="teachers" class="contents-tools">
            <div class="stack">
                <section class="homework-menu" aria-labelledby="present-title">
                    <h3 id="present-title">{ "Present" }</h3>
                    <div class="homework-items">{ children.clone() }</div>
                </section>
                { lecture_plans(on_request) }
            </div>
            <WalkthroughTools session={session.clone()} {on_request} />
            <HomeworkMenu session={session.clone()} is_for_teachers=true />
            { blackboard_buttons(&close_then_send(session)) }
        </div>
    }
}

/// Renders the buttons that open another activity.
fn footer_buttons(session: &Session) -> Html {
    let explore_description = "Counterexamples, incidents, other protocols, and your own programs";
    html! {
        <>
            { practice_links::menu_button(session) }
            <button
                type="button"
                class="button text"
                aria-description="A four-step introduction to Kvorum"
                onclick={close_then_send(session).reform(|_| GuideRequest::Tour)}
            >
                { "Take the tour" }
            </button>
            <button
                type="button"
                class="button text"
                aria-description={explore_description}
                onclick={close_then_send(session).reform(|_| Shortcut::Explore)}
            >
                { "Explore more…" }
            </button>
        </>
    }
}

/// Counts the finished lessons. Stories save their progress too, but they aren't in the course.
pub(super) fn count_finished_lessons(progress: &Progress) -> usize {
    progress.lessons.iter().filter(|(id, lesson)| lesson.done && !is_story(id)).count()
}

fn progress_summary(progress: &Progress) -> String {
    let lessons = count_finished_lessons(progress);
    let (challenges, exercises) = progress.solved_and_built();
    format!(
        "Completed {lessons} of {} lessons, {challenges} of {} challenges, and {exercises} of {} \
         exercises.",
        LESSONS.len(),
        CHALLENGES.len(),
        EXERCISES.len()
    )
}
