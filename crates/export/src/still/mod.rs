//! Draws stills, which are pictures in the layout of an embedded slide (`geometry/slide`) for tools
//! that can't embed a page, such as PowerPoint and Beamer.
//!
//! `lesson.rs`, `demonstration.rs`, and `run.rs` choose the moments and their texts, and `board.rs`
//! draws a blackboard's steps. The other modules each draw one part of a still.
//!
//! Those tools and their converters understand little of SVG. So a still has only shapes and text
//! with plain attributes, and no nested images, clipping, or filters.

mod band;
mod board;
mod card;
mod clients;
mod demonstration;
mod lesson;
mod logs;
mod picture;
mod run;
mod text;

use std::io::{self, Cursor, Write};
use std::ops::RangeInclusive;
use std::rc::Rc;

use kvorum_board::{BOARD_STEPS, Board, Explanation, Naming};
use kvorum_course::ClientHistory;
use kvorum_course::demonstrations;
use kvorum_determinism::time::Time;
use kvorum_playground::Exportable;
use kvorum_playground::view::{ClusterViewFacts, FailedCheck, Frame, Subject, View};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

pub use self::board::board_stills;
pub use self::demonstration::demonstration_stills;
pub use self::lesson::lesson_stills;
pub use self::run::run_stills;
use kvorum_render::colors::{Colors, Theme};
use kvorum_render::content::has_data;
use kvorum_render::format::sentences::brief;
use kvorum_render::geometry::slide::SIZE;

use super::svg::Svg;

/// A viewer may try only the first font in a list, so that has to be one that's installed nearly
/// everywhere. The others have the same widths.
const SANS: &str = "Arial, Helvetica, 'Liberation Sans', sans-serif";
const MONO: &str = "Consolas, Menlo, 'DejaVu Sans Mono', monospace";

/// One moment of a cluster or one step of a board, with the text that describes it.
#[derive(Clone, Debug, Default)]
pub struct Still {
    /// `None` for a single moment, which isn't part of a series.
    pub step: Option<Step>,
    text: Text,
    picture: Picture,
    view: View,
    facts: ClusterViewFacts,
    subject: Subject,
    failed_checks: Vec<FailedCheck>,
    has_logs: bool,
    /// The number of nodes that the cluster started with, if that's known.
    initial_size: Option<u32>,
    /// The rows' names and the first index, if the cluster was set up from a board.
    naming: Option<Naming>,
}

/// A still's place in its lesson, demonstration, run, or board.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Step {
    /// Counted from 1.
    pub number: usize,
    pub count: usize,
}

/// The part of a still above its text.
#[derive(Clone, Debug, Default)]
enum Picture {
    #[default]
    Cluster,
    History(ClientHistory),
    /// A board at the step with this number.
    Board(Rc<Explanation>, usize),
}

/// The text below a still's picture. Code is between backticks.
#[derive(Clone, Debug)]
enum Text {
    Caption(String),
    Question { question: String, choices: Vec<String> },
    Answer { question: String, choice: String, because: Option<String> },
}

impl Default for Text {
    fn default() -> Self {
        Self::Caption(String::new())
    }
}

impl Still {
    /// The moment that `source` is showing, with the app's caption for it.
    pub fn of_moment(source: &dyn Exportable) -> Self {
        let view = source.view();
        let beat = source.director().and_then(|director| director.beat());
        let (caption, subject) = match (source.as_run().and_then(demonstrations::page), beat) {
            (Some(page), _) => (page.text, page.subject),
            (None, Some(beat)) => (brief(&beat.text), beat.subject.clone()),
            (None, None) => (String::new(), Subject::default()),
        };

        Self {
            step: None,
            text: Text::Caption(caption),
            picture: Picture::Cluster,
            facts: source.still_facts(),
            subject,
            failed_checks: source.as_run().map(|run| run.failed_checks()).unwrap_or_default(),
            has_logs: view.nodes.iter().any(has_data),
            initial_size: source.initial_size(),
            naming: None,
            view,
        }
    }

    /// Shows the whole logs, labeled as on the board that the cluster was set up from.
    #[must_use]
    pub fn with_board(self, board: &Board) -> Self {
        Self { has_logs: true, naming: Some(board.naming().clone()), ..self }
    }

    /// The time of the moment that it shows.
    pub fn time(&self) -> Time {
        self.view.clock.now
    }

    /// The same still with the cluster as it is in `frame`, for an animation that leads up to it.
    ///
    /// A frame at the still's own time would include the next step's first actions, which happen
    /// at that time too. It gives the still itself.
    #[must_use]
    pub fn leading_up(&self, frame: Frame) -> Self {
        if frame.at >= self.time() {
            return self.clone();
        }
        Self { view: frame.view, facts: frame.facts, failed_checks: Vec::new(), ..self.clone() }
    }

    /// Whether this still belongs to one of these steps, which count from 1.
    pub fn is_in(&self, steps: &RangeInclusive<usize>) -> bool {
        self.step.is_some_and(|step| steps.contains(&step.number))
    }

    /// The name of the still's file without its extension, such as `safety-06a-question` for the
    /// prefix `safety`. Sorting the names puts the stills in order.
    pub fn file_stem(&self, prefix: &str) -> String {
        let Some(Step { number, count }) = self.step else { return prefix.to_string() };
        let digits = count.to_string().len().max(2);
        let part = match self.text {
            Text::Caption(_) => "",
            Text::Question { .. } => "a-question",
            Text::Answer { .. } => "b-answer",
        };
        format!("{prefix}-{number:0digits$}{part}")
    }

    pub fn to_svg(&self, theme: Theme) -> String {
        let mut colors = Colors::of(theme).with("sans", SANS).with("mono", MONO);
        if theme == Theme::Light {
            // Most slides are white, and the app's warm gray would stand out on them.
            colors = colors.with("ground", "var(--surface)");
        }
        let band = band::Content::new(&self.text, self.step);
        let title = match self.picture {
            Picture::Board(_, step) => BOARD_STEPS[step - 1].to_string(),
            Picture::Cluster | Picture::History(_) => band.plain_text(),
        };

        let mut svg = Svg::with_colors(SIZE, &title, colors);
        let fields = picture::draw(&mut svg, self, band.picture_size());
        band.draw(&mut svg, fields);
        svg.finish()
    }
}

/// Packs files, given as names and contents, into a ZIP archive. They aren't compressed, because
/// PNGs already are and SVGs are small.
pub fn zip_archive(files: &[(String, Vec<u8>)]) -> io::Result<Vec<u8>> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    for (name, contents) in files {
        archive.start_file(name.as_str(), options)?;
        archive.write_all(contents)?;
    }
    Ok(archive.finish()?.into_inner())
}
