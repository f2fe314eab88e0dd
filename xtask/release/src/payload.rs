//! Measures how much a browser downloads from a host that compresses the app with Brotli.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::json;

/// Only code, styles, and markup count toward the size.
const MEASURED_EXTENSIONS: [&str; 4] = ["wasm", "js", "css", "html"];

/// The name prefixes of the files that aren't part of the initial download.
const DEFERRED_PREFIXES: [&str; 7] =
    ["code-", "kvorum-later", "later", "searcher", "service-worker", "slides", "licences"];

/// Replaces `destination` with a copy of `dist` that also has compressed versions of the files, and
/// prints the compressed size of the initial download and of the whole app.
pub(crate) fn run(dist: &Path, destination: &Path) -> Result<()> {
    if destination.exists() {
        fs::remove_dir_all(destination)?;
    }
    fs::create_dir_all(destination)
        .with_context(|| format!("Couldn't create {}.", destination.display()))?;

    let mut initial_bytes = 0;
    let mut total_bytes = 0;
    for entry in fs::read_dir(dist).context("Couldn't read dist/.")? {
        let entry = entry?;
        let path = entry.path();
        let name = entry.file_name().to_string_lossy().into_owned();
        fs::copy(&path, destination.join(&name))?;

        let extension = path.extension().unwrap_or_default().to_string_lossy().into_owned();
        if !MEASURED_EXTENSIONS.contains(&extension.as_str()) {
            continue;
        }

        let size = write_compressed(&path, &destination.join(format!("{name}.br")))?;
        total_bytes += size;
        if !DEFERRED_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) {
            initial_bytes += size;
        }
    }

    let sizes =
        json!({ "payload_first_brotli_bytes": initial_bytes, "payload_brotli_bytes": total_bytes });
    println!("{sizes}");
    Ok(())
}

/// Writes a compressed copy of `source`, prints both sizes, and returns the compressed size.
fn write_compressed(source: &Path, destination: &Path) -> Result<usize> {
    let content =
        fs::read(source).with_context(|| format!("Couldn't read {}.", source.display()))?;
    let compressed = compress(&content)?;
    fs::write(destination, &compressed)?;

    let size = compressed.len();
    eprintln!(
        "{size:>8} bytes compressed, {:>8} uncompressed: {}",
        content.len(),
        source.display()
    );
    Ok(size)
}

fn compress(content: &[u8]) -> Result<Vec<u8>> {
    let options = brotli::enc::BrotliEncoderParams { quality: 9, lgwin: 22, ..Default::default() };
    let mut compressed = Vec::new();
    brotli::BrotliCompress(&mut &content[..], &mut compressed, &options)
        .context("Couldn't compress a file with Brotli.")?;
    Ok(compressed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hundred_repetitions_compress_to_less_than_twice_the_size_of_one() {
        let sentence = b"a quorum is more than half";

        let once = compress(sentence).unwrap().len();
        let repeated = compress(&sentence.repeat(100)).unwrap().len();

        assert!(once > 0);
        assert!(repeated < 2 * once, "{once} bytes grew to {repeated}");
    }
}
