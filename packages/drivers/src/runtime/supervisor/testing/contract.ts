import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  constants,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import type { DriverHandle, MintRequest } from '@idunn/authority';
import { eventsOf, LIMIT, minted, must, mustSee, workloadPortContract } from '@idunn/authority/testing';
import type { LaunchContract } from '@idunn/config';
import { absent, digestBytes, digestJson, isErrno, randomIds, type Timers } from '@idunn/kernel';
import { readStat } from '@idunn/system/linux/proc';
import { createWorkloadDriver, type WorkloadDriverOptions } from '../../activations/index.ts';
import { Bench, codeOf } from '../../process/testing/bench.ts';
import type { Supervisor } from '../port.ts';

const POLL = { interval: 5, timeout: 20_000 };
const SHELL = '/bin/sh';
/** Each of its processes holds a fifo open, which shows that it lives, and exits when it reads a line there. */
const PROGRAM = `exec 4<>"$1"
if [ "$2" = stubborn ]; then trap '' TERM; fi
if [ "$2" = forking ]; then (trap '' TERM; echo up; read line <&4) & wait; exit; fi
echo "$PWD $GREETING home=$HOME" >&2
echo up
read line <&4
echo down
exit 3
`;
type ProgramKind = 'plain' | 'stubborn' | 'forking';
type MakeSupervisor<Handle extends DriverHandle> = (options: WorkloadDriverOptions) => Supervisor<Handle>;

/** Answers whether any process holds the fifo open. */
function send(fifo: string, text: string): boolean {
  try {
    const descriptor = openSync(fifo, constants.O_WRONLY | constants.O_NONBLOCK);
    writeSync(descriptor, text);
    closeSync(descriptor);
    return true;
  } catch (error) {
    if (isErrno(error, 'ENXIO', 'EPIPE')) return false;
    throw error;
  }
}

/** Real timers that tell which of them are still set. */
function tracked(timers: Timers): Timers & { readonly pending: ReadonlySet<unknown> } {
  const pending = new Set<unknown>();
  function after(delayMs: number, fire: () => void) {
    const cancel = timers.after(delayMs, () => {
      pending.delete(cancel);
      fire();
    });
    pending.add(cancel);
    return () => {
      pending.delete(cancel);
      cancel();
    };
  }
  return { pending, after };
}

export function harnessOf<Handle extends DriverHandle>(
  t: TestContext,
  make: MakeSupervisor<Handle>,
  more: Partial<LaunchContract>,
) {
  const activations: string[] = [];
  let close = (): void => {};
  let cleanUp = async (): Promise<void> => {};
  t.after(async () => {
    for (const activation of activations) send(bench.file(activation), '\n'.repeat(10));
    await cleanUp().finally(close);
  }, LIMIT);
  const bench = new Bench(t, { controlGroups: 'never' });
  const { controlGroups: _, ...options } = bench.options;
  const runtime = { executable: digestBytes(readFileSync(SHELL)), entry: digestBytes(PROGRAM) };
  writeFileSync(bench.file('program.sh'), PROGRAM);
  const begun: Handle[] = [];
  return {
    bench,
    daemon() {
      close();
      const timers = tracked(options.timers);
      const supervisor = make({ ...options, timers });
      const driver = createWorkloadDriver(options, supervisor);
      close = () => driver.close();
      cleanUp = async () => {
        for (const handle of begun) await driver.stop(handle, 0);
      };
      return { ...driver, supervisor, timers };
    },
    request(kind: ProgramKind = 'plain'): MintRequest {
      const activation = randomIds.fresh('act');
      execFileSync('mkfifo', [bench.file(activation)]);
      activations.push(activation);
      const entry = { artifact: 'app', path: 'program.sh' };
      const launch = bench.sleep({
        program: { kind: 'interpreter', origin: 'host', path: SHELL, digest: runtime.executable, entry },
        args: [{ literal: bench.file(activation) }, { literal: kind }],
        environment: { GREETING: { literal: 'hello' } },
        singleProcess: kind !== 'forking',
        ...more,
      });
      const { expected, ...request } = bench.mintRequest(launch, { activation });
      return { ...request, expected: { ...expected, runtime: { ...expected.runtime, ...runtime } } };
    },
    async begun(handle: Handle) {
      begun.push(handle);
      const log = bench.driver.logPath(handle.target, handle.activation);
      const isUp = () => assert.match(readFileSync(log, 'utf8'), /^up$/m, 'the output of the program is in its log');
      await t.waitFor(isUp, POLL);
    },
    lives: ({ activation }: Handle) => send(bench.file(activation), ''),
    crash: ({ activation }: Handle) => void send(bench.file(activation), '\n'),
  };
}

/**
 * Runs real programs under a supervisor. Each further call of `make` in a test stands for a restarted daemon.
 * `stale` turns a running program's identity into that of an earlier process with the same pid. `more` goes into
 * every launch contract.
 */
export function supervisorContract<Handle extends DriverHandle>(
  name: string,
  make: MakeSupervisor<Handle>,
  stale: (identity: Handle['identity']) => Handle['identity'],
  more: Partial<LaunchContract> = {},
): void {
  workloadPortContract<Handle>(name, (t) => harnessOf(t, make, more));

  async function started(t: TestContext, kind: ProgramKind) {
    const harness = harnessOf(t, make, more);
    const driver = harness.daemon();
    const launch = await minted(driver, harness.request(kind));
    assert.equal(driver.supervisor.recall(launch.activation.activation), null);
    const handle = must(await driver.start(launch));
    await harness.begun(handle);
    return { harness, driver, launch, handle };
  }

  describe(`supervisor: ${name}`, () => {
    test('the program gets exactly its command, and its output and exit code are kept', LIMIT, async (t) => {
      const { harness, driver, launch, handle } = await started(t, 'plain');
      const { target, activation } = handle;
      const script = harness.bench.file('program.sh');
      assert.deepEqual(await driver.logTail(target, activation, 5), [`${dirname(script)} hello home=`, 'up']);
      const argv = digestJson([SHELL, script, harness.bench.file(activation), 'plain']);
      assert.equal(mustSee(await driver.observe(handle, launch.release)).argv, argv);
      const events = eventsOf(driver);
      driver.watch(handle);
      harness.crash(handle);
      await events.until(() => true);
      await t.waitFor(async () => assert.deepEqual(await driver.lastExit(activation), { code: 3, signal: null }));
    });

    test('the next daemon recalls a start until it is forgotten', LIMIT, async (t) => {
      const { harness, launch, handle } = await started(t, 'plain');
      const next = harness.daemon();
      const logLimits = { bytes: launch.launch.limits.logBytes, files: launch.launch.limits.logFiles };
      assert.deepEqual(next.supervisor.recall(handle.activation), { status: 'running', logLimits });
      await next.stop(handle, 0);
      assert.deepEqual(next.supervisor.recall(handle.activation), { status: 'ended', logLimits });
      await next.retire(handle.target, handle.activation);
      assert.equal(next.supervisor.recall(handle.activation), null);
      assert.equal(codeOf(await next.start(launch)), 'activation-not-minted');
      assert.match((await next.stop(handle, 0)).kind, /^(parent-)?gone$/, 'stop may be repeated after forget');
    });

    test('a launch that fails is refused', LIMIT, async (t) => {
      const harness = harnessOf(t, make, more);
      const driver = harness.daemon();
      const launch = await minted(driver, { ...harness.request(), launch: harness.bench.sleep(more) });
      rmSync(harness.bench.file('sleep'));
      assert.equal(codeOf(await driver.start(launch)), 'program-not-startable');
    });

    test('output is appended to the log, also after rotation has emptied it', LIMIT, async (t) => {
      const harness = harnessOf(t, make, more);
      const driver = harness.daemon();
      const launch = await minted(driver, harness.request());
      const log = driver.logPath(launch.target, launch.activation.activation);
      mkdirSync(dirname(log), { recursive: true });
      writeFileSync(log, 'earlier\n');
      const handle = must(await driver.start(launch));
      await harness.begun(handle);
      assert.match(readFileSync(log, 'utf8'), /^earlier\n/, 'start must keep what the log holds');
      truncateSync(log);
      harness.crash(handle);
      await t.waitFor(() => assert.match(readFileSync(log, 'utf8'), /down\n/), POLL);
      assert.equal(readFileSync(log, 'utf8'), 'down\n', 'the log must be opened for appending');
    });

    test('observe checks the release, and measures the entry at each call', LIMIT, async (t) => {
      const { harness, driver, launch, handle } = await started(t, 'plain');
      const { kind } = await driver.observe(handle, digestBytes('another release'));
      assert.equal(kind, 'unknown', 'observe must answer unknown for another release');
      for (const added of ['', '# changed\n']) {
        writeFileSync(harness.bench.file('program.sh'), added, { flag: 'a' });
        assert.equal(mustSee(await driver.observe(handle, launch.release)).entry?.digest, digestBytes(PROGRAM + added));
      }
    });

    test('a process that reuses the pid of an ended program is neither observed nor stopped', LIMIT, async (t) => {
      const { harness, driver, launch, handle } = await started(t, 'plain');
      await driver.stop(handle, 0);
      const other = must(await driver.start(await minted(driver, harness.request())));
      await harness.begun(other);
      const ended = { ...handle, identity: stale(other.identity) };
      assert.deepEqual(await driver.observe(ended, launch.release), absent, 'a stale identity must be absent');
      await driver.stop(ended, 0);
      // A signal takes time to act. Only the exit shows for certain that none was sent.
      harness.crash(other);
      const exit = await t.waitFor(
        async () => (await driver.lastExit(other.activation)) ?? assert.fail('no exit'),
        POLL,
      );
      assert.deepEqual(exit, { code: 3, signal: null }, 'stop must spare a process whose identity differs');
    });

    test('a program that exits has ended, even as a zombie', LIMIT, async (t) => {
      const { harness, driver, launch, handle } = await started(t, 'plain');
      const pid = mustSee(await driver.running(handle.target))[0]?.pid ?? null;
      const stat = pid === null ? absent : readStat(pid);
      harness.crash(handle);
      if (stat.kind === 'seen' && stat.value.parent === process.pid) {
        // Node reaps children in its event loop, so the zombie stays until the next await.
        execFileSync(SHELL, ['-c', 'while grep -q ") [^Z] " "$0"; do :; done', `/proc/${pid}/stat`], LIMIT);
      } else {
        const events = eventsOf(driver);
        driver.watch(handle);
        await events.until(() => true);
      }
      assert.notEqual(driver.supervisor.recall(handle.activation)?.status, 'running', 'a zombie is not running');
      assert.deepEqual(await driver.observe(handle, launch.release), absent, 'a zombie must be absent');
    });

    test('close stops watching and leaves the program running', LIMIT, async (t) => {
      const { harness, driver, handle } = await started(t, 'plain');
      const afterClose = eventsOf(driver);
      driver.watch(handle);
      const next = harness.daemon();
      assert.equal(driver.timers.pending.size, 0, 'close must cancel every timer');
      assert.ok(harness.lives(handle), 'close must leave the program running');
      const events = eventsOf(next);
      next.watch(handle);
      harness.crash(handle);
      await events.until(() => true);
      assert.deepEqual(afterClose.all, [], 'a closed supervisor must report nothing');
    });

    test('a program that ignores SIGTERM is killed after the grace', LIMIT, async (t) => {
      const { harness, driver, handle } = await started(t, 'stubborn');
      assert.partialDeepStrictEqual(await driver.stop(handle, 20), { kind: 'gone', forced: true });
      assert.equal(harness.lives(handle), false);
    });

    test('a program that forks is called gone only with provesAllProcessesGone', LIMIT, async (t) => {
      const { harness, driver, handle } = await started(t, 'forking');
      const answer = await driver.stop(handle, 20);
      if (driver.capabilities.provesAllProcessesGone || more.manager !== undefined) {
        // Nomad kills what is left once the main process has exited, and may do so before the grace ends.
        const forced = more.manager?.driver === 'nomad' ? {} : { forced: true };
        assert.partialDeepStrictEqual(answer, { kind: 'gone', proof: 'tree-empty', ...forced });
        assert.equal(harness.lives(handle), false);
      } else {
        assert.deepEqual(answer, { kind: 'parent-gone' });
        const find = async () => (await driver.find(handle.target, handle.activation)).kind;
        const found = await find();
        assert.notEqual(found, 'absent', 'find must not answer absent after parent-gone: a descendant may be left');
        if (found === 'unknown') await driver.retire(handle.target, handle.activation);
        assert.notEqual(await find(), 'absent', 'forget must not turn unknown into absent');
      }
    });

    test('canGate is declared exactly where its methods are written', (t) => {
      const { supervisor } = harnessOf(t, make, more).daemon();
      for (const method of ['openGate', 'rehearse', 'endRehearsals']) {
        assert.equal(method in supervisor, supervisor.capabilities.canGate, method);
      }
    });
  });
}
