//! `kvorum export`: prints a run or a trace in a format for other programs.

use std::path::Path;
use std::process::ExitCode;
use std::{fs, io};

use kvorum_playground::{Exportable, Format};
use kvorum_process::platform;
use kvorum_render::drawing::picture::{Picture, PictureOptions};
use kvorum_render::drawing::storyboard::storyboard;

use super::CommandResult;
use super::output::print;
use super::replay::{OpenedRun, difference, open};

#[derive(Clone, Copy, Debug)]
pub(super) enum ExportFormat {
    Text(Format),
    /// The key instants, as HTML.
    Storyboard,
    /// A view of the last instant, as SVG.
    Picture(Picture),
}

pub(super) fn read_format(name: &str) -> Result<ExportFormat, String> {
    let format =
        Format::ALL.into_iter().find(|format| format.name() == name).map(ExportFormat::Text);
    let picture = Picture::ALL.into_iter().find(|picture| picture.name() == name);
    let storyboard = (name == "storyboard").then_some(ExportFormat::Storyboard);
    format.or(storyboard).or(picture.map(ExportFormat::Picture)).ok_or_else(|| {
        let (formats, pictures) = (Format::ALL.map(Format::name), Picture::ALL.map(Picture::name));
        format!("use one of {}, storyboard, {}", formats.join(", "), pictures.join(", "))
    })
}

/// Plays the run and prints it, or writes it into a folder.
pub(super) fn export(
    form: ExportFormat,
    run: &str,
    end: bool,
    into: Option<&Path>,
) -> CommandResult {
    let text = match open(run, end)? {
        OpenedRun::Run(playground) => {
            difference(&playground).iter().for_each(|warning| eprintln!("{warning}"));
            write(form, &*playground)?
        }
        OpenedRun::Trace(observation) => write(form, &*observation)?,
    };
    match into {
        Some(folder) => save(form, &text, folder).map_err(|error| {
            let folder = folder.display();
            format!("{folder} can't be written to: {error}. Choose another folder for --into.")
        })?,
        None => print(format_args!("{text}")),
    }
    Ok(ExitCode::SUCCESS)
}

/// Writes an export as one or more files, and prints their names.
fn save(form: ExportFormat, text: &str, folder: &Path) -> io::Result<()> {
    let (files, extension) = match form {
        ExportFormat::Text(format) => (format.files(text), format.extension()),
        ExportFormat::Storyboard => (vec![("storyboard".to_string(), text)], "html"),
        ExportFormat::Picture(picture) => (vec![(picture.name().to_string(), text)], "svg"),
    };
    fs::create_dir_all(folder)?;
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
        fs::write(&file, text)?;
        print(format_args!("{}\n", file.display()));
    }
    Ok(())
}

fn write(form: ExportFormat, source: &dyn Exportable) -> Result<String, String> {
    let title = source.title();
    match form {
        ExportFormat::Text(format) => {
            // The page's size limit does not apply to the CLI.
            let export = source.export(format).at_most(usize::MAX);
            export.finish().map_err(|too_long| too_long.to_string())
        }
        ExportFormat::Storyboard => Ok(storyboard(&title, &source.storyboard().finish())),
        ExportFormat::Picture(picture) => {
            picture.draw(source, &PictureOptions::default(), &title).map_err(ToString::to_string)
        }
    }
}
