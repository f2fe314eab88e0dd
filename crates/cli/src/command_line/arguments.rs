//! Defines and dispatches every command. Clap turns their doc comments into the text of `--help`.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context;
use clap::{CommandFactory, Parser, Subcommand};
use clap_complete::Shell;
use kvorum_process::system::{interrupt, platform};

use super::help;
use crate::bug_search;
use crate::commands::{
    bench, explain, export, grade, import, practice, replay, run, serve, store, swarm, test,
};
use crate::files::output_flag::OutputArgs;
use crate::output::exit::{CommandResult, exit_code};
use crate::output::print;
use crate::system::isolation::isolate;

const EXIT_STATUS_HELP: &str = "Exit status: 0 on success, 1 if a script, run, or submission \
    failed its checks, and 2 if the result is inconclusive or the command couldn't run.";

/// A distributed key-value store that you can watch and break, with a whole Raft cluster running in
/// your browser.
///
/// If you don't give a command, Kvorum starts a local server and opens the app in your browser. The
/// app and HTTP clients such as curl share the same cluster.
#[derive(Parser)]
#[command(help_template = help::template(
    &Command::augment_subcommands(clap::Command::new("kvorum"))
))]
#[command(name = "kvorum", bin_name = "kvorum", version, args_conflicts_with_subcommands = true)]
#[command(after_help = format!("Examples:
  kvorum
  kvorum --port 9000 --no-open
  kvorum --data my-cluster
  kvorum --data my-cluster --listen 10.0.0.1:8080 --token-file token
  curl \"http://localhost:8080/set?key=myKey&value=myValue\"

{EXIT_STATUS_HELP}"))]
pub(crate) struct Kvorum {
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    page: serve::PageArgs,
    #[command(flatten)]
    store: serve::StoreArgs,
}

#[derive(Subcommand)]
enum Command {
    /// Test your own program by injecting faults, and report any failures
    ///
    /// JavaScript programs, Go projects, and programs that let Kvorum drive their clock (by asking
    /// for ticks) run in simulated time. All other programs run in real time.
    ///
    /// The test stops at the first failure and saves the run so that you can open it in the app.
    /// Press Ctrl-C to stop early and see the result so far.
    #[command(after_help = "Examples:
  kvorum test raft.js
  kvorum test python3 raft.py --time-limit 5m
  kvorum test ./my-raft --junit kvorum.xml
  kvorum test node gossip.js --workload broadcast
  kvorum test -w broadcast --bin ./node --node-count 25 --time-limit 20 --rate 100 --latency 100
  kvorum test -- ./my-raft --seed 7     # everything after -- is passed to your program

Exit status: 0 if the test passed, 1 if it failed, and 2 if it was inconclusive or couldn't run.")]
    Test(test::TestArgs),
    /// Open a saved run or a trace in the app
    #[command(after_help = "Examples:
  kvorum open run-7.kvorum
  kvorum open storm-7.trace --port 9000")]
    Open {
        /// The saved run, trace, script, or link to open, or a file that contains a link
        run: String,
        /// Replay the same actions against the code in this Go folder or JavaScript file
        #[arg(long, value_name = "TARGET")]
        program: Option<String>,
        #[command(flatten)]
        page: serve::PageArgs,
    },
    /// Host a class where students on your network follow along and share your cluster
    #[command(after_help = "Examples:
  kvorum class
  kvorum class --data week-3
  kvorum class --port 9000")]
    Class(serve::ClassCommand),
    /// Explain whether Raft logs are possible, who can win, and which entries are safe
    #[command(after_help = "Examples:
  kvorum explain \"5 6 7 / 5 8 / 5 8\"
  kvorum explain --json \"1 2 4 down / 1 2 / 1 2 / 1 / 1 3\"
  kvorum explain < logs.txt")]
    Explain {
        /// The logs to explain, as a single quoted argument
        ///
        /// Write the term of each entry, separate the nodes with /, and use - for an empty log. By
        /// default, the logs are read from standard input, one node per line.
        #[arg(allow_hyphen_values = true)]
        logs: Option<String>,
        /// Print the result as a JSON object, including a script that reproduces these logs
        #[arg(long)]
        json: bool,
    },
    /// Print a worksheet of practice problems and its answer key
    ///
    /// Each problem asks the student to act as a Raft node or to reason about a set of logs. To
    /// get a page that's ready to print, write it to a file whose name ends in .html. Otherwise,
    /// the worksheet is written in Markdown.
    ///
    /// The same seed, generator, count, and kinds always produce the same problems, so you can
    /// print a worksheet again later or give each student a different one.
    #[command(after_help = "Examples:
  kvorum practice --seed 7 --count 20 --output worksheet.html
  kvorum practice --kinds vote,append
  kvorum practice --seed 7 --count 1000 --json --output problems.jsonl")]
    Practice {
        #[command(flatten)]
        args: practice::PracticeArgs,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Run a real etcd cluster and watch its nodes and messages in the app
    #[command(after_help = "Examples:
  kvorum etcd
  kvorum etcd 5 --fast --new
  kvorum etcd --new --storm 2m
  kvorum etcd --endpoints http://etcd1:2379,http://etcd2:2379,http://etcd3:2379
  kvorum etcd --endpoints etcd1,etcd2,etcd3 --cacert etcd.crt --cert etcd.crt --key etcd.key --write

Kvorum looks for etcd on your PATH. To use a different binary, set the ETCD environment variable.")]
    Etcd(serve::EtcdCommand),
    /// Run your own program as a cluster and watch its nodes and messages in the app
    ///
    /// Kvorum starts one copy of your program for each node. The program must speak the Maelstrom
    /// protocol on standard input and output. Each node gets its own data folder, which is
    /// preserved when the node is killed. You can find its path in the KVORUM_DATA environment
    /// variable.
    ///
    /// If you pass a folder that contains Go code, such as an MIT 6.5840 lab, the code runs inside
    /// the app in simulated time instead. Whenever you save a file, Kvorum rebuilds your code and
    /// replays the same actions against the new version.
    #[command(after_help = "Examples:
  kvorum nodes python3 raft.py
  kvorum nodes ./my-raft --nodes 3 --latency 100
  kvorum nodes python3 raft.py --storm 60s
  kvorum nodes 6.5840/src --part 3B
  kvorum nodes -- ./my-raft --data here     # everything after -- is passed to your program")]
    Nodes(serve::NodesCommand),
    #[command(flatten)]
    Batch(BatchCommand),
    /// Print all keys and values as JSON, one object per line
    #[command(after_help = "Examples:
  kvorum dump http://localhost:8080 --output data.jsonl
  kvorum dump https://10.0.0.1:8080 --cacert ca.pem --token-file token
  kvorum dump my-cluster
  kvorum dump --salvage my-cluster --output intact.jsonl
  kvorum dump my-cluster/replaced-1.kvorum")]
    Dump {
        /// The URL of a running server, a folder created with --data, a saved run, or a link
        #[arg(value_name = "FOLDER_OR_RUN_OR_URL")]
        source: String,
        /// Recover the intact keys from a damaged data folder and report what's missing
        #[arg(long)]
        salvage: bool,
        #[command(flatten)]
        output: OutputArgs,
        #[command(flatten)]
        connection: store::ClientArgs,
    },
    /// Load keys and values from a dump into a running server or a new data folder
    ///
    /// Kvorum validates the whole dump first and doesn't load anything if a line is invalid or the
    /// store is too small. Keys that aren't in the dump are left unchanged.
    #[command(after_help = "Examples:
  kvorum load http://localhost:8080 data.jsonl
  kvorum load restored-store backup.jsonl
  kvorum dump my-cluster | kvorum load http://localhost:8080")]
    Load {
        /// The address of the server, or a new folder to use with --data
        #[arg(value_name = "URL_OR_FOLDER")]
        url: String,
        /// The dump file to load
        ///
        /// Each line must be a JSON object such as {"key":"color","value":"blue"}. By default, the
        /// dump is read from standard input.
        file: Option<PathBuf>,
        #[command(flatten)]
        args: store::LoadArgs,
    },
    /// Generate a completion script for your shell
    #[command(after_help = "Examples:
  kvorum completions bash --output ~/.local/share/bash-completion/completions/kvorum
  kvorum completions fish --output ~/.config/fish/completions/kvorum.fish")]
    Completions {
        shell: Shell,
        #[command(flatten)]
        output: OutputArgs,
    },
}

/// The commands that need neither a browser nor a server.
#[derive(Subcommand)]
enum BatchCommand {
    /// Run scripts and check their expectations, or inject faults into real processes
    #[command(after_help = "Examples:
  kvorum run story.kvorum
  kvorum run --link --details story.kvorum
  kvorum run --program raft.js story.kvorum
  kvorum run --on etcd story.kvorum
  kvorum run --on \"python3 raft.py\" story.kvorum
  kvorum run --on \"python3 raft.py\" --simulated story.kvorum
  kvorum run --on \"python3 raft.py\" --storm 60s")]
    Run(run::RunArgs),
    /// Replay a saved run, link, or trace and check it for violations
    ///
    /// Kvorum prints the state of each node and the run's digest at the point where the run was
    /// saved, and then checks the run to its end. For a trace, it also lists any events that
    /// contradict each other. The command fails if a property is violated, or if a program takes a
    /// step that Raft forbids.
    #[command(after_help = "Examples:
  kvorum replay run.kvorum
  kvorum replay storm.trace
  kvorum replay --end --json link.txt")]
    Replay {
        /// The saved run, trace, script, or link to replay, or a file that contains a link
        run: String,
        /// Replay the same actions against the code in this Go folder or JavaScript file
        #[arg(long, value_name = "TARGET")]
        program: Option<String>,
        /// Print the state at the end of the run instead of at the point where it was saved
        #[arg(long)]
        end: bool,
        /// Print the results as a JSON object
        #[arg(long)]
        json: bool,
    },
    /// Export a run as a table or an image, a lesson as stills, or the app as an HTML file
    ///
    /// Tables, histories, storyboards, and stills cover the current branch from start to end. An
    /// image shows the moment at which the run was saved.
    #[command(after_help = "Examples:
  kvorum export csv run.kvorum --output events.csv
  kvorum export jepsen run.kvorum --into histories
  kvorum export space-time run.kvorum --output picture.svg
  kvorum export stills safety --steps 5-8 --into figure-8
  kvorum export stills demonstration=frozen-holder --dark --into lock
  kvorum export page --output kvorum.html
  kvorum export page assignment.txt --output week-3.html")]
    Export(export::ExportArgs),
    /// Import logs from a real cluster and check them against Raft's guarantees
    ///
    /// Kvorum can read logs from etcd, hashicorp/raft (Consul, Nomad, and Vault), and MIT 6.5840
    /// labs. It also accepts traces from etcd's raft library, as well as a simple trace format that
    /// your own program can write. The files can be up to 512 MiB in total.
    ///
    /// The report lists every leader change along with the log lines that explain it. The command
    /// fails if a property is violated, and is inconclusive if no property could be checked.
    #[command(after_help = "Examples:
  kvorum import etcd1.log etcd2.log etcd3.log
  kvorum import --patterns my.patterns output.log --save run.trace")]
    Import(import::ImportArgs),
    /// Grade homework by replaying each submission
    #[command(after_help = "Examples:
  kvorum grade answers/
  kvorum grade --assignment assignment.txt --students --csv moodle.zip --output grades.csv
  kvorum grade --assignment assignment.txt --sheet gradebook.csv canvas.zip --output filled.csv
  kvorum grade --assignment assignment.txt --gradescope submission/ --output results.json

Exit status: 0 if every submission passed, 1 if any failed or is missing, and 2 if grading couldn't
run. With --gradescope, the status is 0 whenever there are results.")]
    Grade {
        #[command(flatten)]
        args: grade::GradeArgs,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Run a script and print each event as a JSON object on its own line
    #[command(after_help = "Examples:
  kvorum trace story.kvorum --output events.ndjson")]
    Trace {
        /// The script to run
        file: PathBuf,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Search for bugs in thousands of simulated runs with random faults
    ///
    /// Press Ctrl-C to stop early and see the result so far.
    #[command(after_help = "Examples:
  kvorum swarm --seeds 0..10000
  kvorum swarm --rule-off step-down --shrink --link
  kvorum swarm --program raft.js --shrink
  kvorum swarm --on \"python3 raft.py\" --shrink --save found.trace")]
    Swarm {
        #[command(flatten)]
        args: swarm::SearchArgs,
        #[command(flatten)]
        output: swarm::FindingArgs,
    },
    /// Measure how fast this machine simulates a cluster
    #[command(after_help = "Examples:
  kvorum bench --json")]
    Bench {
        /// Print the results as a JSON object
        #[arg(long)]
        json: bool,
    },
}

impl Kvorum {
    /// Runs the command, or starts the local server if there's no command. `app` is the embedded
    /// browser app as a zip archive, which is empty if the binary doesn't include it.
    pub(crate) fn run(self, embedded_app: &'static [u8]) -> ExitCode {
        match self.command {
            None => {
                let serve = serve::simulated_cluster(&self.page, &self.store, embedded_app);
                self.page.options.run(serve)
            }
            Some(Command::Test(args)) => test::test(args),
            Some(Command::Open { run, program, page }) => {
                // A saved run can contain a JavaScript program, so open it in a worker process.
                let serve_run = serve::open_run(&run, program.as_deref(), &page, embedded_app);
                let javascript_threads = 1;
                exit_code(isolate(javascript_threads, || page.options.run(serve_run)))
            }
            Some(Command::Class(args)) => args.options.run(serve::class(&args, embedded_app)),
            Some(Command::Dump { source, salvage: true, output, .. }) => {
                exit_code(store::salvage(&source, &output))
            }
            Some(Command::Dump { source, connection, output, .. }) => {
                exit_code(store::dump(&source, &connection, &output))
            }
            Some(Command::Load { url, file, args }) => {
                exit_code(store::load(&url, file.as_deref(), &args))
            }
            Some(Command::Explain { logs, json }) => exit_code(explain::explain(logs, json)),
            Some(Command::Practice { args, output }) => {
                exit_code(output.redirect(|| practice::practice(&args, output.file())))
            }
            Some(Command::Etcd(args)) => args.page.options.run(serve::etcd(&args, embedded_app)),
            Some(Command::Nodes(args)) => args.page.options.run(serve::nodes(&args, embedded_app)),
            Some(Command::Completions { shell, output }) => exit_code(completions(shell, &output)),
            Some(Command::Batch(command)) => command.run(embedded_app),
        }
    }
}

/// Prints a completion script, or installs it in place of an earlier version's.
fn completions(shell: Shell, output: &OutputArgs) -> CommandResult {
    // A shell's folder for completions doesn't exist until something is installed there.
    output.create_folder()?;

    let is_same_script = |old: &str, new: &str| {
        let heading = |text: &str| text.trim_start().lines().next().map(str::to_owned);
        heading(old) == heading(new)
    };
    output.redirect_replacing(is_same_script, || Ok(print_completions(shell)))
}

fn print_completions(shell: Shell) -> ExitCode {
    // The generator would panic if it wrote directly to a closed pipe.
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Kvorum::command(), "kvorum", &mut script);
    print(format_args!("{}", String::from_utf8_lossy(&script)));
    ExitCode::SUCCESS
}

impl BatchCommand {
    /// Whether `--on` names etcd or a program, rather than Kvorum's own Raft implementation.
    fn starts_processes(&self) -> bool {
        let engine = match self {
            Self::Run(args) => args.on.as_deref(),
            Self::Swarm { args, .. } => args.on.as_deref(),
            _ => None,
        };
        engine.is_some_and(|engine| engine != "kvorum")
    }

    /// Returns the number of threads on which the command may run JavaScript, or `None` if the
    /// command doesn't need to be isolated in a worker process.
    fn javascript_threads(&self) -> Option<usize> {
        if self.starts_processes() {
            return None;
        }

        match self {
            // Any script, link, or saved run can contain a program.
            Self::Run(_) | Self::Replay { .. } | Self::Export(_) | Self::Trace { .. } => Some(1),
            Self::Swarm { args, .. } if args.program.is_some() => Some(bug_search::thread_count()),
            // `grade` isolates each program itself.
            Self::Grade { .. } => None,
            Self::Swarm { .. } | Self::Import(_) | Self::Bench { .. } => None,
        }
    }

    /// Runs the command. If it may run JavaScript, it runs in a worker process with limits, so that
    /// a runaway program results in an error message.
    fn run(self, embedded_app: &[u8]) -> ExitCode {
        // This has to precede `isolate`, so that both the worker and its parent survive Ctrl-C.
        if matches!(self, Self::Run(_) | Self::Swarm { .. })
            && let Err(error) = interrupt::install_handler()
        {
            return exit_code(Err(error).context("Couldn't set up Ctrl-C"));
        }

        exit_code(match self.javascript_threads() {
            Some(threads) => isolate(threads, || exit_code(self.dispatch(embedded_app))),
            None => self.dispatch(embedded_app),
        })
    }

    /// Runs the command in the current process.
    fn dispatch(self, embedded_app: &[u8]) -> CommandResult {
        if self.starts_processes() {
            platform::check_process_support()?;
        }
        match self {
            Self::Run(args) => run::run(args),
            Self::Replay { run, program, end, json } => {
                replay::replay(&run, program.as_deref(), end, json)
            }
            Self::Export(args) => args.output.redirect(|| export::export(&args, embedded_app)),
            Self::Import(args) => import::import(&args),
            Self::Grade { args, output } => output.redirect(|| grade::grade(&args, output.file())),
            Self::Trace { file, output } => output.redirect(|| run::trace(&file)),
            Self::Swarm { args, output } => swarm::swarm(&args, output),
            Self::Bench { json } => Ok(bench::bench(json)),
        }
    }
}
