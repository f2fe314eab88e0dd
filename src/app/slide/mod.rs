//! The app as a slide (`?embed=slide`): a picture of the cluster above a band with its caption.
//!
//! `crates/render/src/geometry/slide` decides where everything goes, and `styles/app/slide.css`
//! scales the result to fit the frame. [`content`] chooses the band's text, and [`band`] renders it.

mod band;
mod content;

use std::rc::Rc;

use kvorum_board::Draft;
use kvorum_course::LessonStep;
use kvorum_playground::view::Subject;
use kvorum_render::content::has_data;
use kvorum_render::format::decimals::Rem;
use kvorum_render::format::sentences::brief;
use kvorum_render::geometry::slide::logs_matter_in_lesson;
use yew::{Html, html};

use self::band::SlideBand;
use self::content::BandContent;
use crate::app::App;
use crate::app::overlays::projector;
use crate::app::views::selected_view;
use crate::app::views::switcher::view_container;
use crate::browser::deferred_styles;
use crate::cluster::area::{self, ClusterArea};
use crate::cluster::slide::SlideOptions;
use crate::features::blackboard::FollowedBoard;
use crate::features::course::guide::GuideContent;
use crate::model::AppState;
use crate::model::guide::activity::Activity;
use crate::model::layout::main_view::ViewMode;
use crate::model::layout::screen::SLIDE;

impl App {
    /// Renders the whole page. `notices` float over the slide, and `overlays` are the parts that
    /// every page has, such as the dialogs.
    #[inline(never)]
    pub(super) fn slide(&self, state: &AppState, notices: Html, overlays: Html) -> Html {
        deferred_styles::require();

        let subject = self.subject(state);
        let shows_history = state.main_view.view_mode == ViewMode::Clients && subject.history;

        html! {
            <div
                class="page"
                data-embed={SLIDE}
                data-history={shows_history.then_some("")}
                data-basics={subject.basics.then_some("")}
            >
                <div class="slide">
                    <h1 class="hidden">{ "Kvorum" }</h1>
                    <div class="slide-picture">{ self.slide_picture(state, &subject) }</div>
                    { self.slide_band(state) }
                    <div class="slide-notices">{ notices }</div>
                </div>
                { overlays }
            </div>
        }
    }

    /// Renders the cluster, or whichever view has replaced it.
    fn slide_picture(&self, state: &AppState, subject: &Subject) -> Html {
        let view_mode = state.main_view.view_mode;
        let render_cluster = || {
            let mut props = self.cluster_area_props(state);
            props.view.slide = Some(Rc::new(SlideOptions {
                logs_matter: self.logs_matter(state),
                follows_lesson: state.activity.is_course(),
                naming: state.played_board().map(|board| Draft::parse(board).naming()),
            }));
            html! { <ClusterArea ..area::Props { has_inspector: false, ..props } /> }
        };

        if view_mode == ViewMode::Cluster {
            return render_cluster();
        }
        if state.shows_blackboard()
            && let Some(board) = state.board_view()
        {
            return view_container(view_mode, &self.handles, html! { <FollowedBoard {board} /> });
        }
        let pool = &self.runtime.pool;
        selected_view(state, &render_cluster, &self.view_cache, subject, &self.handles, pool)
    }

    /// Whether the slide should show the logs. A lesson decides that with `#show`. Without it, they
    /// appear with the first write.
    fn logs_matter(&self, state: &AppState) -> bool {
        if let Activity::Lesson(active) = &state.activity
            && let Some(GuideContent::Lesson(caption, _) | GuideContent::AfterLesson(caption, _)) =
                self.guide.content()
        {
            let steps = &active.player.lesson().steps;
            if steps.iter().any(|step| step.show.is_some()) {
                let subjects: Vec<Subject> = steps.iter().map(LessonStep::subject).collect();
                return logs_matter_in_lesson(&subjects, caption.number - 1);
            }
        }
        state.shows_story() || self.view_cache.nodes.iter().any(|node| has_data(node))
    }

    fn slide_band(&self, state: &AppState) -> Html {
        /// The height of the guide's usual panel, in pixels.
        const PANEL_HEIGHT: f64 = 200.0;

        let view = &self.view_cache.view;
        let narration = brief(&state.with_client_name(self.view_cache.beat.as_ref(), "You"));
        let guide = self.guide.content();
        let content = match (guide, state.story_page()) {
            (Some(GuideContent::Lesson(caption, _) | GuideContent::AfterLesson(caption, _)), _) => {
                BandContent::of_lesson(caption, narration)
            }
            // A challenge is played rather than watched, so it keeps its goals and buttons.
            (Some(_), _) => {
                let style = format!("height:{}", Rem(PANEL_HEIGHT));
                return html! { <div class="slide-guide" {style}>{ self.guide_bar(state) }</div> };
            }
            // The blackboard has its own text.
            (None, _) if state.shows_blackboard() => BandContent::default(),
            (None, Some(page)) => BandContent::of_story(&page, narration, view.clock.playing),
            (None, None) => BandContent::of_run(narration, view.clock.playing),
        };

        let address = guide.and_then(GuideContent::course_address);
        html! {
            <SlideBand session={self.session().clone()} {content} steps={state.slide_steps()}>
                { projector::full_page_link(&state.appearance.screen, address) }
            </SlideBand>
        }
    }
}
