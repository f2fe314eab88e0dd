//! `kvorum export` converts a run, a trace, or a lesson to text, images, or a standalone HTML file.

mod comparison;
mod folder;
mod material;
mod omissions;
mod page;
mod stills;

use std::io::{self, IsTerminal};
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, Error, Result, bail, ensure};
use clap::Args;
use kvorum_export::picture::{Picture, PictureOptions};
use kvorum_export::storyboard::storyboard;
use kvorum_playground::{Exportable, Format};

use self::stills::StillsArgs;
use crate::files::output_flag::OutputArgs;
use crate::files::saved_run::{OpenedRun, divergence_warning, open};
use crate::output::exit::CommandResult;
use crate::output::{note, print};

#[derive(Clone, Copy, Debug)]
enum RunFormat {
    Text(Format),
    /// Images of the key moments, as HTML.
    Storyboard,
    /// One view of one moment, as SVG.
    Picture(Picture),
}

#[derive(Clone, Copy, Debug)]
enum ExportFormat {
    /// The app as a standalone HTML file. Unlike the other formats, this one doesn't need a run.
    Page,
    /// An SVG in the layout of a slide for each step.
    Stills,
    Run(RunFormat),
}

#[derive(Args, Debug)]
pub(crate) struct ExportArgs {
    /// The format to export, such as `csv`, `space-time`, or `page`
    ///
    /// Use `text` or `csv` to export the events, `jepsen` for the client history, `shiviz` for the
    /// messages, or `storyboard` for images of the key moments.
    ///
    /// To export an image of a single view at the saved moment, use `stage` (the cluster
    /// view), `logs`, `space-time`, `clients`, `charts`, `states` (how each node differs from the
    /// leader), or `branches` (the current branch next to the one that it was forked from).
    ///
    /// Use `stills` to export each step of a lesson, a demonstration, a run, or a blackboard as an
    /// SVG for your slides. A trace gives a single image.
    ///
    /// Use `page` to export the whole app as a standalone HTML file.
    #[arg(value_parser = parse_format)]
    format: ExportFormat,
    /// The saved run, trace, script, or link to export, or a file that contains a link
    ///
    /// This argument is optional for the `page` format, which also accepts a lesson, a blackboard,
    /// a challenge, or an assignment. The `stills` format also accepts a lesson, a blackboard, the
    /// ID of a built-in lesson, or `demonstration=NAME`.
    run: Option<String>,
    /// Draw the image, or open the page, at the end of the run instead of where it was saved
    #[arg(long)]
    end: bool,
    /// Write the output to this folder instead of printing it
    ///
    /// The `jepsen` format creates one file per key, and `stills` one per image. Existing files are never overwritten.
    #[arg(long, value_name = "FOLDER", conflicts_with = "output")]
    into: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) output: OutputArgs,
    /// Export the release build of the app in this folder instead of the built-in copy
    ///
    /// This option applies only to the `page` format.
    #[arg(long, value_name = "FOLDER")]
    page: Option<PathBuf>,
    #[command(flatten)]
    stills: StillsArgs,
}

fn parse_format(name: &str) -> Result<ExportFormat> {
    if name == "page" {
        return Ok(ExportFormat::Page);
    }
    if name == "stills" {
        return Ok(ExportFormat::Stills);
    }
    if name == "storyboard" {
        return Ok(ExportFormat::Run(RunFormat::Storyboard));
    }
    if let Some(format) = Format::ALL.into_iter().find(|format| format.name() == name) {
        return Ok(ExportFormat::Run(RunFormat::Text(format)));
    }
    if let Some(picture) = Picture::ALL.into_iter().find(|picture| picture.name() == name) {
        return Ok(ExportFormat::Run(RunFormat::Picture(picture)));
    }

    let text_formats = Format::ALL.map(Format::name).join(", ");
    let pictures = Picture::ALL.map(Picture::name).join(", ");
    bail!("use one of {text_formats}, storyboard, {pictures}, stills, page")
}

/// Prints the export, or saves it in the folder given by `--into`.
pub(crate) fn export(args: &ExportArgs, embedded_app: &[u8]) -> CommandResult {
    let is_stills = matches!(args.format, ExportFormat::Stills);
    ensure!(
        is_stills || !args.stills.is_used(),
        "--steps and --dark apply only to the `stills` format."
    );

    let source = args.run.as_deref();
    match args.format {
        ExportFormat::Page => {
            let is_printed = args.into.is_none() && args.output.file().is_none();
            if is_printed && io::stdout().is_terminal() {
                bail!("The app is too large to print. Add `--output kvorum.html` to save it.");
            }
            let html = page::standalone_html(source, args.end, args.page.as_deref(), embedded_app)?;
            write(args, &html, &[("kvorum".to_string(), &html)], "html")?;
        }
        ExportFormat::Stills => {
            let source = source.context("Specify the lesson, the demonstration, or the run.")?;
            write_stills(args, &stills::draw(source, &args.stills, args.end)?)?;
        }
        ExportFormat::Run(format) => {
            let source =
                source.context("Specify the run to export, as either a link or a file.")?;
            write_run(args, format, &export_run(format, source, args.end)?)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Exports the run or trace in `source`. An image shows the saved moment unless `end` is set. Every
/// other format covers the whole run, because a user may have rewound before saving.
fn export_run(format: RunFormat, source: &str, end: bool) -> Result<String> {
    let picture = match format {
        RunFormat::Picture(picture) => Some(picture),
        RunFormat::Text(_) | RunFormat::Storyboard => None,
    };

    material::check_if_lesson(source)?;
    let mut playground = match open(source, end || picture.is_none())? {
        OpenedRun::Run(playground) => playground,
        OpenedRun::Trace(trace) => {
            omissions::note_future(&*trace);
            return render(format, &*trace, &PictureOptions::default());
        }
    };

    if let Some(warning) = divergence_warning(&playground) {
        note!("{warning}");
    }
    omissions::note_future(&*playground);
    if picture != Some(Picture::Branches) {
        omissions::note_other_branches(&playground);
    }

    let options = match picture {
        Some(picture) => comparison::prepare(picture, &mut playground)?,
        None => PictureOptions::default(),
    };
    render(format, &*playground, &options)
}

fn render(format: RunFormat, run: &dyn Exportable, options: &PictureOptions) -> Result<String> {
    let title = run.title();
    match format {
        RunFormat::Text(format) => {
            // The app's size limit doesn't apply on the command line.
            let export = run.export(format).at_most(usize::MAX);
            Ok(export.finish()?)
        }
        RunFormat::Storyboard => Ok(storyboard(&title, &run.storyboard().finish())),
        RunFormat::Picture(picture) => picture.draw(run, options, &title).map_err(Error::msg),
    }
}

fn write_run(args: &ExportArgs, format: RunFormat, text: &str) -> Result<()> {
    let single_file = |label: &str| vec![(label.to_string(), text)];
    let (parts, extension) = match format {
        RunFormat::Text(format) => (format.files(text), format.extension()),
        RunFormat::Storyboard => (single_file("storyboard"), "html"),
        RunFormat::Picture(picture) => (single_file(picture.name()), "svg"),
    };
    write(args, text, &parts, extension)
}

/// Writes images that are given as names and contents. Only a single one can be printed.
fn write_stills(args: &ExportArgs, images: &[(String, String)]) -> Result<()> {
    ensure!(
        args.into.is_some() || images.len() == 1,
        "This export has {} images. Add `--into FOLDER` to save them.",
        images.len()
    );
    let parts: Vec<_> = images.iter().map(|(name, svg)| (name.clone(), svg.as_str())).collect();
    write(args, &images[0].1, &parts, "svg")
}

/// Prints `text`, or else saves its `parts` in the folder given by `--into`.
fn write(args: &ExportArgs, text: &str, parts: &[(String, &str)], extension: &str) -> Result<()> {
    match &args.into {
        Some(folder) => folder::save(folder, parts, extension, args.run.as_deref())?,
        None => print(format_args!("{text}")),
    }
    Ok(())
}
