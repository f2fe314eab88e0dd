//! `kvorum export page` packs the app into a standalone HTML file, along with the run or teaching
//! material that it should open with.

use std::path::Path;

use anyhow::{Error, Result, ensure};
use kvorum_board::Board;
use kvorum_course::{
    Assignment, BadHomework, CourseFile, Part, Walkthrough, walkthrough_fragment,
    walkthrough_from_link,
};
use kvorum_handout::{Content, is_handout, pack};
use kvorum_playground::{Archive, Exportable};
use kvorum_render::format::address::BoardLink;
use kvorum_script::parse_script;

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
    let is_link = source.contains('=') && !Path::new(source).exists();
    let material = if is_link {
        parse_teaching_material(source)?
    } else {
        files::parse(source.as_ref(), parse_teaching_material)?
    };

    match material {
        Some(content) => Ok(content),
        None => run_content(source, end),
    }
}

/// Parses an assignment, a challenge, a walkthrough, or a blackboard. Returns `None` for any other
/// text, such as a saved run.
fn parse_teaching_material(text: &str) -> Result<Option<Content>> {
    if Archive::is_meant(text) {
        return Ok(None);
    }

    match Assignment::parse(text) {
        Ok(assignment) => return Ok(Some(assignment_content(assignment))),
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

/// Finds a link to a blackboard in `text`, or makes one if the text consists of logs.
fn find_blackboard(text: &str) -> Option<BoardLink> {
    if let Some(link) = BoardLink::from_url(text) {
        return Some(link);
    }

    // A single row, such as `kil 1`, is more likely to be a script with a typo.
    let has_several_logs = Board::parse(text).is_ok_and(|board| board.logs().len() > 1);
    if !has_several_logs || parse_script(text).is_ok() {
        return None;
    }
    Some(BoardLink { logs: text.to_string(), hides_answers: false })
}

/// Prepares an assignment for students, which means leaving out the teacher's private notes.
fn assignment_content(assignment: Assignment) -> Content {
    let parts = assignment.parts.into_iter().map(Part::without_notes).collect();
    let public = Assignment { parts, ..assignment };
    Content::from_link(&public.title, format!("#{}", public.to_fragment()))
}

/// Prepares a challenge or a walkthrough for students.
fn course_file_content(text: &str) -> Result<Content> {
    let file = CourseFile::parse(text)?;
    let title = file.heading().title.clone();

    // A challenge becomes an assignment with one part, so that students can submit their work.
    if let CourseFile::Challenge(_) = file {
        let parts = vec![Part::Own(text.to_string())];
        return Ok(assignment_content(Assignment::new(title, parts)));
    }

    let walkthrough = Walkthrough::parse(text)?.without_notes();
    Ok(Content::from_link(title, format!("#{}", walkthrough_fragment(&walkthrough.to_string()))))
}

/// Includes a run or a trace as a link if it fits in one, and as a file otherwise.
fn run_content(source: &str, end: bool) -> Result<Content> {
    match saved_run::open(source, end)? {
        OpenedRun::Run(playground) => {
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
