//! Talks in the list of lessons: the stored ones, and the ways to begin one.

use std::rc::Rc;

use kvorum_course::{CourseFile, LESSONS, Rehearsal, Talk};
use kvorum_determinism::text::counts::counted;
use kvorum_render::drawing::thumbnail::thumbnail;
use web_sys::{HtmlSelectElement, MouseEvent};
use yew::{Callback, Html, Properties, component, html, use_memo, use_node_ref};

use crate::features::course::contents::item;
use crate::features::course::walkthrough::stored;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::ui::session::Session;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) on_ask: Callback<GuideRequest>,
}

/// The chapter with the talks of this browser.
#[component]
pub(crate) fn TalkChapter(props: &Props) -> Html {
    let rows = use_memo((), |()| {
        stored::all(&props.session).into_iter().map(with_picture).collect::<Vec<_>>()
    });
    let row = |(talk, picture): &(Rc<Talk>, Html)| {
        let file = Rc::new(CourseFile::Lesson(talk.to_lesson().ok()?));
        let on_begin =
            props.on_ask.reform(move |_: MouseEvent| GuideRequest::BeginFile(Rc::clone(&file), 1));
        let edit = GuideRequest::Walkthrough(WalkthroughRequest::Edit(Rc::clone(talk)));
        let on_edit = props.on_ask.reform(move |_: MouseEvent| edit.clone());
        let steps = counted(talk.steps.len() as u64, "step", "steps");
        Some(html! {
            <li key={talk.id.as_str()}>
                { item(("", picture.clone()), &talk.title, ("", ""), &steps, on_begin) }
                <button
                    type="button"
                    class="button compact"
                    aria-label={format!("Edit “{}”", talk.title)}
                    onclick={on_edit}
                >
                    { "Edit" }
                </button>
            </li>
        })
    };
    html! {
        <section class="chapter" aria-label="Your walkthroughs" hidden={rows.is_empty()}>
            <h3>{ "Your walkthroughs" }</h3>
            <ul role="list">{ for rows.iter().filter_map(row) }</ul>
        </section>
    }
}

/// The picture shows one of the first steps, so that a long talk does not hold up the list.
fn with_picture(talk: Talk) -> (Rc<Talk>, Html) {
    const MAX_STEPS: usize = 3;
    let lesson = talk.to_lesson().ok().filter(|lesson| !lesson.has_program());
    let svg = lesson.and_then(|mut lesson| {
        lesson.steps.truncate(MAX_STEPS);
        Some(thumbnail(&[Rehearsal::of(&lesson).steps.pop()?.view]))
    });
    let svg = svg.map(|svg| Html::from_html_unchecked(svg.into()));
    (
        Rc::new(talk),
        html! { <span class="thumbnail" aria-hidden="true" translate="no">{ svg }</span> },
    )
}

#[component]
pub(crate) fn TalkTools(props: &Props) -> Html {
    let select = use_node_ref();
    let originals = use_memo((), |()| {
        let linked = stored::linked().and_then(|text| Some((Talk::parse(&text).ok()?.title, text)));
        let built_in =
            LESSONS.iter().map(|lesson| (lesson.title().to_string(), lesson.text.to_string()));
        linked.into_iter().chain(built_in).collect::<Vec<_>>()
    });
    let record = |words: &'static str, about: &'static str, ask: WalkthroughRequest| {
        let onclick =
            props.on_ask.reform(move |_: MouseEvent| GuideRequest::Walkthrough(ask.clone()));
        html! {
            <button type="button" class="menu-item" aria-description={about} {onclick}>
                { words }
                <small aria-hidden="true">{ about }</small>
            </button>
        }
    };
    let on_copy = {
        let (select, originals, on_ask) =
            (select.clone(), Rc::clone(&originals), props.on_ask.clone());
        Callback::from(move |_: MouseEvent| {
            let place = select.cast::<HtmlSelectElement>().map(|select| select.selected_index());
            let original = place.and_then(|place| originals.get(usize::try_from(place).ok()?));
            if let Some(Ok(talk)) = original.map(|(_, text)| Talk::parse(text)) {
                on_ask.emit(GuideRequest::Walkthrough(WalkthroughRequest::Edit(Rc::new(
                    talk.copy(stored::new_id()),
                ))));
            }
        })
    };
    let option = |(place, (title, _)): (usize, &(String, String))| {
        html! { <option key={place} selected={place == 0}>{ title }</option> }
    };
    let record_new = record(
        "Record a walkthrough",
        "Record your actions on a new cluster, then add captions.",
        WalkthroughRequest::RecordNew,
    );
    let record_run = record(
        "Turn this run into a walkthrough",
        "Start with everything you've done so far.",
        WalkthroughRequest::RecordRun,
    );
    html! {
        <section class="homework-menu" aria-labelledby="talks-title">
            <h3 id="talks-title">{ "Create a walkthrough" }</h3>
            <div class="homework-items">{ record_new }{ record_run }</div>
            <div class="talk-copy">
                <select ref={select} aria-label="Lesson to copy">
                    { for originals.iter().enumerate().map(option) }
                </select>
                <button type="button" class="button" onclick={on_copy}>{ "Edit a copy" }</button>
            </div>
        </section>
    }
}
