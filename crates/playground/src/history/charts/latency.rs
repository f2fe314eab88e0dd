//! A compact histogram of commit latencies.
//!
//! Each power of two is divided into the same number of bins, so the median has the same relative
//! error no matter how large the latencies are.

use kvorum_determinism::time::Duration;

use super::Latency;

/// The number of bits after a latency's leading 1 that determine its bin.
const PRECISION_BITS: u32 = 6;
const BINS_PER_POWER_OF_TWO: u64 = 1 << PRECISION_BITS;

#[derive(Clone, Debug, Default)]
pub(super) struct LatencyHistogram {
    /// Only the nonempty bins, in ascending order.
    bins: Vec<Bin>,
    worst: Duration,
}

#[derive(Clone, Copy, Debug)]
struct Bin {
    number: u16,
    count: u64,
}

impl LatencyHistogram {
    pub(super) fn add(&mut self, latency: Duration) {
        self.add_to_bin(bin_number(latency), 1);
        self.worst = self.worst.max(latency);
    }

    /// Adds all of another histogram's samples to this one.
    pub(super) fn merge(&mut self, other: &Self) {
        for bin in &other.bins {
            self.add_to_bin(bin.number, bin.count);
        }
        self.worst = self.worst.max(other.worst);
    }

    /// Adds `count` samples to a bin, creating the bin if it doesn't exist yet.
    fn add_to_bin(&mut self, number: u16, count: u64) {
        match self.bins.binary_search_by_key(&number, |bin| bin.number) {
            Ok(index) => self.bins[index].count += count,
            Err(index) => self.bins.insert(index, Bin { number, count }),
        }
    }

    /// Returns the median and worst latencies, or `None` if the histogram is empty.
    pub(super) fn summary(&self) -> Option<Latency> {
        let total_count: u64 = self.bins.iter().map(|bin| bin.count).sum();
        let median_rank = total_count.div_ceil(2);

        let mut cumulative_count = 0;
        for bin in &self.bins {
            cumulative_count += bin.count;
            if cumulative_count >= median_rank {
                // Rounding up to the top of the bin must not push the median above the maximum.
                let median = bin_upper_bound(bin.number).min(self.worst);
                return Some(Latency { median, worst: self.worst });
            }
        }
        None
    }
}

/// Finds the histogram bin for a latency. Like a floating-point number, a bin number combines an
/// exponent with the latency's most significant bits.
pub(super) fn bin_number(latency: Duration) -> u16 {
    let micros = latency.as_micros();
    let exponent = micros.checked_ilog2().unwrap_or(0).saturating_sub(PRECISION_BITS);
    let mantissa = micros >> exponent;

    // The exponent is below 58 and the mantissa is below 128, so the result always fits.
    let number = u64::from(exponent) * BINS_PER_POWER_OF_TWO + mantissa;
    u16::try_from(number).unwrap_or(u16::MAX)
}

/// The highest latency that falls into a bin. This reverses [`bin_number`], filling in the low bits
/// that it discarded with ones.
pub(super) fn bin_upper_bound(number: u16) -> Duration {
    let number = u64::from(number);
    // The mantissa's leading 1 adds one to this quotient.
    let exponent = (number / BINS_PER_POWER_OF_TWO).saturating_sub(1);
    let mantissa = number - exponent * BINS_PER_POWER_OF_TWO;

    let low_bits = (1 << exponent) - 1;
    Duration::from_micros((mantissa << exponent) + low_bits)
}
