import { backupCopies } from './backup-copy-calls.ts';
import { type ApiCall, get, post } from './call.ts';
import { catalogue } from './catalogue-calls.ts';
import { looks } from './look-calls.ts';
import { page } from './page.ts';
import { shared } from './shared-calls.ts';
import { usage } from './usage-calls.ts';

const status = {
  getVersion: get('/v1/version', 'The daemon and its helpers', 'version'),
  getFleet: get('/v1/fleet', 'The fleet as its files stand now', 'fleet'),
  getStatus: get('/v1/status', 'Every target or one, read now', 'status', { query: 'statusQuery' }),
  followStatus: get('/v1/live', 'The status, and then what changes', 'liveMessage', { as: 'text/event-stream' }),
  followEvents: get('/v1/events', 'What happens, as it happens', 'eventMessage', {
    query: 'eventsQuery',
    as: 'text/event-stream',
  }),
  getGraph: get('/v1/graph', 'What targets need of each other', 'graph', { query: 'graphQuery' }),
  listIncidents: get('/v1/incidents', 'Open incidents, and with all those that are over', 'incidents', {
    query: 'incidentsQuery',
  }),
  getHistory: get('/v1/history', 'The chained history', 'history', { query: 'historyQuery' }),
  inspect: get('/v1/inspect/:id', 'What is on record under an id', 'inspect'),
  verify: get('/v1/verify/:target', 'Check what is admitted, from its bytes', 'verify', { query: 'verifyQuery' }),
  getDoctor: get('/v1/doctor', 'Check the machine and the fleet', 'doctor'),
  getLadder: get('/v1/ladder', 'Observe the ladder that fleet.toml names', 'ladderAnswer'),
  getTraffic: get('/v1/traffic', 'Requests of each service since this machine’s router started', 'requestCounts'),
  getUsage: get('/v1/targets/:target/usage', 'Requests, latency, CPU, memory and data over time', 'usage', {
    query: 'serviceUsageQuery',
  }),
  getSummaries: get('/v1/summaries', 'The last hour and the last deployment of several services', 'summaries', {
    query: 'summariesQuery',
  }),
  getMetrics: get('/metrics', 'Metrics for Prometheus', 'metricsText', { as: 'text/plain' }),
  getOpenApi: get('/v1/openapi.json', 'This document', 'openApi'),
};

const deployments = {
  plan: post('/v1/plan', 'Plan a deployment', 'planRequest', 'anyPlan'),
  planRollback: post('/v1/plan/rollback', 'Plan a rollback', 'rollbackPlanRequest', 'anyPlan'),
  try: post('/v1/try', 'Build, and start once on throwaway data', 'tryRequest', 'tryEvent', {
    as: 'application/x-ndjson',
  }),
  command: post('/v1/commands', 'Begin a transaction, or end one', 'commandRequest', 'operationReceipt'),
  ...looks,
  getTransaction: get('/v1/transactions/:id', 'One transaction', 'transactionAnswer'),
  listReleases: get('/v1/targets/:target/releases', 'What a rollback can go to', 'releases'),
  getRollout: get('/v1/targets/:target/rollout', 'The newest rollout, ended or not', 'rolloutAnswer'),
  pauseRollout: post('/v1/targets/:target/rollout/pause', 'Keep the share', 'steerRequest', 'steerReceipt'),
  resumeRollout: post('/v1/targets/:target/rollout/resume', 'End a pause', 'steerRequest', 'steerReceipt'),
  advanceRollout: post('/v1/targets/:target/rollout/advance', 'Skip or split', 'advanceRequest', 'steerReceipt'),
  abortRollout: post('/v1/targets/:target/rollout/abort', 'End the candidate', 'steerRequest', 'steerReceipt'),
  previewRemoval: get('/v1/targets/:target/removal', 'What a removal would leave', 'removal', {
    query: 'removalQuery',
  }),
  planBatch: post('/v1/batches/plan', 'Order several targets', 'batchPlanRequest', 'batchPlan'),
  submitBatch: post('/v1/batches', 'Begin one command over several targets', 'batchRequest', 'batchAnswer'),
  getBatch: get('/v1/batches/:id', 'One batch; with after, once its version has changed', 'batchAnswer', {
    query: 'batchQuery',
  }),
  cancelBatch: post('/v1/batches/:id/cancel', 'Cancel a batch', 'batchCancelRequest', 'batchAnswer'),
  lookAtRepository: post('/v1/services/look', 'The ways to run a repository', 'repositoryWishes', 'repositoryLook'),
  draftService: post('/v1/services/draft', 'Draft the files of a new service', 'serviceWishes', 'serviceDraft'),
  addService: post('/v1/services', 'Write the binding of a draft', 'addServiceRequest', 'serviceDraft'),
  deleteService: post('/v1/services/delete', 'Undo that, if it never served', 'deleteServiceRequest', 'serviceDeleted'),
  getFirstDeployment: get('/v1/targets/:target/first', 'What a new service lacks to go live', 'firstDeployment'),
  correctFirst: post('/v1/targets/:target/first', 'Correct a new service', 'correctFirstRequest', 'firstDeployment'),
  tryFirst: post('/v1/targets/:target/first/trial', 'Find its corrections', 'tryFirstRequest', 'firstTrialEvent', {
    as: 'application/x-ndjson',
  }),
  listServers: get('/v1/targets/:target/servers', 'The database servers of an app', 'serverList'),
  addServer: post(
    '/v1/targets/:target/servers',
    'Start a server, then link the app',
    'addServerRequest',
    'serverAdded',
  ),
  startEmpty: post(
    '/v1/targets/:target/servers/use',
    'Deploy on a first database',
    'startEmptyRequest',
    'operationReceipt',
  ),
  listDatabases: get('/v1/targets/:target/databases', 'Version, size and address of its servers', 'databaseList'),
  showDatabasePassword: post(
    '/v1/targets/:target/databases/password',
    'Read the password of one',
    'databasePasswordRequest',
    'databasePassword',
  ),
  checkPostgres: get('/v1/targets/:target/postgres', 'Check the database server of the binding', 'postgresCheck'),
  getSettings: get('/v1/targets/:target/settings', 'The settings that the page has forms for', 'serviceSettings'),
  changeSettings: post(
    '/v1/targets/:target/settings',
    'Change some of them',
    'changeSettingsRequest',
    'settingsChange',
  ),
  getBinding: get('/v1/targets/:target/binding', 'The text of the binding', 'bindingText'),
  replaceBinding: post('/v1/targets/:target/binding', 'Replace that text', 'replaceBindingRequest', 'settingsChange'),
  deleteApp: post(
    '/v1/targets/:target/delete',
    'Remove an app, and its bindings',
    'deleteAppRequest',
    'serviceDeleted',
  ),
  listDomains: get('/v1/targets/:target/domains', 'The domains, with DNS records and certificates', 'domainList'),
  changeDomains: post('/v1/targets/:target/domains', 'Add or remove domains', 'changeDomainsRequest', 'routeChange'),
  setPassword: post('/v1/targets/:target/password', 'Set the visitors’ password', 'setPasswordRequest', 'routeChange'),
  setAllowed: post('/v1/targets/:target/allow', 'Set the addresses that may visit', 'setAllowedRequest', 'routeChange'),
  setLogin: post('/v1/targets/:target/login', 'Make visitors log in', 'setLoginRequest', 'routeChange'),
  visitWebsite: post('/v1/visits', 'Get a session’s ticket for such a website', 'visitRequest', 'visitTicket'),
  listLinks: get('/v1/targets/:target/links', 'The links to other services, and the shared networks', 'linkList'),
  changeLinks: post(
    '/v1/targets/:target/links',
    'Change links, or share a network',
    'changeLinksRequest',
    'linkChange',
  ),
  listPreviews: get('/v1/targets/:target/previews', 'The previews; with after, once they change', 'previewList', {
    query: 'previewsQuery',
  }),
  changePreview: post(
    '/v1/targets/:target/previews',
    'Deploy, reset or remove a preview',
    'changePreviewRequest',
    'previewChanged',
  ),
  getMove: get('/v1/targets/:target/move', 'The latest move to another machine of the fleet', 'serviceMove'),
  moveService: post('/v1/targets/:target/move', 'Move an app with its data', 'serviceMoveRequest', 'serviceMove'),
  stopForwarding: post(
    '/v1/targets/:target/move/stop-forwarding',
    'End the forwarding after a move',
    'stopForwardingRequest',
    'forwardingEnded',
  ),
  changeStaging: post(
    '/v1/targets/:target/staging',
    'Add, promote or fill a staging',
    'stagingRequest',
    'stagingEvent',
    { as: 'application/x-ndjson' },
  ),
  scrubCopy: post('/v1/targets/:target/scrub', 'A new backup, scrubbed', 'scrubbedCopyRequest', 'backupBytes', {
    as: 'application/octet-stream',
  }),
  takeCopy: post('/v1/targets/:target/copy', 'Replace the data by a scrubbed backup', 'bytes', 'copyTaken'),
  listVariables: get('/v1/targets/:target/variables', 'The variables of the binding', 'variableList'),
  changeVariables: post(
    '/v1/targets/:target/variables',
    'Set or unset variables in the binding',
    'changeVariablesRequest',
    'variableChanges',
  ),
  openCheckpoint: post(
    '/v1/targets/:target/checkpoint',
    'Note the settings before a change',
    'openCheckpointRequest',
    'openedCheckpoint',
  ),
  closeCheckpoint: post(
    '/v1/targets/:target/checkpoint/close',
    'Undo the change of a command that has failed',
    'closeCheckpointRequest',
    'closedCheckpoint',
  ),
  allowRoot: post(
    '/v1/targets/:target/allow-root',
    'Let the image be the machine’s root',
    'allowRootRequest',
    'rootAllowed',
  ),
  draftProject: post(
    '/v1/targets/:target/project/draft',
    'Begin the binding of a Compose project',
    'draftProjectRequest',
    'projectSettings',
  ),
  surveyProject: post(
    '/v1/targets/:target/project/survey',
    'What Compose reads in a commit',
    'surveyProjectRequest',
    'projectSurvey',
  ),
  observePorts: post(
    '/v1/targets/:target/project/ports',
    'Ask a project’s further ports whether they speak HTTP',
    'observePortsRequest',
    'observedPorts',
  ),
  projectInputs: post(
    '/v1/targets/:target/project/inputs',
    'What a project gets besides its commit',
    'projectInputsRequest',
    'projectInputs',
  ),
  changeProject: post(
    '/v1/targets/:target/project',
    'Set a project’s grants, files or website',
    'changeProjectRequest',
    'projectSettings',
  ),
  pasteProject: post('/v1/projects', 'Check or add a Compose project', 'pasteProjectRequest', 'pastedProject'),
  readProject: get('/v1/targets/:target/project/files', 'The files of a project without a repository', 'storedProject'),
  editProject: post(
    '/v1/targets/:target/project/files',
    'Store an edited compose file',
    'editProjectRequest',
    'storedProject',
  ),
  discardProject: post(
    '/v1/targets/:target/project/discard',
    'Delete an unfinished binding',
    'discardProjectRequest',
    'serviceDeleted',
  ),
  setMaintenance: post(
    '/v1/targets/:target/maintenance',
    'Have a route answer 503, or serve again',
    'routeMaintenanceRequest',
    'routeMaintenance',
  ),
  makeWebhook: post('/v1/targets/:target/webhook', 'A webhook’s URL and secret', 'webhookRequest', 'webhook'),
  setStop: post('/v1/stops', 'Engage or clear a freeze or a hold', 'stopRequest', 'stopChange'),
  adopt: post('/v1/adoptions', 'One action of an adoption', 'adoptionRequest', 'adopted'),
};

const builds = {
  listPushes: get('/v1/targets/:target/pushes', 'Commits that a push may leave out', 'pushes'),
  push: post('/v1/targets/:target/pushes', 'Send a Git pack', 'bytes', 'push', { query: 'pushQuery' }),
  uploadArtifact: post('/v1/targets/:target/artifacts', 'Send a prebuilt artifact', 'bytes', 'artifactUploaded', {
    query: 'artifactQuery',
  }),
  getBuild: get('/v1/builds/:build', 'One sealed build', 'build'),
  listLives: get('/v1/releases', 'Builds in use, and all that are retired or revoked', 'lifeList'),
  getLife: get('/v1/releases/:build', 'The life of one build', 'lifeAnswer', { query: 'releaseQuery' }),
  revokeBuild: post('/v1/releases/:build/revoke', 'End a build everywhere', 'revokeRequest', 'lifeAnswer'),
  retireBuild: post('/v1/releases/:build/retire', 'Let a build run out', 'retireRequest', 'lifeAnswer'),
  admitBuild: post('/v1/releases/:build/admit', 'Allow a build again', 'admitRequest', 'lifeAnswer'),
  exportBuild: post('/v1/builds/:build/export', 'Copy a build out', null, 'exportedBuild'),
  takeBuild: post('/v1/builds', 'Take an exported build in', 'takeBuildRequest', 'build'),
  transferPackage: post('/v1/packages', 'Pack, push or pull a package', 'packageRequest', 'packageEvent', {
    as: 'application/x-ndjson',
  }),
  listAuthorizations: get('/v1/targets/:target/authorizations', 'Signed release authorizations', 'authorizations'),
  authorize: post(
    '/v1/authorizations',
    'Submit a signed release authorization',
    'authorizationRequest',
    'authorization',
  ),
};

const processes = {
  getLog: get('/v1/targets/:target/logs', 'The last lines of the main process', 'logLines', { query: 'mainLogQuery' }),
  followLog: get('/v1/targets/:target/logs/follow', 'Follow the main process', 'logText', {
    query: 'mainLogQuery',
    as: 'text/plain',
  }),
  readLogs: get('/v1/targets/:target/logs/entries', 'Lines with their process and time', 'logEntry', {
    query: 'logsQuery',
    as: 'application/x-ndjson',
  }),
  readAccessLog: get('/v1/targets/:target/logs/access', 'The requests of a route', 'accessLine', {
    query: 'accessLogQuery',
    as: 'application/x-ndjson',
  }),
  exec: post('/v1/execs', 'Run a command beside a service', 'execRequest', 'execEvent', {
    as: 'application/x-ndjson',
  }),
  sendExecInput: post('/v1/execs/:run', 'Send input to such a command', 'execInput', 'inputTaken'),
  openTerminal: post('/v1/targets/:target/terminals', 'Open a shell for the page', 'terminalRequest', 'terminalEvent', {
    as: 'application/x-ndjson',
  }),
  sendTerminalInput: post('/v1/targets/:target/terminals/:run', 'Send input to it', 'terminalInput', 'inputTaken'),
  listJobs: get('/v1/targets/:target/jobs', 'Scheduled jobs', 'jobs'),
  getJobSettings: get('/v1/targets/:target/job-settings', 'The jobs that a binding defines', 'jobSettingsList'),
  changeJob: post('/v1/targets/:target/job-settings', 'Add, change or remove a job', 'changeJobRequest', 'jobChange'),
  runJob: post('/v1/job-runs', 'Run a job now', 'jobRunRequest', 'jobRun'),
};

const backups = {
  listBackups: get('/v1/targets/:target/backups', 'Kept backups', 'backups'),
  backUp: post('/v1/backups', 'Take a backup', 'backupRequest', 'backup'),
  verifyBackup: post('/v1/backups/verify', 'Check a file’s digests', 'checkBackupRequest', 'backup'),
  tryBackup: post('/v1/backups/try', 'Load a backup, and start the app on it', 'chosenBackupRequest', 'backupTrial'),
  openBackup: post('/v1/backups/open', 'Keep a loaded copy while connected', 'chosenBackupRequest', 'openedBackup', {
    as: 'application/x-ndjson',
  }),
  ...backupCopies,
  deleteUpload: post(
    '/v1/targets/:target/backups/delete',
    'Delete an uploaded backup',
    'deleteUploadRequest',
    'backups',
  ),
  getOffsite: get('/v1/offsite', 'The backups in the bucket, read now', 'offsite'),
  initOffsite: post('/v1/offsite', 'Test a bucket, and send backups there', 'offsiteInitRequest', 'offsite'),
  importService: post('/v1/offsite/imports', 'Add an app of another fleet', 'importServiceRequest', 'importedService'),
  backUpOffsite: post('/v1/offsite/backups', 'Back up and upload everything', 'offsiteBackupRequest', 'offsite'),
};

const secrets = {
  listSecrets: get('/v1/secrets', 'Names of secrets, never a value', 'secretList', { query: 'secretsQuery' }),
  setSecrets: post('/v1/targets/:target/secrets', 'Store secrets', 'setSecretsRequest', 'secretChanges'),
  removeSecret: post('/v1/targets/:target/secrets/remove', 'Remove a secret', 'removeSecretRequest', 'secretChanges'),
  rotateSecretKey: post(
    '/v1/secrets/rotate-key',
    'Replace the key that encrypts them',
    'rotateSecretKeyRequest',
    'secretKeyRotated',
  ),
  ...shared,
  listKeys: get('/v1/keys', 'Public keys', 'keys'),
  createKey: post('/v1/keys', 'Make a service signer', 'keyRequest', 'key'),
  rotateKey: post('/v1/keys/rotate', 'Make the signer of the next deployment', 'rotateKeyRequest', 'key'),
  listCertificates: get('/v1/certificates', 'Certificates by ACME', 'certificates'),
  listTargetCertificates: get('/v1/targets/:target/certificates', 'Those of one target', 'certificates'),
  renewCertificate: post(
    '/v1/certificates/renew',
    'Order a certificate now',
    'renewCertificateRequest',
    'certificateAnswer',
  ),
  listWildcards: get('/v1/wildcards', 'Wildcard certificates, and the usual DNS providers', 'wildcardList'),
  setWildcard: post('/v1/wildcards', 'Save a wildcard, and order it', 'setWildcardRequest', 'certificateAnswer'),
  removeWildcard: post('/v1/wildcards/remove', 'Stop renewing a wildcard', 'removeWildcardRequest', 'wildcardList'),
};

const machines = {
  listMachines: get('/v1/machines', 'Machines with an agent, never a join code', 'machineList'),
  ...usage,
  addMachine: post('/v1/machines', 'Make a join code that works once', 'addMachineRequest', 'machineInvitation'),
  connectMachine: post(
    '/v1/machines/connect',
    'Listen for agents, and invite one by its key',
    'connectMachineRequest',
    'machineConnection',
  ),
  prepareMachines: post(
    '/v1/machines/prepare',
    'Find what services lack on a machine, or create their data directories',
    'prepareMachinesRequest',
    'machinePreparation',
  ),
  removeMachine: post('/v1/machines/:name/remove', 'End an agent’s rights', 'removeMachineRequest', 'machineRemoval'),
};

const notify = {
  listChannels: get('/v1/notify', 'Where notifications go, never a secret URL', 'notifyChannels'),
  addChannel: post('/v1/notify', 'Test a channel, and add it', 'addChannelRequest', 'notifyChannels'),
  testChannels: post('/v1/notify/test', 'Send a test message', 'testChannelsRequest', 'notifyChannels'),
  removeChannel: post('/v1/notify/remove', 'Remove a channel', 'removeChannelRequest', 'notifyChannels'),
};

const fleet = {
  endFleet: post('/v1/fleet/end', 'End the helpers and the daemon', 'fleetEndRequest', 'fleetEnding'),
  recordMaintenance: post(
    '/v1/fleet/maintenance',
    'Enter an upgrade or a backup in the history',
    'maintenanceRequest',
    'maintenanceRecorded',
  ),
  getRegion: get('/v1/region', 'The region, read now', 'regionAnswer'),
  askRegion: post('/v1/region', 'One action on the region', 'regionRequest', 'regionResult'),
};

/**
 * Every call of the API, by the name that a generated client gives it. The daemon's routes, the client and the OpenAPI
 * document take a call's path and shapes from here.
 */
export const CALLS = {
  ...status,
  ...deployments,
  ...builds,
  ...processes,
  ...backups,
  ...secrets,
  ...machines,
  ...notify,
  ...catalogue,
  ...page,
  ...fleet,
};

/** The calls by their heading in the reference. */
export const CALL_GROUPS: Readonly<Record<string, Readonly<Record<string, ApiCall>>>> = {
  Status: status,
  Deployments: deployments,
  Builds: builds,
  Processes: processes,
  Backups: backups,
  'Secrets and keys': secrets,
  Machines: machines,
  Notifications: notify,
  'Catalogues of apps': catalogue,
  'The page': page,
  'Fleet and region': fleet,
};
