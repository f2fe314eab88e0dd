//! The dialog that generates an `<iframe>` for a run, a lesson or a challenge, with a live preview.

use gloo_events::{EventListener, EventListenerOptions};
use js_sys::Reflect;
use kvorum_course::{CHALLENGES, Entry, LESSONS};
use kvorum_handout::Content;
use kvorum_playground::{Bookmark, LinkStart};
use kvorum_render::drawing::escaped;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{KeyboardEvent, MouseEvent};
use yew::{Callback, Html, Properties, component, html, use_node_ref, use_state};

use crate::browser::keyboard::is_composing;
use crate::browser::{handout, page, public_address};
use crate::model::layout::screen::PARTS;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::Dialog;
use crate::ui::widgets::events::{callback, field_value, is_checked};
use crate::ui::widgets::hand_out::HandOut;
use crate::ui::widgets::link::{copy, select_all, use_render_again};

/// The frame sizes: name, width and height in pixels. Narrow frames are as tall as the page's
/// layout needs.
const SIZES: [(&str, u32, u32); 4] =
    [("Small", 640, 540), ("Medium", 920, 560), ("Large", 1_040, 640), ("Wide", 1_280, 720)];

const FRAME_BLOCKED: &str = "This embed won't load, because your Kvorum server doesn't let other \
    sites show it in a frame. Use an ordinary link instead, or host Kvorum on a website and enter \
    its URL below.";

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    /// Where the run starts.
    pub(super) start: LinkStart,
    /// The title and the fragment of a talk that is embedded instead of the run.
    pub(super) talk: Option<(String, String)>,
    pub(super) on_close: Callback<()>,
}

/// The options of the frame.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Frame {
    /// A lesson or a challenge, as a query parameter. `None` embeds the run.
    course: Option<String>,
    /// Whether the fragment has a talk, and not the run.
    has_talk: bool,
    /// As in [`PARTS`].
    parts: Vec<&'static str>,
    /// An index into [`SIZES`].
    size: usize,
}

impl Frame {
    /// Its width and height in pixels. Where a lesson is below a narrow stage, it needs more room.
    fn size(&self) -> (u32, u32) {
        let (_, width, height) = SIZES[self.size];
        let has_lesson = self.course.is_some() || self.has_talk;
        (width, if has_lesson && width < 900 { height + 220 } else { height })
    }

    /// Shows or hides a part. The last part stays, because a frame needs at least one.
    fn set_part(&mut self, part: &str, is_on: bool) {
        let is_wanted =
            |known: &&str| if *known == part { is_on } else { self.parts.contains(known) };
        let parts: Vec<_> = PARTS.into_iter().filter(is_wanted).collect();
        if !parts.is_empty() {
            self.parts = parts;
        }
    }

    /// The frame's title: that of the lesson or challenge, or else `run`.
    fn title(&self, run: &str) -> String {
        let id = self.course.as_deref().and_then(|course| course.split_once('='));
        let entry = id.and_then(|(_, id)| Entry::named(id));
        entry.map_or(run, |entry| entry.title()).to_string()
    }

    /// The query and the fragment of its address.
    fn target(&self, fragment: &str) -> String {
        let course = self.course.iter().map(|course| format!("&{course}")).collect::<String>();
        let run = if self.course.is_none() { format!("#{fragment}") } else { String::new() };
        format!("?embed={}{course}{run}", self.parts.join(","))
    }

    /// The same run or lesson, for the whole page as one file.
    fn content(&self, fragment: &str, title: &str) -> Callback<(), Content> {
        let link =
            self.course.as_ref().map_or(format!("#{fragment}"), |course| format!("?{course}"));
        let content = Content::of_link(self.title(title), link);
        Callback::from(move |()| content.clone())
    }

    /// The element for the other page.
    fn markup(&self, fragment: &str, title: &str) -> String {
        let (width, height) = self.size();
        let (address, title) =
            (escaped(&public_address::link(&self.target(fragment))), escaped(&self.title(title)));
        format!(
            "<iframe src=\"{address}\" title=\"{title}\" width=\"{width}\" height=\"{height}\" \
             style=\"border: 0; max-width: 100%\" loading=\"lazy\"></iframe>"
        )
    }
}

#[component]
pub(super) fn Embed(props: &Props) -> Html {
    let field = use_node_ref();
    let status = use_state(String::new);
    let onload = use_escape_in_frame(&props.on_close);
    let has_talk = props.talk.is_some();
    let frame = use_state(|| Frame { course: None, has_talk, parts: PARTS[..2].to_vec(), size: 1 });
    // The frame has the run as it was when this was opened.
    let fragment = {
        let (session, start, talk) = (props.session.clone(), props.start, props.talk.clone());
        use_state(move || talk.map_or_else(|| fragment(&session, start), |(_, fragment)| fragment))
    };
    let change = {
        let (frame, status) = (frame.clone(), status.setter());
        move |change: &dyn Fn(&mut Frame)| {
            let mut next = (*frame).clone();
            change(&mut next);
            frame.set(next);
            status.set(String::new());
        }
    };
    let on_content = callback(change.clone(), move |change, event: yew::Event| {
        let course = Some(field_value(event)).filter(|course| !course.is_empty());
        change(&|frame| frame.course.clone_from(&course));
    });
    let title = props
        .talk
        .as_ref()
        .map_or_else(|| props.session.playground().title(), |talk| talk.0.clone());
    let (markup, on_address) = (frame.markup(&fragment, &title), use_render_again());
    let on_copy = {
        let (field, markup, status) = (field.clone(), markup.clone(), status.setter());
        Callback::from(move |_: MouseEvent| {
            copy("embed code", markup.clone(), field.clone(), status.clone())
        })
    };
    html! {
        <Dialog
            class="dialog embed"
            id="embed-title"
            title="Embed in another page"
            on_close={&props.on_close}
        >
            <label class="field"><span>{ "Content" }</span>{ contents(&frame, &on_content) }</label>
            { part_choices(&frame, change.clone()) }
            { size_choices(&frame, change) }
            <label class="field">
                <span>{ "HTML to paste into your page" }</span>
                <textarea
                    ref={field}
                    rows="3"
                    readonly=true
                    spellcheck="false"
                    value={markup}
                    onfocus={select_all()}
                />
            </label>
            <p class="problem">{ public_address::blocks_frames().then_some(FRAME_BLOCKED) }</p>
            <HandOut content={frame.content(&fragment, &title)} {on_address} />
            <div class="row">
                <button type="button" class="button primary" onclick={on_copy}>{ "Copy" }</button>
                <p role="status" class="share-said">{ (*status).clone() }</p>
            </div>
            { preview(&frame, &fragment, onload) }
        </Dialog>
    }
}

fn part_choices(frame: &Frame, change: impl Fn(&dyn Fn(&mut Frame)) + Clone + 'static) -> Html {
    let part = |part: &'static str| {
        let change = change.clone();
        let onchange = Callback::from(move |event: yew::Event| {
            let is_on = is_checked(event);
            change(&|frame| frame.set_part(part, is_on));
        });
        html! {
            <label key={part} class="choice">
                <input type="checkbox" checked={frame.parts.contains(&part)} {onchange} />
                <span>{ part }</span>
            </label>
        }
    };
    html! {
        <fieldset class="choices">
            <legend>{ "Parts" }</legend>
            { for PARTS.into_iter().map(part) }
        </fieldset>
    }
}

fn size_choices(frame: &Frame, change: impl Fn(&dyn Fn(&mut Frame)) + Clone + 'static) -> Html {
    let size = |(place, (name, width, height)): (usize, &(&'static str, u32, u32))| {
        let change = change.clone();
        let onchange = Callback::from(move |_: yew::Event| change(&|frame| frame.size = place));
        html! {
            <label key={*name} class="choice" title={format!("{width} by {height} pixels")}>
                <input type="radio" name="frame-size" checked={frame.size == place} {onchange} />
                <span>{ *name }</span>
            </label>
        }
    };
    html! {
        <fieldset class="choices">
            <legend>{ "Size" }</legend>
            { for SIZES.iter().enumerate().map(size) }
        </fieldset>
    }
}

/// A handout has none, because its content security policy allows no frame.
fn preview(frame: &Frame, fragment: &str, onload: Callback<yew::Event>) -> Html {
    let (address, (width, height)) = (page::address() + &frame.target(fragment), frame.size());
    html! {
        if handout::link().is_none() {
            <h3>{ "Preview" }</h3>
            <div class="preview" tabindex="0" role="group" aria-label="Scrollable preview">
                <iframe
                    key={address.clone()}
                    src={address}
                    title="Preview"
                    tabindex="-1"
                    {onload}
                    width={width.to_string()}
                    height={height.to_string()}
                />
            </div>
        }
    }
}

/// The `onload` of a frame in which Escape calls `on_escape`. The dialog itself gets no keys while
/// the focus is in the frame.
#[yew::hook]
fn use_escape_in_frame(on_escape: &Callback<()>) -> Callback<yew::Event> {
    let (listener, on_escape) = (yew::use_mut_ref(|| None), on_escape.clone());
    Callback::from(move |loaded: yew::Event| {
        let window =
            loaded.target().and_then(|frame| Reflect::get(&frame, &"contentWindow".into()).ok());
        let Some(window) = window.filter(JsValue::is_object) else { return };
        let on_escape = on_escape.clone();
        // The frame has classes of its own, so `instanceof` can't check these casts.
        listener.replace(Some(EventListener::new_with_options(
            window.unchecked_ref(),
            "keydown",
            // A lesson keeps its keys from bubbling.
            EventListenerOptions::run_in_capture_phase(),
            move |event| {
                let event = event.unchecked_ref::<KeyboardEvent>();
                if event.key() == "Escape" && !is_composing(event) {
                    on_escape.emit(());
                }
            },
        )));
    })
}

/// The selector for this run, a lesson or a challenge.
fn contents(frame: &Frame, on_content: &Callback<yew::Event>) -> Html {
    let chosen = frame.course.as_deref();
    let option = |kind: &'static str, id: &'static str, title: &str| {
        let value = format!("{kind}={id}");
        let is_chosen = chosen == Some(value.as_str());
        html! { <option key={id} selected={is_chosen} {value}>{ title }</option> }
    };
    html! {
        <select onchange={on_content.clone()}>
            <option key="run" value="" selected={chosen.is_none()}>
                { if frame.has_talk { "This walkthrough" } else { "This run" } }
            </option>
            <optgroup key="lessons" label="Lessons">
                { for LESSONS.iter().map(|entry| option("lesson", entry.id, entry.title())) }
            </optgroup>
            <optgroup key="challenges" label="Challenges">
                { for CHALLENGES.iter().map(|entry| option("challenge", entry.id, entry.title())) }
            </optgroup>
        </select>
    }
}

/// The fragment of a link to the run as it is now, without the `#`.
pub(super) fn fragment(session: &Session, start: LinkStart) -> String {
    Bookmark { start, ..session.playground().bookmark() }.to_fragment()
}
