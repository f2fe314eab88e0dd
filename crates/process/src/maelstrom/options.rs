//! The settings of a cluster of processes.

use std::path::PathBuf;
use std::time::Duration;

use clap::ValueEnum;
use kvorum_determinism::rng::Rng;
use kvorum_trace::Dialect;

use super::{MessageLog, NodeCommand, NodeNames};

/// The maximum cluster size, which is the most that Maelstrom's exercises use.
pub const MAX_PROCESS_NODES: u32 = 25;

pub const DEFAULT_PROCESS_NODES: u32 = 5;

/// How long Maelstrom waits for `init_ok`.
const MAELSTROM_INIT_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Clone, Debug)]
pub struct Options {
    pub program: NodeCommand,
    pub node_count: u32,
    /// Whether the program's [names](NodeNames) begin with `n0`.
    pub has_n0: bool,
    /// The folder that contains each node's data folder.
    pub data_folder: PathBuf,
    /// The mean delay added to each message.
    pub latency: Duration,
    pub latency_distribution: LatencyDistribution,
    /// How long a client waits for a response.
    pub client_timeout: Duration,
    /// The program's names for Raft's messages.
    pub dialect: Dialect,
    pub conventions: Conventions,
    pub message_log: MessageLog,
}

/// Whose rules apply where Kvorum and Maelstrom differ.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Conventions {
    /// Latency applies to clients, so that the app can show their requests, but not to services.
    #[default]
    Kvorum,
    /// Latency applies to services but not to clients, and a response must have exactly the fields
    /// that its type calls for.
    Maelstrom,
}

/// How the delays of messages vary.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum LatencyDistribution {
    #[default]
    Constant,
    Uniform,
    Exponential,
}

impl LatencyDistribution {
    /// Draws a random delay for one message, such that the delays average out to `mean`.
    pub(super) fn draw(self, mean: Duration, rng: &mut Rng) -> Duration {
        // This is never zero, which would make an exponential delay infinite.
        let fraction = rng.range(1..=1_000_000) as f64 / 1e6;
        match self {
            Self::Constant => mean,
            Self::Uniform => mean.mul_f64(2.0 * fraction),
            Self::Exponential => mean.mul_f64(fraction.recip().ln()),
        }
    }
}

impl Options {
    /// Returns the default options, which are five nodes with no latency.
    pub fn new(program: NodeCommand, data_folder: PathBuf) -> Self {
        Self {
            program,
            node_count: DEFAULT_PROCESS_NODES,
            has_n0: false,
            data_folder,
            latency: Duration::ZERO,
            latency_distribution: LatencyDistribution::Constant,
            client_timeout: Duration::from_secs(5),
            dialect: Dialect::default(),
            conventions: Conventions::Kvorum,
            message_log: MessageLog::default(),
        }
    }

    pub fn names(&self) -> NodeNames {
        NodeNames { count: self.node_count, has_n0: self.has_n0 }
    }

    /// The folder in which a node keeps its data.
    pub fn node_folder(&self, node: u32) -> PathBuf {
        self.data_folder.join(self.names().name(node))
    }

    pub(crate) fn follows_maelstrom(&self) -> bool {
        self.conventions == Conventions::Maelstrom
    }

    /// How long a node can take to respond to `init` before it's reported as a problem.
    pub(super) fn init_timeout(&self) -> Duration {
        match self.conventions {
            Conventions::Kvorum => self.client_timeout,
            Conventions::Maelstrom => self.client_timeout.max(MAELSTROM_INIT_TIMEOUT),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn latency_distributions_have_the_same_mean_but_different_maximums() {
        use LatencyDistribution::{Constant, Exponential, Uniform};

        // All numbers are in milliseconds.
        for (distribution, max_delay_range) in
            [(Constant, 100..101), (Uniform, 190..201), (Exponential, 500..1_400)]
        {
            let mut rng = Rng::new(1, 0);
            let draw = |_| distribution.draw(Duration::from_millis(100), &mut rng).as_millis();
            let delays: Vec<_> = (0..10_000).map(draw).collect();

            assert!(
                (95..105).contains(&(delays.iter().sum::<u128>() / 10_000)),
                "{distribution:?}"
            );
            assert!(max_delay_range.contains(delays.iter().max().unwrap()), "{distribution:?}");
        }
    }
}
