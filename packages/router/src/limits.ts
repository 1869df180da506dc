/** Every queue, wait and buffer of the router has its limit here; a route's own limits come with its contract. */
export const LIMITS = {
  routes: 4_096,
  membersPerRoute: 64,
  /** The websites of a route beside its first. */
  websitesPerRoute: 64,
  /** The most that a route contract may ask for. */
  contractHoldRequests: 100_000,
  contractHoldBytes: 1_073_741_824,
  /** The longest hold. After this time it expires. */
  holdTermMs: 120_000,
  /** The longest wait in a long hold, or in a move. */
  longHoldMs: 600_000,
  /** A route stops quiescing if `quiesce` is not called again within this time. */
  quiesceTermMs: 5_000,
  /**
   * A request that has been open this long counts as slow. A quiescing route holds all new requests unless it is
   * waiting for a slow one.
   */
  slowRequestMs: 1_000,
  /** How often a quiescing route looks whether its waiting requests may pass. */
  reconsiderMs: 250,
  /**
   * A quiescing route measures the response times of at most `timedPages` pages. It identifies a page by the first
   * `timedTargetBytes` bytes of the request's target.
   */
  timedPages: 4_096,
  timedTargetBytes: 256,
  /** How many held requests are released at once. The rest follow in batches, which keeps the router responsive. */
  release: { first: 1_024, batch: 128, everyMs: 50 },
  /** The longest time that a share lasts without a renewal. */
  shareTermMs: 120_000,
  /** The limit on distinct clients counted for each side of a rollout. */
  countedClients: 10_000,
  /** For each service with a login: the cookies whose signature is remembered, and the unexpired used tickets. */
  provenVisits: 4_096,
  redeemedTickets: 4_096,
  /** After a login, a visitor who wanted a longer path and query gets the website's front page. */
  returnPathCharacters: 2_000,
  /** The longest drain that may be asked for. */
  drainMs: 86_400_000,
  /** Streams get this much notice before a drain ends, or half of a shorter drain. */
  noticeMs: 5_000,
  /** The longest idle time that a route contract may ask for. */
  contractIdleMs: 86_400_000,
  /** The interval between checks for the listener of a member that is alive but not listening. */
  absentLookMs: { first: 20, longest: 1_000 },
  /** The entries of one list of trusted proxies or allowed clients. */
  addressRanges: 256,
  /** The idle time after which TCP keep-alive probes a stream's peer. */
  keepAliveProbeMs: 60_000,
  /** The size charged for a held stream. None of its data is read. */
  heldStreamBytes: 1_024,

  /** How much of one request's body is kept so that the request can be sent once more. */
  keptBodyBytes: 262_144,
  /** The bytes that a held request may buffer, apart from its head, before reading pauses. */
  bufferedBodyBytes: 65_536,
  /** How long a request waits for an unannounced switch, after the service rejected it without acting on it. */
  rejectedWaitMs: 250,

  connectMs: 5_000,
  /** The timeout from the end of a request to the head of its response, unless the route sets another. */
  answerMs: 300_000,
  /**
   * The router closes an idle backend connection within this time, before a typical backend would. A close by the
   * backend could race with a new request.
   */
  backendIdleMs: 1_000,
  backendIdleConnections: 256,
  /** The most clients for which a member that sees their addresses keeps connections open. */
  clientPools: 1_024,
  /** The most connections that are opened to a staged member before its switch. */
  connectionsAhead: 64,
  /** A former member's idle connections close this long after a switch, so that the held requests go out first. */
  leaveMs: 10,
  /**
   * If a new backend connection gets no reply for this long, the pool retires its other connections, because the
   * backend may serve only one at a time.
   */
  backendMuteMs: 1_000,
  backendHeaderBytes: 65_536,

  /** The most client connections on one listener, across all its routes. */
  clientConnectionsPerListener: 16_384,
  clientIdleMs: 75_000,
  clientHeaderMs: 30_000,
  clientHeaderBytes: 16_384,
  /** The timeout between two pieces of a request's body. It applies until the response begins. */
  clientBodyMs: 300_000,
  /** How long a client may take to read the end of a response that the router has fully received. */
  clientFlushMs: 3_600_000,
  /** How long the router reads and discards a client's input after its last response. */
  lingerMs: 5_000,
  /** How often connections are checked for timeouts. */
  sweepMs: 1_000,
  chunkLineBytes: 4_096,
  trailerBytes: 16_384,

  /** Concurrent streams on one connection. */
  http2Streams: 128,
  /** The flow-control window. An upload moves one window for each round trip. */
  http2StreamWindowBytes: 262_144,
  http2SessionWindowBytes: 1_048_576,
  http2SessionMegabytes: 64,
  http2InterimAnswers: 16,
  /** How long a replaced router waits for a quiet moment to send GOAWAY. */
  http2GoawayMs: 2_000,
  /**
   * A connection to a service is replaced after this many stream resets. The service may close a connection with many
   * resets, which would fail every client's call on it.
   */
  http2ResetsPerSession: 100,
  /** A connection to a service is replaced long before its stream numbers run out. */
  http2RequestsPerSession: 1_000_000,

  /** The limits on name-based routes that share a listener, and on the names of one route. */
  routesPerListener: 4_096,
  namesPerRoute: 256,
  prefixesPerRoute: 64,
  certificatesPerRoute: 64,
  certificateFileBytes: 1_048_576,
  handshakeMs: 10_000,
  /** Changes to certificate files are batched for this long, because a pair is two files. */
  certificateSettleMs: 200,
  listenBacklog: 4_096,

  regionPeers: 256,
  /** The interval between stamp exchanges with a router that replies (`up`) and with one that does not (`down`). */
  exchangeEveryMs: { up: 1_000, down: 250 },
  /** The timeout for connecting to another router, and for its reply in a stamp exchange. */
  peerMs: 2_000,
  /** How long responses and streams in progress survive while their home is silent. */
  peerSilenceMs: 10_000,
  peerLineBytes: 4_194_304,
  /** The limit on forwarding hops: from the first router to the old home, and from there to the new one. */
  passes: 2,
  /** The limit for a client's head plus the headers that the first router added. */
  passedHeaderBytes: 65_536,
  /** The delay between attempts to serve a route of the region that cannot listen or lacks its certificate. */
  edgeRetryMs: { first: 1_000, longest: 15_000 },
  /** The longest time for which a service's old machine may be told to forward. */
  forwardingMs: 14 * 86_400_000,
  /** How many listeners of the new machine it tries. */
  entrances: 64,

  controlConnections: 16,
  observations: 1_024,
  observationMs: 30_000,
  /** The timeout from connecting to the stable address until the connection to the member is made. */
  observeStreamMs: 4_000,
  /** How long a stopping router waits for open requests. */
  stopMs: 5_000,
  /** How long a router waits for open requests once its successor is serving. */
  succeededMs: 30_000,
  /** How long a router whose successor failed tries to retake its lock, and how often. */
  takeBackMs: 2_000,
  takeBackEveryMs: 20,

  /**
   * How many internal faults on one route are reported as repeated, and the quiet time after which they count as over.
   */
  repeatedFaults: 3,
  faultsOverMs: 600_000,

  /** A body shorter than this is not compressed, because it fits into one packet anyway. */
  compressFromBytes: 1_024,
  /**
   * Once compression has used this much of a second, all routes send uncompressed bytes for the rest of that second.
   */
  compressMsPerSecond: 250,
  /** What a compressed answer keeps in memory between two pieces. */
  compressWindowBytes: 8_192,

  logLinesPerSecond: 50,
} as const;

/** How long a request waits for a service that sleeps. A wake that takes longer has failed. */
export const WAKE_MS = 120_000;
