import { headerSchema } from '@idunn/kernel';
import { z } from 'zod';

const challenge = z.string().regex(/^[0-9a-f]{64}$/);
const header = headerSchema;
const epoch = z.int().nonnegative();

/** The messages that a program sends besides presence; see docs/reference/workload-protocol.md. */
export const WORDS = {
  proof: z.strictObject({ header, challenge, counterChallenge: challenge, pid: z.int().positive() }),
  echoed: z.strictObject({ header, nonces: z.record(z.string().max(256), z.string().max(256).nullable()) }),
  relinquished: z.strictObject({ header, epoch, lastWriteAtMs: z.number().nullable() }),
  withdrawn: z.strictObject({ header, writing: z.boolean() }),
  granted: z.strictObject({ header, epoch }),
  'first-write': z.strictObject({ header, epoch, atMs: z.number() }),
} as const;

export type WordType = keyof typeof WORDS;
export type WorkloadMessage<T extends WordType> = z.infer<(typeof WORDS)[T]>;

export const isWordType = (type: string): type is WordType => Object.hasOwn(WORDS, type);

/** Maps each command to the type of its reply. */
export const ANSWERS = {
  hello: 'proof',
  echo: 'echoed',
  relinquish: 'relinquished',
  withdraw: 'withdrawn',
  grant: 'granted',
} as const satisfies Readonly<Record<string, WordType>>;

export type ChannelCommand = keyof typeof ANSWERS;
export type ReplyTo<C extends ChannelCommand> = WorkloadMessage<(typeof ANSWERS)[C]>;
