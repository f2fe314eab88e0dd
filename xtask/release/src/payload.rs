//! The size of the release page, as a host sends it.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::json;

/// The kinds of files that a host must send before the page runs.
const PAYLOAD: [&str; 4] = ["wasm", "js", "css", "html"];

/// The name prefixes of the files that load after the first cards.
const LATER: [&str; 6] =
    ["code-", "kvorum-later", "later", "searcher", "service-worker", "licences"];

/// Measures the page in `dist`, and puts each file with its compressed copy into another folder.
pub(crate) fn run(dist: &Path, into: &Path) -> Result<()> {
    let (mut first, mut all) = (0, 0);
    if into.exists() {
        fs::remove_dir_all(into)?;
    }
    fs::create_dir_all(into).with_context(|| format!("Couldn't create {}.", into.display()))?;
    for entry in fs::read_dir(dist).context("Couldn't read dist/.")? {
        let entry = entry?;
        let file = entry.path();
        let name = entry.file_name().to_string_lossy().into_owned();
        fs::copy(&file, into.join(&name))?;
        let kind = file.extension().unwrap_or_default().to_string_lossy().into_owned();
        if PAYLOAD.contains(&kind.as_str()) {
            let content =
                fs::read(&file).with_context(|| format!("Couldn't read {}.", file.display()))?;
            let packed = compressed(&content)?;
            fs::write(into.join(format!("{name}.br")), &packed)?;
            let size = packed.len();
            eprintln!(
                "{size:>8} bytes compressed, {:>8} uncompressed: {}",
                content.len(),
                file.display()
            );
            all += size;
            if !LATER.iter().any(|later| name.starts_with(later)) {
                first += size;
            }
        }
    }
    println!("{}", json!({ "payload_first_brotli_bytes": first, "payload_brotli_bytes": all }));
    Ok(())
}

fn compressed(content: &[u8]) -> Result<Vec<u8>> {
    let options = brotli::enc::BrotliEncoderParams { quality: 9, lgwin: 22, ..Default::default() };
    let mut packed = Vec::new();
    brotli::BrotliCompress(&mut &content[..], &mut packed, &options)
        .context("Couldn't compress a file with Brotli.")?;
    Ok(packed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repetition_is_compressed() {
        let size = |content: &[u8]| compressed(content).unwrap().len();
        let once = size(b"a quorum is more than half");
        let many = size(&b"a quorum is more than half".repeat(100));
        assert!(once > 0 && many < 2 * once, "{once} {many}");
    }
}
