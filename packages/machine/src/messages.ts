import { canonicalJson, type Json, keyRecordSchema } from '@idunn/kernel';
import { z } from 'zod';
import type { Greeting, Welcome } from './connection.ts';
import { MAX_OPEN_CALLS, MAX_VALUE_BYTES } from './limits.ts';

export const PROTOCOL = 'idunn.machine/v1';

const name = z
  .string()
  .min(1)
  .max(256)
  .refine((text) => text.isWellFormed());
const { publicKey } = keyRecordSchema.shape;
const proof = z.string().regex(/^[0-9a-f]{64}$/);
/** Values from `JSON.parse` are already JSON, so skip the deep validation. */
const json = z.custom<Json>((value) => value !== undefined);
const frame = <K extends string, S extends z.ZodRawShape>(kind: K, shape: S) =>
  z.strictObject({ kind: z.literal(kind), ...shape });

export const greetingSchema: z.ZodType<Greeting> = z.strictObject({
  version: name,
  platform: z.enum(['linux', 'windows']),
  system: name,
  bootId: name,
  cards: z.array(name).max(1_024),
  reads: z.array(name).max(1_024),
  capabilities: z.strictObject({
    provesAllProcessesGone: z.boolean(),
    canGate: z.boolean(),
    survivesReboot: z.boolean(),
  }),
});

const welcomeSchema: z.ZodType<Welcome> = z.strictObject({
  observer: z.strictObject({ keyId: name, publicKey: name }),
});

// The frames before a session. They are not signed.

export const challengeSchema = frame('challenge', {
  protocol: name,
  fleet: name,
  machine: name,
  publicKey,
  nonce: name,
});
export type HubChallenge = z.infer<typeof challengeSchema>;

export const openingSchema = z.discriminatedUnion('kind', [
  frame('hello', { machine: name, publicKey, nonce: name }),
  frame('join', { publicKey, nonce: name, greeting: greetingSchema, proof }),
]);
export type AgentHello = Extract<z.infer<typeof openingSchema>, { kind: 'hello' }>;
export type JoinFrame = Extract<z.infer<typeof openingSchema>, { kind: 'join' }>;

export const joinAnswerSchema = z.discriminatedUnion('kind', [
  frame('joined', { machine: name, proof }),
  frame('refused', { code: z.enum(['join-code-wrong', 'join-code-used', 'join-code-expired', 'join-name-held']) }),
]);
export type JoinAnswer = z.infer<typeof joinAnswerSchema>;

// The messages of a session. Each travels in an envelope.

const dismissal = z.enum(['agent-not-enrolled', 'agent-removed', 'agent-replaced', 'agent-twin', 'agent-copied']);
export type DismissalCode = z.infer<typeof dismissal>;

export const hubMessageSchema = z.discriminatedUnion('kind', [
  frame('welcome', { welcome: welcomeSchema }),
  frame('dismissal', { code: dismissal }),
  frame('call', {
    id: name,
    method: name,
    args: z.array(json).readonly(),
    /** On the agent's monotonic clock. */
    expiresAtMs: z.number(),
    bulk: z.boolean(),
    aborted: z.boolean(),
  }),
  frame('abort', { id: name }),
  /** `open` lists the calls that the hub still awaits. The agent may drop its cached replies to all others. */
  frame('ping', { sentAtMs: z.number(), open: z.array(name).max(MAX_OPEN_CALLS) }),
]);
export type HubMessage = z.infer<typeof hubMessageSchema>;

export const agentMessageSchema = z.discriminatedUnion('kind', [
  frame('greeting', { greeting: greetingSchema, startedAtMs: z.number(), atMs: z.number() }),
  frame('answer', { id: name, value: json }),
  frame('failure', { id: name, message: z.string() }),
  /** The call had expired, and the agent did not begin it. */
  frame('late', { id: name }),
  frame('progress', { id: name, note: json }),
  frame('event', { event: json }),
  frame('pong', { sentAtMs: z.number(), atMs: z.number() }),
]);
export type AgentMessage = z.infer<typeof agentMessageSchema>;
export type AgentArrival = Extract<AgentMessage, { kind: 'greeting' }>;

/** Why this value cannot be sent in a message, or `null` if it can. */
export function whyUnsendable(value: unknown): string | null {
  try {
    const bytes = Buffer.byteLength(canonicalJson(value));
    return bytes > MAX_VALUE_BYTES ? `it has ${bytes} bytes, and a message carries ${MAX_VALUE_BYTES}` : null;
  } catch (error) {
    return messageOf(error);
  }
}

const MAX_ERROR_LENGTH = 4_096;

export const messageOf = (error: unknown): string =>
  (error instanceof Error ? error.message : String(error)).slice(0, MAX_ERROR_LENGTH).toWellFormed();
