//! Exports the run in formats for other tools.

use gloo_timers::future::TimeoutFuture;
use kvorum_playground::Format;
use kvorum_render::drawing::storyboard::storyboard;
use kvorum_render::format::sentences::sentence;
use wasm_bindgen_futures::spawn_local;
use web_sys::MouseEvent;
use yew::{Callback, Html, Properties, UseStateSetter, component, html};

use crate::browser::download::{download, file_name, saved_status};
use crate::features::runs::pictures::Pictures;
use crate::ui::handles::Handles;
use crate::ui::session::Session;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) handles: Handles,
    /// The name of the run; empty if it has none.
    pub(crate) name: String,
    /// Sets the status message.
    pub(crate) status: UseStateSetter<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SaveFormat {
    Text(Format),
    Storyboard,
}

impl SaveFormat {
    /// The format's title, purpose and file extension.
    fn about(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Text(format) => (format.title(), format.purpose(), format.extension()),
            Self::Storyboard => (
                "Storyboard",
                "Captioned pictures of the key moments, for printing or handouts.",
                "html",
            ),
        }
    }
}

/// The collapsible list of export formats.
#[component]
pub(crate) fn SaveAs(props: &Props) -> Html {
    let session = &props.handles.session;
    let title = if props.name.is_empty() { session.exported().title() } else { props.name.clone() };

    let row = |form: SaveFormat| {
        let (what, purpose, _) = form.about();
        let onclick = {
            let session = session.clone();
            let name = title.clone();
            let status = props.status.clone();
            Callback::from(move |_: MouseEvent| save(&session, &name, form, status.clone()))
        };
        html! {
            <li key={what}>
                <div><b>{ what }</b><small>{ purpose }</small></div>
                <button
                    type="button"
                    class="button compact"
                    {onclick}
                    aria-label={format!("Save {what}")}
                >
                    { "Save" }
                </button>
            </li>
        }
    };

    let forms = Format::ALL.map(SaveFormat::Text).into_iter();
    let forms = forms.chain([SaveFormat::Storyboard]);
    let what = if session.observed().is_some() { "the recording" } else { "this branch" };

    html! {
        <details class="save-as">
            <summary>{ "Save as…" }</summary>
            <p class="quiet">
                { format!("Export {what} for use in other tools, from the start up to the moment \
                    shown.") }
            </p>
            <ul role="list" class="lined-list run-list">
                { for forms.map(row) }
                <Pictures
                    handles={props.handles.clone()}
                    name={title.clone()}
                    status={props.status.clone()}
                />
            </ul>
        </details>
    }
}

/// The progress of an export, which is written in slices because a long run takes a while.
enum ExportProgress {
    /// In percent.
    Partly(u64),
    /// The finished files: for each, a suffix for its name, and its text.
    Whole(Vec<(String, String)>),
}

/// Writes the file, and offers it.
fn save(session: &Session, name: &str, form: SaveFormat, status: UseStateSetter<String>) {
    let (name, extension) = (name.to_string(), form.about().2);
    let file = {
        let name = name.clone();
        move |part: &str| file_name(&format!("{name} {part}"), extension)
    };
    match form {
        SaveFormat::Text(format) => {
            let mut export = session.exported().export(format);
            spawn_local(write(file, status, move || {
                let text = export.go_on().map_err(|too_long| too_long.to_string())?;
                let Some(text) = text else { return Ok(ExportProgress::Partly(export.percent())) };
                let files = format.files(&text);
                let named = |(part, text): &(String, &str)| (part.clone(), (*text).to_string());
                Ok(ExportProgress::Whole(files.iter().map(named).collect()))
            }));
        }
        SaveFormat::Storyboard => {
            let mut sketch = session.exported().storyboard();
            spawn_local(write(file, status, move || {
                Ok(match sketch.go_on() {
                    Some(instants) => {
                        ExportProgress::Whole(vec![(String::new(), storyboard(&name, &instants))])
                    }
                    None => ExportProgress::Partly(sketch.percent()),
                })
            }));
        }
    }
}

async fn write(
    file: impl Fn(&str) -> String,
    status: UseStateSetter<String>,
    mut go_on: impl FnMut() -> Result<ExportProgress, String>,
) {
    loop {
        match go_on() {
            Ok(ExportProgress::Partly(percent)) => {
                status.set(format!("Writing {}: {percent}%", file("")))
            }
            Ok(ExportProgress::Whole(files)) if files.is_empty() => {
                return status.set("No client has sent a request yet.".to_string());
            }
            Ok(ExportProgress::Whole(files)) => {
                let names: Vec<String> = files.iter().map(|(part, _)| file(part)).collect();
                for (name, (_, text)) in names.iter().zip(&files) {
                    download(name, text);
                }
                return status.set(saved_status(format!("Saved as {}.", names.join(", "))));
            }
            Err(why) => return status.set(sentence(&why)),
        }
        TimeoutFuture::new(0).await;
    }
}
