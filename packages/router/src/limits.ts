/** Every queue, wait and buffer of the router has its limit here; a route's own limits come with its contract. */
export const LIMITS = {
  routes: 4_096,
  membersPerRoute: 64,
  /** The most that a route contract may ask for. */
  contractHoldMs: 60_000,
  contractHoldRequests: 100_000,
  contractHoldBytes: 1_073_741_824,
  /** The longest hold; it ends by itself then. */
  holdTermMs: 120_000,
  /** The longest wait in a long hold. */
  longHoldMs: 600_000,
  /** How many held requests go on at once. The rest follows in batches, which keeps the router responsive. */
  release: { first: 1_024, batch: 128, everyMs: 50 },
  /** The longest that a share stands without a renewal. */
  shareTermMs: 120_000,
  /** Distinct clients of one side of a share are counted up to this. */
  countedClients: 10_000,
  /** The longest drain that may be asked for. */
  drainMs: 86_400_000,
  /** Before a drain ends, its streams are told for this long, or for half of a shorter drain. */
  noticeMs: 5_000,
  /** The longest idle time that a route contract may ask for. */
  contractIdleMs: 86_400_000,
  /** Between two looks for the listener of a member that lives and does not listen. */
  absentLookMs: { first: 20, longest: 1_000 },
  trustedProxies: 256,
  /** When a stream has been still for this long, its peer is asked whether it is there (TCP keep-alive). */
  keepAliveProbeMs: 60_000,
  /** What a held stream counts for; nothing of it is read. */
  heldStreamBytes: 1_024,

  /** How much of one request's body is kept so that the request can be sent once more. */
  keptBodyBytes: 262_144,
  /** What a held request may occupy beside its header: the stream buffer that fills before reading pauses. */
  bufferedBodyBytes: 65_536,
  /** How long a request rejected before effect waits for a switch that nobody announced. */
  rejectedWaitMs: 250,

  connectMs: 5_000,
  /** From the end of a request to the head of its answer, unless its route says otherwise. */
  answerMs: 300_000,
  /** Idle backend connections are dropped before a usual backend would drop them, which would race with a request. */
  backendIdleMs: 1_000,
  backendIdleConnections: 256,
  /** A new connection without a word for so long may wait for others to end: a backend may serve one at a time. */
  backendMuteMs: 1_000,
  backendHeaderBytes: 65_536,

  /** One listener's, whichever of its routes they are for. */
  clientConnectionsPerListener: 16_384,
  clientIdleMs: 75_000,
  clientHeaderMs: 30_000,
  clientHeaderBytes: 16_384,
  /** Between two pieces of a request's body, until the answer begins. */
  clientBodyMs: 300_000,
  /** How long a client may take to read the end of an answer that the router has whole. */
  clientFlushMs: 3_600_000,
  /** How long what a client still sends is read away after its last answer. */
  lingerMs: 5_000,
  /** How often connections are held to their times. */
  sweepMs: 1_000,
  chunkLineBytes: 4_096,
  trailerBytes: 16_384,

  /** Of one connection, at once. */
  http2Streams: 128,
  /** What a peer may send ahead: an upload moves one such window for each round trip. */
  http2StreamWindowBytes: 262_144,
  http2SessionWindowBytes: 1_048_576,
  http2SessionMegabytes: 64,
  http2InterimAnswers: 16,
  /** How long a router that was succeeded waits for a quiet moment to send a client away. */
  http2GoawayMs: 2_000,
  /** A service may end a connection on which many streams were reset, and every client's call with it. */
  http2ResetsPerSession: 100,
  /** A connection to a service is replaced long before its stream numbers run out. */
  http2RequestsPerSession: 1_000_000,

  /** Routes told apart by name that may share a listener, and names of one route. */
  routesPerListener: 4_096,
  namesPerRoute: 256,
  prefixesPerRoute: 64,
  certificatesPerRoute: 64,
  certificateFileBytes: 1_048_576,
  handshakeMs: 10_000,
  /** Changes of certificate files are taken together for this long, since a pair is two files. */
  certificateSettleMs: 200,
  listenBacklog: 4_096,

  regionPeers: 256,
  /** Between two exchanges of stamps with a router that answers, and with one that does not. */
  exchangeEveryMs: { up: 1_000, down: 250 },
  /** For a connection to another router, and for its answer in an exchange. */
  peerMs: 2_000,
  /** Answers and streams that have begun outlast a silence of their home for so long. */
  peerSilenceMs: 10_000,
  peerLineBytes: 4_194_304,
  /** From an edge to the old home, and from there to the new one. */
  passes: 2,
  /** A client's head, and what the first router has added. */
  passedHeaderBytes: 65_536,
  /** Between two attempts to serve a route of the region that cannot listen or lacks its certificate. */
  edgeRetryMs: { first: 1_000, longest: 15_000 },

  controlConnections: 16,
  observations: 1_024,
  observationMs: 30_000,
  /** From the connection through the stable address to the member's own. */
  observeStreamMs: 4_000,
  /** How long a stopping router lets open requests end. */
  stopMs: 5_000,
  /** How long a router lets them end whose successor serves already. */
  succeededMs: 30_000,
  /** How long a router whose successor failed waits for its own lock, and how often it looks. */
  takeBackMs: 2_000,
  takeBackEveryMs: 20,

  /** Faults of our own on one route that are told as repeated, and after how long without another they are over. */
  repeatedFaults: 3,
  faultsOverMs: 600_000,

  logLinesPerSecond: 50,
} as const;
