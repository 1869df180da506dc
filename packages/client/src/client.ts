import type { IncomingMessage } from 'node:http';
import type {
  AccessLine,
  AddMachineRequest,
  AdoptionRequest,
  AdoptionResults,
  AnyPlanAnswer,
  ArtifactRequest,
  ArtifactUploaded,
  AuthorizationAnswer,
  AuthorizationRequest,
  Authorizations,
  BackupAnswer,
  BackupRequest,
  Backups,
  BatchAnswer,
  BatchPlan,
  BatchPlanRequest,
  BatchRequest,
  BuildAnswer,
  CertificateAnswer,
  CertificateList,
  ChangeVariablesRequest,
  CommandRequest,
  Doctor,
  EndSessionsRequest,
  ExecEvent,
  ExecInput,
  ExecRequest,
  ExportedBuild,
  FleetAnswer,
  FleetEnding,
  FleetEndRequest,
  GraphAnswer,
  History,
  Incidents,
  Inspect,
  JobRun,
  JobRunRequest,
  Jobs,
  KeyAnswer,
  Keys,
  LifeAnswer,
  LifeList,
  LifeRequests,
  LinkRequest,
  LogEnd,
  LogLine,
  LogLines,
  MachineInvitation,
  MachineList,
  MachineRemoval,
  MaintenanceRequest,
  Offsite,
  OffsiteBackupRequest,
  OffsiteInitRequest,
  OperationReceiptAnswer,
  PackageEvent,
  PackageRequest,
  PageAddress,
  PageLink,
  PlanAnswer,
  PushAnswer,
  Pushes,
  RegionAnswer,
  RegionRequest,
  RegionResults,
  Releases,
  Removal,
  RemoveMachineRequest,
  RemoveSecretRequest,
  RolloutAnswer,
  RolloutReceipt,
  RolloutRequest,
  RotateSecretKeyRequest,
  RouteMaintenance,
  RouteMaintenanceRequest,
  SecretChanges,
  SecretKeyRotated,
  SecretList,
  Sessions,
  SetSecretsRequest,
  Status,
  SteerVerb,
  TransactionAnswer,
  VariableChanges,
  VariableList,
  Verify,
  Version,
} from '@idunn/schemas';
import type { Answer } from '@idunn/schemas/answer';
import { PAGE_RELAY } from './api.ts';
import { type Followed, type FollowRequest, follow } from './transport/follow.ts';
import { askJson, askText, open, readAnswer } from './transport/request.ts';
import { type DaemonAddress, nameOfAddress } from './transport/tunnel.ts';
import { upload } from './transport/upload.ts';

export type LogQuery = {
  readonly activation?: string;
  readonly previous?: boolean;
  readonly process?: string;
  readonly replica?: number;
  /** ISO 8601. */
  readonly since?: string;
  /** Of each process. */
  readonly lines?: number;
  readonly follow?: boolean;
};

/** A browser's request to `port` of 127.0.0.1. */
interface RelayedRequest {
  readonly port: number;
  /** The id of the only link and session that the relay carries. */
  readonly session: string;
  readonly method: 'GET' | 'POST';
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  readonly signal: AbortSignal;
}

/** The daemon's API. Every answer is a value or a refusal; nothing here throws for what a person can meet. */
export interface Client {
  /** The path of the socket, or the name of the tunnel. */
  readonly socket: string;
  version(): Promise<Answer<Version>>;
  fleet(): Promise<Answer<FleetAnswer>>;
  /** With a `target`, `targets` holds only that one; an older daemon answers with all. */
  status(target?: string): Promise<Answer<Status>>;
  plan(target: string, ref: string | null, artifacts?: readonly ArtifactRequest[]): Promise<Answer<PlanAnswer>>;
  /** Sends a prebuilt artifact for an `up`. `bytes` is its size, or 0 if that is not known. */
  uploadArtifact(target: string, content: AsyncIterable<Uint8Array>, bytes: number): Promise<Answer<ArtifactUploaded>>;
  pushes(target: string): Promise<Answer<Pushes>>;
  /** Sends a Git pack with what the daemon lacks of a commit, which `plan` and `up` then take as their `ref`. */
  push(
    target: string,
    of: { commit: string; preview?: boolean },
    pack: AsyncIterable<Uint8Array>,
  ): Promise<Answer<PushAnswer>>;
  /** The plan that a rollback would run under. */
  rollbackPlan(target: string, to: string | null): Promise<Answer<PlanAnswer>>;
  /** `plan` and `rollbackPlan`, for a target that may be a static release. */
  anyPlan(...asked: Parameters<Client['plan']>): Promise<Answer<AnyPlanAnswer>>;
  anyRollbackPlan(target: string, to: string | null): Promise<Answer<AnyPlanAnswer>>;
  /** What a rollback can go to. Each release is verified, which takes as long as reading it. */
  releases(target: string): Promise<Answer<Releases>>;
  /** The builds that a target uses, and all that are retired or revoked. */
  lives(): Promise<Answer<LifeList>>;
  /** `build` is a digest or its first digits. The answer waits at most `waitMs` for a revoked build to be gone. */
  life(build: string, waitMs?: number): Promise<Answer<LifeAnswer>>;
  changeLife<V extends keyof LifeRequests>(build: string, verb: V, ask: LifeRequests[V]): Promise<Answer<LifeAnswer>>;
  command(request: CommandRequest): Promise<Answer<OperationReceiptAnswer>>;
  /** The target's newest rollout, ended or not. */
  rollout(target: string): Promise<Answer<RolloutAnswer>>;
  steerRollout(target: string, verb: SteerVerb, request: RolloutRequest): Promise<Answer<RolloutReceipt>>;
  submitBatch(request: BatchRequest): Promise<Answer<BatchAnswer>>;
  planBatch(request: BatchPlanRequest): Promise<Answer<BatchPlan>>;
  /** With `wait`, the answer is held back for a while if the batch still has the version `after`. */
  batch(id: string, wait?: { after?: number; signal: AbortSignal }): Promise<Answer<BatchAnswer>>;
  cancelBatch(id: string, reason?: string): Promise<Answer<BatchAnswer>>;
  transaction(id: string): Promise<Answer<TransactionAnswer>>;
  history(options: { subject?: string; limit?: number; before?: number }): Promise<Answer<History>>;
  logs(target: string, options: { lines?: number; activation?: string }): Promise<Answer<LogLines>>;
  /** Lines as they are written, until `signal` aborts or the log ends. */
  followLogs(target: string, options: { lines?: number; signal: AbortSignal }): Promise<Answer<AsyncIterable<string>>>;
  /** Lines with their process and time. One `LogEnd` follows those that were there. */
  readLogs(target: string, options: LogQuery, signal: AbortSignal): Promise<Answer<AsyncIterable<LogLine | LogEnd>>>;
  /** The requests that the target's route has answered. */
  readAccessLog(
    target: string,
    options: Pick<LogQuery, 'lines' | 'since' | 'follow'>,
    signal: AbortSignal,
  ): Promise<Answer<AsyncIterable<AccessLine>>>;
  setMaintenance(target: string, request: RouteMaintenanceRequest): Promise<Answer<RouteMaintenance>>;
  events(request: Omit<FollowRequest, 'socket'>): AsyncGenerator<Followed>;
  /** Runs a command, which ends when its events are no longer read. They stop short of `ended` if the daemon dies. */
  exec(request: ExecRequest): Promise<Answer<AsyncIterable<ExecEvent>>>;
  /** Answers once the command has taken the input; send the next piece only then. */
  execInput(run: string, input: ExecInput): Promise<Answer<{ readonly taken: boolean }>>;
  inspect(id: string): Promise<Answer<Inspect>>;
  /** Re-checks what is admitted from its bytes; with `source`, from the commit on. Takes as long as reading them. */
  verify(target: string, options: { source: boolean }): Promise<Answer<Verify>>;
  /** Those that are open, and with `all` those that are over. */
  incidents(options?: { subject?: string; all?: boolean }): Promise<Answer<Incidents>>;
  /** Of a target, of `profile:NAME` or of all. It reads the sources of those that do not run. */
  graph(subject?: string): Promise<Answer<GraphAnswer>>;
  jobs(target: string): Promise<Answer<Jobs>>;
  /** Answers once the run is recorded; `jobs` shows what comes of it. */
  runJob(request: JobRunRequest): Promise<Answer<JobRun>>;
  /** What is obtained by ACME, for one target or for all. */
  certificates(target?: string): Promise<Answer<CertificateList>>;
  /** Answers once the order is under way; `certificates` shows what comes of it. */
  renewCertificate(name: string): Promise<Answer<CertificateAnswer>>;
  doctor(): Promise<Answer<Doctor>>;
  keys(): Promise<Answer<Keys>>;
  createKey(target: string): Promise<Answer<KeyAnswer>>;
  /** Makes the service signer that the target's next deployment brings into service. */
  rotateKey(target: string, reason?: string): Promise<Answer<KeyAnswer>>;
  variables(target: string): Promise<Answer<VariableList>>;
  /** Edits `[environment]` of the binding, and deploys nothing. */
  changeVariables(target: string, request: ChangeVariablesRequest): Promise<Answer<VariableChanges>>;
  /** The secrets of one target, or of all; never a value. */
  secrets(target?: string): Promise<Answer<SecretList>>;
  setSecrets(target: string, request: SetSecretsRequest): Promise<Answer<SecretChanges>>;
  removeSecret(target: string, request: RemoveSecretRequest): Promise<Answer<SecretChanges>>;
  /** Replaces the machine's key, which encrypts the stored secrets. */
  rotateSecretKey(request: RotateSecretKeyRequest): Promise<Answer<SecretKeyRotated>>;
  authorizations(target: string): Promise<Answer<Authorizations>>;
  /** Submits a signed release authorization, a DSSE envelope. */
  authorize(target: string, envelope: AuthorizationRequest['envelope']): Promise<Answer<AuthorizationAnswer>>;
  /** Takes a backup. It answers once the file was read back whole. */
  backup(request: BackupRequest): Promise<Answer<BackupAnswer>>;
  /** One action of `idunn adopt`. It answers when the action has ended. */
  adopt<R extends AdoptionRequest>(request: R): Promise<Answer<AdoptionResults[R['action']]>>;
  backups(target: string): Promise<Answer<Backups>>;
  /** Checks a file as a restore of the target would. */
  verifyBackup(target: string, file: string): Promise<Answer<BackupAnswer>>;
  /** The backups in the bucket, read now. */
  offsite(): Promise<Answer<Offsite>>;
  /** Tests a bucket, and writes `[offsite]`. */
  initOffsite(request: OffsiteInitRequest): Promise<Answer<Offsite>>;
  /** Backs up every target and the fleet. It answers once all is in the bucket. */
  backUpOffsite(request: OffsiteBackupRequest): Promise<Answer<Offsite>>;
  /** A build that is sealed in the fleet or was taken in. */
  build(build: string): Promise<Answer<BuildAnswer>>;
  exportBuild(build: string): Promise<Answer<ExportedBuild>>;
  takeBuild(target: string, directory: string): Promise<Answer<BuildAnswer>>;
  /** Packs, pushes or pulls while its events are read. The last is the package or a refusal, unless the daemon dies. */
  transferPackage(request: PackageRequest): Promise<Answer<AsyncIterable<PackageEvent>>>;
  /** What a removal of the target would leave. It changes nothing. */
  removal(target: string, options: { deleteState: boolean }): Promise<Answer<Removal>>;
  /** Ends the observer, the helpers and the daemon of a fleet whose targets are all down. */
  endFleet(request: FleetEndRequest): Promise<Answer<FleetEnding>>;
  /** Enters an upgrade, or a backup of the fleet, in the history. */
  recordMaintenance(request: MaintenanceRequest): Promise<Answer<{ readonly recorded: true }>>;
  /** The region, read from the bucket and the routers now. `status` has it as it was last read. */
  region(): Promise<Answer<RegionAnswer>>;
  /** One action on the region. A move is answered once it is asked for; `region` shows what comes of it. */
  askRegion<R extends RegionRequest>(request: R): Promise<Answer<RegionResults[R['action']]>>;
  /** The machines with an agent. */
  machines(): Promise<Answer<MachineList>>;
  addMachine(request: AddMachineRequest): Promise<Answer<MachineInvitation>>;
  removeMachine(name: string, request: RemoveMachineRequest): Promise<Answer<MachineRemoval>>;
  /** Where the daemon listens for browsers. It first reads `[page]` of fleet.toml again. */
  page(): Promise<Answer<PageAddress>>;
  pageLink(request: LinkRequest): Promise<Answer<PageLink>>;
  sessions(): Promise<Answer<Sessions>>;
  /** Answers those that it has ended. */
  endSessions(request: EndSessionsRequest): Promise<Answer<Sessions>>;
  /** The daemon answers as it would answer the browser: with the rights of its session, or none. */
  relayPage(request: RelayedRequest): Promise<Answer<IncomingMessage>>;
  /** Prometheus text. */
  metrics(): Promise<Answer<string>>;
}

/** A client of the daemon that listens on `socket`. Opens nothing until it is asked something. */
export function createClient(socket: DaemonAddress): Client {
  const get = <T>(path: string): Promise<Answer<T>> => askJson<T>({ socket, method: 'GET', path });
  const post = <T>(path: string, body: unknown): Promise<Answer<T>> =>
    askJson<T>({ socket, method: 'POST', path, body });
  return {
    socket: nameOfAddress(socket),
    version: () => get('/v1/version'),
    fleet: () => get('/v1/fleet'),
    status: (target) => get(`/v1/status${query({ target })}`),
    plan: (target, ref, artifacts) => post('/v1/plan', { target, ref, artifacts }),
    uploadArtifact: (target, content, bytes) =>
      upload(socket, `/v1/targets/${encodeURIComponent(target)}/artifacts${query({ bytes })}`, content),
    pushes: (target) => get(`/v1/targets/${encodeURIComponent(target)}/pushes`),
    push: (target, of, pack) => upload(socket, `/v1/targets/${encodeURIComponent(target)}/pushes${query(of)}`, pack),
    rollbackPlan: (target, to) => post('/v1/plan/rollback', { target, to }),
    anyPlan: (target, ref, artifacts) => post('/v1/plan', { target, ref, artifacts }),
    anyRollbackPlan: (target, to) => post('/v1/plan/rollback', { target, to }),
    releases: (target) => get(`/v1/targets/${encodeURIComponent(target)}/releases`),
    lives: () => get('/v1/releases'),
    life: (build, waitMs) => get(`/v1/releases/${encodeURIComponent(build)}${query({ waitMs })}`),
    changeLife: (build, verb, ask) => post(`/v1/releases/${encodeURIComponent(build)}/${verb}`, ask),
    command: (request) => post('/v1/commands', request),
    rollout: (target) => get(`/v1/targets/${encodeURIComponent(target)}/rollout`),
    steerRollout: (target, verb, request) => post(`/v1/targets/${encodeURIComponent(target)}/rollout/${verb}`, request),
    submitBatch: (request) => post('/v1/batches', request),
    planBatch: (request) => post('/v1/batches/plan', request),
    batch(id, wait) {
      const path = `/v1/batches/${encodeURIComponent(id)}${query({ after: wait?.after })}`;
      return askJson({ socket, method: 'GET', path, ...(wait && { signal: wait.signal }) });
    },
    cancelBatch: (id, reason) => post(`/v1/batches/${encodeURIComponent(id)}/cancel`, { reason }),
    transaction: (id) => get(`/v1/transactions/${encodeURIComponent(id)}`),
    graph: (subject) => get(`/v1/graph${query(subject === undefined ? {} : { subject })}`),
    history: (options) => get(`/v1/history${query(options)}`),
    logs: (target, options) => get(`/v1/targets/${encodeURIComponent(target)}/logs${query(options)}`),
    followLogs: (target, { lines, signal }) =>
      streamLines(socket, `/v1/targets/${encodeURIComponent(target)}/logs/follow${query({ lines })}`, signal),
    async readLogs(target, options, signal) {
      const path = `/v1/targets/${encodeURIComponent(target)}/logs/entries${query(options)}`;
      const lines = await streamLines(socket, path, signal);
      return lines.ok ? { ok: true, value: parsed<LogLine | LogEnd>(lines.value) } : lines;
    },
    async readAccessLog(target, options, signal) {
      const path = `/v1/targets/${encodeURIComponent(target)}/logs/access${query(options)}`;
      const lines = await streamLines(socket, path, signal);
      return lines.ok ? { ok: true, value: parsed<AccessLine>(lines.value) } : lines;
    },
    setMaintenance: (target, request) => post(`/v1/targets/${encodeURIComponent(target)}/maintenance`, request),
    events: (request) => follow({ ...request, socket }),
    exec: (request) => postForEvents(socket, '/v1/execs', request),
    execInput: (run, input) => post(`/v1/execs/${encodeURIComponent(run)}`, input),
    inspect: (id) => get(`/v1/inspect/${encodeURIComponent(id)}`),
    verify: (target, { source }) => get(`/v1/verify/${encodeURIComponent(target)}?source=${source}`),
    incidents: (options = {}) => get(`/v1/incidents${query(options)}`),
    jobs: (target) => get(`/v1/targets/${encodeURIComponent(target)}/jobs`),
    runJob: (request) => post('/v1/job-runs', request),
    certificates: (target) =>
      get(target === undefined ? '/v1/certificates' : `/v1/targets/${encodeURIComponent(target)}/certificates`),
    renewCertificate: (name) => post('/v1/certificates/renew', { name }),
    doctor: () => get('/v1/doctor'),
    keys: () => get('/v1/keys'),
    createKey: (target) => post('/v1/keys', { target }),
    rotateKey: (target, reason) => post('/v1/keys/rotate', { target, reason }),
    variables: (target) => get(`/v1/targets/${encodeURIComponent(target)}/variables`),
    changeVariables: (target, request) => post(`/v1/targets/${encodeURIComponent(target)}/variables`, request),
    secrets: (target) => get(`/v1/secrets${query({ target })}`),
    setSecrets: (target, request) => post(`/v1/targets/${encodeURIComponent(target)}/secrets`, request),
    removeSecret: (target, request) => post(`/v1/targets/${encodeURIComponent(target)}/secrets/remove`, request),
    rotateSecretKey: (request) => post('/v1/secrets/rotate-key', request),
    authorizations: (target) => get(`/v1/targets/${encodeURIComponent(target)}/authorizations`),
    authorize: (target, envelope) => post('/v1/authorizations', { target, envelope }),
    backup: (request) => post('/v1/backups', request),
    adopt: (request) => post('/v1/adoptions', request),
    backups: (target) => get(`/v1/targets/${encodeURIComponent(target)}/backups`),
    verifyBackup: (target, file) => post('/v1/backups/verify', { target, file }),
    offsite: () => get('/v1/offsite'),
    initOffsite: (request) => post('/v1/offsite', request),
    backUpOffsite: (request) => post('/v1/offsite/backups', request),
    build: (build) => get(`/v1/builds/${encodeURIComponent(build)}`),
    exportBuild: (build) => post(`/v1/builds/${encodeURIComponent(build)}/export`, {}),
    takeBuild: (target, directory) => post('/v1/builds', { target, directory }),
    transferPackage: (request) => postForEvents(socket, '/v1/packages', request),
    removal: (target, options) => get(`/v1/targets/${encodeURIComponent(target)}/removal${query(options)}`),
    endFleet: (request) => post('/v1/fleet/end', request),
    recordMaintenance: (request) => post('/v1/fleet/maintenance', request),
    region: () => get('/v1/region'),
    askRegion: (request) => post('/v1/region', request),
    machines: () => get('/v1/machines'),
    addMachine: (request) => post('/v1/machines', request),
    removeMachine: (name, request) => post(`/v1/machines/${encodeURIComponent(name)}/remove`, request),
    page: () => get('/v1/page'),
    pageLink: (request) => post('/v1/page/links', request),
    sessions: () => get('/v1/page/sessions'),
    endSessions: (request) => post('/v1/page/sessions/end', request),
    relayPage: ({ port, session, method, url, headers, body, signal }) =>
      open({
        socket,
        method,
        path: PAGE_RELAY.path,
        headers: { ...headers, [PAGE_RELAY.header]: `${port}/${session} ${url}` },
        signal,
        // Node would not frame the body of a GET, and the daemon would read it as a request of the operator's.
        ...(method === 'POST' && { bytes: process.getBuiltinModule('node:stream').Readable.from([body]) }),
      }),
    metrics: () => askText({ socket, method: 'GET', path: '/metrics' }),
  };
}

function query(options: Readonly<Record<string, string | number | boolean | undefined>>): string {
  const words = Object.entries(options).flatMap(([key, value]): [string, string][] =>
    value === undefined ? [] : [[key, String(value)]],
  );
  return words.length === 0 ? '' : `?${new URLSearchParams(words).toString()}`;
}

async function* parsed<T>(lines: AsyncIterable<string>): AsyncGenerator<T> {
  for await (const line of lines) yield JSON.parse(line) as T;
}

async function streamLines(
  socket: DaemonAddress,
  path: string,
  signal: AbortSignal,
): Promise<Answer<AsyncIterable<string>>> {
  const opened = await open({ socket, method: 'GET', path, signal });
  if (!opened.ok) return opened;
  if (opened.value.statusCode === 200) return { ok: true, value: linesOf(opened.value, signal) };
  let text = '';
  opened.value.setEncoding('utf8');
  for await (const chunk of opened.value as AsyncIterable<string>) text += chunk;
  return {
    ok: false,
    refusal: (JSON.parse(text) as { refusal: Extract<Answer<never>, { ok: false }>['refusal'] }).refusal,
  };
}

async function postForEvents<T>(socket: DaemonAddress, path: string, body: unknown): Promise<Answer<AsyncIterable<T>>> {
  const ask = { socket, method: 'POST', path, body } as const;
  const opened = await open(ask);
  if (!opened.ok) return opened;
  if (opened.value.statusCode !== 200) return readAnswer<never>(ask, opened.value);
  // A connection that breaks is no fault of ours: the missing last event tells of it.
  return { ok: true, value: parsed<T>(linesOf(opened.value, AbortSignal.abort())) };
}

async function* linesOf(chunks: AsyncIterable<Buffer>, signal: AbortSignal): AsyncGenerator<string> {
  let rest = '';
  const decoder = new TextDecoder();
  try {
    for await (const chunk of chunks) {
      const parts = (rest + decoder.decode(chunk, { stream: true })).split('\n');
      rest = parts.pop() ?? '';
      yield* parts;
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}
