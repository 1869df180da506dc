import { digestSchema, type LeasePort } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import { z } from 'zod';
import { byName, count, done, evidence, list, notKnown, object, outcome, state, text, typed } from './common-shapes.ts';
import type { CallRows, CallSubject } from './row.ts';

const about = (asked: StateContract): CallSubject => ({ state: asked });
const position = { epoch: count, activation: text.nullable() };
const holder = { ...position, release: digestSchema.nullable(), stateSchema: text };
// Validate loosely. A program can write anything into its row, and the value must reach the engine to be judged.
const found = { epoch: z.number(), release: typed<Digest>(text).nullable() };
const rows = byName(object({ ...holder, ...found, stateId: text, nonce: text.nullable() }));
export const claim = object({
  schema: z.literal('idunn.owner-claim/v1'),
  fleet: text,
  target: text,
  stateId: text,
  highestEpoch: count,
});

const stateId = text.regex(/^[\w-]{1,64}$/);
const sight = object({
  id: stateId.nullable(),
  owner: text.nullable(),
  epoch: count.nullable(),
  hasStores: z.boolean(),
  lacks: list(text),
  lacksDatabase: z.literal(true).exactOptional(),
  earlierCopy: object({ release: text.nullable() }).exactOptional(),
  places: byName(text),
  isOutdated: z.boolean(),
  isInUse: z.boolean(),
});
const marking = z.enum(['update', 'running', 'stopped', 'accept', 'anew']);

export const lease: CallRows<LeasePort> = {
  prepare: { args: z.tuple([state]), answer: outcome(rows), about, turn: 'holds' },
  read: { args: z.tuple([state]), answer: evidence(rows), about, turn: 'waits' },
  writeNonce: { args: z.tuple([state, text]), answer: done('written'), about, turn: 'holds' },
  swap: {
    args: z.tuple([
      state,
      object({
        from: object(position),
        to: object(holder),
        overlap: z.literal(true).exactOptional(),
        deadlineMs: z.number(),
      }),
    ]),
    answer: z.union([
      object({ kind: z.literal('swapped') }),
      object({ kind: z.literal('differs'), rows }),
      object({ kind: z.literal('busy'), store: text }),
      notKnown,
    ]),
    about,
    turn: 'holds',
  },
  openRole: { args: z.tuple([state, text, count]), answer: done('open'), about, turn: 'holds', optional: true },
  lockOut: {
    args: z.tuple([state, text, z.number()]),
    answer: done('locked-out'),
    about,
    turn: 'holds',
    optional: true,
  },
  writers: { args: z.tuple([state]), answer: evidence(list(text)), about, optional: true },
  adopt: { args: z.tuple([state, count]), answer: outcome(rows), about, turn: 'holds', optional: true },
  look: { args: z.tuple([state]), answer: evidence(sight), about, optional: true },
  mark: { args: z.tuple([state, marking]), answer: outcome(stateId), about, turn: 'waits', optional: true },
  sync: { args: z.tuple([state]), answer: done('durable'), about, turn: 'waits' },
  readClaim: { args: z.tuple([state]), answer: evidence(claim), about, turn: 'waits' },
  writeClaim: { args: z.tuple([state, claim, claim.nullable()]), answer: done('written'), about, turn: 'holds' },
};
