//! The *Save as…* list, which exports the run in formats that other tools can read.

use gloo_timers::future::TimeoutFuture;
use kvorum_export::storyboard::storyboard;
use kvorum_playground::Format;
use kvorum_render::format::sentences::sentence;
use wasm_bindgen_futures::spawn_local;
use web_sys::MouseEvent;
use yew::{Callback, Html, Properties, UseStateSetter, component, html};

use crate::browser::download::{download, file_name};
use crate::features::runs::pictures::Pictures;
use crate::features::runs::rows::{row_button, saved_as_status};
use crate::ui::handles::Handles;
use crate::ui::session::Session;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) handles: Handles,
    /// The run's name. If it's empty, files are named after the run's title.
    pub(crate) name: String,
    pub(crate) status: UseStateSetter<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SaveFormat {
    Text(Format),
    Storyboard,
}

impl SaveFormat {
    fn title(self) -> &'static str {
        match self {
            Self::Text(format) => format.title(),
            Self::Storyboard => "Storyboard",
        }
    }

    fn purpose(self) -> &'static str {
        match self {
            Self::Text(format) => format.purpose(),
            Self::Storyboard => "Captioned pictures of the key moments, for printing or handouts.",
        }
    }
}

/// The collapsible list of export formats.
#[component]
pub(crate) fn SaveAs(props: &Props) -> Html {
    let Props { handles, name, status } = props;
    let session = &handles.session;
    let run_name = if name.is_empty() { session.exportable().title() } else { name.clone() };
    let subject = if session.observed().is_some() { "the recording" } else { "this branch" };

    let formats = Format::ALL.map(SaveFormat::Text).into_iter().chain([SaveFormat::Storyboard]);
    let rows = formats.map(|format| format_row(props, &run_name, format));

    html! {
        <details class="save-as">
            <summary>{ "Save as…" }</summary>
            <p class="quiet">
                { format!("Export {subject} for use in other tools, from the start up to the \
                    moment shown.") }
            </p>
            <ul role="list" class="lined-list run-list">
                { for rows }
                <Pictures
                    handles={handles.clone()}
                    run_name={run_name.clone()}
                    status={status.clone()}
                />
            </ul>
        </details>
    }
}

fn format_row(props: &Props, run_name: &str, format: SaveFormat) -> Html {
    let session = props.handles.session.clone();
    let status = props.status.clone();
    let run_name = run_name.to_string();
    let on_save = Callback::from(move |_: MouseEvent| match format {
        SaveFormat::Text(format) => save_text(&session, &run_name, format, status.clone()),
        SaveFormat::Storyboard => save_storyboard(&session, &run_name, status.clone()),
    });

    let title = format.title();
    html! {
        <li key={title}>
            <div><b>{ title }</b><small>{ format.purpose() }</small></div>
            { row_button("Save", format!("Save {title}"), on_save) }
        </li>
    }
}

/// The result of one step of an export. A long run takes many steps.
enum ExportProgress {
    Working { percent: u64 },
    Finished(Vec<ExportedFile>),
}

struct ExportedFile {
    /// Added to the run's name, to tell the files of one export apart.
    name_suffix: String,
    text: String,
}

/// Starts exporting the run in a text format, which may produce several files.
fn save_text(session: &Session, run_name: &str, format: Format, status: UseStateSetter<String>) {
    let mut export = session.exportable().export(format);
    let step = move || -> Result<ExportProgress, String> {
        let Some(text) = export.advance().map_err(|too_long| too_long.to_string())? else {
            return Ok(ExportProgress::Working { percent: export.percent() });
        };

        let to_file = |(suffix, text): &(String, &str)| ExportedFile {
            name_suffix: suffix.clone(),
            text: (*text).to_string(),
        };
        let files = format.files(&text).iter().map(to_file).collect();
        Ok(ExportProgress::Finished(files))
    };

    spawn_local(run_export(run_name.to_string(), format.extension(), status, step));
}

/// Starts exporting the run's key moments as an HTML page.
fn save_storyboard(session: &Session, run_name: &str, status: UseStateSetter<String>) {
    let title = run_name.to_string();
    let mut export = session.exportable().storyboard();
    let step = move || -> Result<ExportProgress, String> {
        let Some(moments) = export.advance() else {
            return Ok(ExportProgress::Working { percent: export.percent() });
        };

        let file = ExportedFile { name_suffix: String::new(), text: storyboard(&title, &moments) };
        Ok(ExportProgress::Finished(vec![file]))
    };

    spawn_local(run_export(run_name.to_string(), "html", status, step));
}

/// Calls `step` until the export is finished, showing the progress in `status`, and then downloads
/// its files.
async fn run_export(
    run_name: String,
    extension: &'static str,
    status: UseStateSetter<String>,
    mut step: impl FnMut() -> Result<ExportProgress, String>,
) {
    let name_with_suffix = |suffix: &str| file_name(&format!("{run_name} {suffix}"), extension);

    let files = loop {
        match step() {
            Ok(ExportProgress::Working { percent }) => {
                status.set(format!("Writing {}: {percent}%", name_with_suffix("")));
            }
            Ok(ExportProgress::Finished(files)) => break files,
            Err(error) => return status.set(sentence(&error)),
        }
        // Let the browser render and handle input between steps.
        TimeoutFuture::new(0).await;
    };
    if files.is_empty() {
        return status.set("No client has sent a request yet.".to_string());
    }

    let names: Vec<String> = files.iter().map(|file| name_with_suffix(&file.name_suffix)).collect();
    for (name, file) in names.iter().zip(&files) {
        download(name, &file.text);
    }
    status.set(saved_as_status(&names.join(", ")));
}
