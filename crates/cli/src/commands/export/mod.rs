//! `kvorum export` converts a run or a trace to text, images, or a standalone HTML file.

mod page;

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{fs, io};

use anyhow::{Context, Error, Result, bail};
use clap::Args;
use kvorum_playground::{Exportable, Format};
use kvorum_process::system::platform;
use kvorum_render::drawing::picture::{Picture, PictureOptions};
use kvorum_render::drawing::storyboard::storyboard;

use crate::files::output::OutputOption;
use crate::files::output_flag::OutputArgs;
use crate::files::saved_run::{OpenedRun, divergence_warning, open};
use crate::output::exit::CommandResult;
use crate::output::{note, print};

/// The length at which a file's name is cut off, not counting its number and extension.
const MAX_FILE_STEM_CHARS: usize = 80;

#[derive(Clone, Copy, Debug)]
enum RunFormat {
    Text(Format),
    /// Images of the key moments, as HTML.
    Storyboard,
    /// One view of the last exported moment, as SVG.
    Picture(Picture),
}

#[derive(Clone, Copy, Debug)]
enum ExportFormat {
    /// The app as a standalone HTML file. Unlike the other formats, this one doesn't need a run.
    Page,
    Run(RunFormat),
}

#[derive(Args, Debug)]
pub(crate) struct ExportArgs {
    /// The format to export, such as `csv`, `space-time`, or `page`
    ///
    /// Use `text` or `csv` to export the events, `jepsen` for the client history, `shiviz` for the
    /// messages, or `storyboard` for images of the key moments.
    ///
    /// To export an image of a single view at the last exported moment, use `stage` (the cluster
    /// view), `logs`, `space-time`, `clients`, `charts`, `states`, or `branches`.
    ///
    /// Use `page` to export the whole app as a standalone HTML file.
    #[arg(value_parser = parse_format)]
    format: ExportFormat,
    /// The saved run, trace, script, or link to export, or a file that contains a link
    ///
    /// This argument is optional for the `page` format, which also accepts a walkthrough, a
    /// blackboard, a challenge, or an assignment.
    run: Option<String>,
    /// Export the whole run instead of stopping at the point where it was saved
    #[arg(long)]
    end: bool,
    /// Write the output to this folder instead of printing it
    ///
    /// The `jepsen` format creates one file per key.
    #[arg(long, value_name = "FOLDER", conflicts_with = "output")]
    into: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) output: OutputArgs,
    /// Export the release build of the app in this folder instead of the built-in copy
    ///
    /// This option applies only to the `page` format.
    #[arg(long, value_name = "FOLDER")]
    page: Option<PathBuf>,
}

fn parse_format(name: &str) -> Result<ExportFormat> {
    if name == "page" {
        return Ok(ExportFormat::Page);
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
    bail!("use one of {text_formats}, storyboard, {pictures}, page")
}

/// Prints the export, or saves it in the folder given by `--into`.
pub(crate) fn export(args: &ExportArgs, embedded_app: &[u8]) -> CommandResult {
    let source = args.run.as_deref();
    let text = match args.format {
        ExportFormat::Page => {
            let is_printed = args.into.is_none() && args.output.file().is_none();
            if is_printed && io::stdout().is_terminal() {
                bail!("The app is too large to print. Add `--output kvorum.html` to save it.");
            }
            page::standalone_html(source, args.end, args.page.as_deref(), embedded_app)?
        }
        ExportFormat::Run(format) => {
            let source =
                source.context("Specify the run to export, as either a link or a file.")?;
            match open(source, args.end)? {
                OpenedRun::Run(playground) => {
                    if let Some(warning) = divergence_warning(&playground) {
                        note!("{warning}");
                    }
                    render(format, &*playground)?
                }
                OpenedRun::Trace(observation) => render(format, &*observation)?,
            }
        }
    };

    match &args.into {
        Some(folder) => save_in_folder(args, &text, folder)?,
        None => print(format_args!("{text}")),
    }
    Ok(ExitCode::SUCCESS)
}

fn render(format: RunFormat, run: &dyn Exportable) -> Result<String> {
    let title = run.title();
    match format {
        RunFormat::Text(format) => {
            // The app's size limit doesn't apply on the command line.
            let export = run.export(format).at_most(usize::MAX);
            Ok(export.finish()?)
        }
        RunFormat::Storyboard => Ok(storyboard(&title, &run.storyboard().finish())),
        RunFormat::Picture(picture) => {
            picture.draw(run, &PictureOptions::default(), &title).map_err(Error::msg)
        }
    }
}

/// Writes an export as one or more files, and prints their paths.
fn save_in_folder(args: &ExportArgs, text: &str, folder: &Path) -> Result<()> {
    let single_file = |label: &str| vec![(label.to_string(), text)];
    let (parts, extension) = match args.format {
        ExportFormat::Page => (single_file("kvorum"), "html"),
        ExportFormat::Run(RunFormat::Text(format)) => (format.files(text), format.extension()),
        ExportFormat::Run(RunFormat::Storyboard) => (single_file("storyboard"), "html"),
        ExportFormat::Run(RunFormat::Picture(picture)) => (single_file(picture.name()), "svg"),
    };
    fs::create_dir_all(folder).map_err(|error| OutputOption::Into.write_error(folder, &error))?;

    // The names can depend on the run, so they couldn't be checked any earlier. Check them all
    // before writing anything, so that a rejected name doesn't leave a partial export.
    let mut files = Vec::new();
    for (index, (label, contents)) in parts.iter().enumerate() {
        let stem = unique_file_stem(label, &parts[..index]);
        let file = folder.join(format!("{stem}.{extension}"));
        OutputOption::Into.check(&file, &args.run)?;
        files.push((file, contents));
    }

    for (file, contents) in files {
        OutputOption::Into.write(&file, [contents])?;
        print(format_args!("{}\n", file.display()));
    }
    Ok(())
}

/// Names the file for one part of an export, adding the part's number if the name is taken.
/// `earlier_parts` holds the label and contents of each part before it.
fn unique_file_stem(label: &str, earlier_parts: &[(String, &str)]) -> String {
    let stem = if label.is_empty() { "run".to_string() } else { sanitize_file_stem(label) };

    // Two keys may differ only in case, or in characters that a file name can't contain.
    let is_duplicate = earlier_parts
        .iter()
        .any(|(other_label, _)| sanitize_file_stem(other_label).eq_ignore_ascii_case(&stem));
    if is_duplicate || platform::is_device_name(&stem) {
        format!("{stem}-{}", earlier_parts.len() + 1)
    } else {
        stem
    }
}

fn sanitize_file_stem(label: &str) -> String {
    let sanitize = |c: char| if c.is_alphanumeric() || c == '-' { c } else { '_' };
    label.chars().take(MAX_FILE_STEM_CHARS).map(sanitize).collect()
}
