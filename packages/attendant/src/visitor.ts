// Visits a website from inside its network namespace, which nothing else can reach. It reads one order from each line
// of its input, answers each with one line, and ends with its input.
import { createInterface } from 'node:readline';
import { watchCpuWait, withoutWaiting } from '@idunn/kernel/helper';
import { type AttendedProbe, realMachine } from '@idunn/workload/attending';
import { relayLook } from './look-relay.ts';
import type { ProbeResult } from './model/reading.ts';
import { probeHttp } from './probes/http.ts';
import { probeTcp } from './probes/tcp.ts';
import { askPage, type PageRequest } from './replay/ask.ts';
import { withLogins } from './replay/private.ts';
import type { ReplayTurn } from './replay/rounds.ts';
import { visitPages } from './replay/visit.ts';

interface Order {
  readonly host: string;
  readonly port: number;
  readonly probe: Extract<AttendedProbe, { kind: 'http' | 'tcp' }>;
  readonly timeoutMs: number;
  /** The time in which these processes wait for CPU does not count towards a timeout. */
  readonly pids: readonly number[];
  /** For a look: the socket to which the visitor relays the website, until the daemon closes it. */
  readonly inlet?: string;
  /** The requests to replay. If this is absent, the visitor sends one probe. */
  readonly replay?: {
    readonly requests: readonly PageRequest[];
    readonly repeated: 'failing' | 'working';
    readonly turn: ReplayTurn;
  };
}

let watched: readonly number[] = [];
const waitedMs = watchCpuWait(realMachine, () => watched);
const machine = { ...realMachine, ...withoutWaiting(realMachine, waitedMs) };

for await (const line of createInterface({ input: process.stdin.on('end', () => process.exit(0)) })) {
  const order = JSON.parse(line) as Order;
  if (order.inlet !== undefined) {
    await relayLook(order.inlet, { host: order.host, port: order.port });
    process.exit(0);
  }
  watched = order.pids;
  const answer = await (order.replay === undefined ? probeOnce(order) : replay(order, order.replay));
  process.stdout.write(`${JSON.stringify(answer)}\n`);
}

function probeOnce({ host, port, probe, timeoutMs }: Order): Promise<ProbeResult> {
  return probe.kind === 'http'
    ? probeHttp(probe, { host, port }, timeoutMs, machine)
    : probeTcp({ host, port }, timeoutMs, machine);
}

/** `tries` says when each request began, so that its output can be found in a log. */
async function replay(order: Order, { requests, repeated, turn }: NonNullable<Order['replay']>): Promise<object> {
  const tries: { index: number; atMs: number }[] = [];
  const pages = await visitPages(
    requests,
    repeated,
    {
      ask: withLogins((request, index, read) => {
        tries.push({ index, atMs: realMachine.monotonicMs() });
        return askPage(request, { host: order.host, port: order.port }, machine, read);
      }),
      recover: async () => (await probeOnce(order)).good,
      pause: (ms) => new Promise((resolve) => void realMachine.after(ms, resolve)),
      nowMs: () => machine.monotonicMs(),
    },
    turn,
  );
  return { pages, tries };
}
