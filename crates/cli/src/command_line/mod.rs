//! Parses the command line of `kvorum`, and explains what to type after a common mistake.
//!
//! `arguments.rs` lists the commands, and `help.rs` lays out `kvorum --help`. Most commands define
//! their flags in their own module in `commands/`.

pub(crate) mod arguments;
mod help;
mod program_arguments;

use std::env;
use std::ffi::OsString;
use std::path::Path;

use clap::error::{ContextKind, ErrorKind};
use clap::{CommandFactory, Parser};

use self::arguments::Kvorum;
use super::files::hints::FileKind;
use super::output::quoted;
use super::output::suggestion::Suggestion;
use crate::commands::store::ListenAddress;
use crate::files::data_folder;

/// Parses the arguments of this process. It exits if they're invalid or if they ask for help.
pub(super) fn parse() -> Kvorum {
    let error = match try_parse(env::args_os().collect()) {
        Ok(arguments) => return arguments,
        Err(error) => error,
    };

    let words: Vec<_> = env::args_os().skip(1).map(|word| word.display().to_string()).collect();
    match advice(&error, &words) {
        Some(advice) => usage_error(&advice).exit(),
        None => error.exit(),
    }
}

/// Parses a whole command line, including the binary's name. `nodes` and `test` accept flags among
/// the arguments of the user's program, so their words are reordered for clap first.
fn try_parse(mut words: Vec<OsString>) -> Result<Kvorum, clap::Error> {
    if let Some(name) = words.get(1).filter(|word| *word == "nodes" || *word == "test")
        && let Some(command) = Kvorum::command().find_subcommand(name)
    {
        let reordered = program_arguments::flags_first(command, words.split_off(2));
        words.extend(reordered.map_err(|error| usage_error(&format!("{error:#}")))?);
    }
    Kvorum::try_parse_from(words)
}

fn usage_error(message: &str) -> clap::Error {
    clap::Error::raw(ErrorKind::InvalidValue, format!("{message}\n"))
}

/// Works out what the user meant. This only runs after parsing has failed, so a wrong guess can't
/// change the meaning of a valid command.
fn advice(error: &clap::Error, words: &[String]) -> Option<String> {
    let rejected = error.get(ContextKind::InvalidSubcommand).or(error.get(ContextKind::InvalidArg));
    let rejected = rejected?.to_string();
    if rejected.starts_with("--") {
        return None;
    }

    let commands = Kvorum::command();
    let first = words.first()?;
    if first == "explain" {
        return Some(advice_for_unquoted_logs(&words[1..]));
    }
    if commands.find_subcommand(first).is_some() {
        return None;
    }

    let position = words.iter().position(|word| *word == rejected)?;
    let options = &words[..position];
    let arguments = &words[position + 1..];
    match rejected.as_str() {
        "serve" | "server" | "start" => Some(format!(
            "You don't need a command to start the server. Run `{}` instead.",
            kvorum_command(&[options, arguments].concat())
        )),
        "set" | "put" | "get" | "delete" | "del" | "cas" | "keys" => {
            Some(advice_for_store_request(&rejected, arguments, &kvorum_command(words)))
        }
        "backup" | "restore" => Some(format!(
            "`{rejected}` isn't a command. Use `kvorum dump FOLDER --output FILE` to back up a \
             store, and `kvorum load NEW_FOLDER FILE` to restore it. For the steps, see \
             docs/store.md#back-up-and-restore."
        )),
        name if commands.find_subcommand(name).is_some() => {
            Some(advice_for_misplaced_options(name, options, arguments))
        }
        path => advice_for_path_without_command(path, &[options, arguments].concat()),
    }
}

fn kvorum_command(arguments: &[String]) -> Suggestion {
    Suggestion::new([&["kvorum".to_owned()], arguments].concat())
}

/// Shows how to quote the logs in a command such as `kvorum explain 1 2 / 1 / 1`.
fn advice_for_unquoted_logs(words: &[String]) -> String {
    let (flags, terms): (Vec<_>, Vec<_>) =
        words.iter().cloned().partition(|word| word.starts_with("--"));

    // In `kvorum explain "1 2" "1"`, each argument is a whole log.
    let has_slash = terms.iter().any(|word| word.contains('/'));
    let has_quoted_log = terms.iter().any(|word| word.contains(' '));
    let logs = terms.join(if has_quoted_log && !has_slash { " / " } else { " " });

    let command = kvorum_command(&[vec!["explain".to_owned(), logs], flags].concat());
    format!("The logs must be a single quoted argument. Run `{command}` instead.")
}

/// Suggests the HTTP request that does what a command such as `kvorum set a 1` was meant to do.
fn advice_for_store_request(verb: &str, arguments: &[String], command: &Suggestion) -> String {
    // If the user named a port, the default one could belong to a different store.
    let store = command.value_of("--listen").and_then(|text| text.parse::<ListenAddress>().ok());
    let url = match &store {
        Some(store) => store.url(),
        None => format!("http://localhost:{}", command.value_of("--port").unwrap_or("8080")),
    };

    let operands: Vec<_> = arguments.iter().take_while(|word| !word.starts_with("--")).collect();
    let encode = |text: &str| String::from_iter(form_urlencoded::byte_serialize(text.as_bytes()));
    let route = match (verb, operands.as_slice()) {
        ("set" | "put", [key, value]) => format!("set?key={}&value={}", encode(key), encode(value)),
        ("get", [key]) => format!("get?key={}", encode(key)),
        ("delete" | "del", [key]) => format!("delete?key={}", encode(key)),
        ("cas", [key, old, new]) => {
            format!("set?key={}&expected={}&value={}", encode(key), encode(old), encode(new))
        }
        _ => "keys".to_owned(),
    };

    // The store's own address doesn't accept writes by `GET`.
    let is_read = route.starts_with("get") || route == "keys";
    let curl = if store.is_some() && !is_read { "curl -X POST" } else { "curl" };

    format!(
        "`{verb}` isn't a command, because you read and write keys over HTTP. While Kvorum is \
         running, send a request such as `{curl} \"{url}/{route}\"`. For all the routes, \
         see docs/reference/http.md."
    )
}

/// Explains where the options belong in a command such as `kvorum --port 9000 open FILE`. It only
/// suggests the reordered command if that one is valid.
fn advice_for_misplaced_options(name: &str, options: &[String], arguments: &[String]) -> String {
    let words = [&["kvorum".to_owned(), name.to_owned()], options, arguments].concat();
    if try_parse(words.iter().map(OsString::from).collect()).is_err() {
        return format!(
            "Options go after the command. Run `kvorum {name} --help` to see which ones it accepts."
        );
    }

    let mut command = Suggestion::new(words);
    command.hide_password();
    format!("Options go after the command. Run `{command}` instead.")
}

/// Suggests a command for a path that was given without one, as in `kvorum story.kvorum` or
/// `kvorum my-store`. Returns `None` if Kvorum doesn't recognize what's at that path.
fn advice_for_path_without_command(name: &str, options: &[String]) -> Option<String> {
    let path = Path::new(name);
    if data_folder::is_data_folder(path) {
        let mut command = kvorum_command(options);
        command.set("--data", name);
        return Some(format!("{name} is a data folder. To serve it, run `{command}`."));
    }

    let kind = FileKind::of(path)?;
    let mut advice = format!("{name}: {}.", kind.advice([path]));
    if matches!(kind, FileKind::Script | FileKind::Recording) {
        advice += &format!(" To watch it in the app, run `kvorum open {}`.", quoted(name));
    }
    Some(advice)
}
