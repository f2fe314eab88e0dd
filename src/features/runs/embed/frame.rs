//! The user's choices for an embed, and the HTML that they produce.

use std::ops::RangeInclusive;

use kvorum_render::format::markup::escaped;

use crate::features::runs::embed::subject::Subject;
use crate::model::layout::screen::{PARTS, SLIDE};

pub(super) const APP_FILE: &str = "kvorum.html";
pub(super) const SCRIPT_FILE: &str = "slides.js";

/// A size that the user can choose for the frame, in pixels.
pub(super) struct FrameSize {
    pub(super) name: &'static str,
    width: u32,
    slide_height: u32,
    /// A slide scales down, but the app's own layout needs more height in a narrow frame.
    app_height: u32,
}

pub(super) const SIZES: [FrameSize; 4] = [
    FrameSize { name: "Small", width: 640, slide_height: 360, app_height: 540 },
    FrameSize { name: "Medium", width: 920, slide_height: 560, app_height: 560 },
    FrameSize { name: "Large", width: 1_040, slide_height: 640, app_height: 640 },
    FrameSize { name: "Wide", width: 1_280, slide_height: 720, app_height: 720 },
];

/// In a narrower frame, the app shows a lesson below the cluster view and needs extra height.
const MIN_WIDTH_FOR_LESSON_BESIDE_CLUSTER: u32 = 900;
const LESSON_HEIGHT: u32 = 220;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Frame {
    pub(super) subject: Subject,
    /// The numbers of the steps to show, counting from 1.
    pub(super) steps: RangeInclusive<usize>,
    /// Whether the user chose the app's own layout instead of the slide.
    pub(super) prefers_app: bool,
    /// The parts of the app to show, in the order of [`PARTS`].
    pub(super) parts: Vec<&'static str>,
    /// An index into [`SIZES`].
    pub(super) size_index: usize,
}

impl Frame {
    /// Creates a medium slide that runs from `first_step` to the end.
    pub(super) fn new(subject: Subject, first_step: usize) -> Self {
        let steps = subject.steps_from(first_step);
        Self { subject, steps, prefers_app: false, parts: PARTS[..2].to_vec(), size_index: 1 }
    }

    pub(super) fn with_subject(&self, subject: Subject) -> Self {
        Self { steps: subject.steps_from(1), subject, ..self.clone() }
    }

    /// Returns a copy that starts at `first`, and ends there too if it would otherwise be empty.
    pub(super) fn with_first_step(&self, first: usize) -> Self {
        Self { steps: first..=first.max(*self.steps.end()), ..self.clone() }
    }

    pub(super) fn with_last_step(&self, last: usize) -> Self {
        Self { steps: last.min(*self.steps.start())..=last, ..self.clone() }
    }

    /// Returns a copy that shows or hides a part. The only remaining part can't be hidden.
    pub(super) fn with_part(&self, changed_part: &str, is_shown: bool) -> Self {
        let should_show =
            |part: &&str| if *part == changed_part { is_shown } else { self.parts.contains(part) };
        let parts: Vec<_> = PARTS.into_iter().filter(should_show).collect();
        if parts.is_empty() { self.clone() } else { Self { parts, ..self.clone() } }
    }

    /// A challenge needs the app's controls, and only a slide can play a demonstration by itself.
    pub(super) fn has_choice_of_layout(&self) -> bool {
        !self.subject.is_challenge() && !matches!(self.subject, Subject::Demonstration(_))
    }

    pub(super) fn is_slide(&self) -> bool {
        if self.has_choice_of_layout() { !self.prefers_app } else { !self.subject.is_challenge() }
    }

    /// Whether the frame can open at a later step. In the app's layout, only a lesson has steps.
    pub(super) fn has_first_step(&self) -> bool {
        self.is_slide() || self.subject.has_guide()
    }

    /// Returns the width and height in pixels.
    pub(super) fn size(&self) -> (u32, u32) {
        let FrameSize { width, slide_height, app_height, .. } = SIZES[self.size_index];
        if self.is_slide() {
            return (width, slide_height);
        }
        if self.subject.has_guide() && width < MIN_WIDTH_FOR_LESSON_BESIDE_CLUSTER {
            return (width, app_height + LESSON_HEIGHT);
        }
        (width, app_height)
    }

    /// Returns the query and the fragment of the frame's URL.
    pub(super) fn relative_link(&self) -> String {
        let layout = if self.is_slide() { SLIDE.to_string() } else { self.parts.join(",") };
        let mut query = vec![format!("embed={layout}")];
        query.extend(self.subject.parameters());

        if self.has_first_step() && *self.steps.start() > 1 {
            query.push(format!("step={}", self.steps.start()));
        }
        if self.is_slide() && self.steps.end() < self.subject.steps_from(1).end() {
            query.push(format!("to={}", self.steps.end()));
        }

        let fragment = self.subject.fragment().map(|it| format!("#{it}")).unwrap_or_default();
        format!("?{}{fragment}", query.join("&"))
    }

    /// Returns the HTML for the user to paste, given the address of the app.
    pub(super) fn markup(&self, app_address: &str) -> String {
        let (width, height) = self.size();
        let src = escaped(&format!("{app_address}{}", self.relative_link()));
        let title = escaped(self.subject.title());
        let iframe = format!(
            "<iframe src=\"{src}\" title=\"{title}\" width=\"{width}\" height=\"{height}\" \
             style=\"border: 0; max-width: 100%\" loading=\"lazy\"></iframe>"
        );

        if !self.is_slide() {
            return iframe;
        }
        format!("<script src=\"{}\"></script>\n{iframe}", escaped(&script_address(app_address)))
    }
}

/// The script is in the app's folder. The app's address names either that folder or a file in it.
fn script_address(app_address: &str) -> String {
    let file_start = app_address.rfind('/').map_or(0, |slash| slash + 1);
    let (folder, file) = app_address.split_at(file_start);
    let extension = file.rsplit_once('.').map(|(_, extension)| extension.to_ascii_lowercase());

    if file.is_empty() || matches!(extension.as_deref(), Some("html" | "htm")) {
        format!("{folder}{SCRIPT_FILE}")
    } else {
        format!("{app_address}/{SCRIPT_FILE}")
    }
}

#[cfg(test)]
mod tests {
    use kvorum_course::{Entry, walkthrough_from_link};
    use kvorum_playground::director::Demonstration;
    use kvorum_render::format::address::BoardLink;

    use super::*;

    fn built_in(id: &str) -> Subject {
        Subject::Course(Entry::named(id).unwrap())
    }

    #[test]
    fn a_slide_has_the_script_and_its_range_of_steps() {
        let frame = Frame::new(built_in("split-vote"), 3).with_last_step(5);

        assert_eq!(
            frame.markup(APP_FILE),
            "<script src=\"slides.js\"></script>\n\
             <iframe src=\"kvorum.html?embed=slide&amp;lesson=split-vote&amp;step=3&amp;to=5\" \
             title=\"Split vote\" width=\"920\" height=\"560\" \
             style=\"border: 0; max-width: 100%\" loading=\"lazy\"></iframe>"
        );
    }

    #[test]
    fn the_apps_layout_has_a_first_step_but_no_last_one_and_no_script() {
        let slide = Frame::new(built_in("split-vote"), 3).with_last_step(5);
        let frame = Frame { prefers_app: true, ..slide };

        assert_eq!(frame.relative_link(), "?embed=stage,timeline&lesson=split-vote&step=3");
        assert!(frame.markup(APP_FILE).starts_with("<iframe"));
    }

    #[test]
    fn each_subject_gets_a_layout_that_can_show_it() {
        let board = Subject::Board(BoardLink { logs: "1 2/1".into(), hides_answers: true });
        let demonstration = Subject::Demonstration(Demonstration::LostUpdate);

        for (subject, prefers_app, link) in [
            (board, false, "?embed=slide&logs=1+2/1&guess"),
            (demonstration, true, "?embed=slide&demonstration=lost-update"),
            (built_in("quiet-election"), false, "?embed=stage,timeline&challenge=quiet-election"),
        ] {
            assert_eq!(Frame { prefers_app, ..Frame::new(subject, 1) }.relative_link(), link);
        }
    }

    #[test]
    fn the_range_of_steps_is_never_empty() {
        let frame = Frame::new(built_in("split-vote"), 3).with_last_step(5);

        assert_eq!(frame.with_first_step(6).steps, 6..=6);
        assert_eq!(frame.with_last_step(2).steps, 2..=2);
    }

    #[test]
    fn an_own_lesson_is_embedded_at_its_step_without_notes_or_markup() {
        let text = "# T\n#\n#id t\n#chapter mine\ncluster 3 seed 7\n\
            #: An election.\n#note Secret.\nwait leader\n#: The leader dies.\nkill leader\n";
        let frame = Frame::new(Subject::Own { title: "\"><b>".into(), text: text.into() }, 2);

        let link = frame.relative_link();
        let embedded = walkthrough_from_link(&link).unwrap().unwrap();
        assert!(link.starts_with("?embed=slide&step=2#"), "{link}");
        assert!(embedded.contains("An election.") && !embedded.contains("Secret."), "{embedded}");
        assert!(frame.markup(APP_FILE).contains("title=\"&quot;&gt;&lt;b&gt;\""));
    }

    #[test]
    fn the_script_is_in_the_apps_folder() {
        for (app, script) in [
            ("https://example.org", "https://example.org/slides.js"),
            ("https://example.org/k", "https://example.org/k/slides.js"),
            ("https://example.org/k/", "https://example.org/k/slides.js"),
            ("https://example.org/k/index.html", "https://example.org/k/slides.js"),
        ] {
            assert_eq!(script_address(app), script);
        }
    }
}
