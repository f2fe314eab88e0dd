//! A link that can be copied, shown as a QR code, and saved as a file.

use kvorum_course::MAX_FORM_FIELD_CHARS;
use kvorum_determinism::text::counts::counted;
use kvorum_handout::Content;
use qrcodegen::{QrCode, QrCodeEcc};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::HtmlTextAreaElement;
use yew::{
    Callback, Html, NodeRef, Properties, TargetCast, UseStateSetter, classes, component, html,
    use_effect_with, use_node_ref, use_state,
};

use crate::browser::download::{download, is_sandboxed, saved_status};
use crate::browser::{dom, public_address};
use crate::model::link_scope::LinkScope;
use crate::ui::widgets::dialog::{Dialog, status_line};
use crate::ui::widgets::events::{callback, switch_off, toggle};
use crate::ui::widgets::hand_out::HandOut;

/// Too many applications truncate longer links.
pub(crate) const MAX_LINK_BYTES: usize = 16_000;

/// The longest text that fits into a QR code, in bytes.
const MAX_QR_BYTES: usize = 2_953;

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Audience {
    /// They may have no Kvorum, and can get it as a file with this title.
    Anybody { title: String },
    /// A teacher's Kvorum reads the link, whatever its address. A form may cut it off.
    Teacher,
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The id of its field.
    pub(crate) id: &'static str,
    /// The field's label, such as `Link to the assignment`.
    pub(crate) label: &'static str,
    /// The link's query and fragment.
    pub(crate) target: String,
    pub(crate) audience: Audience,
    /// The file name for saving the link.
    pub(crate) file: String,
    /// Whether to show the QR code right away, provided that a phone can open the link.
    #[prop_or_default]
    pub(crate) has_inline_code: bool,
}

/// A link in a field, with buttons to share it.
#[component]
pub(crate) fn Link(props: &Props) -> Html {
    let field = use_node_ref();
    let on_address = use_render_again();
    let link = public_address::link(&props.target);

    // A message such as "Copied the link" is no longer true once the link changes.
    let status = use_state(String::new);
    let set_status = status.setter();
    use_effect_with(link.clone(), move |_| set_status.set(String::new()));

    let is_short = link.len() <= MAX_LINK_BYTES;
    let is_too_long_for_form =
        props.audience == Audience::Teacher && link.len() > MAX_FORM_FIELD_CHARS;
    let prefers_file = !is_short || is_too_long_for_form;
    // A sandbox can block downloads, so copying may be the only way to get even a long link out.
    let has_field = is_short || is_sandboxed();
    let has_qr_code = link.len() <= MAX_QR_BYTES && LinkScope::of(&link) != LinkScope::Nobody;

    let file = props.file.clone();
    let on_save = callback((link.clone(), status.setter()), move |(link, status), _| {
        download(&file, format!("{link}\n"));
        status.set(saved_status(format!(
            "Saved the link as {file}. You can open this file in Kvorum."
        )));
    });

    html! {
        <div class="stack">
            if props.has_inline_code { { inline_code(&link) } }
            if has_field { { link_field(props.id, props.label, &link, &field) } }
            if !is_short {
                { too_long_warning(&link) }
            } else if is_too_long_for_form {
                { form_field_warning(&link) }
            }
            <div
                class="row"
            >
                if has_field { { copy_link_button(&link, &field, status.setter(), !prefers_file) } }
                if has_qr_code { <QrButton link={link.clone()} /> }
                <button
                    type="button"
                    class={classes!("button", prefers_file.then_some("primary"))}
                    onclick={on_save}
                >
                    { "Save as file" }
                </button>
                { status_line(&status) }
            </div>
            { advice(props, on_address) }
        </div>
    }
}

/// Renders a read-only field that shows the start of a link.
pub(crate) fn link_field(
    id: &'static str,
    label: &'static str,
    link: &str,
    field: &NodeRef,
) -> Html {
    html! {
        <label class="field">
            <span>{ label }</span>
            <textarea
                ref={field}
                {id}
                class="copyable one-line"
                rows="1"
                readonly=true
                spellcheck="false"
                value={link.to_string()}
                onfocus={select_all()}
            />
        </label>
    }
}

/// Renders the button that copies the link in a [`link_field`].
pub(crate) fn copy_link_button(
    link: &str,
    field: &NodeRef,
    status: UseStateSetter<String>,
    is_primary: bool,
) -> Html {
    let onclick = callback((link.to_string(), field.clone()), move |(link, field), _| {
        copy("link", link.clone(), field.clone(), status.clone());
    });

    html! {
        <button
            type="button"
            class={classes!("button", is_primary.then_some("primary"))}
            {onclick}
        >
            { "Copy link" }
        </button>
    }
}

/// Renders the link's QR code, provided that a phone could open the link.
fn inline_code(link: &str) -> Html {
    if !matches!(LinkScope::of(link), LinkScope::ThisNetwork | LinkScope::Everybody) {
        return Html::default();
    }
    let Ok(code) = QrCode::encode_text(link, QrCodeEcc::Low) else { return Html::default() };

    html! { <div class="link-code">{ squares(&code) }</div> }
}

fn too_long_warning(link: &str) -> Html {
    let length = counted(link.len() as u64, "character", "characters");
    let warning = format!(
        "This link is {length} long, so many apps will cut it off. Share the file instead."
    );
    html! { <p class="problem">{ warning }</p> }
}

fn form_field_warning(link: &str) -> Html {
    let length = counted(link.len() as u64, "character", "characters");
    let warning = format!(
        "This link is {length} long, so an online form may cut it off. Submit the file instead."
    );
    html! { <p class="quiet">{ warning }</p> }
}

fn advice(props: &Props, on_address: Callback<()>) -> Html {
    match &props.audience {
        Audience::Anybody { title } => {
            let content = Content::of_link(title, props.target.clone());
            html! { <HandOut content={move |()| content.clone()} {on_address} /> }
        }
        Audience::Teacher => {
            let warning = public_address::link_base().scope.warning();
            html! {
                <p class="quiet" hidden={warning.is_none()}>
                    { warning }
                    { " Your teacher can still grade your work from either the link or the file." }
                </p>
            }
        }
    }
}

/// A callback that renders the component again, whose links then have the new public address.
#[yew::hook]
pub(crate) fn use_render_again() -> Callback<()> {
    let component = yew::use_force_update();
    Callback::from(move |()| component.force_update())
}

/// Selects a field's text when it gets the focus.
pub(crate) fn select_all() -> Callback<yew::FocusEvent> {
    Callback::from(|event: yew::FocusEvent| {
        if let Some(field) = event.target_dyn_into::<HtmlTextAreaElement>() {
            field.select();
        }
    })
}

/// Copies a field's text, and reports the result in `status`, calling the text `what`. Over plain
/// `http` there is no clipboard API, so it falls back to `execCommand`.
pub(crate) fn copy(
    what: &'static str,
    text: String,
    field: NodeRef,
    status: UseStateSetter<String>,
) {
    spawn_local(async move {
        let is_copied = match clipboard() {
            Some(clipboard) => JsFuture::from(clipboard.write_text(&text)).await.is_ok(),
            None => false,
        };
        let is_copied = is_copied || copy_selected(&field);
        status.set(if is_copied {
            format!("Copied the {what}.")
        } else {
            format!(
                "Your browser blocked automatic copying. The {what} is selected, so press Ctrl+C \
                 to copy it."
            )
        });
    });
}

/// The clipboard is undefined outside of a secure context, despite its type.
fn clipboard() -> Option<web_sys::Clipboard> {
    let clipboard = dom::window()?.navigator().clipboard();
    clipboard.is_truthy().then_some(clipboard)
}

fn copy_selected(field: &NodeRef) -> bool {
    let Some(field) = field.cast::<HtmlTextAreaElement>() else { return false };
    // If the field can't have the focus, nothing is copied, and the user is told so.
    let _ = field.focus();
    field.select();
    let document =
        dom::document().and_then(|document| document.dyn_into::<web_sys::HtmlDocument>().ok());
    document.is_some_and(|document| document.exec_command("copy").unwrap_or(false))
}

/// A shorter link is printed below its QR code, so that people can type it.
const MAX_TYPED_LINK_BYTES: usize = 60;

#[derive(Properties, PartialEq)]
pub(crate) struct QrButtonProps {
    pub(crate) link: String,
}

/// The button that opens a [`QrDialog`].
#[component]
pub(crate) fn QrButton(props: &QrButtonProps) -> Html {
    let is_open = use_state(|| false);

    html! {
        <>
            <button type="button" class="button" onclick={toggle(&is_open)}>
                { "Show QR code" }
            </button>
            if *is_open { <QrDialog link={props.link.clone()} on_close={switch_off(&is_open)} /> }
        </>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct QrDialogProps {
    pub(crate) link: String,
    pub(crate) on_close: Callback<()>,
}

/// The link as a QR code over the whole screen.
#[component]
pub(crate) fn QrDialog(props: &QrDialogProps) -> Html {
    let code = QrCode::encode_text(&props.link, QrCodeEcc::Low).ok();
    let scope = LinkScope::of(&props.link);
    let is_local = matches!(scope, LinkScope::Nobody | LinkScope::ThisComputer);

    html! {
        <Dialog
            class="dialog code"
            id="qr-title"
            title="QR code for this link"
            on_close={&props.on_close}
        >
            if let Some(code) = code {
                if is_local {
                    <p class="message-box" data-tone="warning">
                        { scope.warning() }
                        { " It won't work on a phone." }
                    </p>
                }
                { squares(&code) }
                if props.link.len() < MAX_TYPED_LINK_BYTES {
                    <p class="code-address">{ props.link.clone() }</p>
                }
            } else {
                <p>{ "This link is too long for a QR code. Copy it or save it as a file." }</p>
            }
        </Dialog>
    }
}

/// The QR code is dark on light in every theme and has a quiet border: otherwise scanners can't
/// read it.
fn squares(code: &QrCode) -> Html {
    const BORDER: i32 = 4;
    let size = code.size();
    let mut path = String::new();
    for y in 0..size {
        for x in (0..size).filter(|x| code.get_module(*x, y)) {
            path.push_str(&format!("M{} {}h1v1h-1z", x + BORDER, y + BORDER));
        }
    }
    let side = size + 2 * BORDER;
    html! {
        <svg
            viewBox={format!("0 0 {side} {side}")}
            role="img"
            aria-label="QR code for this link"
            shape-rendering="crispEdges"
        >
            <rect width={side.to_string()} height={side.to_string()} fill="#fff" />
            <path d={path} fill="#000" />
        </svg>
    }
}
