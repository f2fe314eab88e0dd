//! The *Share* dialog. It leads with a link, a web page, and an embed, and keeps the other formats
//! under *More ways to share*. During a lesson, it can share the lesson instead of the run.

use std::rc::Rc;

use kvorum_determinism::text::counts::counted;
use kvorum_playground::LinkStart;
use web_sys::MouseEvent;
use yew::{
    Callback, Html, Properties, UseStateSetter, component, html, use_effect_with, use_node_ref,
    use_state,
};

use crate::browser::download::{download, file_name, saved_status};
use crate::browser::public_address;
use crate::features::course::homework::lesson_check::mistakes_box;
use crate::features::runs::embed::Embed;
use crate::features::runs::files;
use crate::features::runs::introduction::IntroductionFields;
use crate::features::runs::moment::{Moment, note_for_recipients};
use crate::features::runs::own_lesson::Notes;
use crate::features::runs::rows::item;
use crate::features::runs::selection::Selection;
use crate::features::runs::share_lesson::{SharedLesson, Target};
#[cfg(feature = "extras")]
use crate::features::runs::slides::{Slides, StillSource, StillsRow};
use crate::features::shared::hand_out::{address_field, use_web_page};
use crate::features::shared::link::{
    MAX_LINK_BYTES, QrButton, copy_link_button, link_field, use_rerender,
};
#[cfg(not(feature = "extras"))]
use crate::features::shared::unbuilt;
use crate::ui::session::Session;
use crate::ui::view_choices::ViewChoices;
use crate::ui::widgets::dialog::{Dialog, close_callback, status_line};
use crate::ui::widgets::events::{callback, set_false, toggle};
use crate::ui::widgets::fields::file_button;

const OPENABLE_FILE_TYPES: &str =
    ".kvorum,.js,.wasm,.trace,.log,.ndjson,.jsonl,.patterns,.txt,text/plain";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) choices: ViewChoices,
}

#[component]
pub(crate) fn ShareDialog(Props { session, choices }: &Props) -> Html {
    let status = use_state(String::new);
    let is_embed_open = use_state(|| false);
    let on_address = use_rerender();
    let selection = use_state(|| {
        let moment = Moment::now(session, choices.get().link_start);
        Selection::new(moment, SharedLesson::active(session))
    });

    // Every change shares the current moment. The starting point is kept for the next time.
    let on_change = callback(
        (session.clone(), choices.clone(), selection.clone(), status.setter()),
        |(session, choices, selection, status), (target, start): (Target, LinkStart)| {
            choices.change(|choices| choices.link_start = start);
            status.set(String::new());
            let moment = Rc::new(Moment::now(session, start));
            selection.set(Selection { target, moment, lesson: selection.lesson.clone() });
        },
    );
    let start = choices.get().link_start;
    let on_target = on_change.reform(move |target| (target, start));
    let on_start = on_change.reform(|start| (Target::Run, start));

    let link = selection.link(session).map(|link| public_address::link(&link));
    let usable_link = link.as_deref().filter(|link| link.len() <= MAX_LINK_BYTES);
    let web_page = use_web_page(Callback::from({
        let session = session.clone();
        let selection = Selection::clone(&selection);
        move |()| selection.web_page(&session)
    }));

    let is_own_lesson = selection.own_lesson().is_some();
    // The run is only a deliberate choice where the lesson was the default.
    let prefers_run =
        !is_own_lesson && selection.lesson.as_ref().is_some_and(|it| it.own.is_some());
    let page_description = if selection.target == Target::Lesson(Notes::Included) {
        "One file that anyone can open, even offline. It never has your private notes."
    } else {
        "One file that anyone can open, even offline."
    };
    let embed_button = html! {
        <button
            type="button"
            class="button"
            aria-haspopup="dialog"
            disabled={link.is_none()}
            onclick={toggle(&is_embed_open)}
        >
            { "Embed…" }
        </button>
    };

    html! {
        <Dialog
            class="dialog at-top share"
            id="share-title"
            title={if is_own_lesson { "Share this lesson" } else { "Share this run" }}
            on_close={close_callback(session)}
        >
            { selection.lesson.as_ref().map(|it| it.target_choices(selection.target, &on_target)) }
            if let Some(mistakes) = selection.mistakes() {
                { mistakes_box(mistakes) }
            } else {
                <ul role="list" class="lined-list run-list share-ways">
                    { link_item(session, &selection, link.as_deref()) }
                    { item("Web page", web_page.status(page_description), web_page.button()) }
                    { item("Slide", "Show it live on your own slides or course page.", embed_button) }
                </ul>
            }
            <div>
                if selection.target == Target::Run {
                    <IntroductionFields session={session.clone()} {start} on_change={on_start} />
                }
                // Without a link, the user needs the file.
                <details
                    class="share-more"
                    open={usable_link.is_none()}
                >
                    <summary>{ "More ways to share" }</summary>
                    { more_ways(session, &selection, usable_link, &status.setter()) }
                    <div class="stack">
                        if usable_link.is_some() {
                            { address_field(&public_address::link_base(), &on_address) }
                        }
                        <div
                            class="row"
                        >
                            { open_file_button(session, close_callback(session)) }
                            { link.as_deref().map(|link| small_print(&selection, link)) }
                        </div>
                    </div>
                </details>
            </div>
            <div class="dialog-foot only-status">{ status_line(&status) }</div>
            if *is_embed_open {
                <Embed
                    session={session.clone()}
                    run_fragment={selection.moment.fragment.clone()}
                    {prefers_run}
                    on_close={set_false(&is_embed_open)}
                />
            }
        </Dialog>
    }
}

/// Renders the link with what the user should know about it, or the reason why there's none.
fn link_item(session: &Session, selection: &Selection, link: Option<&str>) -> Html {
    let problem = match link {
        None => "This cluster has too much data and history for a link. Save it as a file instead."
            .to_string(),
        Some(link) if link.len() > MAX_LINK_BYTES => format!(
            "The link would be {} long, and many apps truncate long links. Save it as a file \
             instead.",
            counted(link.len() as u64, "character", "characters")
        ),
        Some(link) => {
            return html! {
                <li>
                    <div class="group">
                        <ShareLink
                            link={link.to_string()}
                            description={selection.link_description()}
                        />
                        if selection.target == Target::Run { { note_for_recipients(session) } }
                    </div>
                </li>
            };
        }
    };
    html! { <li><p class="problem">{ problem }</p></li> }
}

#[derive(Properties, PartialEq)]
struct ShareLinkProps {
    link: String,
    description: String,
}

/// The link and the button that copies it, with a warning if other people can't open it.
#[component]
fn ShareLink(ShareLinkProps { link, description }: &ShareLinkProps) -> Html {
    let field = use_node_ref();

    // "Copied the link" is no longer true once the link changes.
    let status = use_state(String::new);
    let set_status = status.setter();
    use_effect_with(link.clone(), move |_| set_status.set(String::new()));

    let is_primary = true;
    html! {
        <>
            <div class="row field-row">
                { link_field("link", "Link", link, &field) }
                { copy_link_button(link, &field, status.setter(), is_primary) }
            </div>
            { status_line(&status) }
            <small>{ description }</small>
            if let Some(warning) = public_address::link_base().scope.warning() {
                <p class="message-box" data-tone="warning">
                    <b>{ warning }</b>
                    { " To share with others, save it as a web page instead." }
                </p>
            }
        </>
    }
}

/// Renders the formats that people want less often.
fn more_ways(
    session: &Session,
    selection: &Selection,
    link: Option<&str>,
    status: &UseStateSetter<String>,
) -> Html {
    let qr_code = link.map(|link| {
        let button = html! { <QrButton link={link.to_string()} /> };
        item("QR code", "The link, large enough for a class to scan.", button)
    });
    let onclick = on_save(session.clone(), selection.clone(), status.clone());
    let save_button = html! {
        <button type="button" class="button" {onclick}>{ "Save as file" }</button>
    };
    let rows =
        html! { <>{ qr_code }{ item("File", selection.file_description(), save_button) }</> };

    cfg_select! {
        feature = "extras" => with_pictures(rows, session, selection, status),
        _ => html! {
            <ul role="list" class="lined-list run-list">
                { rows }
                <li>{ unbuilt::button("Pictures") }</li>
            </ul>
        },
    }
}

/// Lists `rows`, followed by the ways to export the selection as pictures.
#[cfg(feature = "extras")]
fn with_pictures(
    rows: Html,
    session: &Session,
    selection: &Selection,
    status: &UseStateSetter<String>,
) -> Html {
    let working_lesson = selection.lesson.as_ref().filter(|lesson| lesson.mistakes.is_none());

    html! {
        <>
            <ul role="list" class="lined-list run-list">
                { rows }
                if selection.lesson.is_none() {
                    <StillsRow source={StillSource::on_screen(session)} status={status.clone()} />
                }
            </ul>
            if let Some(shared) = working_lesson {
                <Slides
                    lesson={Rc::clone(&shared.lesson)}
                    step_number={shared.step_number}
                    status={status.clone()}
                />
            }
        </>
    }
}

/// Renders the link's length and, if it leads to the run, the digest of the cluster's state.
fn small_print(selection: &Selection, link: &str) -> Html {
    html! {
        <small>
            { format!("Link length: {}", counted(link.len() as u64, "character", "characters")) }
            if selection.target == Target::Run {
                { " · Cluster digest: " }
                <code translate="no">{ &selection.moment.digest }</code>
            }
        </small>
    }
}

/// Returns a callback that downloads the user's own lesson if it's being shared, or else the run.
fn on_save(
    session: Session,
    selection: Selection,
    status: UseStateSetter<String>,
) -> Callback<MouseEvent> {
    Callback::from(move |_| {
        if let Some(text) = selection.lesson_file() {
            download(&file_name(&selection.title(&session), "kvorum"), text);
        } else {
            let stored_name = session.state().saved_as().map(|entry| entry.name.clone());
            let name = stored_name.unwrap_or_else(|| session.playground().title());
            files::download_saved_run(&session, &selection.moment.run, &name);
        }

        let how_to_open = "To open it later, click “Open a file…” or drop it onto this page.";
        status.set(saved_status(format!("Saved the file. {how_to_open}")));
    })
}

/// Renders the *Open a file…* button, which calls `on_close` once the user has chosen some files.
#[cfg(feature = "extras")]
pub(crate) fn open_file_button(session: &Session, on_close: Callback<()>) -> Html {
    let session = session.clone();
    let allows_multiple = true;
    file_button("Open a file…", Some(OPENABLE_FILE_TYPES), allows_multiple, move |chosen_files| {
        if !chosen_files.is_empty() {
            super::opening::open_all(session.clone(), chosen_files);
            on_close.emit(());
        }
    })
}

#[cfg(not(feature = "extras"))]
pub(crate) fn open_file_button(_: &Session, _: Callback<()>) -> Html {
    unbuilt::button("Open a file")
}
