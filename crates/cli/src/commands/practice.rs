//! `kvorum practice` prints generated problems as a printable page, Markdown, or JSON.

use std::path::Path;
use std::process::ExitCode;

use anyhow::{Result, anyhow, bail};
use clap::Args;
use kvorum_course::PracticeWorksheet;
use kvorum_export::lesson::sheet::Reader;
use kvorum_export::lesson::sheet::practice::practice_sheet;
use kvorum_practice::{
    DEFAULT_COUNT, Error, FIRST_VERSION, Kinds, MAX_COUNT, Problem, ProblemSet, VERSION,
};

use crate::output::exit::CommandResult;
use crate::output::{say, try_print_error};

/// A random seed stays below this limit so that it's easy to type again.
const RANDOM_SEED_LIMIT: u64 = 1_000_000;

#[derive(Args, Debug)]
pub(crate) struct PracticeArgs {
    /// Generate the problems from this seed
    ///
    /// If you don't give a seed, Kvorum picks one at random and prints it to standard error.
    #[arg(long, value_name = "NUMBER", allow_negative_numbers = true)]
    seed: Option<u64>,
    /// Use this version of the problem generator
    ///
    /// Version 2 has more scenarios than version 1.
    #[arg(long, value_name = "VERSION", default_value_t = VERSION)]
    #[arg(value_parser = parse_generator, allow_negative_numbers = true)]
    generator: u32,
    /// Generate this many problems
    ///
    /// The count must be between 1 and 10,000.
    #[arg(long, value_name = "NUMBER", default_value_t = DEFAULT_COUNT)]
    #[arg(value_parser = parse_count, allow_negative_numbers = true)]
    count: u32,
    /// Include only these kinds of problem, separated by commas
    ///
    /// By default, the worksheet mixes all six kinds:
    ///
    ///   vote      Decide how a node responds to a RequestVote.
    ///   append    Update a node's log when an AppendEntries arrives.
    ///   leader    Handle a follower's reply and decide what is committed.
    ///   winners   Mark the nodes that can win the next election.
    ///   safe      Mark the entries that can never be lost.
    ///   possible  Decide whether Raft could have produced a set of logs.
    #[arg(long, default_value = "mixed", value_parser = Kinds::parse, verbatim_doc_comment)]
    kinds: Kinds,
    /// Print JSON instead of a worksheet
    ///
    /// Each line of the output is one JSON object that contains a problem and its answer. The
    /// fields are named as in Figure 2 of the Raft paper.
    #[arg(long)]
    json: bool,
    /// Write the worksheet as a web page that's ready to print
    ///
    /// The answer key starts on a separate page. This is the default if the name after --output
    /// ends in .html.
    #[arg(long, conflicts_with = "json")]
    html: bool,
    /// Leave the answer key out of the web page
    #[arg(long, conflicts_with = "json")]
    no_key: bool,
}

#[derive(Clone, Copy)]
enum Format {
    Json,
    Markdown,
    Html(Reader),
}

impl PracticeArgs {
    fn format(&self, output_file: Option<&Path>) -> Result<Format> {
        let extension = output_file.and_then(Path::extension).unwrap_or_default();
        let is_html_file = ["html", "htm"].iter().any(|html| extension.eq_ignore_ascii_case(html));

        if self.json {
            Ok(Format::Json)
        } else if self.html || is_html_file {
            Ok(Format::Html(if self.no_key { Reader::Student } else { Reader::Teacher }))
        } else if self.no_key {
            bail!("--no-key only applies to a web page. Add --output worksheet.html or --html.")
        } else {
            Ok(Format::Markdown)
        }
    }
}

fn parse_count(text: &str) -> Result<u32, Error> {
    text.parse().ok().filter(|count| (1..=MAX_COUNT).contains(count)).ok_or(Error::InvalidCount)
}

fn parse_generator(text: &str) -> Result<u32> {
    match text.parse() {
        Ok(version @ FIRST_VERSION..=VERSION) => Ok(version),
        _ => bail!("Choose a version from {FIRST_VERSION} to {VERSION}."),
    }
}

pub(crate) fn practice(arguments: &PracticeArgs, output_file: Option<&Path>) -> CommandResult {
    let format = arguments.format(output_file)?;

    let version = arguments.generator;
    let seed = match arguments.seed {
        Some(seed) => seed,
        None => pick_seed(version)?,
    };

    let set = ProblemSet::with_version(version, arguments.kinds, arguments.count, seed)?;
    print_set(&set, format)?;
    Ok(ExitCode::SUCCESS)
}

/// Picks a random seed, and tells the user how to get the same problems again.
fn pick_seed(version: u32) -> Result<u64> {
    let random = getrandom::u64()
        .map_err(|why| anyhow!("Kvorum couldn't pick a seed ({why}). Choose one with --seed."))?;
    let seed = random % RANDOM_SEED_LIMIT;
    try_print_error(format_args!(
        "To get these problems again, add --seed {seed} --generator {version}"
    ));
    Ok(seed)
}

fn print_set(set: &ProblemSet, format: Format) -> Result<(), Error> {
    match format {
        Format::Json => {
            for id in set.problem_ids() {
                say!("{}", Problem::generate(id)?.to_json());
            }
        }
        Format::Markdown => say!("{}", set.worksheet()?.trim_end()),
        Format::Html(reader) => {
            say!("{}", practice_sheet(&PracticeWorksheet::of(set)?, reader).trim_end());
        }
    }
    Ok(())
}
