// Asks a running Redis or Valkey whether it takes writes. PING does not tell: a full or read-only server answers it.
import { randomUUID } from 'node:crypto';
import { connect, type NetConnectOpts } from 'node:net';
import { type Evidence, messageOf, seen, unknown } from '@idunn/kernel';
import { command } from './snapshot.ts';

const LIMITS = { ms: 3_000, bytes: 262_144 };
/** The server's error codes for a write that no client may make. */
const REFUSALS = ['OOM', 'MISCONF', 'READONLY', 'NOREPLICAS'] as const;

export interface RedisWrites {
  /** Why the server refused the probe's write, or `null` if it took it. */
  readonly refusal: (typeof REFUSALS)[number] | null;
  /** How many writes of all clients the server has refused for lack of memory. It is always 0 before Redis 6.2. */
  readonly refusedForMemory: number;
  readonly usedBytes: number;
  readonly limitBytes: number;
}

/** The probe passes every check of a write and changes nothing, because `XX` sets only a key that exists. */
export async function probeRedisWrites(address: NetConnectOpts, password: string): Promise<Evidence<RedisWrites>> {
  const socket = connect({ ...address, signal: AbortSignal.timeout(LIMITS.ms) });
  const requests = [['AUTH', password], ['SET', `idunn-probe-${randomUUID()}`, '', 'XX'], ['INFO'], ['QUIT']];
  socket.write(requests.map((words) => command(...words)).join(''));
  let output = '';
  try {
    for await (const chunk of socket.setEncoding('latin1')) {
      output += chunk;
      if (output.length > LIMITS.bytes) return unknown('its answer is too long');
    }
  } catch (error) {
    return unknown(messageOf(error));
  }
  const [, answer = ''] = output.split('\r\n', 2);
  const refusal = REFUSALS.find((code) => answer.startsWith(`-${code} `)) ?? null;
  if (refusal === null && answer !== '$-1') return unknown(`it answered "${answer}"`);
  const figure = (label: string): number => Number(new RegExp(`^${label}(\\d+)`, 'm').exec(output)?.[1] ?? 0);
  return seen({
    refusal,
    refusedForMemory: figure('errorstat_OOM:count='),
    usedBytes: figure('used_memory:'),
    limitBytes: figure('maxmemory:'),
  });
}
