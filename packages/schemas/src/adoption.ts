import { z } from 'zod';
import { name } from './command.ts';
import { refusal } from './common.ts';

const absolute = z.string().startsWith('/').max(4_096);
const store = z.strictObject({ id: name, kind: z.enum(['sqlite', 'files']), path: z.string().min(1).max(1_024) });

/** A store of the target, and the file or directory that holds its data outside Idunn. */
export const adoptedStore = z.strictObject({ ...store.shape, original: absolute });

const stores = z.array(adoptedStore).max(64);
const commit = z.string().regex(/^[0-9a-f]{40,64}$/);

/** What the daemon does for `idunn adopt`. Each action can be repeated. */
export const adoptionRequest = z.discriminatedUnion('action', [
  /** Plans the target as if its port were free. */
  z.strictObject({ action: z.literal('plan'), target: name }),
  /** Builds the target, and rehearses the whole adoption on a copy of the original data. */
  z.strictObject({ action: z.literal('rehearse'), target: name, commit, stores }),
  /** Writes the original data, which is no longer in use, into a backup of the target. */
  z.strictObject({ action: z.literal('pack'), target: name, commit, stores, unit: z.string().max(255) }),
  /** Replaces the original data with the state of the target, which is down. `dryRun` only checks. */
  z.strictObject({
    action: z.literal('return'),
    target: name,
    id: z.string().regex(/^[a-z0-9-]{1,100}$/),
    root: absolute,
    stateSchema: z.string(),
    stores,
    dryRun: z.boolean(),
  }),
  /** Closes the route of the target, which is down, so that its port is free. */
  z.strictObject({ action: z.literal('release'), target: name, route: z.string().max(255).nullable() }),
]);

export const adoptionPlan = z.object({
  commit: z.string(),
  route: z.object({ name: z.string(), host: z.string(), port: z.int() }).nullable(),
  /** `stores` omits any store that is nested in another. */
  state: z.object({ root: z.string(), stateSchema: z.string(), stores: z.array(store) }).nullable(),
});

export const adoptionRehearsal = z.object({
  bytes: z.int(),
  /** Time to copy, verify and restore the data. */
  dataMs: z.number(),
  /** Time for Idunn's own steps: planning and starting its helpers. */
  ownMs: z.number(),
  /**
   * Time from the program's start until it is healthy. `null` for a program that embeds Idunn, which is not rehearsed.
   */
  startMs: z.number().nullable(),
});

/** What `idunn adopt --json` prints. */
export const adoption = z.object({
  schema: z.literal('idunn.adoption/v1'),
  unit: z.string(),
  target: z.string(),
  outcome: z.enum(['previewed', 'adopted', 'returned', 'finished', 'aborted', 'unfinished']),
  commit: z.string(),
  stores: z.array(adoptedStore),
  expectedDowntimeMs: z.number(),
  /** Time from stopping one side until the other served. `null` if this command did not observe both. */
  downtimeMs: z.number().nullable(),
  notes: z.array(z.string()),
  refusal: refusal.nullable(),
});

export type AdoptedStore = z.infer<typeof adoptedStore>;
export type AdoptionRequest = z.infer<typeof adoptionRequest>;
export type AdoptionPlan = z.infer<typeof adoptionPlan>;
export type AdoptionRehearsal = z.infer<typeof adoptionRehearsal>;
export type AdoptionAnswer = z.infer<typeof adoption>;

export interface AdoptionResults {
  readonly plan: AdoptionPlan;
  readonly rehearse: AdoptionRehearsal;
  readonly pack: { readonly file: string };
  /** Where the originals are kept. */
  readonly return: { readonly keptIn: readonly string[] };
  readonly release: Record<string, never>;
}
