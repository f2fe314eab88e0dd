//! Exports the views as SVG or PNG.

use kvorum_playground::DiffBase;
use kvorum_render::drawing::picture::{Picture, PictureOptions};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement, HtmlImageElement, MouseEvent};
use yew::{Callback, Html, Properties, UseStateSetter, component, html, use_state};

use crate::browser::dom;
use crate::browser::download::file_name;
use crate::browser::download::{download, download_url, saved_status};
use crate::features::runs::film::FilmRow;
use crate::ui::handles::Handles;
use crate::ui::view_choices::Choices;
use crate::ui::widgets::events::{selected_index, set_state};

#[derive(Clone, Properties, PartialEq)]
pub(super) struct Props {
    pub(super) handles: Handles,
    /// The name of the run.
    pub(super) name: String,
    /// Sets the status message.
    pub(super) status: UseStateSetter<String>,
}

/// The rows of pictures in the list of what a run can be saved as.
#[component]
pub(super) fn Pictures(props: &Props) -> Html {
    let picture = use_state(|| Picture::Stage);
    let is_run = props.handles.session.observed().is_none();
    let offered: Vec<Picture> =
        Picture::ALL.into_iter().filter(|picture| is_run || !picture.compares()).collect();
    let on_picture = {
        let offered = offered.clone();
        set_state(&picture).reform(move |event| {
            offered.get(selected_index(event)).copied().unwrap_or(Picture::Stage)
        })
    };
    let option = |of: &Picture| {
        html! { <option key={of.name()} selected={*of == *picture}>{ of.title() }</option> }
    };
    let button = |kind: &'static str, extension: &'static str| {
        let (handles, name, status, picture) =
            (props.handles.clone(), props.name.clone(), props.status.clone(), *picture);
        let onclick = Callback::from(move |_: MouseEvent| {
            let file = file_name(&format!("{name} {}", picture.name()), extension);
            let drawn = picture.draw(&*handles.session.exported(), &chosen(&handles), &name);
            match drawn {
                Err(why) => status.set(why.to_string()),
                Ok(svg) if extension == "svg" => {
                    download(&file, &svg);
                    status.set(saved_status(format!("Saved as {file}.")));
                }
                Ok(svg) => spawn_local(save_pixels(svg, file, status.clone())),
            }
        });
        html! {
            <button
                type="button"
                class="button compact"
                {onclick}
                aria-label={format!("Save {} as {kind}", picture.title())}
            >
                { kind }
            </button>
        }
    };
    html! {
        <>
            <li>
                <div>
                    <label>
                        <b>{ "Picture of " }</b>
                        <select class="compact" onchange={on_picture}>
                            { for offered.iter().map(option) }
                        </select>
                    </label>
                    <small>
                        { "An image of the current moment. Use PNG for slides and chat, or SVG for \
                           sharp printing at any size." }
                    </small>
                </div>
                { button("SVG", "svg") }
                { button("PNG", "png") }
            </li>
            <FilmRow ..props.clone() />
        </>
    }
}

/// The options that the user has chosen in the views.
fn chosen(handles: &Handles) -> PictureOptions {
    let Choices { spacetime, operations, compared, .. } = handles.choices.get();
    let with = compared.with.map_or(DiffBase::Pin, DiffBase::Node);
    let charts = Some(handles.frame.span());
    PictureOptions { spacetime, operations, charts, compared: (compared.who, with) }
}

pub(super) async fn save_pixels(svg: String, file: String, status: UseStateSetter<String>) {
    /// Double resolution, so that the picture is sharp on a projector.
    const SCALE: f64 = 2.0;
    let url = match rasterize(&svg, SCALE).await {
        Ok((canvas, _)) => canvas.to_data_url(),
        Err(why) => Err(why),
    };
    status.set(match url {
        Ok(url) => {
            download_url(&file, &url);
            saved_status(format!("Saved as {file}."))
        }
        Err(_) => "This browser can't create a PNG. Save an SVG instead.".to_string(),
    });
}

/// Draws an SVG on a new canvas at this scale. Fails with the browser's error if it can't.
pub(super) async fn rasterize(
    svg: &str,
    scale: f64,
) -> Result<(HtmlCanvasElement, CanvasRenderingContext2d), JsValue> {
    let image = HtmlImageElement::new()?;
    let data = String::from(js_sys::encode_uri_component(svg));
    image.set_src(&format!("data:image/svg+xml,{data}"));
    JsFuture::from(image.decode()).await?;
    let document = dom::document().ok_or(JsValue::NULL)?;
    let canvas: HtmlCanvasElement = document.create_element("canvas")?.dyn_into()?;
    let size = |side: u32| f64::from(side) * scale;
    let (width, height) = (size(image.natural_width()), size(image.natural_height()));
    // Both are at most a few thousand, so the casts are safe.
    canvas.set_width(width as u32);
    canvas.set_height(height as u32);
    let ctx = canvas.get_context("2d")?.ok_or(JsValue::NULL)?;
    let ctx: CanvasRenderingContext2d = ctx.dyn_into()?;
    ctx.draw_image_with_html_image_element_and_dw_and_dh(&image, 0.0, 0.0, width, height)?;
    Ok((canvas, ctx))
}
