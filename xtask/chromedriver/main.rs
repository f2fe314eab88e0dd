//! Downloads a WebDriver for the browser tests. Run it as `fetch-driver NAME MAJOR FILE`, where
//! `NAME` is `chromedriver` or `msedgedriver`, `MAJOR` is the browser's major version, and `FILE`
//! is where to save the driver.
//!
//! This is a separate binary so that you only have to compile its TLS dependencies if you don't
//! already have a matching driver. Drivers come from Google or Microsoft unless you set
//! `KVORUM_DRIVER_MIRROR` to the URL of another server.

use std::path::Path;
use std::sync::mpsc::channel;
use std::{env, fs};

use anyhow::{Context, Result, bail};
use reqwest::Url;
use thirtyfour::DesiredCapabilities;
use thirtyfour::manager::{Status, WebDriverManager};
use thirtyfour::{Capabilities, ChromiumLikeCapabilities};

#[tokio::main]
async fn main() -> Result<()> {
    let arguments: Vec<_> = env::args().skip(1).collect();
    let [name, major, file] = &arguments[..] else { bail!("Usage: fetch-driver NAME MAJOR FILE") };
    let mirror = env::var("KVORUM_DRIVER_MIRROR").ok().map(|url| url.parse()).transpose()?;
    fetch(name, major, Path::new(file), mirror).await
}

/// Downloads the driver called `name` for the browser's `major` version, and saves it as `file`.
async fn fetch(name: &str, major: &str, file: &Path, mirror: Option<Url>) -> Result<()> {
    #[expect(deprecated, reason = "the other providers need CMake or a recent processor")]
    // This fails only if a provider is installed already.
    let _ = rustls::crypto::ring::default_provider().install_default();

    // Listen to the manager's status updates to find out where it puts the driver.
    let downloads = file.with_file_name("downloads");
    let (path_sender, path_receiver) = channel();
    let mut manager = WebDriverManager::builder().exact(major).cache_dir(downloads.clone());
    manager = manager.on_status(move |status| {
        if let Status::DriverArchiveExtracted { path, .. } | Status::DriverCacheHit { path, .. } =
            status
        {
            // The receiver outlives the manager.
            let _ = path_sender.send(path.clone());
        }
    });
    if let Some(mirror) = mirror {
        manager = manager.chrome_metadata_mirror(mirror.clone()).edge_downloads_mirror(mirror);
    }

    // The manager downloads a driver only when it starts a session. We ask for a browser that
    // doesn't exist so that no window opens, and ignore the error if the driver has arrived.
    let missing_browser = downloads.join("no-browser");
    let session = manager.build().launch(capabilities(name, &missing_browser)?).await;
    let Ok(driver) = path_receiver.try_recv() else {
        return session.map(drop).with_context(|| format!("Couldn't download {name} {major}"));
    };

    fs::rename(driver, file).with_context(|| format!("Couldn't write {}", file.display()))?;
    // On Windows, this fails if the driver is still shutting down.
    let _ = fs::remove_dir_all(downloads);
    Ok(())
}

/// Returns the WebDriver capabilities that tell the named driver to launch `browser`.
fn capabilities(driver_name: &str, browser: &Path) -> Result<Capabilities> {
    fn with_browser(
        mut defaults: impl ChromiumLikeCapabilities + Into<Capabilities>,
        browser: &Path,
    ) -> Result<Capabilities> {
        defaults.set_binary(&browser.to_string_lossy())?;
        Ok(defaults.into())
    }

    match driver_name {
        "msedgedriver" => with_browser(DesiredCapabilities::edge(), browser),
        _ => with_browser(DesiredCapabilities::chrome(), browser),
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::io::{BufRead, BufReader, Cursor, Write};
    use std::net::TcpListener;
    use std::thread;

    use zip::write::{SimpleFileOptions, ZipWriter};

    use super::*;

    const DRIVER: &str = "#!/bin/sh\nexit 1\n";

    /// Starts a local stand-in for Chrome for Testing that offers only version 31 of the driver.
    fn start_mirror() -> Url {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("http://{}/", listener.local_addr().unwrap());
        let downloads = ["linux64", "mac-arm64", "mac-x64"]
            .map(|it| format!(r#"{{"platform":"{it}","url":"{address}driver.zip"}}"#));
        let index = format!(
            r#"{{"versions":[{{"version":"31.0.1.2","downloads":{{"chromedriver":[{}]}}}}]}}"#,
            downloads.join(",")
        );

        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        archive
            .start_file("chromedriver-linux64/chromedriver", SimpleFileOptions::default())
            .unwrap();
        archive.write_all(DRIVER.as_bytes()).unwrap();
        let archive = archive.finish().unwrap().into_inner();

        thread::spawn(move || {
            for mut client in listener.incoming().flatten() {
                let lines = BufReader::new(&client).lines().map(Result::unwrap);
                let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
                let body = if head[0].contains("driver.zip") { &archive } else { index.as_bytes() };
                write!(
                    client,
                    "HTTP/1.1 200 OK\r\ncontent-length: {}\r\nconnection: close\r\n\r\n",
                    body.len()
                )
                .unwrap();
                client.write_all(body).unwrap();
            }
        });
        address.parse().unwrap()
    }

    #[tokio::test]
    async fn the_driver_of_the_requested_version_is_downloaded() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("chromedriver");

        fetch("chromedriver", "31", &file, Some(start_mirror())).await.unwrap();

        assert_eq!(fs::read_to_string(&file).unwrap(), DRIVER);
    }

    #[tokio::test]
    async fn a_version_that_the_mirror_lacks_is_an_error_and_leaves_no_file() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("chromedriver");

        let error = fetch("chromedriver", "32", &file, Some(start_mirror())).await.unwrap_err();

        assert_eq!(error.to_string(), "Couldn't download chromedriver 32");
        assert!(!file.exists());
    }
}
