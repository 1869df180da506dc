import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answered, declined } from '@idunn/client';
import { chooseMove, type RequestedVersion } from './choose.ts';
import { carryOut, type Intent, type UpgradeEffects, type UpgradeEnding } from './steps.ts';
import type { KeptVersion } from './versions.ts';

const version = (build: string, storeFormat: number): KeptVersion => ({
  version: '0.1.0',
  build,
  kind: 'package',
  root: `/${build}`,
  storeFormat,
});
const [OLD, NEW, BROKEN] = [version('old', 1), version('new', 2), version('broken', 2)];

/** A machine whose daemon migrates the store at its start, and refuses a newer one. */
class Machine {
  intent: Intent | null = null;
  current: KeptVersion | null = OLD;
  previous: KeptVersion | null = null;
  daemon: KeptVersion | null = OLD;
  format = 1;
  /** The format of the copy that each build has left. */
  readonly copies = new Map<string, number>();
  readonly history = new Set<string>();
  /** From the moment that the daemon is stopped. */
  fillsUp = false;
  /** The version that does not come up. */
  broken = BROKEN;
  /** The records, by the version that left them. */
  records = 'newest';

  start(): boolean {
    assert.equal(this.daemon, null, 'two daemons');
    if (this.current === null || this.current.storeFormat < this.format) return false;
    this.format = this.current.storeFormat;
    if (this.current !== this.broken) this.daemon = this.current;
    return this.daemon !== null;
  }

  /** One command, which is killed after so many effects. `null` if it was, or had nothing to do. */
  async command(requested: RequestedVersion, lives = Infinity): Promise<UpgradeEnding | null> {
    const killed = new Error('killed');
    const effect =
      <A extends unknown[], R>(act: (...args: A) => R) =>
      async (...args: A): Promise<R> => {
        const result = await Promise.resolve().then(() => act(...args));
        if (--lives === 0) throw killed;
        return result;
      };
    const write = <T>(value: T): T => {
      if (!this.fillsUp || this.daemon !== null) return value;
      throw Object.assign(new Error('no space left on device'), { syscall: 'write' });
    };
    const effects: UpgradeEffects = {
      save: effect((intent) => void (this.intent = write(intent))),
      current: effect(() => this.current),
      point: effect((link, to) => void (this[link] = this[link] === to ? to : write(to))),
      runs: effect((one) => this.daemon === one),
      stop: effect(() => answered((this.daemon = null))),
      saveRecords: effect(({ build }) => {
        assert.equal(this.daemon, null, 'the records were copied under a daemon');
        return answered(this.copies.set(build, this.format));
      }),
      fitRecords: effect(({ build, storeFormat }) => {
        assert.equal(this.daemon, null, 'the records were exchanged under a daemon');
        if (this.format <= storeFormat) return answered(null);
        const aside = String(this.format);
        this.format = this.copies.get(build) ?? this.format;
        this.records = build;
        return answered(this.copies.delete(build) ? aside : null);
      }),
      regainRecords: effect(({ build }, aside) => {
        assert.equal(this.daemon, null, 'the records were exchanged under a daemon');
        this.copies.set(build, this.format);
        [this.format, this.records] = [Number(aside), 'newest'];
        return answered(null);
      }),
      endNewerHelpers: effect(() => assert.equal(this.daemon, null, 'a daemon would start them again')),
      start: effect(() => (this.start() ? answered(true) : declined('daemon-start-failed', '', ''))),
      settle: effect(() => answered([])),
      record: effect(({ id, failure }) => void this.history.add(`${id} ${failure?.code ?? 'done'}`)),
    };
    const from = this.daemon ?? this.current;
    const standing = { pending: this.intent, from, answers: this.daemon !== null, fallback: from };
    const move = chooseMove({ ...standing, previous: this.previous }, requested);
    if (!move.ok) return assert.fail(move.refusal.reason);
    const intent = { id: `to-${move.value.to.build}-${lives}`, reason: null, ...move.value };
    return carryOut(effects, requested.kind === 'back' ? { ...intent, mayForget: true } : intent).catch(
      (error: unknown) => (error === killed ? null : Promise.reject(error)),
    );
  }

  get state() {
    const { intent, current, previous, daemon, format } = this;
    return { intent, current, previous, daemon, format };
  }
}

/** Kills `first` after each effect, with and without a reboot, and hands over each machine that has work left. */
async function eachDeath(
  begin: () => Promise<Machine>,
  first: RequestedVersion,
  then: (machine: Machine) => Promise<void>,
) {
  for (const reboots of [false, true]) {
    for (let lives = 1; ; lives++) {
      const machine = await begin();
      await machine.command(first, lives);
      if (machine.intent === null) {
        assert.ok(lives > 8);
        break;
      }
      if (reboots) {
        machine.daemon = null;
        machine.start();
      }
      await then(machine);
    }
  }
}

const fresh = (): Promise<Machine> => Promise.resolve(new Machine());
const [UP, BACK]: readonly [RequestedVersion, RequestedVersion] = [{ kind: 'own', version: NEW }, { kind: 'back' }];
const AS_BEFORE = { intent: null, current: OLD, previous: null, daemon: OLD, format: 1 };

test('I6: an upgrade that is killed at any step is finished by the next, and is entered once', () =>
  eachDeath(fresh, UP, async (machine) => {
    assert.equal((await machine.command(UP))?.outcome, 'done');
    assert.deepEqual(machine.state, { intent: null, current: NEW, previous: OLD, daemon: NEW, format: 2 });
    assert.deepEqual([machine.history.size, machine.copies.get(OLD.build)], [1, 1]);
  }));

test('I6: a version that does not come up is given up, wherever the command is killed', () =>
  eachDeath(fresh, { kind: 'own', version: BROKEN }, async (machine) => {
    assert.equal((await machine.command({ kind: 'own', version: BROKEN }))?.outcome, 'rolled-back');
    assert.deepEqual(machine.state, AS_BEFORE);
    assert.match([...machine.history].join(), /^\S+ daemon-start-failed$/);
  }));

test('I6: the way back is finished by the next, and never turns round', async () => {
  const upgraded = async (): Promise<Machine> => {
    const machine = new Machine();
    await machine.command(UP);
    return machine;
  };
  await eachDeath(upgraded, BACK, async (machine) => {
    assert.equal((await machine.command(BACK))?.outcome, 'done');
    assert.deepEqual(machine.state, AS_BEFORE);
  });
});

test('a way back that does not come up forgets nothing, and can be tried again', async () => {
  const machine = new Machine();
  await machine.command(UP);
  machine.broken = OLD;
  assert.equal((await machine.command(BACK))?.outcome, 'rolled-back');
  assert.deepEqual([machine.daemon, machine.records], [NEW, 'newest']);
  machine.broken = BROKEN;
  assert.equal((await machine.command(BACK))?.outcome, 'done');
  assert.deepEqual(machine.state, AS_BEFORE);
});

test('--back withdraws an upgrade that was killed', () =>
  eachDeath(fresh, UP, async (machine) => {
    assert.equal((await machine.command(BACK))?.outcome, 'done');
    assert.deepEqual(machine.state, AS_BEFORE);
  }));

test('the last version that worked stays the way back when another upgrade follows a killed one', () =>
  eachDeath(fresh, { kind: 'own', version: BROKEN }, async (machine) => {
    await machine.command(UP);
    assert.deepEqual([machine.daemon, machine.previous], [NEW, OLD]);
  }));

test('a version that serves is not given up for an older one because its command was killed', () =>
  eachDeath(fresh, UP, async (machine) => {
    if (machine.daemon !== NEW) return;
    assert.equal((await machine.command({ kind: 'own', version: BROKEN }))?.outcome, 'rolled-back');
    assert.deepEqual([machine.daemon, machine.format], [NEW, 2]);
  }));

test('a disk that fills up while the daemon is stopped does not leave the fleet without one', async () => {
  const machine = Object.assign(new Machine(), { fillsUp: true });
  assert.equal((await machine.command(UP))?.outcome, 'rolled-back');
  assert.deepEqual(machine.state, AS_BEFORE);
});
