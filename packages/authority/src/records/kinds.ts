import type { RecordKey, RecordKind, Space } from '@idunn/kernel';
import type { z } from 'zod';
import { batchSchema } from './batch.ts';
import { incarnationRecordSchema, planRecordSchema } from './content.ts';
import { continuitySchema } from './continuity.ts';
import { dataVersionRecordSchema } from './data-version.ts';
import { flappingSchema, furtherIncidentSchema, incidentSchema, laterIncidentSchema } from './incident.ts';
import { jobsSchema } from './jobs.ts';
import { activationSchema, operationSchema, setAsideSchema, takeoverSchema } from './operation.ts';
import { expectedLiveSchema } from './preconditions.ts';
import { readyProofSchema } from './proof.ts';
import { receiptsSchema, ringsSchema } from './receipts.ts';
import { releaseSchema } from './release.ts';
import { restoreCodeSchema, restoreGroupSchema } from './restore.ts';
import { rolloutSchema } from './rollout.ts';
import { stopSeenSchema } from './stop-seen.ts';
import { switchSchema } from './switch.ts';
import { desiredSchema, replacedDesiredSchema, targetSchema } from './target.ts';
import { transactionSchema } from './transaction.ts';

const kinds = {
  batch: { space: 'catalogue', schemas: { 'idunn.batch/v1': batchSchema } },
  desired: { space: 'catalogue', schemas: { 'idunn.desired/v1': desiredSchema } },
  operation: { space: 'catalogue', schemas: { 'idunn.operation/v1': operationSchema } },
  receipts: { space: 'catalogue', schemas: { 'idunn.receipts/v1': receiptsSchema } },
  'receipt-rings': { space: 'catalogue', schemas: { 'idunn.receipt-rings/v1': ringsSchema } },
  release: { space: 'catalogue', schemas: { 'idunn.release/v1': releaseSchema } },
  rollout: { space: 'catalogue', schemas: { 'idunn.rollout/v1': rolloutSchema } },
  switch: { space: 'catalogue', schemas: { 'idunn.switch/v1': switchSchema } },
  takeover: { space: 'catalogue', schemas: { 'idunn.takeover/v1': takeoverSchema } },
  target: { space: 'journal', schemas: { 'idunn.target/v1': targetSchema } },
  transaction: { space: 'journal', schemas: { 'idunn.transaction/v1': transactionSchema } },
  activation: { space: 'journal', schemas: { 'idunn.issued-activation/v1': activationSchema } },
  'set-aside': { space: 'journal', schemas: { 'idunn.set-aside/v1': setAsideSchema } },
  continuity: { space: 'journal', schemas: { 'idunn.continuity/v1': continuitySchema } },
  'data-version': { space: 'journal', schemas: { 'idunn.data-version/v1': dataVersionRecordSchema } },
  'expected-live': { space: 'journal', schemas: { 'idunn.expected-live/v1': expectedLiveSchema } },
  'replaced-desired': { space: 'journal', schemas: { 'idunn.replaced-desired/v1': replacedDesiredSchema } },
  'restore-code': { space: 'journal', schemas: { 'idunn.restore-code/v1': restoreCodeSchema } },
  'restore-group': { space: 'journal', schemas: { 'idunn.restore-group/v1': restoreGroupSchema } },
  incident: { space: 'journal', schemas: { 'idunn.incident/v1': incidentSchema } },
  'later-incident': { space: 'journal', schemas: { 'idunn.later-incident/v1': laterIncidentSchema } },
  'further-incident': { space: 'journal', schemas: { 'idunn.further-incident/v1': furtherIncidentSchema } },
  flapping: { space: 'journal', schemas: { 'idunn.flapping/v1': flappingSchema } },
  jobs: { space: 'journal', schemas: { 'idunn.jobs/v1': jobsSchema } },
  stop: { space: 'journal', schemas: { 'idunn.stop-seen/v1': stopSeenSchema } },
  'ready-proof': { space: 'journal', schemas: { 'idunn.ready-proof/v1': readyProofSchema } },
  plan: { space: 'journal', schemas: { 'idunn.plan-record/v1': planRecordSchema } },
  incarnation: { space: 'journal', schemas: { 'idunn.incarnation/v1': incarnationRecordSchema } },
} as const satisfies Record<string, { space: Space; schemas: Record<string, z.ZodType> }>;

export type KindName = keyof typeof kinds;
type Schemas<K extends KindName> = (typeof kinds)[K]['schemas'];
export type RecordOf<K extends KindName> = z.infer<Extract<Schemas<K>[keyof Schemas<K>], z.ZodType>>;

/** Every record kind of this package, with each version that can still be read. The store is opened with this list. */
export const RECORD_KINDS: readonly RecordKind[] = Object.entries(kinds).map(([kind, { space, schemas }]) => ({
  space,
  kind,
  versions: schemas as unknown as RecordKind['versions'],
}));

export const keyOf = (kind: KindName, id: string): RecordKey => ({ space: kinds[kind].space, kind, id });
