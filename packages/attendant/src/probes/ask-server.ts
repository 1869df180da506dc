import { json } from 'node:stream/consumers';
import { connectPinned } from '@idunn/kernel/ownership';
import type { Machine } from '@idunn/workload/attending';
import { z } from 'zod';
import { LIMITS } from '../limits.ts';
import type { ProbeResult } from '../model/reading.ts';
import { endedHelper } from './ended-helper.ts';

/** The service could have replaced the probe server, so its reply is checked and limited. */
const replySchema = z.object({
  good: z.boolean(),
  said: z.string().max(LIMITS.reply.saidCharacters),
  status: z.int().nullable(),
  body: z.string().nullable(),
});

/** Has the probe server inside a service run the probe command once. Throws if the outcome is unknown. */
export async function askProbeServer(path: string, timeoutMs: number, machine: Machine): Promise<ProbeResult> {
  const socket = connectPinned(path);
  const fail = (why: string): void => void socket.destroy(new Error(`the probe server ${why}`));
  const cancel = machine.after(timeoutMs + LIMITS.commandEndMs, () => fail('did not reply in time'));
  const reply = json(socket).finally(cancel);
  socket.on('data', () => socket.bytesRead > LIMITS.reply.bytes && fail('sent too much'));
  // The parser's error is dropped: it could quote part of a secret, which redaction would not recognize (F30).
  const { data } = replySchema.safeParse(await reply.catch(() => null));
  if (data !== undefined) return data;
  const error = socket.errored ?? new Error('the probe server sent no result');
  const ended = endedHelper('probe server', error);
  if (ended === null) throw error;
  return ended;
}
