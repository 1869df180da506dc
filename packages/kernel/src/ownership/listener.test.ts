import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { listenerOf } from './listener.ts';

/** Listens on a port that nobody has and says which. */
const SERVER = `const server = require('node:net').createServer();
server.listen(0, '127.0.0.1', () => console.log(server.address().port));`;
/** Starts it as a child without what it carries, or as one that has left it and carries the same. */
const PARENT = (leaves: boolean): string => `const { spawn } = require('node:child_process');
const { IDUNN_ACTIVATION } = process.env;
const child = spawn(process.execPath, ['-e', ${JSON.stringify(SERVER)}], {
  detached: ${leaves},
  env: ${leaves ? '{ IDUNN_ACTIVATION }' : '{}'},
  stdio: ['ignore', 'inherit', 'inherit'],
});
process.on('SIGTERM', () => { child.kill(); process.exit(); });
setInterval(() => {}, 1e6);`;

async function begin(t: TestContext, text: string, env: Readonly<Record<string, string>> = {}) {
  const child: ChildProcess = spawn(process.execPath, ['-e', text], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => child.kill());
  const [said] = (await once(child.stdout ?? child, 'data')) as [Buffer];
  return { pid: child.pid ?? 0, port: Number(said.toString()) };
}

test('what its first process, a child or a carrier of its activation listens on is the program’s own', async (t) => {
  const alone = await begin(t, SERVER);
  assert.equal((await listenerOf({ pid: alone.pid, activation: 'act-1' }, alone.port)).kind, 'own');
  const parent = await begin(t, PARENT(false));
  assert.equal((await listenerOf({ pid: parent.pid, activation: 'act-1' }, parent.port)).kind, 'own');
  const carrier = await begin(t, PARENT(true), { IDUNN_ACTIVATION: 'act-1' });
  assert.equal((await listenerOf({ pid: alone.pid, activation: 'act-1' }, carrier.port)).kind, 'own');
});

test('I5, I7: what somebody else listens on proves nothing of a program, and is named', async (t) => {
  const [program, other] = [await begin(t, SERVER), await begin(t, SERVER, { IDUNN_ACTIVATION: 'act-2' })];
  const held = await listenerOf({ pid: program.pid, activation: 'act-1' }, other.port);
  assert.deepEqual(held, { kind: 'other', who: `process ${other.pid}, which is not part of the program` });
});

test('I10: a port on which nobody is seen to listen says nothing', async (t) => {
  const { pid } = await begin(t, SERVER);
  assert.deepEqual(await listenerOf({ pid, activation: 'act-1' }, 1), { kind: 'unknown' });
});

const hasAllIds = process.getuid?.() === 0 && readFileSync('/proc/self/uid_map', 'utf8').includes('4294967295');
const asUser = (uid: number): string => `process.setuid(${uid}); ${SERVER}`;

test('I5: a user with a high id starts no process of another user', { skip: !hasAllIds }, async (t) => {
  const [{ pid }, other] = [await begin(t, asUser(200_000)), await begin(t, asUser(200_033))];
  const held = await listenerOf({ pid, activation: 'act-1' }, other.port);
  assert.deepEqual(held, { kind: 'other', who: 'a process of user 200033' });
});

const UNSHARE = ['--user', '--keep-caps'];
const skip = !hasAllIds || spawnSync('unshare', [...UNSHARE, 'true']).status !== 0;

test('I5: the root of a user namespace starts processes of its range, and of no other', { skip }, async (t) => {
  const text = `console.log('unmapped');
  process.stdin.on('end', () => process.exit()).once('data', () => {
    const server = ${JSON.stringify(`process.stdin.on('end', () => process.exit()).resume(); ${asUser(33)}`)};
    require('node:child_process').spawn(process.execPath, ['-e', server], { stdio: ['pipe', 'inherit', 'inherit'] });
    process.setuid(0);
  });`;
  const root = spawn('unshare', [...UNSHARE, process.execPath, '-e', text], { stdio: ['pipe', 'pipe', 'inherit'] });
  t.after(() => root.stdin.end());
  await once(root.stdout, 'data');
  writeFileSync(`/proc/${root.pid}/uid_map`, '0 200000 1000');
  root.stdin.write('mapped');
  const port = Number(String(await once(root.stdout, 'data')));
  const program = { pid: root.pid ?? 0, activation: 'act-1' };
  assert.equal((await listenerOf(program, port)).kind, 'own');
  const beyond = await begin(t, asUser(201_000));
  assert.deepEqual(await listenerOf(program, beyond.port), { kind: 'other', who: 'a process of user 201000' });
});
