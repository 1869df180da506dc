import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { holdLock } from '@idunn/kernel';
import { OpenAdoptions } from './open.ts';

function fleet(t: TestContext) {
  const state = mkdtempSync(join(tmpdir(), 'idunn-adoptions-'));
  t.after(() => rmSync(state, { recursive: true }));
  mkdirSync(join(state, 'adoptions'));
  const told = new Map<string, string | null>();
  const due: (() => void)[] = [];
  const after = (_ms: number, fire: () => void): (() => void) => {
    due.push(fire);
    return () => void due.pop();
  };
  const open = new OpenAdoptions(state, { after }, { reportAdoption: (target, why) => void told.set(target, why) });
  const record = (phase: string, again?: readonly string[]): void => {
    const one = { schema: 'idunn.adoption-record/v1', id: 'adopt-1', phase, unit: { name: 'a.service', user: true } };
    writeFileSync(join(state, 'adoptions/a.json'), JSON.stringify({ ...one, again }));
  };
  return { state, open, record, told, sweep: () => due[0]?.(), lock: () => holdLock(join(state, 'adoptions/lock')) };
}

test('in the middle of a move only the move starts the target, and nobody removes it before the end', (t) => {
  const { open, record } = fleet(t);
  const kinds = ['up', 'rollback', 'restore', 'remove', 'down'];
  const admitted = (operationId = 'op-1', target = 'a'): string =>
    kinds.filter((kind) => open.admit({ kind, target, operationId }).ok).join(' ');
  for (const phase of ['stop', 'copy', 'start', 'release', 'resume']) {
    record(phase);
    assert.equal(admitted(), 'down');
  }
  assert.equal(admitted('op-1:adopt-1'), kinds.join(' '));
  assert.equal(admitted('op-1', 'b'), kinds.join(' '));
  record('return');
  assert.equal(admitted(), 'up down');
  record('adopted');
  assert.equal(admitted(), 'up rollback restore down');
});

test('a move whose command has died is an incident, until it rests', (t) => {
  const { open, record, told, sweep, lock } = fleet(t);
  const command = lock();
  assert.ok(command.kind === 'held');
  record('copy');
  open.sweep();
  assert.deepEqual([open.doctor()[0]?.verdict, told.size], ['note', 0]);
  command.release();
  sweep();
  assert.match(told.get('a') ?? '', /^idunn adopt --user a.service ended in its step copy/);
  assert.equal(open.doctor()[0]?.verdict, 'bad');
  record('adopted');
  assert.match(open.look().get('a')?.next ?? '', /--finish/);
  assert.equal(told.get('a'), null);
});

test('a step whose command has died is taken up once, and then left to a person', async (t) => {
  const { state, open, record, told, sweep } = fleet(t);
  record('copy', ['/bin/sh', '-c', 'echo ran >> "$0"', join(state, 'runs')]);
  open.sweep();
  assert.equal(told.get('a'), null);
  while (open.doctor()[0]?.verdict !== 'bad') await turn();
  sweep();
  assert.deepEqual([readFileSync(join(state, 'runs'), 'utf8'), open.doctor()[0]?.verdict], ['ran\n', 'bad']);
});
