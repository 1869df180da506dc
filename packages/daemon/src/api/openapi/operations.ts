import * as s from '@idunn/schemas';
import { z } from 'zod';
import {
  accessLogQuery,
  historyQuery,
  incidentsQuery,
  logsQuery,
  mainLogQuery,
  releaseQuery,
  removalQuery,
  statusQuery,
  verifyQuery,
} from '../queries.ts';

export interface ApiOperation {
  /** The method and the path, as Fastify has them. */
  readonly route: `${'GET' | 'POST'} /${string}`;
  readonly summary: string;
  readonly query?: z.ZodObject;
  /** `bytes`: a file as `application/octet-stream`. */
  readonly body?: z.ZodType | 'bytes';
  /** Of a stream: each of its messages or lines. */
  readonly answer: z.ZodType;
  readonly as?: 'text/event-stream' | 'application/x-ndjson' | 'text/plain';
}

type More = Pick<ApiOperation, 'query' | 'as'>;

function get(path: `/${string}`, summary: string, answer: z.ZodType, more: More = {}): ApiOperation {
  return { route: `GET ${path}`, summary, answer, ...more };
}

function post(
  path: `/${string}`,
  summary: string,
  body: z.ZodType | 'bytes' | null,
  answer: z.ZodType,
  more: More = {},
): ApiOperation {
  return { route: `POST ${path}`, summary, answer, ...(body !== null && { body }), ...more };
}

/** Parameters that take any text. */
const texts = (...names: string[]): z.ZodObject =>
  z.object(Object.fromEntries(names.map((name) => [name, z.string().optional()])));

const anyPlan = z.union([s.plan, s.staticPlan]);
const adopted = z.union([
  s.adoptionPlan,
  s.adoptionRehearsal,
  z.object({ file: z.string() }),
  z.object({ keptIn: z.array(z.string()) }),
  z.strictObject({}),
]);
const regionResult = z.union([
  s.regionJoined,
  s.regionCode,
  s.regionMoves,
  s.regionDone,
  s.regionEndFacts,
  s.regionRekeyed,
  s.regionBackup,
]);

/** Every route of the API, by the name that a generated client gives it. A test holds it against the server. */
export const OPERATIONS: Readonly<Record<string, Readonly<Record<string, ApiOperation>>>> = {
  Status: {
    getVersion: get('/v1/version', 'The daemon and its helpers', s.version),
    getFleet: get('/v1/fleet', 'The fleet as its files stand now', s.fleet),
    getStatus: get('/v1/status', 'Every target or one, read now', s.status, { query: statusQuery }),
    followStatus: get('/v1/live', 'The status, and then what changes', s.liveMessage, { as: 'text/event-stream' }),
    followEvents: get(
      '/v1/events',
      'What happens, as it happens',
      z.union([s.engineEvent, s.regionEvent, s.transactionAnswer, z.array(s.engineEvent)]),
      { query: texts('transaction', 'target', 'region', 'output'), as: 'text/event-stream' },
    ),
    getGraph: get('/v1/graph', 'What targets need of each other', s.graph, { query: texts('subject') }),
    listIncidents: get('/v1/incidents', 'Open incidents, and with all those that are over', s.incidents, {
      query: incidentsQuery,
    }),
    getHistory: get('/v1/history', 'The chained history', s.history, { query: historyQuery }),
    inspect: get('/v1/inspect/:id', 'What is on record under an id', s.inspect),
    verify: get('/v1/verify/:target', 'Check what is admitted, from its bytes', s.verify, { query: verifyQuery }),
    getDoctor: get('/v1/doctor', 'Check the machine and the fleet', s.doctor),
    getLadder: get('/v1/ladder', 'Observe the ladder that fleet.toml names', s.ladderAnswer),
    getMetrics: get('/metrics', 'Metrics for Prometheus', z.string(), { as: 'text/plain' }),
    getOpenApi: get('/v1/openapi.json', 'This document', z.looseObject({})),
  },
  Deployments: {
    plan: post('/v1/plan', 'Plan a deployment', s.planRequest, anyPlan),
    planRollback: post('/v1/plan/rollback', 'Plan a rollback', s.rollbackPlanRequest, anyPlan),
    command: post('/v1/commands', 'Begin a transaction, or end one', s.commandRequest, s.operationReceipt),
    getTransaction: get('/v1/transactions/:id', 'One transaction', s.transactionAnswer),
    listReleases: get('/v1/targets/:target/releases', 'What a rollback can go to', s.releases),
    getRollout: get('/v1/targets/:target/rollout', 'The newest rollout, ended or not', s.rolloutAnswer),
    pauseRollout: post('/v1/targets/:target/rollout/pause', 'Keep the share', s.steerRequest, s.steerReceipt),
    resumeRollout: post('/v1/targets/:target/rollout/resume', 'End a pause', s.steerRequest, s.steerReceipt),
    advanceRollout: post('/v1/targets/:target/rollout/advance', 'Skip a stage', s.advanceRequest, s.steerReceipt),
    abortRollout: post('/v1/targets/:target/rollout/abort', 'End the candidate', s.steerRequest, s.steerReceipt),
    previewRemoval: get('/v1/targets/:target/removal', 'What a removal would leave', s.removal, {
      query: removalQuery,
    }),
    planBatch: post('/v1/batches/plan', 'Order several targets', s.batchPlanRequest, s.batchPlan),
    submitBatch: post('/v1/batches', 'Begin one command over several targets', s.batchRequest, s.batchAnswer),
    getBatch: get('/v1/batches/:id', 'One batch; with after, once its version has changed', s.batchAnswer, {
      query: texts('after'),
    }),
    cancelBatch: post('/v1/batches/:id/cancel', 'Cancel a batch', s.batchCancelRequest, s.batchAnswer),
    draftService: post('/v1/services/draft', 'Draft the files of a new service', s.serviceWishes, s.serviceDraft),
    addService: post('/v1/services', 'Write the binding of a draft', s.addServiceRequest, s.serviceDraft),
    listVariables: get('/v1/targets/:target/variables', 'The variables of the binding', s.variableList),
    changeVariables: post(
      '/v1/targets/:target/variables',
      'Set or unset variables in the binding',
      s.changeVariablesRequest,
      s.variableChanges,
    ),
    setMaintenance: post(
      '/v1/targets/:target/maintenance',
      'Have a route answer 503, or serve again',
      s.routeMaintenanceRequest,
      s.routeMaintenance,
    ),
    setStop: post('/v1/stops', 'Engage or clear a freeze or a hold', s.stopRequest, s.stopChange),
    adopt: post('/v1/adoptions', 'One action of an adoption', s.adoptionRequest, adopted),
  },
  Builds: {
    listPushes: get('/v1/targets/:target/pushes', 'Commits that a push may leave out', s.pushes),
    push: post('/v1/targets/:target/pushes', 'Send a Git pack', 'bytes', s.push, { query: s.pushQuery }),
    uploadArtifact: post('/v1/targets/:target/artifacts', 'Send a prebuilt artifact', 'bytes', s.artifactUploaded, {
      query: texts('bytes'),
    }),
    getBuild: get('/v1/builds/:build', 'One sealed build', s.build),
    listLives: get('/v1/releases', 'Builds in use, and all that are retired or revoked', s.lifeList),
    getLife: get('/v1/releases/:build', 'The life of one build', s.lifeAnswer, { query: releaseQuery }),
    revokeBuild: post('/v1/releases/:build/revoke', 'End a build everywhere', s.revokeRequest, s.lifeAnswer),
    retireBuild: post('/v1/releases/:build/retire', 'Let a build run out', s.retireRequest, s.lifeAnswer),
    admitBuild: post('/v1/releases/:build/admit', 'Allow a build again', s.admitRequest, s.lifeAnswer),
    exportBuild: post('/v1/builds/:build/export', 'Copy a build out', null, s.exportedBuild),
    takeBuild: post('/v1/builds', 'Take an exported build in', s.takeBuildRequest, s.build),
    transferPackage: post('/v1/packages', 'Pack, push or pull a package', s.packageRequest, s.packageEvent, {
      as: 'application/x-ndjson',
    }),
    listAuthorizations: get('/v1/targets/:target/authorizations', 'Signed release authorizations', s.authorizations),
    authorize: post(
      '/v1/authorizations',
      'Submit a signed release authorization',
      s.authorizationRequest,
      s.authorization,
    ),
  },
  Processes: {
    getLog: get('/v1/targets/:target/logs', 'The last lines of the main process', s.logLines, { query: mainLogQuery }),
    followLog: get('/v1/targets/:target/logs/follow', 'Follow the main process', z.string(), {
      query: mainLogQuery,
      as: 'text/plain',
    }),
    readLogs: get(
      '/v1/targets/:target/logs/entries',
      'Lines with their process and time',
      z.union([s.logLine, s.logEnd]),
      { query: logsQuery, as: 'application/x-ndjson' },
    ),
    readAccessLog: get('/v1/targets/:target/logs/access', 'The requests of a route', s.accessLine, {
      query: accessLogQuery,
      as: 'application/x-ndjson',
    }),
    exec: post('/v1/execs', 'Run a command beside a service', s.execRequest, s.execEvent, {
      as: 'application/x-ndjson',
    }),
    sendExecInput: post(
      '/v1/execs/:run',
      'Send input to such a command',
      s.execInput,
      z.object({ taken: z.boolean() }),
    ),
    listJobs: get('/v1/targets/:target/jobs', 'Scheduled jobs', s.jobs),
    runJob: post('/v1/job-runs', 'Run a job now', s.jobRunRequest, s.jobRun),
  },
  Backups: {
    listBackups: get('/v1/targets/:target/backups', 'Kept backups', s.backups),
    backUp: post('/v1/backups', 'Take a backup', s.backupRequest, s.backup),
    verifyBackup: post('/v1/backups/verify', 'Check a file as a restore would', s.checkBackupRequest, s.backup),
    getOffsite: get('/v1/offsite', 'The backups in the bucket, read now', s.offsite),
    initOffsite: post('/v1/offsite', 'Test a bucket, and send backups there', s.offsiteInitRequest, s.offsite),
    backUpOffsite: post('/v1/offsite/backups', 'Back up and upload everything', s.offsiteBackupRequest, s.offsite),
  },
  'Secrets and keys': {
    listSecrets: get('/v1/secrets', 'Names of secrets, never a value', s.secretList, { query: texts('target') }),
    setSecrets: post('/v1/targets/:target/secrets', 'Store secrets', s.setSecretsRequest, s.secretChanges),
    removeSecret: post('/v1/targets/:target/secrets/remove', 'Remove a secret', s.removeSecretRequest, s.secretChanges),
    rotateSecretKey: post(
      '/v1/secrets/rotate-key',
      'Replace the key that encrypts them',
      s.rotateSecretKeyRequest,
      s.secretKeyRotated,
    ),
    listKeys: get('/v1/keys', 'Public keys', s.keys),
    createKey: post('/v1/keys', 'Make a service signer', s.keyRequest, s.key),
    rotateKey: post('/v1/keys/rotate', 'Make the signer of the next deployment', s.rotateKeyRequest, s.key),
    listCertificates: get('/v1/certificates', 'Certificates by ACME', s.certificates),
    listTargetCertificates: get('/v1/targets/:target/certificates', 'Those of one target', s.certificates),
    renewCertificate: post(
      '/v1/certificates/renew',
      'Order a certificate now',
      s.renewCertificateRequest,
      s.certificateAnswer,
    ),
  },
  Machines: {
    listMachines: get('/v1/machines', 'Machines with an agent, never a join code', s.machineList),
    addMachine: post('/v1/machines', 'Make a join code that works once', s.addMachineRequest, s.machineInvitation),
    removeMachine: post('/v1/machines/:name/remove', 'End an agent’s rights', s.removeMachineRequest, s.machineRemoval),
  },
  'The page': {
    getPage: get('/v1/page', 'Where the daemon listens for browsers', s.pageAddress),
    makeLink: post('/v1/page/links', 'Make a link that logs in once', s.linkRequest, s.pageLink),
    listSessions: get('/v1/page/sessions', 'Sessions and unused links', s.sessions),
    endSessions: post('/v1/page/sessions/end', 'End one session, or all', s.endSessionsRequest, s.sessions),
  },
  'Fleet and region': {
    endFleet: post('/v1/fleet/end', 'End the helpers and the daemon', s.fleetEndRequest, s.fleetEnding),
    recordMaintenance: post(
      '/v1/fleet/maintenance',
      'Enter an upgrade or a backup in the history',
      s.maintenanceRequest,
      z.object({ recorded: z.literal(true) }),
    ),
    getRegion: get('/v1/region', 'The region, read now', s.regionAnswer),
    askRegion: post('/v1/region', 'One action on the region', s.regionRequest, regionResult),
  },
};

/** What the page's gate answers itself. The operator's socket has none of these. */
export const LOGIN: Readonly<Record<string, ApiOperation>> = {
  logIn: post('/v1/session', 'Spend a link, for a cookie and a key', s.loginRequest, s.login),
  getSession: get('/v1/session', 'Who is logged in', s.session),
  logOut: post('/v1/session/end', 'End this session', null, z.object({ ended: z.literal(true) })),
};
