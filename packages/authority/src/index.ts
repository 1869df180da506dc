export { uidOf } from '@idunn/release';
export { type BatchDecision, decideBatch } from './decisions/batches/batch.ts';
export { isSamePlan } from './decisions/candidate/preparing.ts';
export { type JudgedVersion, lastGoodVersion } from './decisions/checks/last-good.ts';
export { shortBuild, whyNotPermitted, whySourceRevoked } from './decisions/checks/permit.ts';
export { admissionsOf, admissionsSinceMove } from './decisions/checks/retention.ts';
export { chooseRelease, whyStateMovedOn } from './decisions/checks/rollback-choice.ts';
export { versionOnceLive, versionToPassOn } from './decisions/data-version/pass-on.ts';
export {
  backupVersionOf,
  currentVersion,
  type DataRecords,
  isBeingRestored,
} from './decisions/data-version/version.ts';
export { decide } from './decisions/decide.ts';
export { shellWord } from './decisions/migration/cut.ts';
export { describeOwnData } from './decisions/migration/dropped.ts';
export { hasMigrated, migrationFor, stateIn } from './decisions/migration/preparing.ts';
export { rollingBack, rollingBackWithData } from './decisions/migration/ways-back.ts';
export { stampOfEpoch } from './decisions/region/home.ts';
export { decideContinuity } from './decisions/restart/continuity.ts';
export type { ContinuityDecision, ContinuityEvidence } from './decisions/restart/restart-steps.ts';
export { hasRisen, judge, type SideSummary, summaryOf, type WindowVerdict } from './decisions/rollout/judge.ts';
export { chooseFlip, hasNoProcess, whyLinkBarsRollback, whyMoved } from './decisions/site/flips.ts';
export type { Decision, Persist, Wait } from './decisions/steps/decision.ts';
export { effectKey } from './decisions/steps/effect-keys.ts';
export type { Effect, EffectKind } from './decisions/steps/effects.ts';
export type { ActivationEvidence, ActivationEvidence as Slot, DeployEvidence } from './decisions/steps/evidence.ts';
export {
  type Memory,
  Stepper,
  type StepperResult,
  type StepperResult as Step,
  type StepperSetting,
  type StepperSetting as Setting,
} from './engine/actor/stepper.ts';
export type * from './engine/api.ts';
export type * from './engine/batches/batches-api.ts';
export { createEngine } from './engine/create-engine.ts';
export { operationUser } from './engine/effects/secret-values.ts';
export { launchIn } from './engine/evidence/read-evidence.ts';
export { inSlices } from './engine/in-slices.ts';
export { blankTarget } from './engine/intake/intake.ts';
export { whyPreconditionsFail } from './engine/intake/preconditions.ts';
export type * from './engine/region/moves-api.ts';
export { deleteRecords, recordsOf } from './engine/removal/target-records.ts';
export type * from './engine/revocation/releases-api.ts';
export type * from './engine/rollout/rollouts-api.ts';
export { urlOf } from './engine/views/route-url.ts';
export { CRASH_LOOP, calmNeededMs, pausesBetween } from './model/crash-loop.ts';
export {
  FIRST_INCIDENT_CODES,
  INCIDENT_CODES,
  type IncidentCode,
  LATER_INCIDENT_CODES,
} from './model/incident-code.ts';
export * from './model/phase.ts';
export {
  type EvidenceSource,
  type EvidenceSource as Reading,
  PHASE_TABLE,
  type PhaseRow,
  phaseRow,
} from './model/phase-table.ts';
export { isFurther, replicaIn, replicaName, targetOf } from './model/replica-name.ts';
export type * from './ports/channel-port.ts';
export { type CheckOrders, type CheckResult, checkResultSchema, checksNotRun } from './ports/check-result.ts';
export type * from './ports/companion-port.ts';
export type * from './ports/data-counts.ts';
export type { EngineOptions, EnginePorts, FleetPorts, MachinePorts } from './ports/engine-ports.ts';
export type * from './ports/followed-page.ts';
export type * from './ports/freeze-port.ts';
export type * from './ports/graph-port.ts';
export type { DriverHandle, ProcessHandle, WindowsHandle } from './ports/handle.ts';
export type * from './ports/home-port.ts';
export { type InspectedProcess, inspectedProcessSchema, type ProcessOrders } from './ports/inspected-processes.ts';
export type * from './ports/job-port.ts';
export type * from './ports/lease-port.ts';
export type * from './ports/link-port.ts';
export { type MachineLink, MachineSilent, type MachineStanding } from './ports/machine-link.ts';
export type * from './ports/migration-port.ts';
export { grantIdOf, undoOutlookSchema } from './ports/migration-port.ts';
export type * from './ports/observer-port.ts';
export type { PodPort, PodReport, PodSetReport } from './ports/pod-port.ts';
export type * from './ports/policy-port.ts';
export type * from './ports/removal-port.ts';
export type * from './ports/replay-port.ts';
export {
  INSPECTION_LIMIT,
  inspectionOrdersSchema,
  inspectionSchema,
  REPLAY_LIMIT,
  REPLAY_MS,
  replayedPageSchema,
  replayOrdersSchema,
} from './ports/replay-port.ts';
export type * from './ports/restore-port.ts';
export type * from './ports/revocation-port.ts';
export type * from './ports/route-port.ts';
export type * from './ports/secrets-port.ts';
export type * from './ports/share-port.ts';
export type * from './ports/site-port.ts';
export type { SleepOrder, SleepPort } from './ports/sleep-port.ts';
export type * from './ports/trust-port.ts';
export type * from './ports/watch-port.ts';
export type * from './ports/workload-port.ts';
export type { BatchEntry, BatchRecord } from './records/batch.ts';
export { operationOf } from './records/batch.ts';
export { digestSchema, incarnationSchema, refusalSchema } from './records/fields.ts';
export { type JobProgress, jobProgressSchema } from './records/jobs.ts';
export { type KindName, keyOf, RECORD_KINDS, type RecordOf } from './records/kinds.ts';
export { type DatabaseFindings, databaseFindingsSchema, FINDINGS_LIMIT, onlyReindexes } from './records/migration.ts';
export { RECEIPT_LIMIT } from './records/receipts.ts';
export { type BarredBuilds, type ReleaseRecord, releaseSchema } from './records/release.ts';
export { handleSchema } from './records/replica.ts';
export { askedEntry, isUnattended, POLL_ACTOR, requesterIn, TAGS_ACTOR } from './records/requester.ts';
export type { RolloutRecord } from './records/rollout.ts';
export type { SiteFlip } from './records/site.ts';
export {
  type Admission,
  flipsOf,
  isStopped,
  isStoppedByRestore,
  lastServed,
  onDuty,
  QUEUE_LIMIT,
  releaseUp,
  servedSite,
  sleepingArrivalOf,
  type TargetRecord,
} from './records/target.ts';
export { type TransactionRecord, warningsSchema } from './records/transaction.ts';
export type { WaitingVersion } from './records/waiting.ts';
export { type StandingPlaces, standingStops } from './stops/list.ts';
export { createStops, type StopPlaces, stewardCopyFile, stopFile } from './stops/port.ts';
export { readStop, type StopFile } from './stops/read.ts';
export { type Stop, type StopKind, type StopRecord, WHOLE_FLEET } from './stops/record.ts';
export { watchDirectories } from './stops/watch.ts';
export { makeStopDirectory, type StopChange, writeStop } from './stops/write.ts';
