//! The two sections of the *Lessons* dialog that list the saved lessons and create new ones.

use std::rc::Rc;

use kvorum_course::{CourseFile, LESSONS, LessonTranscript, Walkthrough};
use kvorum_determinism::text::counts::counted;
use kvorum_render::thumbnail::thumbnail;
use web_sys::{HtmlSelectElement, MouseEvent};
use yew::{Callback, Html, Properties, component, html, use_memo, use_node_ref};

use crate::features::course::buttons::on_click;
use crate::features::course::contents::ItemButton;
use crate::features::course::walkthrough::stored;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::ui::session::Session;
use crate::ui::widgets::dialog::menu_item;

/// A thumbnail shows an early step, because running a long walkthrough would hold up the list.
const MAX_THUMBNAIL_STEPS: usize = 3;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) on_request: Callback<GuideRequest>,
}

/// The chapter that lists the walkthroughs saved in this browser. It's hidden if there are none.
#[component]
pub(crate) fn WalkthroughChapter(props: &Props) -> Html {
    let walkthroughs = use_memo((), |()| {
        let with_thumbnail = |walkthrough: Walkthrough| {
            let picture = walkthrough_thumbnail(&walkthrough);
            (Rc::new(walkthrough), picture)
        };
        stored::saved_walkthroughs(&props.session)
            .into_iter()
            .map(with_thumbnail)
            .collect::<Vec<_>>()
    });

    let items = walkthroughs.iter().filter_map(|(walkthrough, picture)| {
        walkthrough_item(walkthrough, picture, &props.on_request)
    });

    html! {
        <section class="chapter" aria-label="Your lessons" hidden={walkthroughs.is_empty()}>
            <h3>{ "Your lessons" }</h3>
            <ul role="list">{ for items }</ul>
        </section>
    }
}

/// Renders the buttons that start and edit a walkthrough, unless it isn't a valid lesson.
fn walkthrough_item(
    walkthrough: &Rc<Walkthrough>,
    picture: &Html,
    on_request: &Callback<GuideRequest>,
) -> Option<Html> {
    let file = Rc::new(CourseFile::Lesson(walkthrough.to_lesson().ok()?));
    let on_start = on_click(on_request, GuideRequest::BeginFile(file, 1));
    let edit = WalkthroughRequest::Edit(Rc::clone(walkthrough));
    let on_edit = on_click(on_request, GuideRequest::Walkthrough(edit));

    let step_count = counted(walkthrough.steps.len() as u64, "step", "steps");
    let start_button = ItemButton {
        marker: "",
        thumbnail: picture.clone(),
        title: &walkthrough.title,
        description_prefix: "",
        description: "",
        status: &step_count,
        onclick: on_start,
    };

    Some(html! {
        <li key={walkthrough.id.as_str()}>
            { start_button.render() }
            <button
                type="button"
                class="button compact"
                aria-label={format!("Edit “{}”", walkthrough.title)}
                onclick={on_edit}
            >
                { "Edit" }
            </button>
        </li>
    })
}

/// Draws the cluster after a walkthrough's first few steps. The thumbnail stays blank if the
/// walkthrough has a program or can't be run.
fn walkthrough_thumbnail(walkthrough: &Walkthrough) -> Html {
    let lesson = walkthrough.to_lesson().ok().filter(|lesson| !lesson.has_program());
    let picture = lesson.and_then(|mut lesson| {
        lesson.steps.truncate(MAX_THUMBNAIL_STEPS);
        let last_step = LessonTranscript::run(&lesson).steps.pop()?;
        Some(Html::from_html_unchecked(thumbnail(&[last_step.view]).into()))
    });

    html! { <span class="thumbnail" aria-hidden="true" translate="no">{ picture }</span> }
}

/// The section in which a teacher records a new walkthrough or copies an existing lesson.
#[component]
pub(crate) fn WalkthroughTools(props: &Props) -> Html {
    let select = use_node_ref();
    let originals = use_memo((), |()| copyable_lessons());

    let on_copy = {
        let select = select.clone();
        let originals = Rc::clone(&originals);
        let on_request = props.on_request.clone();
        Callback::from(move |_: MouseEvent| {
            if let Some(select) = select.cast::<HtmlSelectElement>()
                && let Ok(index) = usize::try_from(select.selected_index())
                && let Some((_, text)) = originals.get(index)
                && let Ok(original) = Walkthrough::parse(text)
            {
                let copy = Rc::new(original.copy(stored::new_id()));
                on_request.emit(GuideRequest::Walkthrough(WalkthroughRequest::Edit(copy)));
            }
        })
    };

    let options = originals.iter().enumerate().map(|(index, (title, _))| {
        html! { <option key={index} selected={index == 0}>{ title }</option> }
    });
    let record_new = menu_item(
        "Record a lesson",
        "Record your actions on a new cluster, then add captions.",
        on_click(&props.on_request, GuideRequest::Walkthrough(WalkthroughRequest::RecordNew)),
    );
    let record_run = menu_item(
        "Turn this run into a lesson",
        "Start with everything you've done so far.",
        on_click(&props.on_request, GuideRequest::Walkthrough(WalkthroughRequest::RecordRun)),
    );

    html! {
        <section class="homework-menu" aria-labelledby="talks-title">
            <h3 id="talks-title">{ "Write a lesson" }</h3>
            <div class="homework-items">{ record_new }{ record_run }</div>
            <div class="talk-copy">
                <select ref={select} aria-label="Lesson to copy">{ for options }</select>
                <button type="button" class="button" onclick={on_copy}>{ "Edit a copy" }</button>
            </div>
        </section>
    }
}

/// Returns the title and source text of each lesson that a teacher can copy: the walkthrough in the
/// URL, if there is one, followed by the course's lessons.
fn copyable_lessons() -> Vec<(String, String)> {
    let linked =
        stored::text_in_url().and_then(|text| Some((Walkthrough::parse(&text).ok()?.title, text)));
    let built_in =
        LESSONS.iter().map(|lesson| (lesson.title().to_string(), lesson.text.to_string()));
    linked.into_iter().chain(built_in).collect()
}
