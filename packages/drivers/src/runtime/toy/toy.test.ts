/** The example of docs/contributing/drivers.md. It is not safe against a crash within `start`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { test } from 'node:test';
import type { DriverHandle, Exit, WorkloadEvent } from '@idunn/authority';
import type { StartRequest, Supervisor, WorkloadDriverOptions } from '@idunn/drivers';
import { supervisorContract } from '@idunn/drivers/testing';
import { absent, digestBytes, digestJson, ok, refusal, refused, seen, unknown } from '@idunn/kernel';

type ToyHandle = DriverHandle<'toy', { kind: 'toy'; pid: number; startTime: string; bootId: string }>;

interface StartRecord extends Pick<StartRequest, 'release' | 'logLimits'> {
  readonly handle: ToyHandle;
  readonly singleProcess: boolean;
  readonly entry: string | null;
}

const POLL_MS = 10;
const isMissing = (error: unknown) => ['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '');

function readIfThere(path: string): string | null {
  try {
    return fs.readFileSync(path, 'utf8');
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}

function statOf(pid: number) {
  const line = readIfThere(`/proc/${pid}/stat`) ?? '';
  const fields = line.slice(line.lastIndexOf(')') + 2).split(' ');
  return { exists: line !== '', state: fields[0], startTime: fields[19] ?? '' };
}

function measure(path: string) {
  const { dev, ino } = fs.statSync(path, { bigint: true });
  return { device: `${dev}`, inode: `${ino}`, digest: digestBytes(fs.readFileSync(path)) };
}

function createToy(options: WorkloadDriverOptions): Supervisor<ToyHandle> {
  const { bootId } = options.clock;
  const starts = `${options.roots.runtime}/toy/starts`;
  /** Marks forgotten activations that may have left a descendant. */
  const unproven = `${options.roots.runtime}/toy/unproven`;
  for (const directory of [starts, unproven]) fs.mkdirSync(directory, { recursive: true });
  /** The children of this daemon; `null` until Node reports the exit. */
  const exits = new Map<string, Exit | null>();
  const listeners: ((event: WorkloadEvent) => void)[] = [];
  const watches = new Map<string, () => void>();
  const read = (activation: string): StartRecord | null => JSON.parse(readIfThere(`${starts}/${activation}`) ?? 'null');
  const nextPoll = () => new Promise<void>((resolve) => void options.timers.after(POLL_MS, resolve));

  function runs({ identity }: ToyHandle): boolean {
    const now = statOf(identity.pid);
    return identity.bootId === bootId && now.exists && now.state !== 'Z' && now.startTime === identity.startTime;
  }

  function signal(handle: ToyHandle, name: NodeJS.Signals): boolean {
    try {
      return runs(handle) && process.kill(handle.identity.pid, name);
    } catch (error) {
      if (isMissing(error)) return false;
      throw error;
    }
  }

  return {
    capabilities: { provesAllProcessesGone: false, canGate: false, survivesReboot: false },
    async start(request) {
      const { target, release, logLimits, launch } = request;
      const { activation } = request.activation;
      const earlier = read(activation)?.handle;
      if (earlier) return runs(earlier) ? ok(earlier) : refused(refusal('activation-spent', 'The program has ended.'));
      const { argv, cwd, environment, entry } = request.command;
      const log = fs.openSync(request.log, 'a', 0o600);
      const child = spawn(argv[0], argv.slice(1), {
        cwd,
        env: environment,
        detached: true,
        stdio: ['ignore', log, log],
      });
      fs.closeSync(log);
      const { pid } = child;
      if (pid === undefined) return refused(refusal('program-not-startable', String(await once(child, 'error'))));
      exits.set(activation, null);
      child.on('exit', (code, name) => exits.has(activation) && exits.set(activation, { code, signal: name })).unref();
      const identity = { kind: 'toy', pid, startTime: statOf(pid).startTime, bootId } as const;
      const handle: ToyHandle = { version: 1, driver: 'toy', target, activation, identity };
      const record: StartRecord = { handle, singleProcess: launch.singleProcess, entry, release, logLimits };
      fs.writeFileSync(`${starts}/${activation}`, JSON.stringify(record));
      return ok(handle);
    },
    async find(target, activation) {
      const record = read(activation);
      if (record === null) return fs.existsSync(`${unproven}/${activation}`) ? unknown('it is forgotten') : absent;
      if (record.handle.target !== target) return unknown('it belongs to another target');
      if (runs(record.handle)) return seen(record.handle);
      return record.singleProcess ? absent : unknown('a descendant may be left');
    },
    async running(target) {
      const left = fs
        .readdirSync(starts)
        .flatMap((activation) => read(activation) ?? [])
        .filter(({ handle, singleProcess }) => handle.target === target && (runs(handle) || !singleProcess))
        .map(({ handle }) => ({ activation: handle.activation, pid: runs(handle) ? handle.identity.pid : null }));
      return seen(left);
    },
    async observe(handle, release) {
      if (!runs(handle)) return absent;
      const { identity, activation } = handle;
      const record = read(activation);
      if (record === null || record.release !== release) return unknown('no start from this release is recorded');
      try {
        const executable = measure(`/proc/${identity.pid}/exe`).digest;
        const argv = digestJson(fs.readFileSync(`/proc/${identity.pid}/cmdline`, 'utf8').split('\0').slice(0, -1));
        const entry = record.entry === null ? null : measure(record.entry);
        return runs(handle) ? seen({ identity, executable, argv, entry }) : absent;
      } catch (error) {
        return runs(handle) ? unknown(String(error)) : absent;
      }
    },
    async stop(handle, graceMs) {
      let forced = false;
      signal(handle, 'SIGTERM');
      const cancel = options.timers.after(graceMs, () => {
        forced = signal(handle, 'SIGKILL');
      });
      while (runs(handle)) await nextPoll();
      cancel();
      const isProven = read(handle.activation)?.singleProcess === true;
      return isProven ? { kind: 'gone', proof: 'single-process', forced } : { kind: 'parent-gone' };
    },
    async lastExit(activation) {
      const record = read(activation);
      if (record === null || runs(record.handle)) return null;
      while (exits.get(activation) === null) await nextPoll();
      return exits.get(activation) ?? null;
    },
    async forget(activation, found) {
      if (found === 'unknown') fs.writeFileSync(`${unproven}/${activation}`, '');
      fs.rmSync(`${starts}/${activation}`, { force: true });
      exits.delete(activation);
    },
    recall(activation) {
      const record = read(activation);
      return record && { status: runs(record.handle) ? 'running' : 'ended', logLimits: record.logLimits };
    },
    subscribe: (listener) => void listeners.push(listener),
    watch(handle) {
      const { target, activation } = handle;
      const poll = (): void => {
        watches.delete(activation);
        if (runs(handle)) watches.set(activation, options.timers.after(POLL_MS, poll));
        else for (const listener of listeners) listener({ kind: 'died', target, activation });
      };
      if (!watches.has(activation)) poll();
    },
    close() {
      for (const cancel of watches.values()) cancel();
      watches.clear();
    },
  };
}

supervisorContract('toy', createToy, (identity) => ({ ...identity, startTime: '0' }));

test('docs/contributing/drivers.md quotes this file and describes each of its methods', () => {
  const page = fs.readFileSync(new URL('../../../../../docs/contributing/drivers.md', import.meta.url), 'utf8');
  const source = fs.readFileSync(import.meta.filename, 'utf8');
  const quoted = /```ts\n([^]+?)```/.exec(page)?.[1] ?? assert.fail('the page has no example');
  for (const line of quoted.split('\n')) assert.ok(/^ *\/\//.test(line) || source.includes(`\n${line}\n`), line);
  const methods = source.match(/(?<=^ {4})(async )?\w+\(.*\)(?= \{$)/gm) ?? assert.fail('no method is found');
  for (const method of methods) assert.ok(page.includes(`\`${method.slice(0, method.indexOf('('))}(`), method);
});
