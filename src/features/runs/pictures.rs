//! Exports a view of the run as an SVG or PNG picture.

use kvorum_export::picture::{Picture, PictureOptions};
use kvorum_playground::DiffBase;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement, HtmlImageElement, MouseEvent};
use yew::{Callback, Html, Properties, UseStateSetter, component, html, use_state};

use crate::browser::dom;
use crate::browser::download::{download, file_name};
use crate::features::runs::film::FilmRow;
use crate::features::runs::rows::{row_button, saved_as_status};
use crate::ui::handles::Handles;
use crate::ui::view_choices::Choices;
use crate::ui::widgets::events::{selected_index, set_state};

/// PNGs have twice the resolution of the view, so that they look sharp on a projector.
const PNG_SCALE: f64 = 2.0;

const PICTURE_DESCRIPTION: &str = "An image of the current moment. Use PNG for slides and chat, or \
    SVG for sharp printing at any size.";

#[derive(Clone, Properties, PartialEq)]
pub(super) struct Props {
    pub(super) handles: Handles,
    pub(super) run_name: String,
    pub(super) status: UseStateSetter<String>,
}

#[derive(Clone, Copy)]
pub(super) enum ImageFormat {
    Svg,
    Png,
}

impl ImageFormat {
    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Svg => "SVG",
            Self::Png => "PNG",
        }
    }

    pub(super) fn extension(self) -> &'static str {
        match self {
            Self::Svg => "svg",
            Self::Png => "png",
        }
    }

    /// Converts a drawing to this format. The error is a message for the user.
    pub(super) async fn encode(self, svg: String) -> Result<Vec<u8>, &'static str> {
        match self {
            Self::Svg => Ok(svg.into_bytes()),
            Self::Png => {
                to_png(&svg).await.ok_or("This browser can't create a PNG. Save an SVG instead.")
            }
        }
    }
}

/// The rows of the *Save as…* list that export a picture or an animation.
#[component]
pub(super) fn Pictures(props: &Props) -> Html {
    let selected = use_state(|| Picture::ClusterView);

    // Comparisons are offered only for a simulated run.
    let is_simulated = props.handles.session.observed().is_none();
    let pictures: Vec<Picture> =
        Picture::ALL.into_iter().filter(|picture| is_simulated || !picture.compares()).collect();

    let on_select = {
        let pictures = pictures.clone();
        set_state(&selected).reform(move |event| {
            pictures.get(selected_index(event)).copied().unwrap_or(Picture::ClusterView)
        })
    };
    let option = |picture: &Picture| {
        let is_selected = *picture == *selected;
        html! { <option key={picture.name()} selected={is_selected}>{ picture.title() }</option> }
    };

    html! {
        <>
            <li>
                <div>
                    <label>
                        <b>{ "Picture of " }</b>
                        <select class="compact" onchange={on_select}>
                            { for pictures.iter().map(option) }
                        </select>
                    </label>
                    <small>{ PICTURE_DESCRIPTION }</small>
                </div>
                { save_button(props, *selected, ImageFormat::Svg) }
                { save_button(props, *selected, ImageFormat::Png) }
            </li>
            <FilmRow ..props.clone() />
        </>
    }
}

/// Renders a button that draws `picture` at the current moment and downloads it in `format`.
fn save_button(props: &Props, picture: Picture, format: ImageFormat) -> Html {
    let Props { handles, run_name, status } = props.clone();
    let on_save = Callback::from(move |_: MouseEvent| {
        let file = file_name(&format!("{run_name} {}", picture.name()), format.extension());
        let options = picture_options(&handles);
        let drawing = picture.draw(&*handles.session.exportable(), &options, &run_name);
        match drawing {
            Ok(svg) => spawn_local(save(svg, format, file, status.clone())),
            Err(error) => status.set(error.to_string()),
        }
    });

    let label = format.label();
    row_button(label, format!("Save {} as {label}", picture.title()), on_save)
}

/// Collects the user's settings for each view, so that a picture matches what's on screen.
fn picture_options(handles: &Handles) -> PictureOptions {
    let Choices { spacetime_span: spacetime, operations_span: operations, .. } =
        handles.choices.get();
    let compared = handles.session.state().main_view.compared;
    let diff_base = compared.base.map_or(DiffBase::Pin, DiffBase::Node);
    let charts = Some(handles.frame.span());
    PictureOptions { spacetime, operations, charts, compared: (compared.subject, diff_base) }
}

async fn save(svg: String, format: ImageFormat, file: String, status: UseStateSetter<String>) {
    match format.encode(svg).await {
        Ok(contents) => {
            download(&file, contents);
            status.set(saved_as_status(&file));
        }
        Err(problem) => status.set(problem.to_string()),
    }
}

async fn to_png(svg: &str) -> Option<Vec<u8>> {
    let (canvas, _) = rasterize(svg, PNG_SCALE).await.ok()?;
    let url = canvas.to_data_url().ok()?;

    // `atob` returns one character for each byte.
    let bytes = dom::window()?.atob(url.strip_prefix("data:image/png;base64,")?).ok()?;
    bytes.chars().map(|byte| u8::try_from(byte).ok()).collect()
}

/// Draws an SVG on a new canvas, at `scale` times its natural size.
pub(super) async fn rasterize(
    svg: &str,
    scale: f64,
) -> Result<(HtmlCanvasElement, CanvasRenderingContext2d), JsValue> {
    let image = HtmlImageElement::new()?;
    let encoded_svg = String::from(js_sys::encode_uri_component(svg));
    image.set_src(&format!("data:image/svg+xml,{encoded_svg}"));
    JsFuture::from(image.decode()).await?;

    let width = f64::from(image.natural_width()) * scale;
    let height = f64::from(image.natural_height()) * scale;
    let document = dom::document().ok_or(JsValue::NULL)?;
    let canvas: HtmlCanvasElement = document.create_element("canvas")?.dyn_into()?;
    // Each side is at most a few thousand pixels, so the casts are safe.
    canvas.set_width(width as u32);
    canvas.set_height(height as u32);

    let context = canvas.get_context("2d")?.ok_or(JsValue::NULL)?;
    let context: CanvasRenderingContext2d = context.dyn_into()?;
    context.draw_image_with_html_image_element_and_dw_and_dh(&image, 0.0, 0.0, width, height)?;
    Ok((canvas, context))
}
