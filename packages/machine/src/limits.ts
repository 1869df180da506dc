export const MAX_FRAME_BYTES = 1_048_576;
/** Maximum JSON size of one value. Base64 and the envelope take the rest of the frame. */
export const MAX_VALUE_BYTES = 750_000;
/** A larger backlog means that the peer is not reading, and the connection is closed. */
export const MAX_BACKLOG_BYTES = 64 * MAX_FRAME_BYTES;
/** How often a bulk message checks whether the connection is idle. */
export const BULK_LOOK_MS = 10;

/** Maximum unanswered calls per agent. Further calls wait in the hub. */
export const MAX_OPEN_CALLS = 256;
export const MAX_WAITING_CALLS = 4_096;
/** Higher than `MAX_OPEN_CALLS`, because an agent keeps running calls that the hub has abandoned. */
export const MAX_RUNNING_CALLS = 2 * MAX_OPEN_CALLS;
/** How often the hub sends one call before it gives the call up. */
export const MAX_ASKS = 10;

export const PING_MS = 5_000;
/** The hub closes a connection that has been idle for this long. */
export const HUB_PATIENCE_MS = PING_MS + 3_000;
/** The agent closes a connection that has been idle for this long. */
export const AGENT_PATIENCE_MS = 2 * PING_MS;
/** Time after a connection closes before the machine counts as silent. */
export const GRACE_MS = 2_000;
/**
 * Time from sending a call to its expiry. Shorter than `GRACE_MS`, so no call starts after the hub has abandoned it.
 */
export const BEGIN_WITHIN_MS = GRACE_MS - 100;
export const TICK_MS = 250;
/** A longer gap between two ticks is a stall of the hub, and counts against no agent. */
export const STALL_MS = 2 * TICK_MS;
/** How much faster one machine's clock may run than another's. */
export const DRIFT = 0.001;
/** A wall clock that gains this much on the monotonic one between two messages means that the machine has slept. */
export const SLEEP_MS = 1_000;
export const MAX_KNOWN_CARDS = 128;

/** Maximum number of unauthenticated connections. A new one evicts the oldest. */
export const MAX_STRANGERS = 128;
export const MAX_STRANGER_FRAMES = 8;
export const MAX_STRANGER_FRAME_BYTES = 32_768;
/**
 * Timeout for the dial, which takes four round trips with DNS and TLS. It applies again to the handshake that follows.
 */
export const HANDSHAKE_MS = 5_000;
export const MAX_SOCKETS = 2_048;

export const FIRST_RETRY_MS = 50;
/**
 * Retry delay while no hub answers. An attempt costs a few packets, and agents reconnect to a restarted hub within 1 s.
 */
export const ABSENT_RETRY_MS = 500;
/** Retry delay while a hub answers but refuses. */
export const REFUSED_RETRY_MS = 5_000;

export const JOIN_CODE_MS = 15 * 60_000;
export const MAX_JOIN_ATTEMPTS = 3;
