// Converts the engine's views into the API's answers.

import type { EngineApi, EngineEvent, OperationReceipt, TargetView, TransactionView } from '@idunn/authority';
import {
  type DeepReadonly,
  type EventAnswer,
  type History,
  type HistoryEntryAnswer,
  type Incidents,
  type OperationReceiptAnswer,
  type PlanAnswer,
  type RefusalAnswer,
  type SealedReleaseAnswer,
  type StaticPlanAnswer,
  type TargetStatus,
  type TransactionAnswer,
  targetHealthOf,
} from '@idunn/client';
import type { Plan, SealedRelease, StaticPlan } from '@idunn/config';
import type { HistoryEntry, Json, Refusal } from '@idunn/kernel';

/** A target's status: the engine's view plus a one-word health. */
export function targetStatusOf(
  { pods, ...view }: TargetView,
  attended: TargetStatus['attended'] = [],
  runsAs?: TargetStatus['runsAs'],
  machine?: TargetStatus['machine'] | null,
  isAsleep = false,
): DeepReadonly<TargetStatus> {
  const status = {
    ...view,
    attended,
    ...(runsAs && { runsAs }),
    ...(machine && { machine }),
    ...(pods && { pods: podsOf(pods) }),
  };
  const health = targetHealthOf(status, isAsleep);
  return { ...status, ...(health === 'asleep' && whileAsleep(view)), health };
}

/** Leaves out the reports about processes that were stopped on purpose, because they read like faults. */
function whileAsleep({ admitted, route }: Pick<TargetView, 'admitted' | 'route'>) {
  return {
    attended: [],
    incarnations: [],
    ...(admitted?.companions && { admitted: { ...admitted, companions: [] } }),
    ...(route?.absent && { route: { ...route, absent: [] } }),
  };
}

function podsOf(set: NonNullable<TargetView['pods']>): NonNullable<TargetStatus['pods']> {
  const each = set.pods
    .map(({ name, node, ready, restarts, reason }) => ({ name, node, ready, restarts, reason }))
    .toSorted((a, b) => a.name.localeCompare(b.name));
  const reason = set.lost === undefined ? (set.reason ?? null) : `the node ${set.lost} does not answer`;
  return { wanted: set.wanted, ready: each.filter(({ ready }) => ready).length, reason, each };
}

export const transactionAnswerOf = (view: TransactionView): DeepReadonly<TransactionAnswer> => ({
  schema: 'idunn.transaction-view/v1',
  ...view,
});

export const receiptAnswerOf = (receipt: OperationReceipt): DeepReadonly<OperationReceiptAnswer> => ({
  schema: 'idunn.operation-receipt/v1',
  ...receipt,
});

export function historyOf(fleet: string, entries: readonly HistoryEntry[]): DeepReadonly<History> {
  return {
    schema: 'idunn.history-view/v1',
    fleet,
    entries: entries.map((entry) => ({ ...entry, at: new Date(entry.atMs).toISOString() })),
  };
}

/**
 * The values that the API returns unchanged, each with its schema. A plain assignment would allow a field that the
 * schema lacks. This list makes such a field a compile error.
 */
export type UndeclaredFields = [
  None<Undeclared<Omit<TargetView, 'pods'>, Omit<TargetStatus, 'health' | 'attended'>>>,
  None<Undeclared<TransactionView, Omit<TransactionAnswer, 'schema'>>>,
  None<Undeclared<OperationReceipt, Omit<OperationReceiptAnswer, 'schema'>>>,
  None<Undeclared<HistoryEntry, Omit<HistoryEntryAnswer, 'at'>>>,
  None<Undeclared<ReturnType<EngineApi['incidents']>[number], Omit<Incidents['incidents'][number], 'closedAt'>>>,
  None<Undeclared<EngineEvent, EventAnswer>>,
  None<Undeclared<Refusal, RefusalAnswer>>,
  None<Undeclared<Plan, PlanAnswer>>,
  None<Undeclared<Omit<StaticPlan, 'launch'>, StaticPlanAnswer>>,
  None<Undeclared<SealedRelease, SealedReleaseAnswer>>,
];

type None<Paths extends never> = Paths;
type Undeclared<View extends DeepReadonly<Schema>, Schema> = ExtraPaths<View, DeepReadonly<Schema>, ''>;

/** The path of each field of `View` that `Schema` lacks. Of a union, only the members that the view fits count. */
type ExtraPaths<View, Schema, Path extends string> = Json extends Schema
  ? never
  : View extends readonly (infer Item)[]
    ? ExtraPaths<Item, Field<View, Schema, number>, `${Path}[]`>
    : View extends object
      ? {
          [K in keyof View & string]: [Field<View, Schema, K>] extends [never]
            ? `${Path}.${K}`
            : ExtraPaths<View[K], Field<View, Schema, K>, `${Path}.${K}`>;
        }[keyof View & string]
      : never;
type Field<View, Schema, K> = Schema extends unknown ? (View extends Schema ? Schema[K & keyof Schema] : never) : never;
