// Every schema that a call can name. Those declared here are answers that no other document uses.
import { z } from 'zod';
import * as s from '../index.ts';

export * from '../index.ts';
export * from './queries.ts';

export const anyPlan = z.union([s.plan, s.staticPlan]);
export const adopted = z.union([
  s.adoptionPlan,
  s.adoptionRehearsal,
  z.object({ file: z.string() }),
  z.object({ keptIn: z.array(z.string()) }),
  z.strictObject({}),
]);
export const regionResult = z.union([
  s.regionJoined,
  s.regionCode,
  s.regionMoves,
  s.regionDone,
  s.regionEndFacts,
  s.regionConfirmed,
  s.regionRelations,
  s.regionOwnData,
  s.regionRekeyed,
  s.regionPolicy,
  s.regionBackup,
  s.regionServiceAdded,
]);
export const eventMessage = z.union([s.engineEvent, s.regionEvent, s.transactionAnswer, z.array(s.engineEvent)]);
export const logEntry = z.union([s.logLine, s.logEnd]);
export const metricsText = z.string();
export const requestCounts = z.object({ requests: z.record(z.string(), z.number()) });
export const backupBytes = z.string();
export const lookBytes = z.string();
export const logText = z.string();
export const openApi = z.looseObject({});
export const inputTaken = z.object({ taken: z.boolean() });
export const maintenanceRecorded = z.object({ recorded: z.literal(true) });
export const sessionEnded = z.object({ ended: z.literal(true) });
