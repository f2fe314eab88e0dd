//! A link that can be copied, shown as a QR code, and saved as a file.

use kvorum_course::MAX_FORM_FIELD_CHARS;
use kvorum_determinism::text::counts::counted;
use kvorum_handout::Content;
use qrcodegen::{QrCode, QrCodeEcc};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::HtmlTextAreaElement;
use yew::{
    Callback, Html, NodeRef, Properties, TargetCast, UseStateSetter, component, html,
    use_effect_with, use_node_ref, use_state,
};

use crate::browser::download::{download, is_sandboxed, saved_status};
use crate::browser::{dom, public_address};
use crate::features::shared::hand_out::HandOut;
use crate::model::link_scope::LinkScope;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::dialog::{Dialog, status_line};
use crate::ui::widgets::events::{callback, set_false, toggle};

/// Too many applications truncate longer links.
pub(crate) const MAX_LINK_BYTES: usize = 16_000;

/// The longest text that fits into a QR code, in bytes.
const MAX_QR_BYTES: usize = 2_953;

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Audience {
    /// People who may not have Kvorum. They can be sent a standalone HTML file with this title.
    Anybody { title: String },
    /// A teacher, whose own Kvorum can read the link wherever it points. The link may be submitted
    /// through a form that truncates it.
    Teacher,
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The ID for the link's text field.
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

/// Shows a link with buttons for sharing it. If the link may be truncated, this recommends saving
/// it as a file instead.
#[component]
pub(crate) fn Link(props: &Props) -> Html {
    let field = use_node_ref();
    let on_address = use_rerender();
    let link = public_address::link(&props.target);

    // A message such as "Copied the link" is no longer true once the link changes.
    let status = use_state(String::new);
    let set_status = status.setter();
    use_effect_with(link.clone(), move |_| set_status.set(String::new()));

    let fits_most_apps = link.len() <= MAX_LINK_BYTES;
    let is_too_long_for_form =
        props.audience == Audience::Teacher && link.len() > MAX_FORM_FIELD_CHARS;
    let prefers_file = !fits_most_apps || is_too_long_for_form;
    // A sandbox can block downloads, so copying may be the only way to get even a long link out.
    let has_field = fits_most_apps || is_sandboxed();
    let has_qr_code = link.len() <= MAX_QR_BYTES && LinkScope::of(&link) != LinkScope::Nobody;

    html! {
        <div class="stack">
            if props.has_inline_code { { inline_qr_code(&link) } }
            if has_field { { link_field(props.id, props.label, &link, &field) } }
            if !fits_most_apps {
                { too_long_warning(&link) }
            } else if is_too_long_for_form {
                { form_field_warning(&link) }
            }
            <div
                class="row"
            >
                if has_field { { copy_link_button(&link, &field, status.setter(), !prefers_file) } }
                if has_qr_code { <QrButton link={link.clone()} /> }
                { save_link_button(&link, &props.file, status.setter(), prefers_file) }
                { status_line(&status) }
            </div>
            { audience_advice(props, on_address) }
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
                onfocus={select_all_on_focus()}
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
        copy_to_clipboard("link", link.clone(), field.clone(), status.clone());
    });
    plain_button(button_class(is_primary), "Copy link", onclick)
}

/// Renders the button that downloads the link as a text file.
fn save_link_button(
    link: &str,
    file_name: &str,
    status: UseStateSetter<String>,
    is_primary: bool,
) -> Html {
    let onclick =
        callback((link.to_string(), file_name.to_string()), move |(link, file_name), _| {
            download(file_name, format!("{link}\n"));
            status.set(saved_status(format!(
                "Saved the link as {file_name}. You can open this file in Kvorum."
            )));
        });
    plain_button(button_class(is_primary), "Save as file", onclick)
}

fn button_class(is_primary: bool) -> &'static str {
    if is_primary { "button primary" } else { "button" }
}

/// Renders the link's QR code, provided that a phone could open the link.
fn inline_qr_code(link: &str) -> Html {
    if !matches!(LinkScope::of(link), LinkScope::ThisNetwork | LinkScope::Everybody) {
        return Html::default();
    }
    let Ok(code) = QrCode::encode_text(link, QrCodeEcc::Low) else { return Html::default() };

    html! { <div class="link-code">{ qr_code_svg(&code) }</div> }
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

/// Tells the user what to do if the audience can't open the link.
fn audience_advice(props: &Props, on_address: Callback<()>) -> Html {
    match &props.audience {
        Audience::Anybody { title } => {
            let content = Content::from_link(title, props.target.clone());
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

/// Returns a callback that rerenders the component, so that its links pick up a new public URL.
#[yew::hook]
pub(crate) fn use_rerender() -> Callback<()> {
    let updater = yew::use_force_update();
    Callback::from(move |()| updater.force_update())
}

/// Selects a field's text when it gets the focus.
pub(crate) fn select_all_on_focus() -> Callback<yew::FocusEvent> {
    Callback::from(|event: yew::FocusEvent| {
        if let Some(field) = event.target_dyn_into::<HtmlTextAreaElement>() {
            field.select();
        }
    })
}

/// Copies `text`, which `field` shows, and reports the result in `status`. `noun` is what the
/// report calls the text, such as "link."
pub(crate) fn copy_to_clipboard(
    noun: &'static str,
    text: String,
    field: NodeRef,
    status: UseStateSetter<String>,
) {
    spawn_local(async move {
        let used_clipboard_api = match clipboard() {
            Some(clipboard) => JsFuture::from(clipboard.write_text(&text)).await.is_ok(),
            None => false,
        };
        let is_copied = used_clipboard_api || select_and_copy(&field);

        status.set(if is_copied {
            format!("Copied the {noun}.")
        } else {
            format!(
                "Your browser blocked automatic copying. The {noun} is selected, so press Ctrl+C \
                 to copy it."
            )
        });
    });
}

/// Returns the Clipboard API. Despite its type, it's undefined outside a secure context, such as
/// over plain HTTP.
fn clipboard() -> Option<web_sys::Clipboard> {
    let clipboard = dom::window()?.navigator().clipboard();
    clipboard.is_truthy().then_some(clipboard)
}

/// Copies a field's text with `execCommand`, which doesn't need the Clipboard API. Returns whether
/// that worked.
fn select_and_copy(field: &NodeRef) -> bool {
    let Some(field) = field.cast::<HtmlTextAreaElement>() else { return false };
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
            { plain_button("button", "Show QR code", toggle(&is_open)) }
            if *is_open { <QrDialog link={props.link.clone()} on_close={set_false(&is_open)} /> }
        </>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct QrDialogProps {
    pub(crate) link: String,
    pub(crate) on_close: Callback<()>,
}

/// Shows a link as a full-screen QR code, with a warning if a phone won't be able to open it.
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
                { qr_code_svg(&code) }
                if props.link.len() < MAX_TYPED_LINK_BYTES {
                    <p class="code-address">{ props.link.clone() }</p>
                }
            } else {
                <p>
                    { format!("A QR code holds at most {MAX_QR_BYTES} characters.") }
                    { " Copy this link or save it as a file instead." }
                </p>
            }
        </Dialog>
    }
}

/// Renders a QR code. Scanners need it to be dark on light and to have a blank border, so it
/// ignores the theme.
fn qr_code_svg(code: &QrCode) -> Html {
    const BORDER: i32 = 4;
    let size = code.size();
    let side = size + 2 * BORDER;

    // Each dark module of the code becomes a unit square.
    let mut path = String::new();
    for y in 0..size {
        for x in (0..size).filter(|x| code.get_module(*x, y)) {
            path.push_str(&format!("M{} {}h1v1h-1z", x + BORDER, y + BORDER));
        }
    }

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
