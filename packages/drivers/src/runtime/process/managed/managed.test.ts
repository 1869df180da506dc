import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, readlinkSync, renameSync, rmSync, unlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import type { ProcessHandle } from '@idunn/authority';
import { eventsOf, LIMIT, mustSee } from '@idunn/authority/testing';
import type { LaunchContract } from '@idunn/config';
import { absent, digestBytes } from '@idunn/kernel';
import { reportedPid } from '@idunn/readiness';
import { ownStandpoint, vital } from '@idunn/system';
import { createProcessDriver } from '../driver.ts';
import { GatedBench } from '../gate/testing/gated-bench.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { processFiles } from '../process-files.ts';
import { codeOf, GROUPS, must, RELEASE } from '../testing/bench.ts';
import { readTicket } from '../ticket.ts';
import { identifyManaged } from './identify.ts';
import { PlainManager } from './testing/plain-manager.ts';

const MANAGED: Partial<LaunchContract> = { manager: { driver: 'nomad' } };
const AS_ROOT = { ...LIMIT, skip: process.geteuid?.() !== 0 };
const POLL = { interval: 5, timeout: 20_000 };

function context(t: TestContext) {
  const manager = new PlainManager();
  const { managers } = manager.options(t);
  // No sweep: every death has to be told by an event.
  const bench = new GatedBench(t, { managers, repairMs: 3_600_000 });
  const launch = bench.sleep(MANAGED);
  return {
    manager,
    bench,
    launch,
    names: () => readdirSync(managers.directory),
    request: async () => bench.launchRequest(await bench.mint(launch), launch),
    files: (activation: string) => processFiles(bench.options.roots.runtime, activation),
    lives: ({ identity }: ProcessHandle) => vital(identity, ownStandpoint(identity.bootId)).kind === 'seen',
    next: (more: Partial<ProcessDriverOptions> = {}) => {
      const driver = createProcessDriver({ ...bench.options, ...more });
      t.after(() => driver.close());
      return driver;
    },
    /** Resolves when a start has come so far. The daemon that waits for it stands for a dead one until `goOn`. */
    cutAt: (point: 'pending' | 'spawned') => {
      const [reached, goOn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
      manager.pause = async (at) => {
        if (at !== point) return;
        reached.resolve();
        await goOn.promise;
      };
      return { reached: reached.promise, goOn: goOn.resolve };
    },
    kill: async ({ identity, activation }: ProcessHandle) => {
      process.kill(identity.pid, 'SIGKILL');
      await t.waitFor(() => assert.equal(manager.units.get(activation)?.state.kind, 'ended'), POLL);
    },
  };
}

describe('a daemon that dies during a start', GROUPS, () => {
  test('I1: a start that is still pending is withdrawn, and never runs', LIMIT, async (t) => {
    const { manager, bench, request, next, cutAt, names } = context(t);
    const [asked, cut] = [await request(), cutAt('pending')];
    const { activation } = asked.activation;
    const first = bench.driver.start(asked);
    await cut.reached;
    assert.equal((await bench.driver.find('game', activation)).kind, 'unknown', 'its own daemon waits for it');
    const driver = next();
    manager.isAway = true;
    assert.equal((await driver.find('game', activation)).kind, 'unknown');
    assert.equal(codeOf(await driver.start(asked)), 'activation-start-unknown');
    assert.deepEqual(mustSee(await driver.running('game')), [{ activation, pid: null }]);
    manager.isAway = false;
    assert.deepEqual(await driver.find('game', activation), absent);
    assert.equal(codeOf(await driver.start(asked)), 'activation-spent');
    cut.goOn();
    assert.equal((await first).ok, false);
    assert.deepEqual([manager.units.size, names()], [0, []]);
  });

  test('I6: a start that runs unrecorded is taken over, not doubled', LIMIT, async (t) => {
    const { manager, bench, request, next, cutAt } = context(t);
    const [asked, cut] = [await request(), cutAt('spawned')];
    const first = bench.driver.start(asked);
    await cut.reached;
    const handle = must(await next().start(asked));
    cut.goOn();
    assert.deepEqual(must(await first), handle);
    assert.equal(manager.units.get(handle.activation)?.groups.length, 1);
  });

  test('one that ended unrecorded is spent, and its exit is known', LIMIT, async (t) => {
    const { bench, launch, next, files, kill, names } = context(t);
    const handle = await bench.start(launch);
    unlinkSync(files(handle.activation).process);
    await kill(handle);
    const driver = next();
    assert.deepEqual(await driver.find('game', handle.activation), absent);
    assert.deepEqual([await driver.lastExit(handle.activation), names()], [{ code: null, signal: 'SIGKILL' }, []]);
  });
});

describe('a manager that fails', GROUPS, () => {
  test('one that is away refuses the start before the ticket, so nothing stays in doubt', LIMIT, async (t) => {
    const { manager, bench, request } = context(t);
    const asked = await request();
    manager.isAway = true;
    assert.equal(codeOf(await bench.driver.start(asked)), 'manager-unreachable');
    assert.deepEqual(await bench.driver.find('game', asked.activation.activation), absent);
  });

  test('I10: while it is away a death is still told, and the end waits for it', LIMIT, async (t) => {
    const { manager, bench, launch, next, names } = context(t);
    const handle = await bench.start(launch);
    manager.isAway = true;
    const driver = next();
    const events = eventsOf(driver);
    driver.watch(handle);
    assert.match(mustSee(await driver.observe(handle, RELEASE)).unanswered ?? '', /is away/);
    assert.equal((await driver.disagreement?.(handle))?.kind, 'unknown');
    process.kill(handle.identity.pid, 'SIGKILL');
    await events.until(({ kind }) => kind === 'died');
    assert.equal((await driver.find('game', handle.activation)).kind, 'unknown');
    assert.equal((await driver.stop(handle, 0)).kind, 'unknown');
    manager.isAway = false;
    assert.equal((await driver.stop(handle, 0)).kind, 'gone');
    assert.deepEqual([manager.units.size, names()], [0, []]);
  });

  test('a program without a group of its own is refused and ended', LIMIT, async (t) => {
    const { manager, bench, request } = context(t);
    manager.hasGroups = false;
    assert.equal(codeOf(await bench.driver.start(await request())), 'manager-shares-group');
    assert.equal(manager.units.size, 0);
  });
});

describe('an operator’s hand', GROUPS, () => {
  test('I4: a changed unit is a disagreement', LIMIT, async (t) => {
    const { manager, bench, launch } = context(t);
    const handle = await bench.start(launch);
    assert.deepEqual(await bench.driver.disagreement?.(handle), absent);
    const unit = manager.units.get(handle.activation);
    assert.ok(unit?.state.kind === 'running');
    unit.state = { ...unit.state, changed: 'its memory limit' };
    const said = `${handle.activation} was changed outside Idunn: its memory limit`;
    assert.deepEqual(await bench.driver.disagreement?.(handle), { kind: 'seen', value: said });
    assert.equal(mustSee(await bench.driver.observe(handle, RELEASE)).changed, said);
  });

  test('I1: a unit that is started again is never the activation, and ends with it', LIMIT, async (t) => {
    const { manager, bench, launch, kill } = context(t);
    const { driver } = bench;
    const handle = await bench.start(launch);
    await kill(handle);
    const { pid } = manager.run(handle.activation);
    assert.deepEqual(await driver.observe(handle, RELEASE), absent);
    assert.deepEqual(mustSee(await driver.find('game', handle.activation)), handle, 'nothing may start beside it');
    assert.match(mustSee((await driver.disagreement?.(handle)) ?? absent), new RegExp(`started again .* ${pid}$`));
    await assert.rejects(driver.retire('game', handle.activation));
    assert.equal((await driver.stop(handle, 0)).kind, 'gone');
    await t.waitFor(() => assert.throws(() => process.kill(pid, 0)), POLL);
    assert.deepEqual(await driver.find('game', handle.activation), absent);
  });
});

describe('what is left in a manager', GROUPS, () => {
  test('a name that a retirement could not remove goes later', LIMIT, async (t) => {
    const { manager, bench, launch, kill, names } = context(t);
    const [ended, serving] = [await bench.start(launch), await bench.start(launch)];
    await kill(ended);
    manager.isAway = true;
    await bench.driver.retire('game', ended.activation);
    assert.equal(codeOf(await bench.driver.clearManagers('game')), 'manager-unreachable');
    must(await bench.driver.clearManagers('another'));
    manager.isAway = false;
    must(await bench.driver.clearManagers('game'));
    assert.deepEqual([[...manager.units.keys()], names().length], [[serving.activation], 1]);
  });

  test('a lost runtime directory ends nothing that serves, and a reboot leaves no name', LIMIT, async (t) => {
    const { manager, bench, launch, next, lives, names } = context(t);
    const handle = await bench.start(launch);
    rmSync(bench.options.roots.runtime, { recursive: true });
    must(await next().clearManagers(null));
    assert.ok(lives(handle));
    must(await next({ clock: { ...bench.options.clock, bootId: 'the next boot' } }).clearManagers(null));
    assert.deepEqual([manager.units.size, names()], [0, []]);
  });
});

describe('a ticket that is lost', GROUPS, () => {
  test('I1: the end of an activation is still that of its further processes', LIMIT, async (t) => {
    const { manager, bench, launch, next, names } = context(t);
    const handle = await bench.start(launch);
    const activation = must(await bench.driver.activation(handle.activation));
    must(await bench.driver.join({ target: 'game', activation, release: RELEASE, launch, state: null, name: 'w' }));
    bench.driver.close();
    rmSync(bench.options.roots.runtime, { recursive: true });
    assert.equal((await next().stop(handle, 0)).kind, 'gone');
    assert.deepEqual([manager.units.size, names()], [0, []]);
  });

  test('I10: a program that has overwritten its environment is not called absent', LIMIT, async (t) => {
    const { manager, bench, launch, next, kill } = context(t);
    manager.wrapper = ['/usr/bin/env', '-i'];
    const handle = await bench.start(launch);
    rmSync(bench.options.roots.runtime, { recursive: true });
    assert.equal((await next().find('game', handle.activation)).kind, 'unknown');
    await kill(handle);
    assert.deepEqual(await next().find('game', handle.activation), absent);
  });
});

describe('what a manager runs', GROUPS, () => {
  test('a wrapper is waited out', LIMIT, async (t) => {
    const { manager, bench, launch } = context(t);
    manager.wrapper = ['/bin/sh', '-c', '/bin/sleep 0.1; exec "$@"', 'sh'];
    const handle = await bench.start(launch);
    assert.equal(readlinkSync(`/proc/${handle.identity.pid}/exe`), bench.file('sleep'));
  });

  test('in namespaces of its own it has an inner pid, and its entry is read there', AS_ROOT, async (t) => {
    const { manager, bench } = context(t);
    const [entry, other] = [bench.file('polite.mjs'), bench.file('finishing.mjs')];
    const mount = `mount --bind ${other} ${entry} && exec "$@"`;
    manager.wrapper = ['/usr/bin/unshare', '--mount', '/bin/sh', '-c', mount, 'sh'];
    const handle = await bench.start(bench.launch('polite', MANAGED));
    const observed = mustSee(await bench.driver.observe(handle, RELEASE));
    assert.equal(observed.entry?.digest, digestBytes(readFileSync(other)));
    assert.equal(reportedPid(handle.identity), handle.identity.pid);

    const outer = spawn('/usr/bin/unshare', ['--pid', '--kill-child', '/bin/sh', '-c', 'echo; read line']);
    t.after(() => outer.kill('SIGKILL'));
    await once(outer.stdout, 'data');
    const pid = Number(readFileSync(`/proc/${outer.pid}/task/${outer.pid}/children`, 'utf8'));
    const files = processFiles(bench.options.roots.runtime, handle.activation);
    const ticket = readTicket(files);
    assert.ok(ticket !== null && ticket !== 'damaged');
    const { clock, timers } = bench.options;
    const at = { from: ownStandpoint(clock.bootId), unified: null, timers };
    const one = { ticket, files, contract: { driver: 'nomad' } } as const;
    const reported = async () => reportedPid(mustSee(await identifyManaged({ pid, run: 'r', unit: 'u' }, one, at)));
    assert.equal(await reported(), 1);
    renameSync(files.keys.program.activation, files.keys.attendant.activation);
    assert.equal(await reported(), pid, 'an attendant names the pid that it sees');
  });

  test('a launcher waits for its grant, and is given only the paths that it needs', LIMIT, async (t) => {
    const { manager, bench, launch, files } = context(t);
    const handle = await bench.startGated(launch);
    assert.equal(mustSee(await bench.driver.observe(handle, RELEASE)).gate, 'waiting');
    assert.deepEqual(manager.units.get(handle.activation)?.start.paths, {
      read: [join(bench.root, 'release'), process.execPath, '/run', dirname(join(import.meta.dirname, '../../..'))],
      write: [files(handle.activation).directory, bench.state.root],
    });
    await bench.grant(handle, 1);
    must(await bench.driver.openGate(handle, { epoch: 1 }));
    assert.equal(mustSee(await bench.driver.observe(handle, RELEASE)).argv, handle.argv);
  });

  test('I1: a further process counts in the end of its activation, and is no stranger', LIMIT, async (t) => {
    const { manager, bench, launch, kill } = context(t);
    const { driver } = bench;
    const handle = await bench.start(launch);
    const activation = must(await driver.activation(handle.activation));
    const asked = { target: 'game', activation, release: RELEASE, launch, state: null };
    const quick = must(await driver.join({ ...asked, name: 'job', argv: ['/bin/false'] }));
    assert.deepEqual(await quick.ended, { code: 1, signal: null });
    const worker = must(await driver.join({ ...asked, name: 'worker' }));
    assert.deepEqual([...manager.units.keys()], [handle.activation, `${handle.activation}.worker`]);
    assert.deepEqual(await driver.endOthers(handle), { ended: [], left: [] });
    await kill(handle);
    assert.equal((await driver.find('game', handle.activation)).kind, 'seen');
    assert.equal(codeOf(await driver.join({ ...asked, name: 'late' })), 'join-closed');
    assert.equal((await driver.stop(handle, 0)).kind, 'gone');
    await worker.ended;
    assert.deepEqual([await driver.find('game', handle.activation), manager.units.size], [absent, 0]);
  });
});
