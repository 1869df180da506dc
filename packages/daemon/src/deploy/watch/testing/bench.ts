import assert from 'node:assert/strict';
import { EventEmitter, on } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import type { TransactionView } from '@idunn/authority';
import { ok, refusal, refused } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { nextWatch } from '../next-watch.ts';
import type { Circumstances, OldVersionTrial, WayBack } from '../obstacles.ts';
import type { LoggedRequest } from '../pages.ts';
import type { ProcessFacts } from '../process-facts.ts';
import type { ProcessesSeen, ServedVersion, Watch } from '../record.ts';
import { withNextVersion } from '../versions.ts';
import { watchDeployment } from '../watch.ts';
import type { SymptomSettings, Watched } from '../watched.ts';

const OPEN_WAY: WayBack = {
  isAllowed: true,
  isFrozen: false,
  hasState: false,
  isSameVersion: false,
  lacksMigrations: false,
  refusal: null,
  unset: [],
  ref: 'old',
  deployed: [{}],
};

export const versionAt = (name: string, sinceMs: number): ServedVersion => ({
  transaction: `tx-${name}`,
  release: `sha256:${name}`,
  revision: name,
  sinceMs,
  verdict: 'unproven',
});

export const migration = (
  breaksOld: string[],
  changes = ['drops a.b'],
  backup = '/b/1',
): Pick<WayBack, 'hasState' | 'deployed'> => ({
  hasState: true,
  deployed: [{ migration: { from: 'a', to: 'a', backup, database: { changes, breaksOld } } }],
});

interface Bench {
  readonly seen: {
    record: Watch;
    circumstances: Circumstances;
    operations: Set<string>;
    rolledBackTo: string | null;
    steps: number;
    diesAt: number;
  };
  /** Each second brings these requests. Returns the watch's state. */
  readonly pass: (seconds: number, times?: number, status?: number, client?: string, path?: string) => Promise<string>;
  readonly visit: (times: number, status: number, client?: string, path?: string) => void;
  readonly because: () => string;
}

/** Runs the watch of the version `new` on a fake clock. The version `old` has answered `/` and `/pay` well. */
export function bench(
  changes: {
    wayBack?: Partial<WayBack>;
    trial?: OldVersionTrial | undefined;
    before?: number;
    lateMs?: number;
    watchMs?: number;
    /** For each version between the two: the status of each path that had visitors. */
    between?: readonly Readonly<Record<string, number>>[];
    newSecrets?: readonly string[];
    /** The paths that `old` fails too. */
    oldFails?: readonly string[];
    record?: Partial<Watch>;
    outcome?: string;
    comparison?: Partial<SymptomSettings>;
    /** How the processes of `old` were doing. */
    ranBefore?: ProcessesSeen['processes'];
    /** The processes, so long after the switch or the rollback. */
    processes?: (liveMs: number, isOld: boolean) => readonly ProcessFacts[] | null;
  } = {},
): Bench {
  const time = new FakeTime();
  const [log, appended] = [[] as LoggedRequest[], new EventEmitter()];
  const visit = (times: number, status: number, client?: string, path = '/') => {
    const batch = Array.from({ length: times }, (_, at) => ({
      atMs: time.clock.wallMs(),
      client: client ?? `c${at}`,
      method: 'GET',
      host: 'shop',
      path,
      status,
      bytes: 0,
      durationMs: 0,
    }));
    log.push(...batch);
    appended.emit('batch', batch);
  };
  visit(changes.before ?? 50, 200);
  if (changes.before === undefined) visit(30, 200, undefined, '/pay');
  time.pass(1_000);
  let versions: ServedVersion[] = [versionAt('old', 0)];
  const deploy = (name: string): void => {
    const switchMs = time.clock.wallMs();
    versions = withNextVersion(versions, versionAt(name, switchMs), { switchMs, isRollback: false });
  };
  for (const [at, pages] of (changes.between ?? []).entries()) {
    deploy(`between${at}`);
    for (const [path, status] of Object.entries(pages)) visit(12, status, undefined, path);
    time.pass(1_000);
  }
  deploy('new');
  const [own = assert.fail(), ...earlier] = versions;
  const seen = {
    record: {
      ...nextWatch('shop', [own, ...earlier], { before: null, watchMs: changes.watchMs ?? 60_000, isRollback: false }),
      ...changes.record,
    },
    circumstances: { incidents: [], storeDown: null } as Circumstances,
    operations: new Set<string>(),
    rolledBackTo: null as string | null,
    steps: 0,
    diesAt: 0,
  };
  let ids = 0;
  let liveSinceMs = time.clock.wallMs();
  const step = () => assert.notEqual(++seen.steps, seen.diesAt, 'the daemon died');
  const world: Watched = {
    clock: time.clock,
    timers: time,
    accessLog: async (_since, signal) =>
      ok(
        (async function* () {
          const later = on(appended, 'batch', { signal });
          yield* [[...log], 'end' as const];
          for await (const [batch] of later) yield batch;
        })(),
      ),
    circumstances: async () => seen.circumstances,
    symptomSettings: async () => ({
      mode: 'stop',
      skipped: [],
      hasWebsite: true,
      isForced: false,
      ...changes.comparison,
    }),
    processes: async () => changes.processes?.(time.clock.wallMs() - liveSinceMs, seen.rolledBackTo !== null) ?? null,
    processHistory: async () => (changes.ranBefore ? [{ admittedMs: 0, processes: changes.ranBefore }] : []),
    lastLines: async () => ['no such module'],
    wayBack: async () => ({ ...OPEN_WAY, ...changes.wayBack }),
    keepSecretsBack: async () => ok(changes.newSecrets ?? []),
    askOldVersion: async (_good, requests) => requests.filter(({ path }) => changes.oldFails?.includes(path)),
    tryOldVersion: async () => changes.trial ?? { kind: 'not-tried', because: 'no sandbox' },
    async submit(command) {
      step();
      if (changes.outcome === 'refused') return refused(refusal('queue-full', 'It is full.'));
      seen.operations.add(command.operationId);
      if (command.kind === 'rollback' && changes.outcome === undefined) seen.rolledBackTo = command.to;
      liveSinceMs = time.clock.wallMs();
      step();
      return ok({ transaction: 'tx-2' });
    },
    transaction: async () => ({ result: { outcome: changes.outcome ?? 'admitted' } }) as TransactionView,
    suspect: () => undefined,
    freshId: () => `op-${++ids}`,
    async keep(record) {
      step();
      seen.record = record;
      step();
    },
  };
  const run = (): Promise<void> => watchDeployment(world, seen.record, new AbortController().signal).catch(run);
  time.pass(changes.lateMs ?? 0);
  void run();
  const pass = async (seconds: number, times = 0, status = 200, client?: string, path = '/') => {
    for (let second = 0; second < seconds; second++) {
      await setImmediate();
      const isMended = seen.rolledBackTo !== null && !changes.oldFails?.includes(path);
      visit(times, isMended ? 200 : status, client, path);
      await setImmediate();
      time.pass(1_000);
    }
    await setImmediate();
    return seen.record.shown.state;
  };
  return { seen, pass, visit, because: () => seen.record.shown.because ?? '' };
}
