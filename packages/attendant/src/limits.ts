/** Every queue, wait and buffer of the attendant has its limit here. */
export const LIMITS = {
  /** The most programs that one attendant attends. */
  targets: 10_000,
  /** The most connection probes and command probes that run at once. The rest are queued. */
  connections: 64,
  commands: 8,

  /** How much of a response is read. It is longer than any secret, so no secret is truncated before redaction. */
  bodyBytes: 262_144,
  /** How much of a response or a command's output is shown. */
  shownCharacters: 200,
  /** A command that writes more is killed, and its reading is bad. */
  outputBytes: 1_048_576,
  /** How long to wait for a killed command to exit. */
  commandEndMs: 2_000,
  /** How long to wait for remaining output after a command exits. */
  outputEndMs: 100,
  /** The limits for a probe server's reply. JSON may need six bytes for each byte of output. */
  reply: { bytes: 2_097_152, saidCharacters: 500 },

  /** The first probe interval while a program starts. It grows by `growth` up to the program's normal interval. */
  quickMs: { connection: 10, command: 100, growth: 1.2 },
  /**
   * From a grant until the program first answers, the probe interval is `shareOfStart` of the time since the grant, and
   * at least `leastMs`.
   */
  afterGrant: { leastMs: 2, shareOfStart: 0.02 },
  /** Healthy programs are probed together on these ticks. Each uses the longest tick that its interval allows. */
  probeTicksMs: [5_000, 1_000, 250],
  /** After the attendant restarts, the first probes are spread over this period. */
  spreadMs: 1_000,
  /**
   * The presences sent in one burst, and the pause that lets receivers read them. Even the largest burst fits well
   * within a connection's buffer limit.
   */
  burst: { presences: 250, pauseMs: 100 },

  /** The most lines that one run of the attendant logs. */
  logLines: 10_000,
  controlConnections: 16,
  /** Entries of one page of a list. */
  page: 100,
} as const;
