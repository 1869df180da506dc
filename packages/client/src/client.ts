import type { IncomingMessage } from 'node:http';
import type {
  AdoptionRequest,
  AdoptionResults,
  ArtifactRequest,
  LifeRequests,
  PlanAnswer,
  RegionRequest,
  RegionResults,
  RolloutRequest,
  SteerVerb,
} from '@idunn/schemas';
import type { Answer } from '@idunn/schemas/answer';
import type { CallRequest } from '@idunn/schemas/calls';
import { PAGE_RELAY } from './api.ts';
import { type Answered, callsOver, pathOf, requestOf, streamLines } from './transport/calls.ts';
import { type FollowRequest, follow } from './transport/follow.ts';
import { askText, type ClientOptions, open, readAnswer } from './transport/request.ts';
import { type DaemonAddress, nameOfAddress } from './transport/tunnel.ts';
import { upload } from './transport/upload.ts';

export type LogQuery = {
  readonly activation?: string;
  readonly previous?: boolean;
  readonly process?: string;
  readonly replica?: number;
  /** ISO 8601. */
  readonly since?: string;
  readonly until?: string;
  readonly text?: string;
  /** Only for the access log: 404, or 5xx. */
  readonly status?: string;
  /** The number of lines for each process. */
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

/** The daemon's API. Every call returns a value or a refusal, and none throws for an error that a user can run into. */
export interface Client extends ReturnType<typeof methodsOver> {
  /** Returns a client that sends JSON calls, uploads and log reads to this member, instead of the service's home. */
  on(member: string): Client;
  /** Returns a client whose changes of settings belong to this checkpoint, and so are undone with it. */
  under(checkpoint: string): Client;
}

/** A client of the daemon that listens on `socket`. Opens no connection until the first call. */
export const createClient = (socket: DaemonAddress, clientOptions: ClientOptions = {}): Client => ({
  ...methodsOver(socket, clientOptions),
  on(member) {
    const { checkpoint, onProgressStyle } = clientOptions;
    return createClient(socket, { member, checkpoint, onProgressStyle });
  },
  under: (checkpoint) => createClient(socket, { ...clientOptions, checkpoint }),
});

function methodsOver(socket: DaemonAddress, clientOptions: ClientOptions) {
  const { ask, call, stream } = callsOver(socket, clientOptions);
  const anyPlan = (target: string, ref: string | null, artifacts?: readonly ArtifactRequest[]) =>
    ask('plan', { body: { target, ref, artifacts: artifacts && [...artifacts] } });
  const anyRollbackPlan = (target: string, to: string | null) => ask('planRollback', { body: { target, to } });
  return {
    /** The path of the socket, or the name of the tunnel. */
    socket: nameOfAddress(socket),
    version: call('getVersion'),
    fleet: call('getFleet'),
    /** With a `target`, the answer lists only that target. An older daemon lists all targets anyway. */
    status: (target?: string) => ask('getStatus', { query: { target } }),
    plan: anyPlan as (
      target: string,
      ref: string | null,
      artifacts?: readonly ArtifactRequest[],
    ) => Promise<Answer<PlanAnswer>>,
    /** Sends a prebuilt artifact for an `up`. `bytes` is its size, or 0 if that is not known. */
    uploadArtifact: (target: string, content: AsyncIterable<Uint8Array>, bytes: number): Answered<'uploadArtifact'> =>
      upload(socket, pathOf('uploadArtifact', target, { bytes }), content, clientOptions),
    pushes: call('listPushes'),
    /** Sends a Git pack with the objects that the daemon lacks. `plan` and `up` then take the commit as `ref`. */
    push: (
      target: string,
      of: { commit: string; preview?: boolean; tags?: string; submodule?: true },
      pack: AsyncIterable<Uint8Array>,
    ): Answered<'push'> => upload(socket, pathOf('push', target, of), pack, clientOptions),
    /** The plan that a rollback would run under. */
    rollbackPlan: anyRollbackPlan as (target: string, to: string | null) => Promise<Answer<PlanAnswer>>,
    /** `plan` and `rollbackPlan`, for a target that may be a static release. */
    anyPlan: (...asked: Parameters<typeof anyPlan>) => anyPlan(...asked),
    anyRollbackPlan,
    /** A plan that pins the newest versions of the tools, also for later plans. */
    updateTools: (target: string, ref: string | null) => ask('plan', { body: { target, ref, updateTools: true } }),
    /** Lists the releases available for a rollback. Slow, because the daemon verifies each one. */
    releases: call('listReleases'),
    /** The builds that a target uses, and all that are retired or revoked. */
    lives: call('listLives'),
    /** `build` is a digest or its first digits. The answer waits at most `waitMs` for a revoked build to be gone. */
    life: (build: string, waitMs?: number) => ask('getLife', { of: build, query: { waitMs } }),
    changeLife: <V extends keyof LifeRequests>(build: string, verb: V, body: LifeRequests[V]): Answered<'getLife'> =>
      ask<`${keyof LifeRequests}Build`>(`${verb}Build`, { of: build, body }),
    /** Runs a trial on throwaway data. The last event is the observation or a refusal, unless the daemon dies. */
    try: (body: CallRequest<'try'>, signal: AbortSignal) => stream('try', { body, signal }),
    command: call('command'),
    /** Runs the waiting version on a copy. The events are its progress, its address and its end, or a refusal. */
    look: (target: string, body: CallRequest<'look'>, signal: AbortSignal) =>
      stream('look', { of: target, body, signal }),
    /** Sends what a browser writes to a copy. The response is what the copy writes back. */
    connectToLook: (target: string, bytes: AsyncIterable<Uint8Array>, signal: AbortSignal) =>
      open({ socket, method: 'POST', path: pathOf('connectToLook', target), bytes, signal, ...clientOptions }),
    discard: call('discard'),
    /** The target's newest rollout, ended or not. */
    rollout: call('getRollout'),
    steerRollout: (target: string, verb: SteerVerb, body: RolloutRequest): Answered<'pauseRollout'> =>
      ask(`${verb}Rollout`, { of: target, body }),
    submitBatch: call('submitBatch'),
    planBatch: call('planBatch'),
    /** With `wait`, the answer is held back for a while if the batch still has the version `after`. */
    batch: (id: string, wait?: { after?: number; signal: AbortSignal }) =>
      ask('getBatch', { of: id, query: { after: wait?.after }, signal: wait?.signal }),
    cancelBatch: (id: string, reason?: string) => ask('cancelBatch', { of: id, body: { reason } }),
    transaction: call('getTransaction'),
    history: (query: { subject?: string; limit?: number; before?: number; brief?: boolean }) =>
      ask('getHistory', { query }),
    logs: (target: string, query: { lines?: number; activation?: string }) => ask('getLog', { of: target, query }),
    /** Lines as they are written, until `signal` aborts or the log ends. */
    followLogs: (target: string, { lines, signal }: { lines?: number; signal: AbortSignal }) =>
      streamLines(requestOf(socket, 'followLog', { of: target, query: { lines }, signal })),
    /** Lines with their process and time. One `LogEnd` marks the end of the existing lines. */
    readLogs: (target: string, query: LogQuery, signal: AbortSignal) =>
      stream('readLogs', { of: target, query, signal }),
    /** The requests that the target's route has answered. */
    readAccessLog: (target: string, query: LogQuery, signal: AbortSignal) =>
      stream('readAccessLog', { of: target, query, signal }),
    setStop: call('setStop'),
    setMaintenance: call('setMaintenance'),
    makeWebhook: call('makeWebhook'),
    events: (request: Omit<FollowRequest, 'socket'>) => follow({ ...request, socket }),
    /** Runs a command, and ends it when the caller stops reading events. If the daemon dies, no `ended` event comes. */
    exec: (body: CallRequest<'exec'>) => stream('exec', { body }),
    /** Resolves once the command has read the input. Send the next chunk only then. */
    execInput: call('sendExecInput'),
    inspect: call('inspect'),
    /** Hashes the admitted release again. With `source`, the check starts at its commit. May be slow. */
    verify: (target: string, { source }: { source: boolean }) => ask('verify', { of: target, query: { source } }),
    /** Lists the open incidents. `all` includes the closed ones. */
    incidents: (query: { subject?: string; all?: boolean } = {}) => ask('listIncidents', { query }),
    /** The dependency graph of a target, `profile:NAME` or the fleet. Reads the sources of stopped targets. */
    graph: (subject?: string) => ask('getGraph', { query: { subject } }),
    /** Like `graph`, with each service's signed intent, and the observer's signed verdict on it. */
    signedGraph: (subject?: string) => ask('getGraph', { query: { subject, signed: true } }),
    /** Reports what fills a machine's disks. Repeat the call while the answer has `isMeasuring`. */
    machineDisks: call('getMachineDisks'),
    /** Like `machineDisks`, but begins a new measurement even if the last one is recent. */
    measureMachineDisks: call('measureMachineDisks'),
    /** Deletes a machine's build caches, and the copies that were kept for the next rehearsal. */
    pruneMachine: call('pruneMachine'),
    /** A service's history: by default the last hour. `until` is a time in ISO 8601. */
    usage: (target: string, query: { rangeMs?: number; stepMs?: number; until?: string; website?: string } = {}) =>
      ask('getUsage', { of: target, query }),
    jobs: call('listJobs'),
    jobSettings: call('getJobSettings'),
    changeJob: call('changeJob'),
    /** Resolves once the run is recorded. `jobs` shows its result. */
    runJob: call('runJob'),
    /** Lists the ACME certificates of one target or of all. */
    certificates: (target?: string) =>
      target === undefined ? ask('listCertificates', {}) : ask('listTargetCertificates', { of: target }),
    /** Resolves once the order has begun. `certificates` shows its result. */
    renewCertificate: (name: string) => ask('renewCertificate', { body: { name } }),
    wildcards: call('listWildcards'),
    setWildcard: call('setWildcard'),
    removeWildcard: (name: string) => ask('removeWildcard', { body: { name } }),
    doctor: call('getDoctor'),
    keys: call('listKeys'),
    createKey: (target: string) => ask('createKey', { body: { target } }),
    /** Creates the signing key that the target's next deployment will use. */
    rotateKey: (target: string, reason?: string) => ask('rotateKey', { body: { target, reason } }),
    postgres: call('checkPostgres'),
    addServer: call('addServer'),
    settings: call('getSettings'),
    changeSettings: call('changeSettings'),
    deleteApp: call('deleteApp'),
    binding: call('getBinding'),
    replaceBinding: call('replaceBinding'),
    domains: call('listDomains'),
    changeDomains: call('changeDomains'),
    listLinks: call('listLinks'),
    changeLinks: call('changeLinks'),
    setPassword: call('setPassword'),
    setAllowed: call('setAllowed'),
    setLogin: call('setLogin'),
    /** With the `version` of an earlier answer, waits up to 20 seconds for a change. */
    previews: (target: string, after?: string, signal?: AbortSignal) =>
      ask('listPreviews', { of: target, query: { after }, signal }),
    /** Resolves once the request is recorded. `previews` shows its result. */
    changePreview: call('changePreview'),
    /** Resolves once the move is recorded. `latestMove` shows its progress and its result. */
    moveService: call('moveService'),
    latestMove: call('getMove'),
    stopForwarding: call('stopForwarding'),
    /** Streams the change's progress. The last event is the result or a refusal, unless the daemon dies. */
    changeStaging: (target: string, body: CallRequest<'changeStaging'>, signal: AbortSignal) =>
      stream('changeStaging', { of: target, body, signal }),
    /** Resolves once a new backup is scrubbed. The caller reads or destroys the stream. */
    async scrubCopy(target: string, body: CallRequest<'scrubCopy'>): Promise<Answer<IncomingMessage>> {
      const request = { ...requestOf(socket, 'scrubCopy', { of: target, body }), ...clientOptions };
      const opened = await open(request);
      return !opened.ok || opened.value.statusCode === 200 ? opened : readAnswer<never>(request, opened.value);
    },
    /** Sends the result of another fleet's `scrubCopy`. Resolves once the restore is queued. */
    takeCopy: (target: string, backup: AsyncIterable<Uint8Array>): Answered<'takeCopy'> =>
      upload(socket, pathOf('takeCopy', target), backup, clientOptions),
    variables: call('listVariables'),
    allowRoot: call('allowRoot'),
    openCheckpoint: call('openCheckpoint'),
    closeCheckpoint: call('closeCheckpoint'),
    draftProject: call('draftProject'),
    surveyProject: call('surveyProject'),
    observePorts: call('observePorts'),
    /** Fingerprints of a project's variables and stored files. */
    projectInputs: call('projectInputs'),
    /** Edits the binding of a Compose project, and deploys nothing. */
    changeProject: call('changeProject'),
    firstDeployment: call('getFirstDeployment'),
    pasteProject: call('pasteProject'),
    /** The first call fetches the catalogues, which may be slow. */
    listApps: (query: { search?: string; category?: string } = {}) => ask('listApps', { query }),
    refreshApps: () => ask('refreshApps', { body: {} }),
    getAppLogo: (app: string) => ask('getAppLogo', { query: { app } }),
    getTemplate: (target: string, signal?: AbortSignal) => ask('getTemplate', { of: target, signal }),
    /** Stores the merged file, and deploys nothing. */
    updateTemplate: call('updateTemplate'),
    revealLogin: call('revealLogin'),
    readProject: call('readProject'),
    editProject: call('editProject'),
    discardProject: call('discardProject'),
    /** Edits `[environment]` of the binding, and deploys nothing. */
    changeVariables: call('changeVariables'),
    sharedVariables: call('listSharedVariables'),
    /** Also edits the bindings of the services that use them, and deploys nothing. */
    changeSharedVariables: call('changeSharedVariables'),
    gitCredentials: call('listGitCredentials'),
    setGitToken: call('setGitToken'),
    makeGitKey: call('makeGitKey'),
    removeGitCredential: call('removeGitCredential'),
    /** The secrets of one target, or of all; never a value. */
    secrets: (target?: string) => ask('listSecrets', { query: { target } }),
    setSecrets: call('setSecrets'),
    removeSecret: call('removeSecret'),
    /** Replaces the machine's key, which encrypts the stored secrets. */
    rotateSecretKey: call('rotateSecretKey'),
    authorizations: call('listAuthorizations'),
    /** Submits a signed release authorization, a DSSE envelope. */
    authorize: (target: string, envelope: CallRequest<'authorize'>['envelope']) =>
      ask('authorize', { body: { target, envelope } }),
    /** Takes a backup. Resolves once the file has been read back. */
    backup: call('backUp'),
    /** Runs one action of `idunn adopt` to its end. */
    adopt: call('adopt') as <R extends AdoptionRequest>(request: R) => Promise<Answer<AdoptionResults[R['action']]>>,
    backups: call('listBackups'),
    /** The next three stream the progress of their copies, and end with the result or a refusal. */
    followBackup: (target: string, body: CallRequest<'followBackup'>) => stream('followBackup', { of: target, body }),
    browseBackup: (target: string, body: CallRequest<'browseBackup'>) => stream('browseBackup', { of: target, body }),
    copyFromBackup: (target: string, body: CallRequest<'copyFromBackup'>) =>
      stream('copyFromBackup', { of: target, body }),
    /** Loads a backup into a throwaway store, and starts the service on it. May be slow. */
    tryBackup: call('tryBackup'),
    /** Loads a backup into a copy, and streams one line with its location. Aborting `signal` deletes the copy. */
    openBackup: (body: CallRequest<'openBackup'>, signal: AbortSignal) => stream('openBackup', { body, signal }),
    /** Checks a file's digests, and that it fits the target. Loads nothing. */
    verifyBackup: (target: string, file: string) => ask('verifyBackup', { body: { target, file } }),
    /** The backups in the bucket, read now. */
    offsite: call('getOffsite'),
    /** Tests a bucket, and writes `[offsite]`. */
    initOffsite: call('initOffsite'),
    /** Backs up every target and the fleet. Resolves once everything is in the bucket. */
    backUpOffsite: call('backUpOffsite'),
    /** The same, with lines of progress before the result. */
    followOffsiteBackup: (body: CallRequest<'followOffsiteBackup'>) => stream('followOffsiteBackup', { body }),
    /** Adds an app with its parts, secrets and commits from another fleet's backup, and starts nothing. */
    importService: call('importService'),
    /** A build that is sealed in the fleet or was imported. */
    build: call('getBuild'),
    exportBuild: call('exportBuild'),
    takeBuild: (target: string, directory: string) => ask('takeBuild', { body: { target, directory } }),
    /**
     * Packs, pushes or pulls a package for as long as the caller reads the events. The last event is the package or a
     * refusal, unless the daemon dies.
     */
    transferPackage: (body: CallRequest<'transferPackage'>) => stream('transferPackage', { body }),
    /** Previews what removing the target would leave behind. */
    removal: (target: string, query: { deleteState: boolean }) => ask('previewRemoval', { of: target, query }),
    /** Ends the observer, the helpers and the daemon of a fleet whose targets are all down. */
    endFleet: call('endFleet'),
    /** Records an upgrade, or a backup of the fleet, in the history. */
    recordMaintenance: call('recordMaintenance'),
    /** Reads the region's state from the bucket and the routers now. `status` returns only the previous reading. */
    region: call('getRegion'),
    /** Runs one action on the region. A move resolves once it is requested, and `region` shows its result. */
    askRegion: call('askRegion') as <R extends RegionRequest>(
      request: R,
    ) => Promise<Answer<RegionResults[R['action']]>>,
    /** The machines with an agent. */
    machines: call('listMachines'),
    addMachine: call('addMachine'),
    connectMachine: call('connectMachine'),
    prepareMachines: call('prepareMachines'),
    removeMachine: call('removeMachine'),
    /** Where the daemon listens for browsers. It first reads `[page]` of fleet.toml again. */
    page: call('getPage'),
    pageLink: call('makeLink'),
    channels: call('listChannels'),
    /** Adding, testing and removing return only the affected channels, not the whole list. */
    addChannel: call('addChannel'),
    testChannels: call('testChannels'),
    removeChannel: call('removeChannel'),
    dashboardDomain: call('getDashboardDomain'),
    setDashboardDomain: call('setDashboardDomain'),
    people: call('listPeople'),
    invitePerson: call('invitePerson'),
    changePerson: call('changePerson'),
    linkPerson: call('linkPerson'),
    removePerson: call('removePerson'),
    allowPerson: call('allowPerson'),
    sso: call('getSso'),
    setSso: call('setSso'),
    removeSso: call('removeSso'),
    sessions: call('listSessions'),
    /** Returns the sessions that were ended. */
    endSessions: call('endSessions'),
    /** Prometheus text. */
    metrics: () => askText(requestOf(socket, 'getMetrics', {})),
    /** The daemon answers as it would answer the browser: with the rights of its session, or none. */
    relayPage: ({
      port,
      session,
      method,
      url,
      headers,
      body,
      signal,
    }: RelayedRequest): Promise<Answer<IncomingMessage>> =>
      open({
        socket,
        method,
        path: PAGE_RELAY.path,
        headers: { ...headers, [PAGE_RELAY.header]: `${port}/${session} ${url}` },
        signal,
        // Send a body only with POST. Node would not frame the body of a GET, and the daemon would parse it as an
        // operator's request.
        ...(method === 'POST' && { bytes: process.getBuiltinModule('node:stream').Readable.from([body]) }),
      }),
  };
}
