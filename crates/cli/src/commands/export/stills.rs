//! `kvorum export stills` draws each step of a lesson, a demonstration, a run, or a blackboard in
//! the layout of a slide.

use std::ops::RangeInclusive;
use std::path::Path;

use anyhow::{Context, Error, Result, anyhow, ensure};
use clap::Args;
use kvorum_board::Board;
use kvorum_course::demonstrations;
use kvorum_course::{Entry, Lesson, LessonTranscript};
use kvorum_determinism::text::counts::counted;
use kvorum_export::still::{Still, board_stills, demonstration_stills, lesson_stills, run_stills};
use kvorum_playground::Archive;
use kvorum_render::colors::Theme;

use super::material::{self, find_blackboard, find_lesson};
use super::omissions;
use crate::files::saved_run::{OpenedRun, divergence_warning, open};
use crate::output::note;

#[derive(Args, Debug)]
pub(super) struct StillsArgs {
    /// Export only these steps as stills, such as `5` or `5-8`
    #[arg(long, value_name = "FIRST[-LAST]", value_parser = parse_steps)]
    steps: Option<RangeInclusive<usize>>,
    /// Draw the stills on a dark background
    #[arg(long)]
    dark: bool,
}

impl StillsArgs {
    pub(super) fn is_used(&self) -> bool {
        self.steps.is_some() || self.dark
    }
}

fn parse_steps(text: &str) -> Result<RangeInclusive<usize>> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    match (first.parse(), last.parse()) {
        (Ok(first @ 1..), Ok(last)) if first <= last => Ok(first..=last),
        _ => Err(anyhow!("use a step's number such as 5, or a range such as 5-8")),
    }
}

/// Some stills, and the word that their files' names start with.
struct Series {
    name: String,
    stills: Vec<Still>,
}

/// Returns the name and the SVG of each still. There's always at least one.
pub(super) fn draw(source: &str, args: &StillsArgs, end: bool) -> Result<Vec<(String, String)>> {
    let Series { name, mut stills } = load(source, args, end)?;

    if let Some(steps) = &args.steps {
        let step = stills[0].step.context("A trace has no steps, so leave out --steps.")?;
        let count = counted(step.count as u64, "step", "steps");
        ensure!(*steps.end() <= step.count, "There is no step {}. It has {count}.", steps.end());
        stills.retain(|still| still.is_in(steps));
    }

    let theme = if args.dark { Theme::Dark } else { Theme::Light };
    Ok(stills.iter().map(|still| (still.file_stem(&name), still.to_svg(theme))).collect())
}

fn load(source: &str, args: &StillsArgs, end: bool) -> Result<Series> {
    // The folder for the stills may well be named after the lesson.
    if !Path::new(source).is_file()
        && let Some(entry) = Entry::named(source)
    {
        return of_lesson(&Lesson::parse(entry.text)?);
    }
    if let Some(series) = material::parse(source, of_teaching_material)? {
        return Ok(series);
    }

    let stills = match open(source, end)? {
        OpenedRun::Run(mut playground) => {
            if let Some(warning) = divergence_warning(&playground) {
                note!("{warning}");
            }
            omissions::note_other_branches(&playground);
            // A run can be long, so play only the steps that are needed.
            run_stills(&mut playground, args.steps.as_ref().unwrap_or(&(1..=usize::MAX)))?
        }
        OpenedRun::Trace(trace) => {
            omissions::note_future(&*trace);
            vec![Still::of_moment(&*trace)]
        }
    };
    Ok(Series { name: "run".to_string(), stills })
}

/// Draws a lesson, a demonstration, or a blackboard. Returns `None` for any other text.
fn of_teaching_material(text: &str) -> Result<Option<Series>> {
    if Archive::is_meant(text) {
        return Ok(None);
    }
    if let Some(lesson) = find_lesson(text)? {
        return of_lesson(&lesson).map(Some);
    }
    if let Some((entry, _)) = Entry::asked_for(|name| parameter(text, name)).map_err(Error::msg)? {
        return of_lesson(&Lesson::parse(entry.text)?).map(Some);
    }
    if let Some(name) = parameter(text, "demonstration") {
        return of_demonstration(name).map(Some);
    }

    let Some(link) = find_blackboard(text) else { return Ok(None) };
    let stills = board_stills(&Board::parse(&link.logs)?);
    Ok(Some(Series { name: "board".to_string(), stills }))
}

/// Looks up a parameter in a link's query, if `text` is a link or just a query.
fn parameter(text: &str, name: &str) -> Option<String> {
    let link = text.trim();
    if link.contains(char::is_whitespace) {
        return None;
    }

    let address = link.split_once('#').map_or(link, |(address, _)| address);
    let query = address.split_once('?').map_or(address, |(_, query)| query);
    let mut pairs = form_urlencoded::parse(query.as_bytes());
    pairs.find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
}

fn of_lesson(lesson: &Lesson) -> Result<Series> {
    let played_steps = LessonTranscript::run(lesson).into_all_steps().map_err(Error::msg)?;
    Ok(Series { name: lesson.heading.id.to_string(), stills: lesson_stills(lesson, &played_steps) })
}

fn of_demonstration(name: String) -> Result<Series> {
    let demonstration = demonstrations::named(&name).with_context(|| {
        let choices = demonstrations::IDS.map(|(id, _)| id).join(", ");
        format!("There is no demonstration “{name}”. Choose one of these: {choices}.")
    })?;
    let stills = demonstration_stills(demonstration).map_err(Error::msg)?;
    Ok(Series { name, stills })
}
