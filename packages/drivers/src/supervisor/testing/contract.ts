import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, constants, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import type { DriverHandle, MintRequest } from '@idunn/authority';
import { eventsOf, LIMIT, minted, must, mustSee, workloadPortContract } from '@idunn/authority/testing';
import { digestBytes, digestJson, randomIds } from '@idunn/kernel';
import { createWorkloadDriver, type WorkloadDriverOptions } from '../../activations/index.ts';
import { isErrno } from '../../errors.ts';
import { Bench } from '../../process/testing/bench.ts';
import type { Supervisor } from '../port.ts';

const SHELL = '/bin/sh';
/** Each of its processes holds a fifo open, which shows that it lives, and exits when it reads a line there. */
const PROGRAM = `exec 4<>"$1"
if [ "$2" = stubborn ]; then trap '' TERM; fi
if [ "$2" = forking ]; then (trap '' TERM; echo up; read line <&4) & wait; exit; fi
echo "$PWD $GREETING home=$HOME" >&2
echo up
read line <&4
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

function harnessOf<Handle extends DriverHandle>(t: TestContext, make: MakeSupervisor<Handle>) {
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
      const supervisor = make(options);
      const driver = createWorkloadDriver(options, supervisor);
      close = () => driver.close();
      cleanUp = async () => {
        for (const handle of begun) await driver.stop(handle, 0);
      };
      return { ...driver, supervisor };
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
      });
      const { expected, ...request } = bench.mintRequest(launch, { activation });
      return { ...request, expected: { ...expected, runtime: { ...expected.runtime, ...runtime } } };
    },
    async begun(handle: Handle) {
      begun.push(handle);
      const log = bench.driver.logPath(handle.target, handle.activation);
      const isUp = () => assert.match(readFileSync(log, 'utf8'), /^up$/m, 'the output of the program is in its log');
      await t.waitFor(isUp, { interval: 5, timeout: 20_000 });
    },
    lives: ({ activation }: Handle) => send(bench.file(activation), ''),
    crash: ({ activation }: Handle) => void send(bench.file(activation), '\n'),
  };
}

/** Runs real programs under a supervisor. Each further call of `make` in a test stands for a restarted daemon. */
export function supervisorContract<Handle extends DriverHandle>(name: string, make: MakeSupervisor<Handle>): void {
  workloadPortContract<Handle>(name, (t) => harnessOf(t, make));

  async function started(t: TestContext, kind: ProgramKind) {
    const harness = harnessOf(t, make);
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
    });

    test('a program that ignores SIGTERM is killed after the grace', LIMIT, async (t) => {
      const { harness, driver, handle } = await started(t, 'stubborn');
      assert.partialDeepStrictEqual(await driver.stop(handle, 20), { kind: 'gone', forced: true });
      assert.equal(harness.lives(handle), false);
    });

    test('I10: a program that forks is called gone only with provesAllProcessesGone', LIMIT, async (t) => {
      const { harness, driver, handle } = await started(t, 'forking');
      const answer = await driver.stop(handle, 20);
      if (driver.capabilities.provesAllProcessesGone) {
        assert.deepEqual(answer, { kind: 'gone', proof: 'tree-empty', forced: true });
        assert.equal(harness.lives(handle), false);
      } else {
        assert.deepEqual(answer, { kind: 'parent-gone' });
        assert.notEqual((await driver.find(handle.target, handle.activation)).kind, 'absent');
      }
    });

    test('canGate is declared exactly where its methods are written', (t) => {
      const { supervisor } = harnessOf(t, make).daemon();
      for (const method of ['openGate', 'rehearse', 'endRehearsals']) {
        assert.equal(method in supervisor, supervisor.capabilities.canGate, method);
      }
    });
  });
}
