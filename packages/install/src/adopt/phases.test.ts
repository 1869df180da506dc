import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Adoption, afterStep, drive, type Step, type StepResult, takeUp } from './phases.ts';
import { decline } from './why.ts';

const FIRST: Adoption = {
  schema: 'idunn.adoption-record/v1',
  id: 'adopt-1',
  phase: 'stop',
  unit: { name: 'notes.service', user: false },
  controlGroup: '/system.slice/notes.service',
  listen: { host: '127.0.0.1', port: 8_000 },
  target: 'notes',
  commit: 'c'.repeat(40),
  route: 'notes',
  state: null,
  stores: [],
  databases: [],
  expectedDowntimeMs: 0,
  stamp: null,
  failure: null,
};

class Death extends Error {}

/** Two sides with a list of writes each. Whichever runs takes a write after every effect, and after a reboot. */
class World {
  record: Adoption | null = null;
  unit = { runs: true, barred: false, writes: [] as number[] };
  target = { runs: false, writes: [] as number[] };
  acked = 0;
  /** Effects until the command dies, and until one fails. */
  dieIn = Number.POSITIVE_INFINITY;
  failIn = Number.POSITIVE_INFINITY;

  effect(change: () => unknown): void {
    change();
    assert.ok(!(this.unit.runs && this.target.runs), 'I1: two writers');
    for (const side of [this.unit, this.target]) if (side.runs) side.writes.push(++this.acked);
    if (--this.dieIn === 0) throw new Death();
  }

  reboot(): void {
    this.effect(() => (this.unit.runs = !this.unit.barred));
  }

  perform(step: Step): StepResult {
    const { unit, target } = this;
    const effects: Record<Step, (() => unknown)[]> = {
      stop: [() => (unit.barred = true), () => (unit.runs = false)],
      copy: [() => (target.writes = []), () => (target.writes = [...unit.writes])],
      start: [() => (target.runs = true), () => {}],
      finish: [() => {}],
      release: [() => {}],
      return: [() => (target.runs = false), () => (unit.writes = []), () => (unit.writes = [...target.writes])],
      resume: [() => (unit.barred = false), () => (unit.runs = true)],
    };
    const neverRan = !target.runs && target.writes.length === unit.writes.length;
    for (const [index, effect] of effects[step].entries()) {
      if (--this.failIn === 0) return { ...decline('adopt-step-failed', step), unwritten: neverRan && index === 0 };
      this.effect(effect);
    }
    return { ok: true };
  }

  async command(direction: 'on' | 'back' | 'finish'): Promise<void> {
    const phase =
      this.record === null
        ? direction === 'on' && !this.unit.barred
          ? 'stop'
          : null
        : takeUp(this.record.phase, direction);
    if (phase === null) return;
    await drive(
      { ...(this.record ?? FIRST), phase },
      {
        perform: async (step) => this.perform(step),
        record: async (adoption) => this.effect(() => (this.record = adoption)),
        forget: async () => this.effect(() => (this.record = null)),
      },
    ).catch((error: unknown) => assert.ok(error instanceof Death, String(error)));
  }
}

test('I1, I6: with a death after any effect and a failure of any, one side serves again with every write', async () => {
  const ends = new Set<string>();
  for (let death = 1; death <= 32; death++) {
    for (let failure = 1; failure <= 20; failure++) {
      for (const [again, reboots] of [
        ['on', false],
        ['on', true],
        ['back', false],
        ['back', true],
      ] as const) {
        const world = Object.assign(new World(), { dieIn: death, failIn: failure });
        for (const direction of ['on', 'back', 'on', 'finish'] as const)
          if (world.dieIn > 0) await world.command(direction);
        if (reboots && world.dieIn <= 0) world.reboot();
        Object.assign(world, { dieIn: Number.POSITIVE_INFINITY, failIn: Number.POSITIVE_INFINITY });
        await world.command(again);
        const serving = [world.unit, world.target].filter(({ runs }) => runs);
        const all = Array.from({ length: world.acked }, (_, index) => index + 1);
        assert.deepEqual(
          serving.map(({ writes }) => writes),
          [all],
          `${death} ${failure} ${again} ${reboots}`,
        );
        assert.equal(world.unit.barred, world.target.runs);
        ends.add(`${world.target.runs ? 'idunn' : 'unit'} ${world.record?.phase ?? 'closed'}`);
      }
    }
  }
  assert.deepEqual([...ends].toSorted(), ['idunn adopted', 'idunn closed', 'idunn finish', 'unit closed']);
});

test('a target that was started by hand is never overwritten, and its writes go back', () => {
  const busy = decline('adopt-target-busy', 'it runs');
  assert.equal(afterStep(FIRST, 'copy', busy).kind, 'stuck');
  const next = afterStep(FIRST, 'release', busy);
  assert.equal(next.kind === 'record' && next.adoption.phase, 'return');
});

test('only an adoption whose target may serve is finished', () => {
  for (const phase of ['stop', 'copy', 'start', 'release', 'resume'] as const)
    assert.equal(takeUp(phase, 'finish'), null);
});
