//! The CLI's commands, with their `--help` texts.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{CommandFactory, Parser, Subcommand};
use clap_complete::Shell;
use kvorum_process::platform;

use super::isolation::isolate;
use super::output::print;
use super::real::nodes;
use super::{
    BinaryName, CommandResult, bench, exit_code, explain, export, grade, help, import, practice,
    replay, run, search, serve, store, swarm, test,
};

const STATUSES: &str = "Exit status: 0 on success, 1 if a script, run or answer failed its \
    checks, 2 if the result is inconclusive or the command could not run";

/// A distributed key-value store that you can see and break: a whole Raft cluster in a page.
///
/// Without a command, Kvorum serves the page to this machine and opens it. The page and the
/// terminal use the same cluster.
#[derive(Parser)]
#[command(help_template = help::template(
    &Command::augment_subcommands(clap::Command::new("kvorum"))
))]
#[command(name = "kvorum", version, args_conflicts_with_subcommands = true)]
#[command(after_help = format!("Examples:
  kvorum
  kvorum --port 9000 --no-open
  kvorum --data my-cluster
  kvorum --data my-cluster --listen 10.0.0.1:8080 --token-file token
  curl \"http://localhost:8080/set?key=myKey&value=myValue\"

{STATUSES}"))]
pub(super) struct Kvorum {
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    page: serve::PageArgs,
    #[command(flatten)]
    data: serve::DataArgs,
    #[command(flatten)]
    listen: store::ListenArgs,
}

/// Kvorum without a browser.
#[derive(Parser)]
#[command(name = "headless", version, after_help = STATUSES)]
pub(super) struct Headless {
    #[command(subcommand)]
    command: HeadlessCommand,
}

#[derive(Subcommand)]
enum Command {
    /// Test your own program under faults, and report what broke
    ///
    /// Uses simulated time for JavaScript and for programs that ask for ticks, and real time for
    /// all others. The first failure ends the test, and is saved for the page. Ctrl-C prints the
    /// result so far.
    #[command(after_help = "Examples:
  kvorum test raft.js
  kvorum test python3 raft.py --time-limit 5m
  kvorum test ./my-raft --junit kvorum.xml
  kvorum test node gossip.js --workload broadcast
  kvorum test -w broadcast --bin ./node --node-count 25 --time-limit 20 --rate 100 --latency 100
  kvorum test -- ./my-raft --seed 7     # all after -- is for the program

Exit status: 0 if the test passed, 1 if a property broke, 2 if it is inconclusive or could not run")]
    Test(test::TestArgs),
    /// Show a saved run or a trace on the page
    #[command(after_help = "Examples:
  kvorum open run-7.kvorum
  kvorum open storm-7.trace --port 9000")]
    Open {
        /// A saved run, a trace, a script, a link, or a file that contains a link
        run: String,
        /// Play the run's actions on this code instead: a folder of Go, or a file of JavaScript
        #[arg(long, value_name = "TARGET")]
        program: Option<String>,
        #[command(flatten)]
        page: serve::PageArgs,
    },
    /// Lead a class: students on this network follow your page and use your cluster
    #[command(after_help = "Examples:
  kvorum class
  kvorum class --data week-3
  kvorum class --listen 0.0.0.0:9000")]
    Class {
        /// The address to listen on
        #[arg(long, default_value = "0.0.0.0:8080")]
        listen: SocketAddr,
        #[command(flatten)]
        options: serve::Options,
        #[command(flatten)]
        data: serve::DataArgs,
    },
    /// Say whether Raft can reach these logs, who can win, and which entries are safe
    #[command(after_help = "Examples:
  kvorum explain \"5 6 7 / 5 8 / 5 8\"
  kvorum explain --json \"1 2 4 down / 1 2 / 1 2 / 1 / 1 3\"
  kvorum explain < logs.txt")]
    Explain {
        /// The terms of each log, in quotes, with / between the nodes and - for an empty log.
        /// Without them, stdin has one node in each line
        #[arg(allow_hyphen_values = true)]
        logs: Option<String>,
        /// Print one JSON object, with a script that plays to these logs
        #[arg(long)]
        json: bool,
    },
    /// Print a worksheet of practice problems and its answer key
    ///
    /// Each problem asks the student to act as a Raft node or to reason about a set of logs. The
    /// worksheet is written in Markdown, and the answer key follows the last problem.
    ///
    /// The same seed, count, and kinds always produce the same problems, so you can print a
    /// worksheet again later or give each student a different one.
    #[command(after_help = "Examples:
  kvorum practice --seed 7 --count 20 > worksheet.md
  kvorum practice --kinds vote,append
  kvorum practice --seed 7 --count 1000 --json > problems.jsonl")]
    Practice(practice::PracticeArgs),
    /// Run a real etcd cluster, and show its nodes and their messages on the page
    #[command(after_help = "Examples:
  kvorum etcd
  kvorum etcd 5 --fast --new
  kvorum etcd --new --storm 2m
  kvorum etcd --endpoints http://etcd1:2379,http://etcd2:2379,http://etcd3:2379
  kvorum etcd --endpoints etcd1,etcd2,etcd3 --write --listen 10.0.0.1:8080 --token-file token

Etcd itself is the one on the PATH, or the program that the variable ETCD names.")]
    Etcd(serve::EtcdCommand),
    /// Run your own program as a cluster, and show its nodes and their messages on the page
    ///
    /// The program is started once for each node, and speaks Maelstrom's protocol on stdin and
    /// stdout. The variable KVORUM_DATA names the node's own folder, which survives a kill.
    ///
    /// A folder of Go, such as a lab of MIT's course 6.5840, runs inside the page in simulated time
    /// instead. Whenever a file is saved, Kvorum builds it again and plays the same actions on the
    /// new code.
    #[command(after_help = "Examples:
  kvorum nodes python3 raft.py
  kvorum nodes ./my-raft --nodes 3 --latency 100
  kvorum nodes python3 raft.py --storm 60s
  kvorum nodes 6.5840/src --part 3B
  kvorum nodes -- ./my-raft --data here     # all after -- is for the program")]
    Nodes(serve::NodesCommand),
    #[command(flatten)]
    Headless(HeadlessCommand),
    /// Print all keys and values, as one JSON object a line
    #[command(after_help = "Examples:
  kvorum dump http://localhost:8080 > data.jsonl
  kvorum dump my-cluster
  kvorum dump --salvage my-cluster > intact.jsonl
  kvorum dump my-cluster/replaced-1.kvorum")]
    Dump {
        /// A running server, a folder of --data, a saved run, or a link
        #[arg(value_name = "FOLDER_OR_RUN_OR_URL")]
        source: String,
        /// Print the intact keys of a damaged folder, and say what is missing
        #[arg(long)]
        salvage: bool,
        #[command(flatten)]
        token: store::TokenArgs,
    },
    /// Set the keys of a dump in a running server
    ///
    /// Checks all lines first, and loads nothing if one is bad. Other keys of the store stay.
    #[command(after_help = "Examples:
  kvorum load http://localhost:8080 data.jsonl
  kvorum dump my-cluster | kvorum load http://localhost:8080")]
    Load {
        /// The address of the server
        url: String,
        /// Lines such as {"key":"color","value":"blue"}; by default, standard input
        file: Option<PathBuf>,
        #[command(flatten)]
        token: store::TokenArgs,
    },
    /// Print completions for a shell
    #[command(after_help = "Examples:
  kvorum completions bash > ~/.local/share/bash-completion/completions/kvorum
  kvorum completions fish > ~/.config/fish/completions/kvorum.fish")]
    Completions { shell: Shell },
}

/// The commands that need neither a browser nor a server.
#[derive(Subcommand)]
enum HeadlessCommand {
    /// Run scripts and report failed expectations, or test real processes under faults
    #[command(after_help = "Examples:
  kvorum run story.kvorum
  kvorum run --link --details story.kvorum
  kvorum run --program raft.js story.kvorum
  kvorum run --on etcd story.kvorum
  kvorum run --on \"python3 raft.py\" story.kvorum
  kvorum run --on \"python3 raft.py\" --simulated story.kvorum
  kvorum run --on \"python3 raft.py\" --storm 60s")]
    Run(run::RunArgs),
    /// Replay a saved run, a link or a trace, and check it
    ///
    /// Stops at the instant at which the run was saved. Prints the state of the nodes, the digest
    /// and the verdict on each property; for a trace, also the facts that contradict each other. If
    /// a property is violated, the run has failed.
    #[command(after_help = "Examples:
  kvorum replay run.kvorum
  kvorum replay storm.trace
  kvorum replay --end --json link.txt")]
    Replay {
        /// A link from the page, a file that contains one, a run saved by the page, a script, or a
        /// trace
        run: String,
        /// Play the run's actions on this code instead: a folder of Go, or a file of JavaScript
        #[arg(long, value_name = "TARGET")]
        program: Option<String>,
        /// Replay the run to its end instead
        #[arg(long)]
        end: bool,
        /// Print one JSON object
        #[arg(long)]
        json: bool,
    },
    /// Convert a run into a table or a picture, or write the page as one file
    ///
    /// Stops at the instant at which the run was saved.
    #[command(after_help = "Examples:
  kvorum export csv run.kvorum > events.csv
  kvorum export jepsen run.kvorum --into histories
  kvorum export space-time run.kvorum > picture.svg
  kvorum export page > kvorum.html
  kvorum export page assignment.txt > week-3.html")]
    Export(export::ExportArgs),
    /// Read the logs of a real cluster, and check them against Raft's guarantees
    ///
    /// Reads the logs of etcd, of hashicorp/raft (Consul, Nomad, Vault) and of MIT's course 6.5840,
    /// the trace of etcd's raft library, and a simple trace of your own program. Lists each change
    /// of leader with the lines that explain it. If a property is violated, the import has failed.
    /// The files may have 512 MB together.
    #[command(after_help = "Examples:
  kvorum import etcd1.log etcd2.log etcd3.log
  kvorum import --patterns my.patterns output.log --save run.trace")]
    Import(import::ImportArgs),
    /// Grade homework by replaying each answer
    #[command(after_help = "Examples:
  kvorum grade answers/
  kvorum grade --assignment assignment.txt --students --csv moodle.zip > grades.csv
  kvorum grade --assignment assignment.txt --gradescope submission/ > results.json")]
    Grade(grade::GradeArgs),
    /// Run a script and print each event as a JSON object on its own line
    #[command(after_help = "Examples:
  kvorum trace story.kvorum > events.ndjson")]
    Trace {
        /// The script
        file: PathBuf,
    },
    /// Search for bugs in thousands of simulated runs with random faults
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
        /// Print one JSON object
        #[arg(long)]
        json: bool,
    },
}

impl Kvorum {
    /// Parses the command line. The flags of `kvorum nodes` and `kvorum test` may follow the
    /// program's own arguments.
    pub(super) fn from_command_line() -> Self {
        let mut words: Vec<_> = std::env::args_os().collect();
        if let Some(name) = words.get(1).filter(|word| *word == "nodes" || *word == "test")
            && let Some(command) = Self::command().find_subcommand(name)
        {
            let rest = words.split_off(2);
            words.extend(nodes::flags_first(command, rest));
        }
        Self::parse_from(words)
    }

    pub(super) fn carry_out(self, inside: &'static [u8]) -> ExitCode {
        match self.command {
            None => self.page.options.run(serve::own(&self.page, &self.data, &self.listen, inside)),
            Some(Command::Test(args)) => test::test(&args),
            Some(Command::Open { run, program, page }) => {
                let show = serve::saved_run(&run, program.as_deref(), &page, inside);
                exit_code(isolate(1, || page.options.run(show)))
            }
            Some(Command::Class { listen, options, data }) => {
                options.run(serve::class(listen, &options, &data, inside))
            }
            Some(Command::Dump { source, salvage: true, .. }) => exit_code(store::salvage(&source)),
            Some(Command::Dump { source, token, .. }) => exit_code(store::dump(&source, &token)),
            Some(Command::Load { url, file, token }) => {
                exit_code(store::load(&url, file.as_deref(), &token))
            }
            Some(Command::Explain { logs, json }) => exit_code(explain::explain(logs, json)),
            Some(Command::Practice(args)) => exit_code(practice::practice(&args)),
            Some(Command::Etcd(args)) => args.page.options.run(serve::etcd(&args, inside)),
            Some(Command::Nodes(args)) => args.page.options.run(serve::nodes(&args, inside)),
            Some(Command::Completions { shell }) => {
                // The generator panics if its reader has left.
                let mut script = Vec::new();
                clap_complete::generate(shell, &mut Self::command(), "kvorum", &mut script);
                print(format_args!("{}", String::from_utf8_lossy(&script)));
                ExitCode::SUCCESS
            }
            Some(Command::Headless(command)) => command.carry_out(BinaryName::Kvorum, inside),
        }
    }
}

impl Headless {
    pub(super) fn carry_out(self, inside: &[u8]) -> ExitCode {
        self.command.carry_out(BinaryName::Headless, inside)
    }
}

impl HeadlessCommand {
    fn starts_processes(&self) -> bool {
        let engine = match self {
            Self::Run(args) => args.on.as_deref(),
            Self::Swarm { args, .. } => args.on.as_deref(),
            _ => None,
        };
        engine.is_some_and(|engine| engine != "kvorum")
    }

    /// On how many threads the command may run JavaScript. Any script, link or saved run can
    /// contain a program. `grade` isolates each program itself.
    fn javascript_threads(&self) -> Option<usize> {
        match self {
            _ if self.starts_processes() => None,
            Self::Run(_) | Self::Replay { .. } | Self::Export(_) | Self::Trace { .. } => Some(1),
            Self::Swarm { args, .. } if args.program.is_some() => Some(search::threads()),
            Self::Swarm { .. } | Self::Import(_) | Self::Grade(_) | Self::Bench { .. } => None,
        }
    }

    fn carry_out(self, name: BinaryName, inside: &[u8]) -> ExitCode {
        exit_code(match self.javascript_threads() {
            Some(threads) => isolate(threads, || exit_code(self.carry_out_here(name, inside))),
            None => self.carry_out_here(name, inside),
        })
    }

    fn carry_out_here(self, name: BinaryName, inside: &[u8]) -> CommandResult {
        if self.starts_processes() {
            platform::check_processes().map_err(|error| format!("error: {error}"))?;
        }
        match self {
            Self::Run(args) => run::run(&args),
            Self::Replay { run, program, end, json } => {
                replay::replay(&run, program.as_deref(), end, json)
            }
            Self::Export(args) => export::export(&args, inside),
            Self::Import(args) => import::import(&args),
            Self::Grade(arguments) => grade::grade(&arguments),
            Self::Trace { file } => run::trace(&file),
            Self::Swarm { args, output } => swarm::swarm(&args, output, name),
            Self::Bench { json } => Ok(bench::bench(json)),
        }
    }
}
