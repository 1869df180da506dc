/**
 * The limit on connections to the presence socket. Beyond it, the oldest connection with no accepted presence is
 * dropped.
 */
export const MAX_PRESENCE_CONNECTIONS = 8_192;
/** Limits on the presence socket for each user other than the observer's own. A program needs one connection. */
export const USER_SHARE = {
  connections: 16,
  /**
   * A connection with no accepted presence is closed after this time. The program then reconnects and resends its
   * presence.
   */
  proveWithinMs: 30_000,
  /** How much is read in each period. The rest waits in the kernel, charged to the sender. */
  lines: 100,
  bytes: 262_144,
  periodMs: 1_000,
} as const;
/** The limit on linked daemons: one, plus room for one that is being replaced. */
export const MAX_LINKS = 4;
/** The limit on bytes buffered for one link. A slower link is closed, and gets the full state when it reconnects. */
export const MAX_LINK_BACKLOG_BYTES = 8 * 1024 * 1024;
/** A new link gets the Ready receipts of this many of the newest activations. They must fit its backlog. */
export const MAX_RESENT_RECEIPTS = 512;
/** The limit on bytes of hints buffered for one workload. Further hints are dropped. */
export const MAX_HINT_BACKLOG_BYTES = 65_536;
/** How long presences that changed nothing are batched under one signature, in milliseconds. */
export const REFRESH_MS = 1_000;
/** How often a standby checks whether the incumbent's store is free, in milliseconds. */
export const TAKE_OVER_EVERY_MS = 1_000;
/** After the incumbent disconnects: the faster check interval, and how many checks use it. */
export const TAKE_OVER_HURRY_MS = 20;
export const TAKE_OVER_HURRIES = 25;
/** The range of the backoff between a standby's attempts to connect to the incumbent, in milliseconds. */
export const DIAL_FROM_MS = 50;
export const DIAL_TO_MS = 5_000;
/** The limit on bytes of statuses in one batch. With its signature and base64, a batch stays below the line limit. */
export const MAX_BATCH_BYTES = 131_072;
/** How many statement sequence numbers one run of the observer may use. The next run begins above them. */
export const SEQUENCES_PER_ERA = 2 ** 32;
