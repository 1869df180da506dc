import {
  digestSchema as digest,
  incarnationSchema,
  type MigrationPort,
  type RestorePort,
  type StateChange,
} from '@idunn/authority';
import { z } from 'zod';
import { claim } from './lease-calls.ts';
import type { CallRows, CallSubject } from './row.ts';
import { count, evidence, list, name, object, outcome, plan, text } from './words.ts';

// No call here holds its target's turn. Each may take hours, and the engine goes on reading the lease meanwhile.
// The host's drivers order the work on one state themselves, so a repeat waits for the call that it repeats.

const warnings = list(text).exactOptional();
const backupRoot = text.exactOptional();
const stateful = plan.refine(({ state }) => state !== null, 'the plan has no state');

const change = { plan: stateful, release: digest, from: text, migrations: list(count), backupRoot };
const grant = z.tuple([
  object({
    ...change,
    id: name,
    incarnation: incarnationSchema,
    epoch: count,
    keepsSchema: z.boolean(),
    revision: text.exactOptional(),
  }),
]);
const end = object({
  outcome: z.enum(['succeeded', 'failed', 'interrupted']),
  tookMs: z.number(),
  detail: text,
  warnings,
});

const ofState = ({ plan: { target, state } }: Pick<StateChange, 'plan'>): CallSubject => ({ target, state });
const ofChange = (asked: StateChange): CallSubject => ({
  ...ofState(asked),
  plan: asked.plan,
  launch: asked.plan.launch,
  backups: [asked.backupRoot],
});

export const migration: CallRows<MigrationPort> = {
  rehearse: {
    args: z.tuple([object(change)]),
    answer: outcome(object({ expectedGapMs: z.number(), warnings })),
    about: ofChange,
    long: 'shared',
  },
  backUp: { args: grant, answer: outcome(object({ file: text, digest: text })), about: ofChange, long: 'own' },
  run: { args: grant, answer: outcome(end), about: ofChange, long: 'own' },
  revoke: { args: grant, answer: evidence(end), about: ofState },
};

const restoring = { id: name, plan: stateful, file: text, restarts: z.boolean().exactOptional() };
const backup = { digest: text, stateSchema: text, epoch: count };

export const restore: CallRows<RestorePort> = {
  verify: {
    args: z.tuple([object(restoring)]),
    answer: outcome(object({ ...backup, takenAt: text, unverified: z.literal(true).exactOptional(), warnings })),
    about: (asked) => ({ ...ofState(asked), launch: asked.plan.launch, backups: [asked.file] }),
    long: 'shared',
  },
  replace: {
    args: z.tuple([
      object({ ...restoring, ...backup, over: claim.nullable(), actor: text, askedAtMs: z.number(), backupRoot }),
    ]),
    answer: outcome(object({ keptIn: list(text) })),
    about: (asked) => ({ ...ofState(asked), backups: [asked.file, asked.backupRoot] }),
    long: 'shared',
  },
};
