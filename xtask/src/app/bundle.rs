//! Reads `index.html` as Trunk does: each element with `data-trunk` names a file, which is copied
//! beside the page, most of them with a fingerprint in the name.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result, bail};

use crate::app::files::fingerprint;

/// The page's module and its JavaScript glue, as wasm-bindgen has written them.
pub(crate) struct BoundModule {
    pub(crate) script: String,
    pub(crate) wasm: Vec<u8>,
}

impl BoundModule {
    /// Replaces the module among bundled files, which keep their names.
    pub(crate) fn replace_in(&self, files: &mut Files) {
        for (name, content) in files.iter_mut().filter(|(name, _)| name.starts_with("page-")) {
            match name.rsplit('.').next() {
                Some("js") => *content = self.script.clone().into(),
                Some("wasm") => content.clone_from(&self.wasm),
                _ => {}
            }
        }
    }
}

/// The contents of files, by their names.
pub(crate) type Files = BTreeMap<String, Vec<u8>>;

/// Returns the text of the page, and the files that it names.
pub(crate) fn bundle(root: &Path, program: &BoundModule) -> Result<(String, Files)> {
    let page = fs::read_to_string(root.join("index.html")).context("index.html is missing.")?;
    let settings = fs::read_to_string(root.join("Trunk.toml")).context("Trunk.toml is missing.")?;
    let (mut bundled, mut files) = (String::new(), Files::new());
    for line in page.split_inclusive('\n') {
        if is_for_trunk(line) {
            bundled += &element(line, &settings, root, program, &mut files)
                .with_context(|| format!("In index.html: {}", line.trim()))?;
        } else {
            bundled += line;
        }
    }
    Ok((bundled, files))
}

/// Whether a line is a `data-trunk` element, and not a comment that mentions one.
fn is_for_trunk(line: &str) -> bool {
    ["<link data-trunk ", "<script data-trunk "]
        .iter()
        .any(|tag| line.trim_start().starts_with(tag))
}

/// The HTML that replaces a `data-trunk` element. Adds the element's files to `files`.
fn element(
    line: &str,
    settings: &str,
    root: &Path,
    program: &BoundModule,
    files: &mut Files,
) -> Result<String> {
    let named = attribute(line, "href").or(attribute(line, "src"));
    let file = root.join(named.context("The element needs an href or src attribute.")?);
    let name = file
        .file_name()
        .and_then(|name| name.to_str())
        .context("The element's path doesn't end in a file name.")?;
    let (stem, kind) = name.rsplit_once('.').context("The file name has no extension.")?;
    let read = || fs::read(&file).with_context(|| format!("{} is missing.", file.display()));
    let mut by_content = || -> Result<String> {
        let content = read()?;
        let name = format!("{stem}-{}.{kind}", fingerprint(&content));
        files.insert(name.clone(), content);
        Ok(name)
    };
    Ok(match attribute(line, "rel") {
        Some("copy-file") => {
            files.insert(name.to_owned(), read()?);
            String::new()
        }
        Some("css") => format!("<link rel=\"stylesheet\" href=\"./{}\">\n", by_content()?),
        Some("icon") => format!("<link rel=\"icon\" href=\"./{}\">\n", by_content()?),
        Some("rust") => {
            let script = format!("page-{}.js", fingerprint(program.script.as_bytes()));
            let wasm = format!("page-{}_bg.wasm", fingerprint(&program.wasm));
            files.insert(script.clone(), program.script.clone().into());
            files.insert(wasm.clone(), program.wasm.clone());
            let links = settings.split("pattern_script = '''\n").nth(1);
            let links = links.and_then(|rest| rest.split("'''").next());
            let values = [
                ("{base}", "./"),
                ("{js}", &script),
                ("{wasm}", &wasm),
                ("{crossorigin}", "anonymous"),
            ];
            let links = links.context("Trunk.toml doesn't define pattern_script.")?.to_owned();
            values.iter().fold(links, |links, (place, value)| links.replace(place, value))
        }
        None if line.contains("<script ") => {
            format!("<script src=\"./{}\" type=\"module\"></script>\n", by_content()?)
        }
        other => bail!("Unsupported rel attribute: {other:?}."),
    })
}

fn attribute<'l>(line: &'l str, name: &str) -> Option<&'l str> {
    let (_, rest) = line.split_once(&format!(" {name}=\""))?;
    rest.split('"').next()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Bundles this repository's page with a dummy module.
    #[test]
    fn the_page_names_its_files_and_nothing_is_left_for_trunk() {
        let program = BoundModule { script: "start()".to_owned(), wasm: b"\0asm".to_vec() };
        let (page, files) = bundle(&crate::repository().unwrap(), &program).unwrap();
        assert!(!page.lines().any(is_for_trunk), "{page}");
        let named: Vec<_> = crate::app::files::linked_files(&page).collect();
        for name in &named {
            assert!(files.contains_key(*name), "{name} is missing");
        }
        for (beginning, end) in
            [("page-", ".js"), ("page-", "_bg.wasm"), ("tokens-", ".css"), ("boot-", ".js")]
        {
            let is_it = |name: &&&str| name.starts_with(beginning) && name.ends_with(end);
            assert_eq!(named.iter().filter(is_it).count(), 1, "{beginning}…{end}: {named:?}");
        }
        assert!(files.contains_key("service-worker.js"));
    }
}
