//! The dialog that generates an `<iframe>` for a run, a lesson or a challenge, with a live preview.

use gloo_events::{EventListener, EventListenerOptions};
use js_sys::Reflect;
use kvorum_course::{CHALLENGES, Entry, LESSONS};
use kvorum_handout::Content;
use kvorum_playground::{Bookmark, LinkStart};
use kvorum_render::drawing::escaped;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::KeyboardEvent;
use yew::{Callback, Html, Properties, component, html, use_memo, use_node_ref, use_state};

use crate::browser::keyboard::is_composing;
use crate::browser::{handout, public_address, url};
use crate::model::layout::screen::PARTS;
use crate::ui::session::Session;
use crate::ui::widgets::choices::{Segments, segment, toggle_segment};
use crate::ui::widgets::dialog::{Dialog, status_line};
use crate::ui::widgets::events::{callback, field_value};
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

    /// Returns a copy that shows or hides a part. The last part stays, because a frame needs one.
    fn with_part(&self, part: &str, is_on: bool) -> Self {
        let is_wanted =
            |known: &&str| if *known == part { is_on } else { self.parts.contains(known) };
        let parts: Vec<_> = PARTS.into_iter().filter(is_wanted).collect();
        if parts.is_empty() { self.clone() } else { Self { parts, ..self.clone() } }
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
    let on_address = use_render_again();

    let has_talk = props.talk.is_some();
    let frame = use_state(|| Frame { course: None, has_talk, parts: PARTS[..2].to_vec(), size: 1 });
    let on_change = callback((frame.setter(), status.setter()), |(frame, status), changed| {
        frame.set(changed);
        status.set(String::new());
    });

    // The frame shows the run as it was when the dialog opened.
    let fragment = use_memo((), |()| match &props.talk {
        Some((_, fragment)) => fragment.clone(),
        None => fragment(&props.session, props.start),
    });
    let title = match &props.talk {
        Some((title, _)) => title.clone(),
        None => props.session.playground().title(),
    };

    let markup = frame.markup(&fragment, &title);
    let on_copy = callback((markup.clone(), field.clone(), status.setter()), |handles, _| {
        let (markup, field, status) = handles.clone();
        copy("embed code", markup, field, status);
    });

    html! {
        <Dialog
            class="dialog wide embed"
            id="embed-title"
            title="Embed in another page"
            on_close={&props.on_close}
        >
            <div class="embed-options">
                <label class="field">
                    <span>{ "Content" }</span>
                    { contents(&frame, &on_change) }
                </label>
                { part_choices(&frame, &on_change) }
                { size_choices(&frame, &on_change) }
            </div>
            <label class="field">
                <span>{ "HTML to paste into your page" }</span>
                <textarea
                    ref={field}
                    class="copyable one-line"
                    rows="1"
                    readonly=true
                    spellcheck="false"
                    value={markup}
                    onfocus={select_all()}
                />
            </label>
            if public_address::blocks_frames() { <p class="problem">{ FRAME_BLOCKED }</p> }
            <HandOut content={frame.content(&fragment, &title)} {on_address} />
            { preview(&frame, &fragment, onload) }
            <div class="dialog-foot">
                { status_line(&status) }
                <button type="button" class="button primary" onclick={on_copy}>
                    { "Copy HTML" }
                </button>
            </div>
        </Dialog>
    }
}

fn part_choices(frame: &Frame, on_change: &Callback<Frame>) -> Html {
    let choice = |part: &'static str| {
        let current = frame.clone();
        let on_toggle = on_change.reform(move |is_on| current.with_part(part, is_on));
        toggle_segment(part_label(part), frame.parts.contains(&part), &on_toggle)
    };

    html! { <Segments legend="Parts">{ for PARTS.map(choice) }</Segments> }
}

/// Translates a part's name in a URL into the name that the app uses for it.
fn part_label(part: &str) -> &str {
    match part {
        "stage" => "Cluster",
        "timeline" => "Timeline",
        "request" => "Requests",
        "events" => "Events",
        "controls" => "Faults",
        _ => part,
    }
}

fn size_choices(frame: &Frame, on_change: &Callback<Frame>) -> Html {
    let choice = |(size, (name, ..)): (usize, (&str, u32, u32))| {
        let resized = Frame { size, ..frame.clone() };
        segment("frame-size", name, frame.size == size, on_change.reform(move |_| resized.clone()))
    };

    html! { <Segments legend="Size">{ for SIZES.into_iter().enumerate().map(choice) }</Segments> }
}

fn preview(frame: &Frame, fragment: &str, onload: Callback<yew::Event>) -> Html {
    // The standalone HTML file's content security policy doesn't allow frames.
    if handout::start_link().is_some() {
        return Html::default();
    }

    let address = url::base() + &frame.target(fragment);
    let (width, height) = frame.size();

    html! {
        <section class="group preview">
            <h3>{ format!("Preview ({width} × {height} pixels)") }</h3>
            <div>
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
        </section>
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
fn contents(frame: &Frame, on_change: &Callback<Frame>) -> Html {
    let current = frame.clone();
    let onchange = on_change.reform(move |event: yew::Event| {
        let course = Some(field_value(event)).filter(|course| !course.is_empty());
        Frame { course, ..current.clone() }
    });

    let chosen = frame.course.as_deref();
    let option = |kind: &'static str, id: &'static str, title: &str| {
        let value = format!("{kind}={id}");
        let is_chosen = chosen == Some(value.as_str());
        html! { <option key={id} selected={is_chosen} {value}>{ title }</option> }
    };
    html! {
        <select {onchange}>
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
