//! `kvorum export`: prints a run or a trace in a format for other programs.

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
use crate::files::saved_run::{OpenedRun, difference, open};
use crate::output::exit::CommandResult;
use crate::output::{note, print};

#[derive(Clone, Copy, Debug)]
enum ExportFormat {
    Text(Format),
    /// The key instants, as HTML.
    Storyboard,
    /// A view of the last instant, as SVG.
    Picture(Picture),
}

/// The page is no format of a run: it needs none, and may carry something else.
#[derive(Clone, Copy, Debug)]
enum Output {
    Page,
    Run(ExportFormat),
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
    #[arg(value_parser = read_output)]
    format: Output,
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

fn read_output(name: &str) -> Result<Output> {
    if name == "page" { Ok(Output::Page) } else { read_format(name).map(Output::Run) }
}

fn read_format(name: &str) -> Result<ExportFormat> {
    let format =
        Format::ALL.into_iter().find(|format| format.name() == name).map(ExportFormat::Text);
    let picture = Picture::ALL.into_iter().find(|picture| picture.name() == name);
    let storyboard = (name == "storyboard").then_some(ExportFormat::Storyboard);
    format.or(storyboard).or(picture.map(ExportFormat::Picture)).with_context(|| {
        let (formats, pictures) = (Format::ALL.map(Format::name), Picture::ALL.map(Picture::name));
        format!("use one of {}, storyboard, {}, page", formats.join(", "), pictures.join(", "))
    })
}

/// Prints the export, or writes it into a folder.
pub(crate) fn export(args: &ExportArgs, inside: &[u8]) -> CommandResult {
    let is_printed = args.into.is_none() && args.output.file().is_none();
    let text = match (args.format, args.run.as_deref()) {
        (Output::Page, _) if is_printed && io::stdout().is_terminal() => {
            bail!("The app is too large to print. Add `--output kvorum.html` to save it.");
        }
        (Output::Page, source) => page::write(source, args.end, args.page.as_deref(), inside)?,
        (Output::Run(_), None) => {
            bail!("Specify the run to export, as either a link or a file.");
        }
        (Output::Run(form), Some(run)) => match open(run, args.end)? {
            OpenedRun::Run(playground) => {
                if let Some(warning) = difference(&playground) {
                    note!("{warning}");
                }
                write(form, &*playground)?
            }
            OpenedRun::Trace(observation) => write(form, &*observation)?,
        },
    };
    match &args.into {
        Some(folder) => save(args, &text, folder)?,
        None => print(format_args!("{text}")),
    }
    Ok(ExitCode::SUCCESS)
}

/// Writes an export as one or more files, and prints their names. The names can depend on the
/// run, so they are checked only now, but all before the first is written.
fn save(args: &ExportArgs, text: &str, folder: &Path) -> Result<()> {
    let (files, extension) = match args.format {
        Output::Page => (vec![("kvorum".to_string(), text)], "html"),
        Output::Run(ExportFormat::Text(format)) => (format.files(text), format.extension()),
        Output::Run(ExportFormat::Storyboard) => (vec![("storyboard".to_string(), text)], "html"),
        Output::Run(ExportFormat::Picture(picture)) => {
            (vec![(picture.name().to_string(), text)], "svg")
        }
    };
    fs::create_dir_all(folder).map_err(|error| OutputOption::Into.failure(folder, &error))?;
    let mut checked = Vec::new();
    for (place, (part, text)) in files.iter().enumerate() {
        let plain = |c: char| if c.is_alphanumeric() || c == '-' { c } else { '_' };
        let name: String = part.chars().take(80).map(plain).collect();
        let name = if name.is_empty() { "run".to_string() } else { name };
        // Two keys may differ only in case, or in characters that a file name can't contain.
        let is_taken = files[..place].iter().any(|(other, _)| {
            other.chars().take(80).map(plain).collect::<String>().eq_ignore_ascii_case(&name)
        });
        let is_taken = is_taken || platform::is_device_name(&name);
        let number = if is_taken { format!("-{}", place + 1) } else { String::new() };
        let file = folder.join(format!("{name}{number}.{extension}"));
        OutputOption::Into.check(&file, &args.run)?;
        checked.push((file, text));
    }
    for (file, text) in checked {
        OutputOption::Into.write(&file, [text])?;
        print(format_args!("{}\n", file.display()));
    }
    Ok(())
}

fn write(form: ExportFormat, source: &dyn Exportable) -> Result<String> {
    let title = source.title();
    match form {
        ExportFormat::Text(format) => {
            // The page's size limit does not apply to the CLI.
            let export = source.export(format).at_most(usize::MAX);
            Ok(export.finish()?)
        }
        ExportFormat::Storyboard => Ok(storyboard(&title, &source.storyboard().finish())),
        ExportFormat::Picture(picture) => {
            picture.draw(source, &PictureOptions::default(), &title).map_err(Error::msg)
        }
    }
}
