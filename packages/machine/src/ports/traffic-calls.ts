import { Readable } from 'node:stream';
import type { TrafficPort } from '@idunn/host';
import { z } from 'zod';
import {
  byName,
  count,
  driverTrial,
  evidence,
  hostCheck,
  list,
  name,
  object,
  outcome,
  routeContract,
  text,
} from './common-shapes.ts';
import type { CallRows } from './row.ts';
import { fromReadable, type RemoteStreams, type ServedStreams } from './streams.ts';

type Choice = Parameters<TrafficPort['accessLog']>[1];

export interface CarriedTraffic extends Omit<TrafficPort, 'accessLog'> {
  /** Returns the id of a stream with one line of JSON for each entry. */
  accessLog(target: string, choice: Choice): Promise<string>;
}

/** The router limits a request's head, so a longer line is not from an access log. */
const LINE_LIMIT = 1_048_576;
const ms = z.number();
const request = { client: text, method: text, host: text, path: text, status: count, bytes: count, durationMs: ms };
const entry = z.union([
  z.literal('end'),
  object({ atMs: ms, ...request, website: text.exactOptional() }),
  object({ atMs: ms, dropped: count }),
]);

const sampledPage = object({
  atMs: ms,
  path: text,
  query: text,
  headers: byName(text),
  status: count,
  bytes: count,
  durationMs: ms,
  website: text.exactOptional(),
});
const sampledLogin = object({
  address: text,
  userAgent: text,
  host: text,
  lastMs: ms,
  hasLoggedIn: z.boolean(),
  credentials: byName(text),
  pages: list(sampledPage),
});

const address = object({ host: text, port: count });
const portAccess = object({
  listen: address,
  state: z.enum(['open', 'closed', 'limited', 'unknown']),
  obstacles: list(object({ firewall: text, command: text, isSaved: z.boolean() })),
  isGuardedForDocker: z.literal(true).exactOptional(),
  unread: text.exactOptional(),
  mayHaveOtherRules: z.literal(true).exactOptional(),
});

export const trafficRows: CallRows<CarriedTraffic> = {
  accessLog: {
    args: z.tuple([name, object({ lines: count.optional(), since: ms.optional(), follow: z.boolean().optional() })]),
    answer: text,
    about: (target) => ({ target }),
  },
  logins: {
    args: z.tuple([name]),
    answer: evidence(list(sampledLogin)),
    about: (target) => ({ target }),
    optional: true,
  },
  checks: {
    args: z.tuple([]),
    answer: list(hostCheck),
    about: () => ({}),
  },
  tryProxy: { args: z.tuple([routeContract]), answer: driverTrial, about: (route) => ({ route }) },
  tryFirewall: { args: z.tuple([]), answer: driverTrial, about: () => ({}) },
  portAccess: {
    args: z.tuple([list(address), z.boolean(), z.literal('udp').optional()]),
    answer: list(portAccess),
    about: () => ({}),
    optional: true,
  },
  hidingPorts: { args: z.tuple([name]), answer: outcome(list(count)), about: (target) => ({ target }), optional: true },
};

/** The agent's side of `accessLog`, which writes the entries to a stream as lines of JSON. */
export const serveAccessLog =
  (port: TrafficPort, streams: ServedStreams): CarriedTraffic['accessLog'] =>
  async (target, choice) => {
    const closed = new AbortController();
    async function* lines(): AsyncGenerator<string> {
      for await (const read of port.accessLog(target, choice, closed.signal)) {
        yield (read === 'end' ? [read] : read).map((one) => `${JSON.stringify(one)}\n`).join('');
      }
    }
    const source = Readable.from(lines(), { objectMode: false });
    return streams.opener()({ ...fromReadable(source), close: () => (closed.abort(), source.destroy()) });
  };

/** The daemon's side of `accessLog`, which parses the stream back into entries. */
export const remoteAccessLog = (calls: CarriedTraffic, streams: RemoteStreams): Pick<TrafficPort, 'accessLog'> => ({
  async *accessLog(target, choice, signal) {
    const id = await calls.accessLog(target, choice);
    if (signal.aborted) return streams.close(id);
    signal.addEventListener('abort', () => streams.close(id), { once: true });
    const decoder = new TextDecoder();
    let rest = '';
    for await (const bytes of streams.read(id)) {
      const lines = (rest + decoder.decode(bytes, { stream: true })).split('\n');
      rest = lines.pop() ?? '';
      if (rest.length > LINE_LIMIT) throw new Error(`a line of the access log of ${target} is too long`);
      const entries = lines.map((line) => entry.parse(JSON.parse(line)));
      const end = entries.indexOf('end');
      const records = entries.filter((one) => one !== 'end');
      yield* end === -1 ? [records] : [records.slice(0, end), 'end' as const, records.slice(end)];
    }
  },
});
