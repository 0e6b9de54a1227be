//! Values of `LANEMESH_TEST_OVERRIDES` for tests that run real lane processes.

/// The environment variable from which a debug build of a lane reads its overrides.
pub const ENV_VAR: &str = "LANEMESH_TEST_OVERRIDES";

/// The environment of a lane that starts no back office.
pub const NO_OFFICE: [(&str, &str); 1] = [("LANEMESH_OFFICE", "off")];

/// Overrides nothing, so the lane runs with the shipped defaults.
pub const NONE: &str = "";

/// Promotes new lanes to voters sooner and hashes PINs cheaply. Failure detection keeps its default timeouts,
/// so that a busy machine does not trigger extra elections or voter replacements.
pub const FAST: &str = "stable_for_ms=400,pin_memory_kib=8";

/// Like [`FAST`], but no election timeout expires during a test, no matter how long a process stalls. A lane
/// can then become the leader only by creating the store or through a leadership transfer.
pub const NO_ELECTIONS: &str = "stable_for_ms=400,pin_memory_kib=8,\
    rpc_timeout_ms=30000,election_min_ms=600000,election_max_ms=660000";
