import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { MintRequest, WorkloadHandle } from '@idunn/authority';
import type { LaunchContract } from '@idunn/config';
import { createWindowsDriver } from '@idunn/drivers/windows';
import { digestBytes, ok, randomIds, signingKeyFromSeed, systemClock, systemTimers } from '@idunn/kernel';
import { sampleExpected } from '@idunn/readiness/testing';

/** Its first argument is its kind. It exits with 3 when a file of its activation's name appears. */
const PROGRAM = `const { existsSync } = require('node:fs');
const [kind, ...words] = process.argv.slice(2);
const { IDUNN_ACTIVATION: activation, GREETING, USERPROFILE } = process.env;
if (kind === 'stubborn' || kind === 'child') process.on('SIGINT', () => {});
else process.on('SIGINT', () => { console.log('asked'); process.exit(); });
if (kind === 'forking') {
  require('node:child_process').spawn(process.execPath, [__filename, 'child'], { detached: true, stdio: 'inherit' });
} else {
  console.error(JSON.stringify({ pid: process.pid, words, cwd: process.cwd(), GREETING, USERPROFILE }));
  const echo = require('node:net').createServer((one) => one.pipe(one));
  if (kind === 'serving') echo.listen('\\\\\\\\.\\\\pipe\\\\idunn-' + activation);
  console.log('up');
}
setInterval(() => {
  if (kind === 'child' || !existsSync(activation)) return;
  console.log('down');
  process.exit(3);
}, 10);
`;
const KEY = signingKeyFromSeed(Buffer.alloc(32, 7).toString('base64'));
const RUNTIME = { executable: digestBytes(readFileSync(process.execPath)), entry: digestBytes(PROGRAM) };
const [clock, POLL] = [systemClock(), { interval: 5, timeout: 30_000 }];

export const lives = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

export const pidOf = ({ identity }: WorkloadHandle): number => ('pid' in identity ? identity.pid : Number.NaN);

/** Real programs of Windows in `root`. Each `daemon()` stands for an agent that was started again. */
export function benchIn(root: string) {
  const app = join(root, 'my äpp');
  mkdirSync(app, { recursive: true });
  if (!existsSync(join(app, 'program.cjs'))) writeFileSync(join(app, 'program.cjs'), PROGRAM);
  const logOf = ({ target, activation }: Pick<WorkloadHandle, 'target' | 'activation'>): string =>
    current.logPath(target, activation);
  const make = () =>
    createWindowsDriver({
      fleet: 'bench',
      machine: 'raven',
      roots: { runtime: join(root, 'run'), logs: join(root, 'logs') },
      authorityKey: KEY,
      signerKeyFor: async () => ok(KEY),
      observerEndpoint: () => null,
      artifactFile: (_release, _artifact, path) => join(app, path),
      clock,
      timers: systemTimers,
    });
  let current = make();
  const started: WorkloadHandle[] = [];
  return {
    app,
    logOf,
    POLL,
    daemon() {
      current.close();
      current = make();
      return current;
    },
    request(words: readonly string[] = ['plain'], more: Partial<LaunchContract> = {}): MintRequest {
      const entry = { artifact: 'app', path: 'program.cjs' };
      const expected = sampleExpected();
      return {
        requestId: randomIds.fresh('rq'),
        activation: randomIds.fresh('act'),
        incarnation: `${expected.target}@${RUNTIME.entry}`,
        expected: { ...expected, runtime: { ...expected.runtime, ...RUNTIME } },
        launch: {
          program: { kind: 'interpreter', origin: 'host', path: process.execPath, digest: RUNTIME.executable, entry },
          args: words.map((literal) => ({ literal })),
          environment: { GREETING: { literal: 'grüß "dich" = 1' } },
          secrets: [],
          endpoint: null,
          limits: { memoryBytes: null, processes: null, openFiles: null, logBytes: 1_000_000, logFiles: 3 },
          singleProcess: false,
          ...more,
        },
        state: null,
        health: { kind: 'idunn', path: null, freshnessMs: 9_000 },
        start: 'embedded',
        takenPorts: [],
      };
    },
    /** What the program that said `up` has said of itself. */
    said: (handle: WorkloadHandle) =>
      JSON.parse(/^\{.*$/m.exec(readFileSync(logOf(handle), 'utf8'))?.[0] ?? '') as { readonly pid: number },
    isUp(handle: WorkloadHandle): void {
      if (!started.includes(handle)) started.push(handle);
      assert.match(readFileSync(logOf(handle), 'utf8'), /^up$/m);
    },
    lives: (handle: WorkloadHandle) => lives(pidOf(handle)),
    crash: ({ activation }: WorkloadHandle) => writeFileSync(join(app, activation), ''),
    async end(): Promise<void> {
      for (const handle of started) await current.stop(handle, 0);
      current.close();
    },
  };
}
