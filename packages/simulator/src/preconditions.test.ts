import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Command, type Preconditions, RECEIPT_LIMIT, type Withdrawal } from '@idunn/authority';
import { OVERTAKEN, RACING, slowToAccept } from './mutants/commands.ts';
import { NO_FAULTS } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { sweep } from './sweep.ts';
import { STRIDE } from './testing/stride.ts';
import { refOf } from './world/sources.ts';

const BY = { actor: 'ada', tenant: 'local' };
const UP = { ...BY, kind: 'up', target: 'app', ref: refOf('good', 1) } as const;

function fleet() {
  const shapes = { app: { stores: 0, routed: false }, other: { stores: 0, routed: false } };
  const simulation = new Simulation({ ...NO_FAULTS, seed: 5, shapes, deploys: [] });
  simulation.begin();
  const submit = (command: Command | Withdrawal) => simulation.ask((engine) => engine.submit(command));
  return {
    simulation,
    submit,
    look: (): Promise<Preconditions> =>
      simulation.ask(async (engine) => ({
        stateVersion: await engine.stateVersion(),
        generation: (await engine.target('app'))?.generation ?? -1,
      })),
    codeOf: async (command: Command | Withdrawal) => {
      const taken = await submit(command);
      return taken.ok ? 'accepted' : taken.refusal.code;
    },
    done: async (command: Command) => {
      const taken = await submit(command);
      assert.ok(taken.ok, JSON.stringify(taken));
      await simulation.resultOf(taken.value.transaction);
      return taken.value;
    },
  };
}

test('I12: a command whose generation or state version has changed writes nothing', async () => {
  const { simulation, look, done, codeOf } = fleet();
  const before = await look();
  await done({ ...UP, operationId: 'op-1', target: 'other' });
  const now = await look();
  const writes = simulation.world.ledger.of('durable').length;
  assert.equal(await codeOf({ ...UP, operationId: 'op-2', expect: before }), 'state-changed');
  assert.equal(await codeOf({ ...UP, operationId: 'op-2', expect: { ...now, generation: 1 } }), 'state-changed');
  assert.equal(simulation.world.ledger.of('durable').length, writes);
  await done({ ...UP, operationId: 'op-2', expect: now });
});

test('a receipt has the generation that its command left; a restart leaves it as it is', async () => {
  const { look, done } = fleet();
  const up = await done({ ...UP, operationId: 'op-1', expect: await look() });
  const expect = await look();
  assert.equal(up.generation, expect.generation);
  const restart = await done({ ...BY, kind: 'restart', target: 'app', operationId: 'op-2', expect });
  assert.deepEqual({ generation: up.generation, stateVersion: restart.stateVersion }, await look());
  assert.equal(restart.generation, up.generation);
});

test('I12: a repeat gets its receipt though the state has changed, and only with the same preconditions', async () => {
  const { simulation, look, submit, codeOf } = fleet();
  const command = { ...UP, operationId: 'op-1', expect: await look() };
  const both = await simulation.ask((engine) => Promise.all([engine.submit(command), engine.submit(command)]));
  assert.deepEqual(
    both.map((one) => one.ok && one.value.repeated),
    [false, true],
  );
  assert.deepEqual(await submit(command), both[1]);
  assert.equal(await codeOf({ ...command, expect: await look() }), 'operation-conflict');
  assert.equal(await codeOf({ ...UP, operationId: 'op-1' }), 'operation-conflict');
});

test('I12: a command whose receipt was evicted is not reported as never having run', async () => {
  const { look, done, codeOf } = fleet();
  const down = { ...BY, kind: 'down', target: 'app' } as const;
  const first = { ...down, operationId: 'op-0', expect: await look() };
  await done(first);
  for (let n = 0; n < RECEIPT_LIMIT; n += 1) await done({ ...down, operationId: `op-${1_000 + n}` });
  assert.equal(await codeOf(first), 'operation-unknown');
  assert.equal(await codeOf({ ...first, operationId: 'op-9' }), 'state-changed');
});

test('I12: chosen ids and generated ids do not lock each other out, and neither runs twice', async () => {
  const { done, codeOf } = fleet();
  const down = (operationId: string) => ({ ...BY, kind: 'down', target: 'app', operationId }) as const;
  const generated = (n: number): string => `op-${n.toString(16).padStart(12, '0')}-${'0'.repeat(32)}`;
  for (let n = 0; n <= RECEIPT_LIMIT; n += 1) await done(down(generated(n)));
  await done(down('drill-1'));
  for (let n = 0; n <= RECEIPT_LIMIT; n += 1) await done(down(`v1.${1_000 + n}`));
  await done(down(generated(1_000)));
  for (const id of [generated(0), 'drill-1', 'v1.1000']) assert.equal(await codeOf(down(id)), 'operation-unknown');
  for (const id of [generated(2), 'v1.1001']) assert.equal((await done(down(id))).repeated, true);
});

test('ids from a clock that is far ahead cannot fill the ring', async () => {
  const { done, codeOf } = fleet();
  const down = (time: string) =>
    ({ ...BY, kind: 'down', target: 'app', operationId: `op-${time}-${'0'.repeat(32)}` }) as const;
  for (let n = 0; n < RECEIPT_LIMIT / 2; n += 1) await done(down(`ffffffff${1_000 + n}`));
  assert.equal(await codeOf(down('ffffffff9999')), 'request-invalid');
  await done(down('000000000001'));
});

test('a cancel and a batch keep their preconditions', async () => {
  const { simulation, look, submit, codeOf } = fleet();
  const stale = await look();
  const taken = await submit({ ...UP, operationId: 'op-1' });
  assert.ok(taken.ok);
  const cancel = { ...BY, kind: 'cancel', operationId: 'op-2', transaction: taken.value.transaction } as const;
  assert.equal(await codeOf({ ...cancel, expect: stale }), 'state-changed');
  assert.equal(await codeOf({ ...cancel, expect: await look() }), 'accepted');
  const entries = [{ target: 'app', request: { kind: 'up', ref: UP.ref }, after: [], neededBy: [] }] as const;
  const batch = async (expect: Preconditions): Promise<string> => {
    const asking = { ...BY, operationId: 'op-3', request: null, conditional: { target: 'app', expect } };
    const order = { title: 'up app', parallel: 1, reused: [], entries };
    const answer = await simulation.ask((engine) => engine.batches.submit(asking, order));
    return answer.ok ? 'accepted' : answer.refusal.code;
  };
  assert.equal(await batch(stale), 'state-changed');
  assert.equal(await batch(await look()), 'accepted');
  assert.equal(await batch(stale), 'operation-conflict');
});

test('I12: of two who saw the same status one is accepted, wherever the engine dies', async () => {
  const slow = { ports: slowToAccept(true) };
  const simulation = new Simulation(RACING, slow);
  assert.deepEqual((await simulation.run()).violations, []);
  const answers = simulation.world.ledger.of('answered').filter(({ command }) => command.expect !== undefined);
  assert.deepEqual(
    answers.slice(0, 2).map(({ code }) => code),
    [null, 'state-changed'],
  );
  assert.deepEqual((await sweep(RACING, slow, STRIDE)).failing, []);
});

test('I12: a command does not replace what an earlier one made live meanwhile, wherever the engine dies', async () => {
  const simulation = new Simulation(OVERTAKEN);
  const { violations, results } = await simulation.run();
  assert.deepEqual([violations, results[1]?.outcome], [[], 'admitted']);
  const outcomes = simulation.told.flatMap((event) => (event.event === 'outcome' ? [event] : []));
  assert.deepEqual([outcomes.at(-1)?.outcome, outcomes.at(-1)?.refusal?.code], ['rejected', 'state-changed']);
  assert.deepEqual((await sweep(OVERTAKEN, {}, STRIDE)).failing, []);
});

test('a command behind one that switches nothing runs, and a batch is checked like a command', async () => {
  const { simulation, look, submit, done } = fleet();
  await done({ ...UP, operationId: 'op-1' });
  await submit({ ...BY, kind: 'restart', target: 'app', operationId: 'op-2' });
  const behind = await done({ ...UP, ref: refOf('good', 2), operationId: 'op-3', expect: await look() });
  assert.deepEqual([behind.ahead.length, (await simulation.resultOf(behind.transaction)).outcome], [1, 'admitted']);

  await submit({ ...BY, kind: 'down', target: 'app', operationId: 'op-4' });
  const entries = [{ target: 'app', request: { kind: 'up', ref: UP.ref }, after: [], neededBy: [] }] as const;
  const asking = { ...BY, operationId: 'op-5', request: null, conditional: { target: 'app', expect: await look() } };
  const order = { title: 'up app', parallel: 1, reused: [], entries };
  assert.ok((await simulation.ask((engine) => engine.batches.submit(asking, order))).ok);
  const { transaction } = await done({ ...UP, operationId: 'op-5:app' });
  assert.equal((await simulation.resultOf(transaction)).refusal?.code, 'state-changed');
});

test('I12: numbers that were read before a switch no longer hold after it', async () => {
  const { simulation, look, submit, done, codeOf } = fleet();
  await done({ ...UP, operationId: 'op-1' });
  await done({ ...UP, ref: refOf('good', 2), operationId: 'op-2' });
  const back = await submit({ ...BY, kind: 'rollback', target: 'app', to: null, operationId: 'op-3' });
  assert.ok(back.ok);
  const expect = await look();
  await simulation.resultOf(back.value.transaction);
  assert.equal(await codeOf({ ...BY, kind: 'down', target: 'app', operationId: 'op-4', expect }), 'state-changed');
});

test('a command that comes to nothing leaves the desired state as it was', async () => {
  const { simulation, look, submit, done } = fleet();
  const desired = async () => {
    const view = await simulation.ask((engine) => engine.target('app'));
    return [view?.desired, view?.asked?.ref];
  };
  const queue = async (command: Command): Promise<string> => {
    const taken = await submit(command);
    return taken.ok ? taken.value.transaction : assert.fail(taken.refusal.reason);
  };
  const cancel = (transaction: string) =>
    submit({ ...BY, kind: 'cancel', transaction, operationId: `x-${transaction}` });
  const [down, second] = [{ ...BY, kind: 'down', target: 'app' } as const, refOf('good', 2)];
  await done({ ...UP, operationId: 'op-1' });

  await queue({ ...UP, ref: second, operationId: 'op-2' });
  const overtaken = await done({ ...down, operationId: 'op-3', expect: await look() });
  assert.equal((await simulation.resultOf(overtaken.transaction)).refusal?.code, 'state-changed');
  assert.deepEqual(await desired(), ['up', second]);

  // Each cancellation goes back to the newest command that still stands.
  const running = await queue({ ...UP, ref: refOf('good', 3), operationId: 'op-4' });
  const [earlier, later] = [await queue({ ...down, operationId: 'op-5' }), await queue({ ...UP, operationId: 'op-6' })];
  await cancel(earlier);
  assert.deepEqual(await desired(), ['up', UP.ref]);
  await cancel(later);
  assert.deepEqual(await desired(), ['up', refOf('good', 3)]);
  await cancel(running);
  assert.equal((await simulation.resultOf(running)).outcome, 'cancelled');
  assert.deepEqual(await desired(), ['up', second]);

  await queue({ ...down, operationId: 'op-7' });
  await done({ ...UP, operationId: 'op-8', expect: await look() });
  assert.deepEqual(await desired(), ['down', null]);
});
