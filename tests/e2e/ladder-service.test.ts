import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addProject, type Project } from './lib/compose-project.ts';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { binding, program, RECIPE, visit } from './lib/mail-app.ts';
import { makeFleetWithAgent } from './lib/routed-agent.ts';

async function addMail(fleet: Fleet): Promise<Project> {
  const mail = await addProject(fleet, 'mail', { 'deployment/idunn/recipe.toml': RECIPE });
  const [root, port] = [join(fleet.work, 'mail'), Number(new URL(fleet.url).port) + 18];
  await mkdir(root);
  const commit = await mail.commit({ 'app/main.mjs': program(1) });
  await writeFile(join(fleet.directory, 'bindings/mail.toml'), binding(commit, root, port));
  return mail;
}

test('ladder files copy all stores of a service between fleets', async (t) => {
  const [machine, plain] = [await makeFleetWithAgent(t), await makeFleet(t)];
  const [far, near] = [await addMail(machine.fleet), await addMail(plain)];
  await machine.place('mail');
  await Promise.all([machine.add(), plain.daemon()]);
  const powers = ['route', 'secrets', 'uploads', 'export', 'backups', 'restore', 'exec'];
  await machine.grant(['mail'], powers, [join(machine.fleet.work, 'mail'), machine.fleet.directory]);
  await machine.start();
  await Promise.all([far, near].map((mail) => mail.must('up', '--from', '.')));
  await visit(far, 'POST', 'ada@customer.example');
  await visit(far, 'PUT', 'photo');
  await visit(near, 'POST', 'tester');

  async function copy(live: Fleet, qa: Fleet, scrub: object, words = 'live qa --confirm qa'): Promise<string> {
    const slots = [
      { name: 'qa', namespace: qa.id, role: 'test', guarded: false, promotes_to: ['live'] },
      { name: 'live', namespace: live.id, role: 'test', guarded: false },
    ];
    const place = (fleet: Fleet, more = {}): object => ({
      runs: { kind: 'idunn', fleet: fleet.directory },
      service: { name: 'mail', ...more },
    });
    const places = { audit: 'audit.log', slots: { qa: place(qa, scrub), live: place(live) } };
    const ladder = join(qa.work, 'ladder.yaml');
    await writeFile(ladder, JSON.stringify({ apiVersion: 'idunn.ladder/v1', slots }));
    await writeFile(join(qa.work, 'places.yaml'), JSON.stringify({ apiVersion: 'idunn.places/v1', ...places }));
    const { code, out, err } = await qa.idunn('ladder', 'copy', ...words.split(' '), '--ladder', ladder);
    return `${code === 0 ? 'done' : 'refused'}: ${out}${err}`;
  }
  const setting = (what: string): object => ({ neutralise: [{ what, statement: `UPDATE users SET ${what}` }] });
  const fromAgent = (scrub: object, words?: string): Promise<string> => copy(machine.fleet, plain, scrub, words);

  await t.test('a dry run, a refusal and a failed scrub change nothing', async () => {
    assert.match(await fromAgent({}), /^refused: [^]*no scrub for qa/);
    assert.match(await fromAgent({ scrub: false }, 'live qa --dry-run'), /^done: [^]*with no scrub/);
    assert.match(await fromAgent({ scrub: false }, 'qa live --confirm live'), /^refused: [^]*swap/);
    assert.match(await fromAgent(setting("typo = 'x'")), /^refused: [^]*no such column[^]*qa keeps its own data/);
    assert.deepEqual((await visit(near))['users'], ['tester']);
  });

  await t.test('from an agent', async () => {
    assert.match(await fromAgent(setting("email = 'x'")), /^done: copied[^]* changed 1 row\./);
    const { users, files } = await visit(near);
    assert.deepEqual([users, files, (await visit(far))['users']], [['x'], ['photo'], ['ada@customer.example']]);
    const audit = (await readFile(join(plain.work, 'audit.log'), 'utf8')).split('\n');
    const outcomes = audit.filter((line) => line.includes('replace the data')).map((line) => JSON.parse(line).outcome);
    assert.deepEqual(outcomes, ['begun', 'failed', 'begun', 'done']);
  });

  await t.test('to an agent, without uploads', async () => {
    assert.match(await copy(plain, machine.fleet, { ...setting("email = 'y'"), uploads: false }), /^done: copied/);
    const { users, files } = await visit(far);
    assert.deepEqual([users, files], [['y'], []]);
  });

  await t.test('without a ladder file, the stagings are listed', async () => {
    assert.match((await near.idunn('ladder', 'check')).err, /ladder\.yaml/);
    await near.must('ladder', 'add', 'demo', '--accept', 'network');
    for (const command of ['show', 'graph', 'check'])
      assert.match(await near.must('ladder', command), /demo +mail-demo +([\da-f]+) +mail +\1/);
  });
});
