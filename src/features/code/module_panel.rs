//! The *Code* panel for a Go module. It shows the source read-only, because the user changes Go
//! code in their own editor.

use std::sync::Arc;

use kvorum_determinism::digest::Digest;
use kvorum_playground::Program;
use kvorum_server_protocol::{BuildState, LabStatus};
use kvorum_sim::program::module::Listing;
use yew::{Callback, Component, Context, Html, MouseEvent, html};

use crate::browser::download::{download, saved_status};
use crate::browser::{focus, go};
use crate::features::code::controls::{select_option, toolbar_button};
use crate::features::code::listing::{Marks, ScrollRequest, SourceFile};
use crate::features::code::props::Props;
use crate::features::code::report::Report;
use crate::features::code::search::SearchBar;
use crate::features::code::wrong_step::{Annotation, WrongStepCache};
use crate::features::programs::module_runs;
use crate::model::notice::Notice;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::events::selected_index;

const SAVE_TOOLTIP: &str = "Save the compiled program as a file that runs on any Kvorum page";
const USE_LATEST_TOOLTIP: &str =
    "This run uses a different version of your code. Replay it with the version in your folder.";
const CLOSE_TOOLTIP: &str = "Start over without this module. This run stays in Saved runs.";
const MODULE_SAVED: &str = "Module saved. To run it, drop the file onto any Kvorum page. It contains your \
    source code, so don't publish it if your course forbids sharing solutions.";
const UNREADABLE_MODULE: &str = "The module wasn't saved, because Kvorum couldn't read it.";

pub(crate) enum Message {
    SelectFile(usize),
    GoToLine(u32),
    /// The user wants to save the module with this digest.
    Save(Digest),
    /// The module to save has been inspected. `None` means that it couldn't be read.
    Inspected(Option<ModuleFile>),
    /// The user has decided whether to save a module that contains environment variables.
    ConfirmSave(bool),
    /// Something that the panel depends on has changed in the app's state.
    Sync,
}

#[derive(Default)]
pub(crate) struct ModulePanel {
    shown: Option<ShownModule>,
    /// The program at the last [`Message::Sync`].
    synced_program: Option<Program>,
    file_index: usize,
    wrong_step: WrongStepCache,
    marks: Marks,
    /// The marked line that the panel last scrolled to on its own.
    followed_line: Option<u32>,
    /// The module that the user is being asked about.
    unconfirmed_file: Option<ModuleFile>,
}

/// A module's file that's about to be saved.
pub(crate) struct ModuleFile {
    digest: Digest,
    bytes: Vec<u8>,
    /// The names of the environment variables whose values are in the file.
    variables: Vec<String>,
}

/// The run's program and its source code.
#[derive(PartialEq)]
struct ShownModule {
    program: Program,
    listing: Arc<Listing>,
}

impl Component for ModulePanel {
    type Message = Message;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        ctx.props().on_sync.replace(ctx.link().callback(|()| Message::Sync));
        ctx.link().send_message(Message::Sync);
        Self::default()
    }

    fn update(&mut self, ctx: &Context<Self>, message: Message) -> bool {
        match message {
            Message::SelectFile(index) => self.file_index = index,
            Message::GoToLine(line) => {
                self.reveal(line);
                focus::set_when_rendered(".listing");
            }
            Message::Save(digest) => {
                ctx.link()
                    .send_future(async move { Message::Inspected(ModuleFile::read(digest).await) });
            }
            Message::Inspected(None) => {
                ctx.props().session.send(Notice::problem(UNREADABLE_MODULE))
            }
            Message::Inspected(Some(file)) if file.variables.is_empty() => {
                file.save(&ctx.props().session);
            }
            Message::Inspected(Some(file)) => {
                self.unconfirmed_file = Some(file);
                focus::set_when_rendered("#cancel-saving-module");
            }
            Message::ConfirmSave(is_confirmed) => {
                if let Some(file) = self.unconfirmed_file.take()
                    && is_confirmed
                {
                    file.save(&ctx.props().session);
                }
                focus::set_when_rendered(".listing");
            }
            Message::Sync => {
                self.follow_run(ctx.props());
                self.stop_outdated_search(ctx.props());
                self.wrong_step.request_explanation(&ctx.props().session);
            }
        }
        true
    }

    fn changed(&mut self, ctx: &Context<Self>, _: &Props) -> bool {
        self.follow_run(ctx.props());
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let Props { session, pool, is_shown, .. } = ctx.props();
        let lab = session.state().lab();

        html! {
            <section class="workbench" aria-label="Code" hidden={!is_shown}>
                if let Some(ShownModule { program, listing }) = &self.shown {
                    { self.toolbar(ctx, listing, lab.as_ref()) }
                    { self.save_confirmation(ctx) }
                    <SourceFile
                        listing={Arc::clone(listing)}
                        file_index={self.file_index}
                        marks={self.marks.clone()}
                    />
                    <SearchBar
                        pool={pool.clone()}
                        program={program.clone()}
                        weakness={None}
                        is_valid=true
                    />
                    { self.report(ctx, lab.as_ref()) }
                } else {
                    <p class="awaited" role="status">
                        { "The source code will appear here once the Go module has loaded." }
                    </p>
                }
            </section>
        }
    }
}

impl ModulePanel {
    fn toolbar(&self, ctx: &Context<Self>, listing: &Listing, lab: Option<&LabStatus>) -> Html {
        let Some(module) = self.shown.as_ref().and_then(|shown| shown.program.source.module())
        else {
            return Html::default();
        };
        let session = &ctx.props().session;
        let is_building = lab.is_some_and(|lab| lab.build == BuildState::Running);
        let is_outdated = lab.is_some_and(|lab| lab.program.digest != module.digest)
            && session.playground().progress().is_none();

        let on_click = |action: fn(&Session)| {
            let session = session.clone();
            Callback::from(move |_: MouseEvent| action(&session))
        };
        let on_save = ctx.link().callback(move |_| Message::Save(module.digest));
        let on_use_latest = on_click(module_runs::run_latest_build);
        let on_close = on_click(module_runs::close_module);

        html! {
            <div class="row workbench-bar">
                <h2>
                    { format!("Go, {} ", module.part) }
                    <span class="quiet" role="status">
                        { is_building.then_some("Building…") }
                    </span>
                </h2>
                { self.file_select(ctx, listing) }
                { toolbar_button("Save module", SAVE_TOOLTIP, on_save) }
                if is_outdated {
                    { toolbar_button("Use latest build", USE_LATEST_TOOLTIP, on_use_latest) }
                } else if lab.is_none() {
                    { toolbar_button("Close module", CLOSE_TOOLTIP, on_close) }
                }
            </div>
        }
    }

    /// Asks before saving a module that contains environment variables, which may be secrets.
    fn save_confirmation(&self, ctx: &Context<Self>) -> Html {
        let Some(file) = &self.unconfirmed_file else { return Html::default() };
        let on_cancel = ctx.link().callback(|_| Message::ConfirmSave(false));
        let on_save = ctx.link().callback(|_| Message::ConfirmSave(true));

        html! {
            <div class="row workbench-search" role="group" aria-label="Save the module?">
                <p id="module-variables">
                    { "Anyone who gets the file can read the values of these environment variables: " }
                    <code translate="no">{ file.variables.join(", ") }</code>
                </p>
                <button
                    type="button"
                    class="button compact"
                    id="cancel-saving-module"
                    aria-describedby="module-variables"
                    onclick={on_cancel}
                >
                    { "Don't save" }
                </button>
                { plain_button("button compact primary end", "Save anyway", on_save) }
            </div>
        }
    }

    fn file_select(&self, ctx: &Context<Self>, listing: &Listing) -> Html {
        let options = listing.files.iter().enumerate().map(|(index, file)| {
            select_option(&index.to_string(), &file.name, index == self.file_index)
        });
        let onchange = ctx.link().callback(|event| Message::SelectFile(selected_index(event)));

        html! {
            <select class="compact" aria-label="File" translate="no" {onchange}>
                { for options }
            </select>
        }
    }

    fn report(&self, ctx: &Context<Self>, lab: Option<&LabStatus>) -> Html {
        if let Some(BuildState::Failed(message)) = lab.map(|lab| &lab.build) {
            return build_error(message);
        }

        let on_go_to_line = ctx.link().callback(Message::GoToLine);
        Report::new(&ctx.props().session, self.wrong_step.step.as_ref(), on_go_to_line).view()
    }

    /// If the program has just changed, stops a search that's still running on an earlier one.
    fn stop_outdated_search(&mut self, Props { pool, .. }: &Props) {
        let program = self.shown.as_ref().map(|shown| shown.program.clone());
        if program == self.synced_program {
            return;
        }
        self.synced_program = program;

        if pool.status().is_busy()
            && let Some(program) = &self.synced_program
            && !pool.has_searched(program)
        {
            pool.stop();
        }
    }

    /// Updates the source and its marks from the run, and scrolls to a newly marked line.
    fn follow_run(&mut self, props: &Props) {
        if !props.is_shown {
            return;
        }

        let playground = props.session.playground();
        let module = playground.program().and_then(|program| {
            let listing = program.source.listing()?;
            Some(ShownModule { program, listing })
        });
        if module != self.shown {
            self.switch_module(module);
        }

        self.wrong_step.update(&playground, false);
        self.marks.annotation = self.wrong_step.step.as_ref().and_then(Annotation::for_step);
        self.marks.lines_that_ran = props.lines_that_ran(&playground).to_vec();

        let faulty_line = self.marks.annotation.as_ref().map(|annotation| annotation.line);
        let line_to_follow = faulty_line.or(self.marks.lines_that_ran.last().copied());
        if line_to_follow != self.followed_line {
            self.followed_line = line_to_follow;
            if let Some(line) = line_to_follow {
                self.reveal(line);
            }
        }
    }

    /// Shows another module's source, staying on the file with the same name if it has one.
    fn switch_module(&mut self, module: Option<ShownModule>) {
        let open_file =
            self.shown.as_ref().and_then(|shown| shown.listing.files.get(self.file_index));
        let open_name = open_file.map(|file| &file.name);
        let same_file = module.as_ref().and_then(|module| {
            module.listing.files.iter().position(|file| Some(&file.name) == open_name)
        });

        self.file_index = same_file.unwrap_or(0);
        self.shown = module;
        self.marks.scroll_request = None;
        self.followed_line = None;
    }

    /// Opens the file that contains `line`, and scrolls to that line.
    fn reveal(&mut self, line: u32) {
        let Some(shown) = &self.shown else { return };
        let Some(index) = shown.listing.files.iter().rposition(|file| file.offset < line) else {
            return;
        };

        let id = self.marks.scroll_request.map_or(0, |previous| previous.id.wrapping_add(1));
        self.file_index = index;
        self.marks.scroll_request = Some(ScrollRequest { line, id });
    }
}

fn build_error(message: &str) -> Html {
    html! {
        <div
            class="message-box workbench-report"
            data-tone="fault"
            tabindex="0"
            role="group"
            aria-label="Report"
        >
            <div role="status"><h3>{ "Build failed" }</h3></div>
            <pre translate="no">{ message }</pre>
            <p>
                { "The nodes are still running the last successful build, which is shown above." }
            </p>
        </div>
    }
}

impl ModuleFile {
    async fn read(digest: Digest) -> Option<Self> {
        let bytes = go::module_file(digest)?;
        let variables = go::stored_variables(&bytes).await?;
        Some(Self { digest, bytes, variables })
    }

    fn save(self, session: &Session) {
        download(&format!("kvorum-{}.wasm", self.digest), self.bytes);
        session.send(Notice::info(saved_status(MODULE_SAVED.to_string())));
    }
}
