import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MachineAnswer, MachineList } from '@idunn/client';
import { run } from '../run.ts';
import { stage } from '../testing/stage.ts';

const raven: MachineAnswer = {
  name: 'raven',
  state: 'silent',
  silentSince: '2026-11-29T23:58:50.000Z',
  system: 'Windows 10.0.26100',
  agentVersion: '0.4.0',
  heardAt: '2026-11-29T23:58:45.000Z',
  invitedUntil: null,
  destroyed: false,
  targets: ['muninn'],
};
const listOf = (...machines: MachineAnswer[]): MachineList => ({
  schema: 'idunn.machines/v1',
  listener: { url: 'ws://10.8.0.1:7443', problem: null },
  dropped: 0,
  machines,
});
const removal = (destroyed: boolean) => ({
  schema: 'idunn.machine-removal/v1',
  name: 'raven',
  destroyed,
  targets: ['muninn'],
});

test('the list tells silence, an answer and an expired code apart, and says when no agent can attach', async (t) => {
  const wren = { ...raven, name: 'wren', state: 'attached', silentSince: null, system: 'Linux\u001b[2J' } as const;
  const kite = { ...wren, name: 'kite', state: 'invited', system: null, agentVersion: null, heardAt: null } as const;
  const { environment, out } = await stage(t, { 'GET /v1/machines': { ...listOf(raven, wren, kite), listener: null } });
  assert.equal(await run(environment(['machine', 'list'])), 0);
  assert.deepEqual(out.join('').replaceAll(/ +/g, ' ').trimEnd().split('\n'), [
    'raven ? silent Windows 10.0.26100 agent 0.4.0 1 target for 2 min 10 s',
    'wren ✔ attached Linux·[2J agent 0.4.0 1 target heard 2 min ago',
    'kite ◔ invited 1 target its code has expired',
    '✖ No agent can attach: fleet.toml has no [machines]. Give it an address there.',
  ]);
});

test('a removal names the programs that run on', async (t) => {
  const { environment, out, asked } = await stage(t, { 'POST /v1/machines/raven/remove': removal(false) });
  assert.equal(await run(environment(['machine', 'remove', 'raven', '--reason', 'sold'])), 0);
  assert.deepEqual(asked.at(-1)?.body, { destroyed: false, reason: 'sold' });
  assert.match(out.join(''), /These run on.*: muninn\./);
});

test('the question of --destroyed says that an earlier removal was earlier', async (t) => {
  const { environment } = await stage(t, {
    'GET /v1/machines': listOf({ ...raven, state: 'removed', silentSince: null }),
  });
  const questions: string[] = [];
  const ask = async (question: string) => (questions.push(question), 'no');
  assert.equal(await run(environment(['machine', 'remove', 'raven', '--destroyed'], { ask })), 2);
  assert.match(questions.join(''), /raven was removed from the fleet earlier\./);
});

test('--destroyed is sent only once the machine’s name is confirmed', async (t) => {
  const { environment, asked } = await stage(t, {
    'GET /v1/machines': listOf(raven),
    'POST /v1/machines/raven/remove': removal(true),
  });
  const words = ['machine', 'remove', 'raven', '--destroyed'];
  const sent = () => asked.filter(({ what }) => what.startsWith('POST')).map(({ body }) => body);
  const questions: string[] = [];
  const typing = (answer: string) => ({ ask: async (question: string) => (questions.push(question), answer) });
  assert.equal(await run(environment(words)), 2);
  assert.equal(await run(environment(words, typing('y'))), 2);
  assert.equal(await run(environment([...words, '--confirm', 'wren'])), 2);
  assert.deepEqual(sent(), []);
  assert.match(questions.join(''), /silent for 2 min 10 s[^]*muninn[^]*second writer/);
  assert.equal(await run(environment(words, typing('raven'))), 0);
  assert.equal(await run(environment([...words, '--confirm', 'raven'])), 0);
  assert.deepEqual(sent(), [{ destroyed: true }, { destroyed: true }]);
});
