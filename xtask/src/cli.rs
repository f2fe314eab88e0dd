//! Defines the subcommands of `cargo xtask` and dispatches each one to its module.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::{Parser, Subcommand};

use crate::app::{build, lazy_assets, postprocess};
use crate::tasks::{
    bench, class, etcd, fuzz, monkey, mutations, screenshots, serve, test, windows,
};
use crate::tools::workspace_tools::WorkspaceTool;
use crate::tools::{Toolbox, exec};
use crate::{interrupt, repository};

#[derive(Parser)]
#[command(name = "cargo xtask", bin_name = "cargo xtask")]
#[command(about = "Build, run, and test Kvorum from source")]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Serve the app at http://localhost:8080 and rebuild it whenever a file changes
    #[command(override_help = format!("Usage: cargo xtask serve [OPTIONS]\n\n{}", serve::HELP))]
    Serve {
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Host a class in which anyone on your network can watch your cluster and send it requests
    Class {
        /// The address to listen on
        #[arg(long, default_value = "0.0.0.0:8080")]
        listen: SocketAddr,
    },
    /// Run a real etcd cluster and watch its nodes and messages in the app
    Etcd(etcd::Options),
    /// Build the app in dist/, ready to deploy to any static host
    Build,
    /// Create release archives of the app and the `kvorum` binary for one platform
    #[command(disable_help_flag = true)]
    Release {
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Run the main tests, which need only Rust and Chrome. Use `test extended` for the other checks
    #[command(after_help = test::list_of_steps())]
    Test {
        /// The suites (`extended` or `thorough`) or steps to run. Any other word filters tests by
        /// name, as in `e2e a_partition`
        names: Vec<String>,
        /// Skip this step
        #[arg(long, value_name = "STEP")]
        skip: Vec<String>,
    },
    /// Build `kvorum` for Windows, run it under Wine, and compare its output with the Linux build
    ///
    /// This command works only on Linux. It exercises the code that's specific to Windows, but Wine
    /// still uses Linux's file system and network, so passing can't show:
    ///
    /// - Whether the code respects Windows' mandatory file locks, which also block reads.
    ///
    /// - Whether synced writes and renamed files survive a power failure on NTFS, or what happens
    ///   when a virus scanner has a file open.
    ///
    /// - How Windows shares a port between programs, or what its firewall allows.
    ///
    /// - How PowerShell and the Windows console handle encodings and Ctrl-C.
    ///
    /// Tests marked `#[cfg(unix)]`, such as the ones for symbolic links, are left out.
    Windows(windows::Options),
    /// Run the speed and size benchmarks, and save the results to target/bench.json
    #[command(after_help = bench::STARTUP_RESULTS_HELP)]
    Bench {
        /// Measure only the app's startup time and its performance on a low-end phone. Other saved
        /// results are kept
        #[arg(long, conflicts_with = "against")]
        start: bool,
        /// Time only `cargo xtask serve`, using a fresh clone with empty caches. Other saved
        /// results are kept
        #[arg(long, conflicts_with_all = ["against", "start"])]
        serve: bool,
        /// Time only `cargo xtask test`, using a fresh clone with empty caches. Other saved results
        /// are kept
        #[arg(long, conflicts_with_all = ["against", "start", "serve", "lab"])]
        test: bool,
        /// Benchmark only the Go lab in this folder. Other saved results are kept
        #[arg(long, value_name = "FOLDER", conflicts_with_all = ["against", "start", "serve"])]
        lab: Option<PathBuf>,
        /// Run only the steps whose titles contain this text. You can repeat this option. Other
        /// saved results are kept
        #[arg(long, value_name = "TEXT")]
        #[arg(conflicts_with_all = ["against", "start", "serve", "test", "lab"])]
        only: Vec<String>,
        /// Compare the current version with this tag, branch, or commit, and save the results to
        /// target/against.json instead
        #[arg(long, value_name = "REVISION")]
        against: Option<String>,
        /// Compare only the browser app, which avoids building the CLI for both versions
        #[arg(long, requires = "against")]
        page: bool,
    },
    /// Mutate correct programs and count how many of the mutants are caught by the counterexample
    /// search and the exercise checks
    #[command(disable_help_flag = true)]
    Mutations {
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Fuzz all the code that parses untrusted input
    Fuzz {
        /// How long to fuzz each target, in seconds
        #[arg(default_value_t = 20)]
        seconds: u32,
    },
    /// Send random input to a release build of the app to find errors, panics, hangs, and lost
    /// keyboard focus
    Monkey {
        /// The number of seeds to try
        #[arg(default_value_t = 10)]
        seeds: u64,
        /// How long to run each seed, in minutes
        #[arg(default_value_t = 5)]
        minutes: u64,
        /// The seed to start from
        #[arg(long, default_value_t = 1)]
        first: u64,
        /// Run each seed for this many steps instead of a fixed time, stopping early if it finds a
        /// problem
        #[arg(long)]
        steps: Option<u64>,
        /// Use the existing build in dist/ instead of rebuilding the app
        #[arg(long)]
        no_build: bool,
        /// Replay the steps in this file and shrink them to a shorter sequence that still
        /// reproduces the problem
        #[arg(long)]
        replay: Option<PathBuf>,
    },
    /// Save screenshots of the app to target/screenshots/ and update the ones in docs/
    Screenshots {
        /// Use the existing build in dist/ instead of rebuilding the app
        #[arg(long)]
        no_build: bool,
        /// Update the reference screenshots in tests/data/pictures/ instead
        #[arg(long)]
        accept: bool,
    },
    /// Post-process the app. Trunk runs this hook after each build
    #[command(hide = true)]
    Postprocess,
    /// Build the JavaScript engine and the editor in the folder that Trunk serves. Trunk's hook
    /// runs this command
    #[command(hide = true)]
    Engine,
    /// Build the app using only the Rust toolchain, and zip it for embedding in the binary
    #[command(hide = true)]
    Page { into: PathBuf },
}

pub fn run() -> Result<()> {
    let command = Arguments::parse().command;

    // These commands share the terminal with Trunk, which reports an interruption itself.
    let runs_under_trunk = matches!(command, Command::Postprocess | Command::Engine);
    if !runs_under_trunk {
        // Even if the handler can't be installed, Ctrl-C ends this process.
        let _ = ctrlc::set_handler(interrupt::interrupt_descendants_and_exit);
    }

    let root = repository()?;
    match command {
        Command::Serve { arguments } => serve::run(&root, &arguments),
        Command::Class { listen } => class::run(&root, listen),
        Command::Etcd(options) => etcd::run(&root, &options),
        Command::Build => build::run(&root),
        Command::Release { arguments } => run_release_tool(&root, &arguments),
        Command::Test { names, skip } => test::run(&root, &names, &skip),
        Command::Windows(options) => windows::run(&root, &options),
        Command::Bench { lab: Some(folder), .. } => bench::run_lab(&root, &folder),
        Command::Bench { test: true, .. } => bench::first_test(&root),
        Command::Bench { serve: true, .. } => bench::run_first_serve(&root),
        Command::Bench { start: true, .. } => bench::run_startup(&root),
        Command::Bench { only, .. } if !only.is_empty() => bench::run_matching(&root, &only),
        Command::Bench { against: None, .. } => bench::run(&root),
        Command::Bench { against: Some(revision), page, .. } => {
            bench::against(&root, &revision, page)
        }
        Command::Mutations { arguments } => mutations::run(&root, &arguments),
        Command::Fuzz { seconds } => fuzz::run(&root, seconds),
        Command::Monkey { seeds, minutes, first, steps, no_build, replay } => {
            let limit = steps.map_or(monkey::Limit::Minutes(minutes), monkey::Limit::Steps);
            let seeds = monkey::Input::Seeds { first, seeds, limit };
            let play = replay.map_or(seeds, monkey::Input::File);
            monkey::run(&root, no_build, &play)
        }
        Command::Screenshots { no_build, accept } => screenshots::run(&root, no_build, accept),
        Command::Postprocess => postprocess::run(&root),
        Command::Engine => lazy_assets::build_for_trunk(&root),
        Command::Page { into } => build::build_release_zip(&root, &into),
    }
}

/// Builds `xtask/release` and lets it handle `cargo xtask release`.
fn run_release_tool(root: &Path, arguments: &[String]) -> Result<()> {
    let toolbox = Toolbox::without_tools(root);
    let mut command = WorkspaceTool::Release.command(&toolbox)?;

    // Paths in the arguments are relative to the user's folder, not to the repository's root.
    command.current_dir(".");
    exec(command.arg("release").args(arguments))
}
