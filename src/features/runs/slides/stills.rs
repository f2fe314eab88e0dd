//! Saves stills, which are pictures in the layout of an embedded slide, as SVG or PNG.

use std::ops::RangeInclusive;
use std::rc::Rc;

use kvorum_board::{BOARD_STEPS, Board};
use kvorum_course::Lesson;
use kvorum_course::demonstrations;
use kvorum_export::still::{
    Still, board_stills, demonstration_stills, lesson_stills, run_stills, zip_archive,
};
use kvorum_playground::director::Demonstration;
use kvorum_playground::{Bookmark, Input, Playground};
use kvorum_render::colors::Theme;
use kvorum_render::format::sentences::sentence;
use wasm_bindgen_futures::spawn_local;
use web_sys::MouseEvent;
use yew::{Callback, Html, Properties, UseStateSetter, component, html, use_state};

use super::checked_steps;
use crate::browser::download::{download, file_name};
use crate::features::runs::pictures::ImageFormat;
use crate::features::runs::rows::{row_button, saved_as_status};
use crate::ui::session::Session;
use crate::ui::widgets::events::{selected_index, set_state};

const THEMES: [(Theme, &str); 2] = [(Theme::Light, "Light"), (Theme::Dark, "Dark")];

/// What the stills show. Steps count from 1.
#[derive(Clone, PartialEq)]
pub(crate) enum StillSource {
    Lesson(Rc<Lesson>, RangeInclusive<usize>),
    Demonstration(Demonstration, RangeInclusive<usize>),
    /// The logs on a blackboard, as text.
    Board(String, RangeInclusive<usize>),
    Run {
        title: String,
        /// The fragment of a link to the run, without the `#`.
        fragment: String,
        steps: RangeInclusive<usize>,
    },
    /// The cluster as it is on screen.
    Moment(Session),
}

impl StillSource {
    /// The demonstration or the blackboard that's on screen, or else the cluster's current moment.
    pub(crate) fn on_screen(session: &Session) -> Self {
        if let Some(board) = session.state().board_view() {
            return Self::Board(board.text, 1..=BOARD_STEPS.len());
        }
        match demonstrations::running(&session.playground()) {
            Some(running) => Self::Demonstration(running, 1..=demonstrations::steps(running)),
            None => Self::Moment(session.clone()),
        }
    }

    fn heading(&self) -> String {
        match self {
            Self::Lesson(_, steps)
            | Self::Demonstration(_, steps)
            | Self::Board(_, steps)
            | Self::Run { steps, .. } => match (steps.start(), steps.end()) {
                (first, last) if first == last => format!("Picture of step {first}"),
                (first, last) => format!("Pictures of steps {first} to {last}"),
            },
            Self::Moment(_) => "Picture of this moment".to_string(),
        }
    }

    /// The name that the files' names start with.
    fn name(&self) -> String {
        match self {
            Self::Lesson(lesson, _) => lesson.heading.title.clone(),
            Self::Demonstration(demonstration, _) => demonstrations::id(*demonstration).to_string(),
            Self::Board(..) => "board".to_string(),
            Self::Run { title, .. } => title.clone(),
            Self::Moment(session) => session.exportable().title(),
        }
    }

    /// Runs the steps off screen, if there are any. An error is a message for the user.
    fn stills(&self) -> Result<Vec<Still>, String> {
        let (mut stills, steps) = match self {
            Self::Lesson(lesson, steps) => {
                let played_steps = checked_steps(lesson, &mut Playground::new(1, 1))?;
                (lesson_stills(lesson, &played_steps), steps)
            }
            Self::Demonstration(demonstration, steps) => {
                (demonstration_stills(*demonstration).map_err(to_sentence)?, steps)
            }
            Self::Board(logs, steps) => {
                (board_stills(&Board::parse(logs).map_err(to_sentence)?), steps)
            }
            Self::Run { fragment, steps, .. } => return linked_run_stills(fragment, steps),
            Self::Moment(session) => return Ok(vec![current_moment(session)]),
        };

        stills.retain(|still| still.is_in(steps));
        Ok(stills)
    }
}

fn to_sentence(error: impl ToString) -> String {
    sentence(&error.to_string())
}

/// Opens a copy of the run from its link, as its embed does, so that the one on screen stays put.
fn linked_run_stills(fragment: &str, steps: &RangeInclusive<usize>) -> Result<Vec<Still>, String> {
    let bookmark = Bookmark::parse(&format!("#{fragment}")).map_err(to_sentence)?;
    let mut playground = Playground::new(1, 1);
    playground.apply_and_finish(Input::open(bookmark)).map_err(to_sentence)?;
    run_stills(&mut playground, steps).map_err(to_sentence)
}

fn current_moment(session: &Session) -> Still {
    let still = Still::of_moment(&*session.exportable());
    match session.state().played_board().and_then(|logs| Board::parse(logs).ok()) {
        Some(board) => still.with_board(&board),
        None => still,
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) source: StillSource,
    pub(crate) status: UseStateSetter<String>,
    /// Replaces the row's heading, for example with one that lets the user choose the steps.
    #[prop_or_default]
    pub(crate) heading: Option<Html>,
}

/// The row of a list of exports that saves stills.
#[component]
pub(crate) fn StillsRow(props: &Props) -> Html {
    let theme_index = use_state(|| 0);
    let (theme, _) = THEMES[*theme_index];

    let option = |(index, (_, label)): (usize, (Theme, &str))| {
        html! { <option key={index} selected={index == *theme_index}>{ label }</option> }
    };
    let on_theme = set_state(&theme_index).reform(selected_index);
    let heading = props.heading.clone();
    let heading = heading.unwrap_or_else(|| html! { <b>{ props.source.heading() }</b> });

    html! {
        <li>
            <div>{ heading }<small>{ "For PowerPoint, Keynote, or Beamer." }</small></div>
            <select class="compact" aria-label="Colors of the pictures" onchange={on_theme}>
                { for THEMES.into_iter().enumerate().map(option) }
            </select>
            { save_button(props, theme, ImageFormat::Svg) }
            { save_button(props, theme, ImageFormat::Png) }
        </li>
    }
}

fn save_button(props: &Props, theme: Theme, format: ImageFormat) -> Html {
    let source = props.source.clone();
    let status = props.status.clone();
    let on_save = Callback::from(move |_: MouseEvent| {
        let source = source.clone();
        let status = status.clone();
        spawn_local(async move {
            let result = save(&source, theme, format, &status).await;
            status.set(result.map_or_else(|problem| problem, |file| saved_as_status(&file)));
        });
    });

    let label = format.label();
    row_button(label, format!("Save pictures as {label}"), on_save)
}

/// Downloads a single still as it is, or several in a ZIP archive, because browsers block a series
/// of downloads. Returns the file's name, or a message for the user.
async fn save(
    source: &StillSource,
    theme: Theme,
    format: ImageFormat,
    status: &UseStateSetter<String>,
) -> Result<String, String> {
    let stills = source.stills()?;
    let name = source.name();

    let mut files = Vec::new();
    for (number, still) in (1..).zip(&stills) {
        status.set(format!("Drawing picture {number} of {}…", stills.len()));
        let file = file_name(&still.file_stem(&name), format.extension());
        files.push((file, format.encode(still.to_svg(theme)).await?));
    }

    let (file, contents) = if files.len() == 1 {
        files.remove(0)
    } else {
        let file = file_name(&format!("{name} {}", format.extension()), "zip");
        (file, zip_archive(&files).map_err(to_sentence)?)
    };
    download(&file, contents);
    Ok(file)
}
