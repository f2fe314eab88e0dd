//! The commands of `cargo xtask`, and their arguments.

use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::Result;
use clap::{Parser, Subcommand};

use crate::tools::own::OwnTool;
use crate::tools::{Toolbox, exec};
use crate::{
    bench, build, class, code, etcd, fuzz, monkey, mutations, postprocess, repository, screenshots,
    serve, test, windows,
};

#[derive(Parser)]
#[command(name = "cargo xtask", about = "Kvorum's development tasks")]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Serve the page at http://localhost:8080 and rebuild it after every change
    #[command(override_help = format!("Usage: cargo xtask serve [OPTIONS]\n\n{}", serve::HELP))]
    Serve {
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Lead a class: everyone on this network can follow your page and send requests to your
    /// cluster
    Class {
        /// The address to listen on
        #[arg(long, default_value = "0.0.0.0:8080")]
        listen: SocketAddr,
    },
    /// Run a real etcd cluster, and show its nodes and their messages on the page
    Etcd(etcd::Options),
    /// Build the page into dist/, for any static host
    Build,
    /// Pack the downloads: the page, and the program `kvorum` for one system
    #[command(disable_help_flag = true)]
    Release {
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Test the playground with only Rust and Chrome; `test extended` runs all other checks
    #[command(after_help = test::list_of_steps())]
    Test {
        /// `extended`, `thorough`, steps or test targets to run, and parts of the names of tests to
        /// run in them: `e2e a_partition`
        names: Vec<String>,
        /// Leave this step out
        #[arg(long, value_name = "STEP")]
        skip: Vec<String>,
    },
    /// Build the program for Windows, run its commands under Wine, and compare them with Linux
    Windows(windows::Options),
    /// Measure speed and size, and write target/bench.json
    #[command(after_help = bench::FIGURES_OF_START)]
    Bench {
        /// Measure only how the page starts and how it plays on a cheap phone, and update these
        /// figures
        #[arg(long, conflicts_with = "against")]
        start: bool,
        /// Measure only `cargo xtask serve` in a fresh clone with empty caches, and update these
        /// figures
        #[arg(long, conflicts_with_all = ["against", "start"])]
        serve: bool,
        /// Measure only `cargo xtask test` in a fresh clone with empty caches, and update these
        /// figures
        #[arg(long, conflicts_with_all = ["against", "start", "serve", "lab"])]
        test: bool,
        /// Measure only the Go lab in this folder, and update these figures
        #[arg(long, value_name = "FOLDER", conflicts_with_all = ["against", "start", "serve"])]
        lab: Option<PathBuf>,
        /// Compare with this tag, branch or commit instead, and write target/against.json
        #[arg(long, value_name = "REVISION")]
        against: Option<String>,
        /// Compare only the pages, which saves building the command line and the tests of both
        /// versions
        #[arg(long, requires = "against")]
        page: bool,
    },
    /// Measure how many mechanical mutations of correct programs the search and the stages find
    #[command(disable_help_flag = true)]
    Mutations {
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Fuzz everything that reads untrusted input, each target for a limited time
    Fuzz {
        /// Seconds for each target
        #[arg(default_value_t = 20)]
        seconds: u32,
    },
    /// Send random input to the release page to find errors, panics, hangs and lost focus
    Monkey {
        /// The number of seeds
        #[arg(default_value_t = 10)]
        seeds: u64,
        /// Minutes for each seed
        #[arg(default_value_t = 5)]
        minutes: u64,
        /// The first seed
        #[arg(long, default_value_t = 1)]
        first: u64,
        /// Play this many steps with each seed instead, and end a seed at its first finding
        #[arg(long)]
        steps: Option<u64>,
        /// Use the page that is already in dist/
        #[arg(long)]
        no_build: bool,
        /// Replay the steps in this file instead, and shorten them while the finding remains
        #[arg(long)]
        replay: Option<PathBuf>,
    },
    /// Take screenshots of the page: all into target/screenshots/, and those of the documents into
    /// docs/
    Screenshots {
        /// Use the page that is already in dist/
        #[arg(long)]
        no_build: bool,
        /// Update the reference pictures in tests/pictures/ instead
        #[arg(long)]
        accept: bool,
    },
    /// Trunk's hook: finish the page after a build
    #[command(hide = true, alias = "seal")]
    Postprocess,
    /// Started by Trunk's hook: build the JavaScript engine and the editor into the folder that
    /// Trunk serves
    #[command(hide = true)]
    Engine,
    /// Build the page with Rust alone, and pack it into this file: for the program that contains it
    #[command(hide = true)]
    Page { into: PathBuf },
}

/// The terminal sends Ctrl-C to the child processes too, so they end by themselves.
fn interrupted() {
    eprintln!("\nStopped. Finished work is kept: the same command continues from there.");
    std::process::exit(130);
}

pub fn run() -> Result<()> {
    let command = Arguments::parse().command;
    // Trunk's hook and its child share the terminal with Trunk, which reports an interruption
    // itself.
    if !matches!(command, Command::Postprocess | Command::Engine) {
        // Even if the handler can't be installed, Ctrl-C ends this process.
        let _ = ctrlc::set_handler(interrupted);
    }
    let root = repository()?;
    match command {
        Command::Serve { arguments } => serve::run(&root, &arguments),
        Command::Class { listen } => class::run(&root, listen),
        Command::Etcd(options) => etcd::run(&root, &options),
        Command::Build => build::run(&root),
        Command::Release { arguments } => {
            let mut packer = OwnTool::Release.command(&Toolbox::of(&root, [].iter())?)?;
            // The user's paths are relative to this folder.
            exec(packer.current_dir(".").arg("release").args(arguments))
        }
        Command::Test { names, skip } => test::run(&root, &names, &skip),
        Command::Windows(options) => windows::run(&root, &options),
        Command::Bench { lab: Some(folder), .. } => bench::one_lab(&root, &folder),
        Command::Bench { test: true, .. } => bench::first_test(&root),
        Command::Bench { serve: true, .. } => bench::first_serve(&root),
        Command::Bench { start: true, .. } => bench::start(&root),
        Command::Bench { against: None, .. } => bench::run(&root),
        Command::Bench { against: Some(revision), page, .. } => {
            bench::against(&root, &revision, page)
        }
        Command::Mutations { arguments } => mutations::run(&root, &arguments),
        Command::Fuzz { seconds } => fuzz::run(&root, seconds),
        Command::Monkey { seeds, minutes, first, steps, no_build, replay } => {
            let limit = steps.map_or(monkey::Limit::Minutes(minutes), monkey::Limit::Steps);
            let seeds = monkey::Play::Seeds { first, seeds, limit };
            let play = replay.map_or(seeds, monkey::Play::File);
            monkey::run(&root, no_build, &play)
        }
        Command::Screenshots { no_build, accept } => screenshots::run(&root, no_build, accept),
        Command::Postprocess => postprocess::run(&root),
        Command::Engine => code::deliver(&root),
        Command::Page { into } => build::packed_page(&root, &into),
    }
}
