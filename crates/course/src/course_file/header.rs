//! Takes the parts that both lessons and challenges have out of a file's lines.

use kvorum_raft::SimulationVersion;
use kvorum_script::Command;
use kvorum_sim::cluster::ClusterConfig;

use crate::course_file::directives::Directive;
use crate::course_file::error::{CHAPTER_PART, CourseError, Errors, ID_PART};
use crate::course_file::lesson::{Heading, Slug};
use crate::course_file::lines::Line;

pub(super) struct Header {
    pub(super) heading: Heading,
    pub(super) cluster: Option<ClusterLine>,
}

#[derive(Clone, Copy)]
pub(super) struct ClusterLine {
    pub(super) number: usize,
    pub(super) config: ClusterConfig,
    pub(super) simulation_version: Option<SimulationVersion>,
}

/// The index of the title's line. Empty lines and the code fence from a chat may come before it.
pub(super) fn title_index(text: &str) -> usize {
    text.lines().take_while(|line| line.trim().is_empty() || line.starts_with("```")).count()
}

/// Returns a file's title (`line_index` 0) or summary (`line_index` 1). The result is empty if that
/// line isn't a plain comment.
pub(crate) fn heading_line(text: &str, line_index: usize) -> &str {
    let line = text.lines().nth(title_index(text) + line_index).unwrap_or_default().trim_start();
    let comment = line.strip_prefix('#').unwrap_or_default();
    if comment.starts_with(char::is_whitespace) { comment.trim() } else { "" }
}

/// Takes the header out of `lines`, wherever its parts appear, and returns it with the other lines.
pub(super) fn parse_header<'a>(
    text: &str,
    lines: Vec<(usize, Line<'a>)>,
    errors: &mut Errors,
) -> (Header, Vec<(usize, Line<'a>)>) {
    let mut id = None;
    let mut chapter = None;
    let mut any_seed = false;
    let mut cluster = None;
    let mut first_early_command = None;
    let mut takeaways = Vec::new();
    let mut body = Vec::new();
    for (number, line) in lines {
        let mut is_duplicate = false;
        match line {
            Line::Directive(Directive::Id(slug)) => is_duplicate = id.replace(slug).is_some(),
            Line::Directive(Directive::Chapter(slug)) => {
                is_duplicate = chapter.replace(slug).is_some();
            }
            Line::Directive(Directive::AnySeed) => {
                is_duplicate = any_seed;
                any_seed = true;
            }
            Line::Directive(Directive::After(takeaway)) => takeaways.push(takeaway),
            Line::Command(Command::Cluster(config, simulation_version), _) => {
                is_duplicate = cluster.is_some();
                cluster.get_or_insert(ClusterLine { number, config, simulation_version });
            }
            line => {
                if matches!(line, Line::Command(..)) && cluster.is_none() {
                    first_early_command.get_or_insert(number);
                }
                body.push((number, line));
            }
        }
        if is_duplicate {
            errors.add_misplaced(number, "this line can appear only once");
        }
    }

    let title = heading_line(text, 0);
    let required_parts = [
        (!title.is_empty(), "title: a first line such as `# Stale read`"),
        (id.is_some(), ID_PART),
        (chapter.is_some(), CHAPTER_PART),
    ];
    for (_, part) in required_parts.into_iter().filter(|(is_present, _)| !is_present) {
        errors.add(CourseError::Lacks(part));
    }
    if cluster.is_none() {
        errors.add(CourseError::Lacks("`cluster` line, such as `cluster 3 seed 7`"));
    } else if let Some(number) = first_early_command {
        errors.add_misplaced(number, "the `cluster` line must come before the other commands");
    }

    let heading = Heading {
        title: title.to_string(),
        about: heading_line(text, 1).to_string(),
        id: id.unwrap_or_else(Slug::placeholder),
        chapter: chapter.unwrap_or_else(Slug::placeholder),
        any_seed,
        after: takeaways,
    };
    (Header { heading, cluster }, body)
}
