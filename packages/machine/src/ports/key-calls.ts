import type { HostKeys } from '@idunn/host';
import { z } from 'zod';
import { list, name, object, outcome, text } from './common-shapes.ts';
import { ofTarget as about, type CallRows } from './row.ts';

const answer = outcome(
  object({ name, purpose: z.literal('service-signer'), keyId: text, publicKey: text, createdAt: text }),
);

export const keys: CallRows<HostKeys> = {
  create: { args: z.tuple([name]), answer, about, turn: 'holds' },
  newest: { args: z.tuple([name]), answer, about },
  rotate: { args: z.tuple([name, text]), answer, about, turn: 'holds' },
  retire: { args: z.tuple([name, text]), answer: list(text), about, turn: 'holds' },
};
