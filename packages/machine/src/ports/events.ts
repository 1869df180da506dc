import { envelopeSchema } from '@idunn/kernel';
import { presenceSchema } from '@idunn/readiness';
import { z } from 'zod';
import { count, name, object, text } from './common-shapes.ts';
import { incarnation } from './route-calls.ts';

/** Per machine, the maximum number of reported programs and of relayed connections. */
export const PROGRAMS_LIMIT = 1_024;

/** A time on the agent's monotonic clock. */
const atMs = z.number();
const named = { target: name, activation: name };

const routeEvent = z.discriminatedUnion('kind', [
  object({ kind: z.literal('drained'), route: text, incarnation, activation: name }),
  object({ kind: z.literal('durable'), route: text, generation: count }),
  object({ kind: z.literal('certificates') }),
  object({ kind: z.literal('faults') }),
  object({ kind: z.literal('wanted') }),
  object({ kind: z.literal('link'), state: z.enum(['up', 'down']) }),
]);

export const agentEventSchema = z.discriminatedUnion('kind', [
  object({ kind: z.enum(['died', 'companion-ended']), ...named }),
  object({ kind: z.literal('closed'), ...named }),
  object({ kind: z.literal('first-write'), ...named, epoch: count, atMs }),
  object({ kind: z.literal('presence'), ...named, presence: presenceSchema, atMs }),
  /** Confirms that everything received from each program between `sinceMs` and `untilMs` was sent before this event. */
  object({
    kind: z.literal('report'),
    programs: z
      .array(object({ activation: name, heardAtMs: atMs.nullable(), sinceMs: atMs, untilMs: atMs }))
      .max(PROGRAMS_LIMIT),
  }),
  object({ kind: z.literal('route'), event: routeEvent }),
  /** A signed presence for the observer. An `envelope` of `null` means that the program's connection has ended. */
  object({
    kind: z.literal('relayed'),
    connection: count,
    envelope: envelopeSchema.nullable(),
    capacity: envelopeSchema.exactOptional(),
    atMs,
  }),
]);

export type AgentEvent = z.infer<typeof agentEventSchema>;
export type AgentEventOf<Kind extends AgentEvent['kind']> = Extract<AgentEvent, { readonly kind: Kind }>;
