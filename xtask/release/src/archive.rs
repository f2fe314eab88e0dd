//! Builds reproducible archives: files are sorted by name and get one time and fixed permissions,
//! so that the same files always give the same bytes.

use std::collections::BTreeMap;
use std::fs;
use std::io::{Cursor, Write};
use std::path::Path;

use anyhow::{Context, Result};
use flate2::Compression;
use flate2::write::GzEncoder;
use time::OffsetDateTime;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

#[derive(Clone, Default)]
pub(crate) struct Archive(BTreeMap<String, File>);

#[derive(Clone)]
enum File {
    Content {
        bytes: Vec<u8>,
        /// The Unix permission bits.
        mode: u32,
    },
    /// A symbolic link to a file in the same folder.
    Link(String),
}

impl Archive {
    /// Adds a file under a name with `/` between its folders.
    pub(crate) fn add(&mut self, name: &str, file: &Path) -> Result<()> {
        let bytes = fs::read(file).with_context(|| format!("Couldn't read {}.", file.display()))?;
        self.0.insert(name.to_owned(), File::Content { bytes, mode: 0o644 });
        Ok(())
    }

    pub(crate) fn add_text(&mut self, name: &str, text: String) {
        self.0.insert(name.to_owned(), File::Content { bytes: text.into_bytes(), mode: 0o644 });
    }

    /// Adds an executable, and a symbolic link to it for each of `others`.
    pub(crate) fn add_program(&mut self, name: &str, file: &Path, others: &[&str]) -> Result<()> {
        let bytes = fs::read(file).with_context(|| format!("Couldn't read {}.", file.display()))?;
        self.0.insert(name.to_owned(), File::Content { bytes, mode: 0o755 });
        self.0.extend(others.iter().map(|other| (other.to_string(), File::Link(name.to_owned()))));
        Ok(())
    }

    /// Adds a folder recursively, except for hidden files: Trunk leaves some there while it works.
    pub(crate) fn add_folder(&mut self, beginning: &str, folder: &Path) -> Result<()> {
        let entries = fs::read_dir(folder);
        for entry in entries.with_context(|| format!("Couldn't read {}.", folder.display()))? {
            let path = entry?.path();
            let name = path.file_name().and_then(|name| name.to_str());
            let name = name
                .with_context(|| format!("The name of {} is not valid UTF-8.", path.display()))?;
            if name.starts_with('.') {
                continue;
            }
            let name = format!("{beginning}{name}");
            if path.is_dir() {
                self.add_folder(&format!("{name}/"), &path)?;
            } else {
                self.add(&name, &path)?;
            }
        }
        Ok(())
    }

    /// Moves all files into a folder.
    pub(crate) fn below(self, folder: &str) -> Self {
        let files = self.0.into_iter();
        Self(files.map(|(name, file)| (format!("{folder}/{name}"), file)).collect())
    }

    /// Packs a zip file, which every system opens with a double click.
    pub(crate) fn zip(&self, time: OffsetDateTime) -> Result<Vec<u8>> {
        let year =
            u16::try_from(time.year()).context("The timestamp is earlier than the year 0.")?;
        let (month, day) = (time.month().into(), time.day());
        let (hour, minute, second) = time.to_hms();
        let time = DateTime::from_date_and_time(year, month, day, hour, minute, second)
            .context("A zip file can only store timestamps from 1980 to 2107.")?;
        let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
        let options = SimpleFileOptions::default()
            .compression_method(CompressionMethod::Deflated)
            .compression_level(Some(9))
            .last_modified_time(time);
        for (name, file) in &self.0 {
            match file {
                File::Content { bytes, mode } => {
                    writer.start_file(name.as_str(), options.unix_permissions(*mode))?;
                    writer.write_all(bytes)?;
                }
                File::Link(to) => writer.add_symlink(name.as_str(), to.as_str(), options)?,
            }
        }
        Ok(writer.finish()?.into_inner())
    }

    /// Packs a `.tar.gz` file, which keeps the executable bits on Unix.
    pub(crate) fn tar_gz(&self, time: OffsetDateTime) -> Result<Vec<u8>> {
        let seconds = u64::try_from(time.unix_timestamp())
            .context("A tar file can't store timestamps earlier than 1970.")?;
        let mut writer = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
        for (name, file) in &self.0 {
            let mut header = tar::Header::new_gnu();
            header.set_mtime(seconds);
            match file {
                File::Content { bytes, mode } => {
                    header.set_size(bytes.len() as u64);
                    header.set_mode(*mode);
                    writer.append_data(&mut header, name, bytes.as_slice())?;
                }
                File::Link(to) => {
                    header.set_entry_type(tar::EntryType::Symlink);
                    header.set_size(0);
                    header.set_mode(0o777);
                    writer.append_link(&mut header, name, to)?;
                }
            }
        }
        Ok(writer.into_inner()?.finish()?)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    fn archive(names: [&str; 3]) -> Archive {
        let mut archive = Archive::default();
        for name in &names {
            archive.add_text(name, format!("this is {name}"));
        }
        let program = File::Content { bytes: b"this is b/hub".to_vec(), mode: 0o755 };
        archive.0.insert("b/hub".to_owned(), program);
        archive
    }

    #[test]
    fn the_same_files_give_the_same_bytes_in_whatever_order_they_came() {
        let time = OffsetDateTime::from_unix_timestamp(1_797_733_200).unwrap();
        let (one, other) = (archive(["a", "b/hub", "c"]), archive(["c", "b/hub", "a"]));
        assert_eq!(one.zip(time).unwrap(), other.zip(time).unwrap());
        let packed = one.tar_gz(time).unwrap();
        assert_eq!(packed, other.tar_gz(time).unwrap());

        let mut files = tar::Archive::new(flate2::read::GzDecoder::new(&packed[..]));
        let entries = files.entries().unwrap().map(|entry| {
            let mut entry = entry.unwrap();
            let mut text = String::new();
            entry.read_to_string(&mut text).unwrap();
            let header = entry.header();
            assert_eq!(header.mtime().unwrap(), 1_797_733_200);
            (entry.path().unwrap().display().to_string(), header.mode().unwrap(), text)
        });
        let file = |name: &str, mode| (name.to_owned(), mode, format!("this is {name}"));
        let files = [file("a", 0o644), file("b/hub", 0o755), file("c", 0o644)];
        assert_eq!(entries.collect::<Vec<_>>(), files);
    }

    #[test]
    fn a_program_has_its_other_names_as_links() {
        let mut archive = Archive::default();
        archive
            .add_program(
                "kvorum",
                Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml")),
                &["hub"],
            )
            .unwrap();
        let time = OffsetDateTime::from_unix_timestamp(1_797_733_200).unwrap();
        let packed = archive.below("a").tar_gz(time).unwrap();
        let mut files = tar::Archive::new(flate2::read::GzDecoder::new(&packed[..]));
        let entries = files.entries().unwrap().map(|entry| {
            let entry = entry.unwrap();
            let to = entry.link_name().unwrap().map(|to| to.display().to_string());
            (entry.path().unwrap().display().to_string(), to)
        });
        let names =
            [("a/hub".to_owned(), Some("kvorum".to_owned())), ("a/kvorum".to_owned(), None)];
        assert_eq!(entries.collect::<Vec<_>>(), names);
    }

    #[test]
    fn a_time_that_an_archive_cannot_hold_is_refused() {
        let old = OffsetDateTime::from_unix_timestamp(0).unwrap();
        assert!(archive(["a", "b", "c"]).zip(old).is_err());
    }
}
