//! `kvorum load`.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::path::Path;
use std::process::ExitCode;

use axum::http::Method;
use futures_util::{StreamExt, stream};
use kvorum_raft::store::{Key, Value};
use kvorum_sim::counts::{counted, grouped};
use serde_json::json;

use super::TokenArgs;
use super::client::{StoreClient, block_on};
use super::lines::{self, MAX_DUMP_BYTES};
use crate::output::{Progress, say};
use crate::{CommandResult, files};

/// Writes that are open at the same time share a sync.
const CONNECTIONS: usize = 64;

pub(crate) fn load(url: &str, file: Option<&Path>, token: &TokenArgs) -> CommandResult {
    let client = StoreClient::new(url, token)?;
    let file = file.filter(|file| *file != Path::new("-"));
    let name = file.unwrap_or(Path::new("standard input"));
    let entries = read(file)
        .and_then(|bytes| lines::parse(&files::into_text(name, bytes)?))
        .map_err(|why| format!("{}: {why}. Nothing was loaded.", name.display()))?;
    block_on(set_all(&client, &entries))?;
    say!("Loaded {}.", counted(entries.len() as u64, "key", "keys"));
    Ok(ExitCode::SUCCESS)
}

fn read(file: Option<&Path>) -> Result<Vec<u8>, String> {
    let unreadable = |error| format!("can't be read: {error}");
    let source: Box<dyn Read> = match file {
        Some(file) => Box::new(File::open(file).map_err(unreadable)?),
        None if io::stdin().is_terminal() => {
            return Err("pipe a dump into this command, or specify a file".into());
        }
        None => Box::new(io::stdin()),
    };
    let mut bytes = Vec::new();
    source.take(MAX_DUMP_BYTES as u64 + 1).read_to_end(&mut bytes).map_err(unreadable)?;
    if bytes.len() > MAX_DUMP_BYTES {
        return Err(format!("a dump can't be larger than {} MB", MAX_DUMP_BYTES / 1_000_000));
    }
    Ok(bytes)
}

async fn set_all(client: &StoreClient, entries: &BTreeMap<Key, Value>) -> Result<(), String> {
    client.ask(Method::GET, "/cluster", String::new()).await?;
    let set = |(key, value)| {
        client.ask(Method::POST, "/set", json!({ "key": key, "value": value }).to_string())
    };
    let mut answers = stream::iter(entries).map(set).buffer_unordered(CONNECTIONS).enumerate();
    let progress = Progress::begin();
    let all = counted(entries.len() as u64, "key", "keys");
    while let Some((done, answer)) = answers.next().await {
        let count = || format!("{} of {all}", grouped(done as u64));
        answer.map_err(|why| {
            format!("{why}\nAt least {} were loaded. You can load the same dump again.", count())
        })?;
        if done % entries.len().div_ceil(200) == 0 {
            progress.bar(done as f64 / entries.len() as f64, format_args!("{}", count()));
        }
    }
    Ok(())
}
