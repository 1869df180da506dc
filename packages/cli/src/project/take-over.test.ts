import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answered } from '@idunn/client';
import type { Dialogue } from './questions.ts';
import { candidatesIn, chooseOldProject, oldAddress, oldPortGrants } from './take-over.ts';

const pressesEnter: Dialogue = {
  isScript: false,
  say: () => {},
  confirm: async (_, byDefault) => answered(byDefault),
  choose: () => assert.fail(),
  ask: () => assert.fail(),
  commandWith: (...words) => words.join(' '),
};
const HERE = { name: 'ghost', fileFlags: ['-f', 'compose.yaml'] };
const found = (match: 'name' | 'services') => [{ name: 'old', directory: null, isRunning: true, match }];
const port = (host: string, published: number) => ({ service: 'web', port: 80, protocol: 'tcp', host, published });

test('Enter takes over only a project of the same name, and --yes decides nothing', async () => {
  assert.deepEqual(await chooseOldProject(pressesEnter, found('name'), {}, HERE), answered('old'));
  assert.deepEqual(await chooseOldProject(pressesEnter, found('services'), {}, HERE), answered(null));
  assert.equal((await chooseOldProject({ ...pressesEnter, isScript: true }, found('name'), {}, HERE)).ok, false);
});

test('a take-over keeps the old addresses, and opens no other', () => {
  const old = { files: {}, ports: [port('0.0.0.0', 81), port('0.0.0.0', 82), port('127.0.0.1', 83)] };
  const website = { name: 'web:80', choice: undefined };
  assert.deepEqual(oldAddress(old, website, {}), { host: '0.0.0.0', port: 81, mayMove: false });
  assert.equal(oldAddress(old, website, { port: 90 }), undefined);
  const wanted = ['root', ...['81-82', '81-83', '83', '81/udp'].map((ports) => `port:0.0.0.0:${ports}`)];
  const needed = wanted.map((grant) => ({ grant, because: '' }));
  assert.deepEqual(oldPortGrants(old, needed), ['port:0.0.0.0:81-82']);
});

test('the printed command stops a project only if it has the same name', async () => {
  const adviceFor = async (match: 'name' | 'services') => {
    const chosen = await chooseOldProject({ ...pressesEnter, isScript: true }, found(match), {}, HERE);
    return chosen.ok ? '' : chosen.refusal.remedy;
  };
  assert.match(await adviceFor('name'), /run: --take-over old /);
  assert.match(await adviceFor('services'), /run: --take-over none /);
});

test('a project that is down is found by its folder’s name, and the printed command makes its containers', async () => {
  assert.deepEqual(candidatesIn({ downProjects: ['other'] }, HERE), []);
  const candidates = candidatesIn({ downProjects: ['other', 'ghost'] }, HERE);
  const chosen = await chooseOldProject({ ...pressesEnter, isScript: true }, candidates, {}, HERE);
  assert.match(
    chosen.ok ? '' : chosen.refusal.remedy,
    /run: docker compose -p ghost -f compose\.yaml create && --take-over ghost /,
  );
});
