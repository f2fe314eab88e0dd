//! `kvorum export page` packs the app into a standalone HTML file, along with the run or teaching
//! material that it should open with.

use std::path::Path;

use anyhow::{Context, Error, Result, ensure};
use kvorum_course::{
    Assignment, BadHomework, CourseFile, Part, Walkthrough, walkthrough_fragment,
    walkthrough_from_link,
};
use kvorum_handout::{Content, is_handout, pack};
use kvorum_playground::{Archive, Exportable};

use super::material::{self, checked_lesson, find_blackboard};
use super::omissions;
use crate::commands::serve;
use crate::files;
use crate::files::saved_run;
use crate::files::saved_run::OpenedRun;

/// Builds the HTML file. It opens with `source`, which is a link or a file, and contains the app
/// from `app_folder` if there is one.
pub(super) fn standalone_html(
    source: Option<&str>,
    end: bool,
    app_folder: Option<&Path>,
    embedded_app: &[u8],
) -> Result<String> {
    let content = match source {
        Some(source) => load_content(source, end)?,
        None => Content::default(),
    };
    let site = serve::find_app(app_folder, embedded_app)?;
    pack(|name| site.file(name), &content)
}

/// Loads a link or a file as teaching material if it is any, and as a run or a trace otherwise.
fn load_content(source: &str, end: bool) -> Result<Content> {
    match material::parse(source, parse_teaching_material)? {
        Some(content) => Ok(content),
        None => run_content(source, end),
    }
}

/// Parses an assignment, a challenge, a lesson, or a blackboard. Returns `None` for any other
/// text, such as a saved run.
fn parse_teaching_material(text: &str) -> Result<Option<Content>> {
    if Archive::is_meant(text) {
        return Ok(None);
    }

    match Assignment::parse(text) {
        Ok(assignment) => return assignment_content(assignment).map(Some),
        Err(BadHomework::NoLink) => {}
        Err(why) => return Err(why.into()),
    }
    if let Some(linked_walkthrough) = walkthrough_from_link(text) {
        let walkthrough = linked_walkthrough.map_err(Error::msg)?;
        return course_file_content(&walkthrough).map(Some);
    }

    ensure!(!is_handout(text), "this file is already a standalone HTML file");
    if CourseFile::is_meant(text) {
        return course_file_content(text).map(Some);
    }

    Ok(find_blackboard(text).map(|board| Content::from_link("Blackboard", board.to_query())))
}

/// Prepares an assignment for students, which means leaving out the teacher's private notes.
fn assignment_content(assignment: Assignment) -> Result<Content> {
    for (number, part) in (1..).zip(&assignment.parts) {
        if let Part::Own(text) = part
            && !CourseFile::is_challenge(text)
        {
            checked_lesson(text).with_context(|| format!("part {number}"))?;
        }
    }

    let parts = assignment.parts.into_iter().map(Part::without_notes).collect();
    let public = Assignment { parts, ..assignment };
    Ok(Content::from_link(&public.title, format!("#{}", public.to_fragment())))
}

/// Prepares a challenge or a lesson for students.
fn course_file_content(text: &str) -> Result<Content> {
    // A challenge becomes an assignment with one part, so that students can submit their work.
    if CourseFile::is_challenge(text) {
        let title = CourseFile::parse(text)?.heading().title.clone();
        let parts = vec![Part::Own(text.to_string())];
        return assignment_content(Assignment::new(title, parts));
    }

    let title = checked_lesson(text)?.heading.title;
    let walkthrough = Walkthrough::parse(text)?.without_notes();
    Ok(Content::from_link(title, format!("#{}", walkthrough_fragment(&walkthrough.to_string()))))
}

/// Includes a run or a trace as a link if it fits in one, and as a file otherwise.
fn run_content(source: &str, end: bool) -> Result<Content> {
    match saved_run::open(source, end)? {
        OpenedRun::Run(playground) => {
            omissions::note_other_branches(&playground);
            if playground.base().is_none()
                && let Ok(fragment) = playground.bookmark().try_to_fragment()
            {
                return Ok(Content::from_link(playground.title(), format!("#{fragment}")));
            }

            let text = playground.saved_run().shown_alone().to_string();
            Ok(Content::from_file(playground.title(), text))
        }
        OpenedRun::Trace(trace) => match trace.to_fragment() {
            Some(fragment) => Ok(Content::from_link(trace.title(), format!("#{fragment}"))),
            None => Ok(Content::from_file(trace.title(), files::read(source.as_ref())?)),
        },
    }
}
