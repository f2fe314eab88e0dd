//! `kvorum export page`: the page as one HTML file, and what that opens with.

use std::path::Path;

use anyhow::{Error, Result, ensure};
use kvorum_board::Board;
use kvorum_course::{Assignment, BadHomework, CourseFile, Part, Talk, talk_fragment, talk_in};
use kvorum_handout::{Content, is_handout, pack};
use kvorum_playground::{Archive, Chain, Exportable};
use kvorum_render::format::address::BoardLink;
use kvorum_script::parse_script;
use kvorum_script::recording::LIMITS;

use crate::commands::serve;
use crate::files;
use crate::files::saved_run;
use crate::files::saved_run::OpenedRun;

/// `source` is a link or a file. `folder` has the page to pack instead of the one `inside`.
pub(crate) fn write(
    source: Option<&str>,
    end: bool,
    folder: Option<&Path>,
    inside: &[u8],
) -> Result<String> {
    let content = match source {
        Some(source) => content(source, end)?,
        None => Content::default(),
    };
    let site = serve::site(folder, inside)?;
    pack(|name| site.file(name), &content)
}

fn content(source: &str, end: bool) -> Result<Content> {
    let is_link = source.contains('=') && !Path::new(source).exists();
    let material = if is_link {
        teaching_material(source)?
    } else {
        files::parse(source.as_ref(), teaching_material)?
    };
    match material {
        Some(content) => Ok(content),
        None => run(source, end),
    }
}

/// An assignment, a challenge, a talk or a board; `None` for any other text.
fn teaching_material(text: &str) -> Result<Option<Content>> {
    if Archive::is_meant(text) {
        return Ok(None);
    }
    match Assignment::parse(text) {
        Ok(given) => return Ok(Some(assignment(given))),
        Err(BadHomework::NoLink) => {}
        Err(why) => return Err(why.into()),
    }
    if let Some(linked) = talk_in(text) {
        return course_file(&linked.map_err(Error::msg)?).map(Some);
    }
    ensure!(!is_handout(text), "this file is already a standalone HTML file");
    if CourseFile::is_meant(text) {
        return course_file(text).map(Some);
    }
    let board = BoardLink::find(text).or_else(|| {
        // One row, such as `kil 1`, is more likely a script with a mistake.
        let has_rows = Board::parse(text).is_ok_and(|board| board.logs().len() > 1);
        let is_board = has_rows && parse_script(text).is_err();
        is_board.then(|| BoardLink { logs: text.to_string(), hides_answers: false })
    });
    Ok(board.map(|board| Content::of_link("Blackboard", board.to_query())))
}

fn assignment(assignment: Assignment) -> Content {
    let parts = assignment.parts.into_iter().map(Part::without_notes).collect();
    let public = Assignment { parts, ..assignment };
    Content::of_link(&public.title, format!("#{}", public.to_fragment()))
}

/// A challenge becomes an assignment with one part, so that students can hand it in.
fn course_file(text: &str) -> Result<Content> {
    let file = CourseFile::parse(text)?;
    let title = file.heading().title.clone();
    if let CourseFile::Challenge(_) = file {
        let parts = vec![Part::Own(text.to_string())];
        return Ok(assignment(Assignment { title, parts, ..Assignment::default() }));
    }
    let talk = Talk::parse(text)?.without_notes();
    Ok(Content::of_link(title, format!("#{}", talk_fragment(&talk.to_string()))))
}

fn run(source: &str, end: bool) -> Result<Content> {
    match saved_run::open(source, end)? {
        OpenedRun::Run(playground) => {
            let link = format!("#{}", playground.bookmark().to_fragment());
            if playground.base().is_none() && link.len() < LIMITS.link {
                return Ok(Content::of_link(playground.title(), link));
            }
            let text = playground.saved_run().shown_alone().to_string();
            Ok(Content::of_file(playground.title(), text))
        }
        OpenedRun::Trace(trace) => match trace.to_fragment() {
            Some(fragment) => Ok(Content::of_link(trace.title(), format!("#{fragment}"))),
            None => Ok(Content::of_file(trace.title(), files::read(source.as_ref())?)),
        },
    }
}
