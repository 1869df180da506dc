import { digestSchema as digest } from '@idunn/authority';
import { observedRuntimeSchema } from '@idunn/readiness';
import { diskItem } from '@idunn/schemas';
import { z } from 'zod';
import {
  anyPlan,
  count,
  done,
  driverTrial,
  evidence,
  hostCheck,
  launch,
  list,
  name,
  object,
  outcome,
  state,
  text,
} from './common-shapes.ts';
import { ofTarget as about, type CallRows } from './row.ts';
import type { UpkeepPort } from './upkeep-port.ts';

const ms = z.number();
const log = { activation: name, process: name };
const logs = list(object(log));
const line = z.union([object({ ...log, line: text, fromMs: ms, toMs: ms }), z.literal('end')]);
const probed = { good: z.boolean(), said: text, status: z.int().nullable(), body: text.nullable() };
const counted = { requests: count, failed: count, serverErrors: count, latencyMs: ms, buckets: list(count) };
const websiteCounts = list(object({ website: text.exactOptional(), ...counted }));
const routeCounts = object({ route: text, target: text, ...counted, websites: websiteCounts.exactOptional() });
const observed = evidence(observedRuntimeSchema.extend({ launchedArgv: digest }));
const filled = object({ usedBytes: z.number(), totalBytes: z.number() }).nullable();
const content = object({
  kind: z.enum(['data', 'backups', 'builds', 'logs', 'images', 'build-cache']),
  target: name.nullable(),
  bytes: z.number(),
  isPartial: z.boolean(),
});
const disk = object({ mount: text, totalBytes: z.number(), freeBytes: z.number(), contents: list(content) });
const measuring = {
  args: z.tuple([list(name), list(object({ kind: z.enum(['data', 'backups', 'builds']), target: name, path: text }))]),
  // No paths are named here, so an ungranted path does not get the whole call refused. The agent skips such paths.
  about: () => ({}),
  long: 'own',
  optional: true,
} as const;

const containerWrites = list(object({ container: text, isKept: z.boolean(), places: list(text) }));

export const upkeep: CallRows<UpkeepPort> = {
  logs: { args: z.tuple([name]), answer: logs, about },
  logPage: {
    args: z.tuple([
      name,
      object({ id: text, logs, lines: count.nullable(), sinceMs: ms.nullable(), follows: z.boolean() }),
      count,
    ]),
    answer: outcome(object({ lines: list(line), isLast: z.boolean() })),
    about,
    long: 'own',
    bulk: true,
  },
  redact: { args: z.tuple([name, name, text]), answer: text, about },
  attended: {
    args: z.tuple([name]),
    answer: list(
      object({
        activation: name,
        state: z.enum(['warming', 'active', 'degraded', 'failed']).nullable(),
        inARow: count,
        reading: object({ ...probed, tookMs: ms, ageMs: ms }).nullable(),
      }),
    ),
    about,
  },
  audit: {
    args: z.tuple([
      name,
      object({
        plan: anyPlan,
        release: digest,
        activation: name.exactOptional(),
        sealedAtMs: ms,
        skipsFiles: z.literal(true).exactOptional(),
      }),
    ]),
    answer: object({
      checks: list(object({ check: text, verdict: z.enum(['ok', 'differs', 'unknown']), detail: text })),
      entryPlace: object({ device: text, inode: text }).nullable(),
      socket: text.exactOptional(),
      backend: object({ host: text, port: count }).exactOptional(),
      companions: list(object({ name, pid: count.nullable(), observed })),
    }),
    about,
    long: 'own',
  },
  tryDriver: {
    args: z.tuple([z.enum(['systemd', 'container', 'nomad'])]),
    answer: driverTrial,
    about: () => ({}),
    optional: true,
  },
  checkPostgres: {
    args: z.tuple([name, state]),
    answer: list(hostCheck),
    about: (target, of) => ({ target, state: of }),
    optional: true,
  },
  checkMysql: {
    args: z.tuple([name, state]),
    answer: list(hostCheck),
    about: (target, of) => ({ target, state: of }),
    optional: true,
  },
  usage: {
    args: z.tuple([list(name)]),
    answer: object({
      router: object({ pid: count, routes: list(routeCounts) }).nullable(),
      trees: list(object({ activation: name, pid: count, cpuMs: ms, memoryBytes: count })),
    }),
    about: () => ({}),
    optional: true,
  },
  serverVersion: {
    args: z.tuple([name, state]),
    answer: text.nullable(),
    about: (target, of) => ({ target, state: of }),
    optional: true,
  },
  dataBytes: {
    args: z.tuple([name, state]),
    answer: count.nullable(),
    about: (target, of) => ({ target, state: of }),
    long: 'own',
    optional: true,
  },
  containerWrites: {
    args: z.tuple([name]),
    answer: containerWrites,
    about: (target) => ({ target }),
    optional: true,
  },
  containerData: {
    args: z.tuple([name, z.enum(['running', 'kept']), list(text)]),
    answer: outcome(containerWrites),
    about: (target) => ({ target }),
    long: 'own',
    optional: true,
  },
  headroom: {
    args: z.tuple([]),
    answer: object({
      disks: list(object({ directory: text, freeBytes: z.number(), totalBytes: z.number(), freeInodes: z.number() })),
      memory: object({ availableBytes: z.number(), totalBytes: z.number() }).nullable(),
    }),
    about: () => ({}),
    optional: true,
  },
  load: {
    args: z.tuple([]),
    answer: object({ cores: count, uptimeMs: ms, busyMs: ms, memory: filled, disk: filled }),
    about: () => ({}),
    optional: true,
  },
  disks: { ...measuring, answer: list(disk) },
  diskUse: { ...measuring, answer: list(disk.extend({ mayShareBlocks: z.boolean(), items: list(diskItem) })) },
  limitBuildCache: { args: z.tuple([]), answer: done('limited'), about: () => ({}), long: 'own', optional: true },
  prune: {
    args: z.tuple([]),
    answer: object({ freedBytes: z.number(), problems: list(text) }),
    about: () => ({}),
    long: 'own',
    optional: true,
  },
  releaseDirectory: { args: z.tuple([name, digest]), answer: text, about },
  realPaths: { args: z.tuple([name, list(text)]), answer: list(text.nullable()), about },
  closeState: { args: z.tuple([name, state]), answer: z.null(), about: (target, of) => ({ target, state: of }) },
  removeState: {
    args: z.tuple([name, state]),
    answer: done('erased'),
    about: (target, of) => ({ target, state: of }),
    turn: 'holds',
  },
  removeFiles: {
    args: z.tuple([
      name,
      object({
        activations: list(name),
        releases: list(digest),
        inputs: list(digest),
        withDynamicUsers: launch.exactOptional(),
        state: state.exactOptional(),
      }),
    ]),
    answer: done('erased'),
    about: (target, files) => ({ target, ...(files.state && { state: files.state }) }),
    turn: 'holds',
  },
};
