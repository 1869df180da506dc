import assert from 'node:assert/strict';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addProject, projectAt } from './lib/compose-project.ts';
import { promoteWithKeys } from './lib/guard.ts';
import { binding, program, RECIPE, visit } from './lib/mail-app.ts';
import { makeFleetWithAgent } from './lib/routed-agent.ts';

test('an app gets a staging, promotes its build, and copies scrubbed data down', async (t) => {
  const machine = await makeFleetWithAgent(t);
  const { fleet } = machine;
  const mail = await addProject(fleet, 'mail', { 'deployment/idunn/recipe.toml': RECIPE });
  const [root, port] = [join(fleet.work, 'mail'), Number(new URL(fleet.url).port)];
  const fileOf = (name: string): string => join(fleet.directory, `bindings/${name}.toml`);
  await mkdir(root);
  await writeFile(fileOf('mail'), binding(await mail.commit({ 'app/main.mjs': program(1) }), root, port + 18));
  await machine.add();
  await machine.grant(['mail-qa'], ['route', 'secrets', 'uploads', 'export', 'backups', 'restore'], [fleet.directory]);
  await machine.start();
  await mail.must('up', '--from', '.');
  await visit(mail, 'POST', 'ada@customer.example');
  await visit(mail, 'PUT', 'photo');
  const refusal = async (words: string): Promise<string> => {
    const { code, out, err } = await mail.idunn(...words.split(' '));
    assert.notEqual(code, 0, out);
    return out + err;
  };

  for (const [name, version, ...where] of [
    ['staging', 2],
    ['qa', 3, '--on', 'raven'],
  ] as const) {
    await t.test(where.length === 0 ? 'on the same machine' : 'on an agent', async () => {
      const staging = projectAt(fleet, `mail-${name}`, mail.repository);
      const asked = await refusal(['ladder', 'add', name, ...where].join(' '));
      assert.match(asked, /random values.*API_KEY/);
      assert.match(asked, /--accept network/);
      await mail.must('ladder', 'add', name, ...where, '--accept', 'network');
      assert.deepEqual((await visit(staging, 'POST', 'tester'))['users'], ['tester']);

      await mail.commit({ 'app/main.mjs': program(version) });
      await mail.must('up', staging.name, '--from', '.');
      assert.match(await mail.must('ladder', 'add', name), /exists already/);
      const { id, key } = await visit(staging);
      assert.notEqual(key, 'live');
      await promoteWithKeys(mail.must, name);
      assert.match(await mail.must('up', '--json'), /"outcome":"unchanged"/);
      assert.partialDeepStrictEqual(await visit(mail), { version, id, key: 'live', users: ['ada@customer.example'] });

      assert.match(await refusal(`ladder copy production ${name}`), /\[copy\]/);
      const file = fileOf(staging.name);
      await appendFile(file, `[copy]\nneutralise = [{ what = "mail", statement = "UPDATE users SET typo = 'x'" }]\n`);
      assert.match(await refusal(`ladder copy production ${name}`), /no such column/);
      assert.deepEqual((await visit(staging))['users'], ['tester']);
      await writeFile(file, (await readFile(file, 'utf8')).replace('typo', 'email'));
      assert.match(await mail.must('ladder', 'copy', 'production', name), /"mail" changed 1 row\./);
      assert.deepEqual(await visit(staging), { version, id, key, users: ['x'], files: ['photo'] });
    });
  }

  await t.test('production takes neither an older commit nor data, and a new variable keeps its build', async () => {
    const { out, err } = await promoteWithKeys(mail.idunn, 'staging');
    assert.match(out + err, /mail-staging lacks that commit/);
    assert.match(await refusal('ladder copy staging production'), /data only from there/);
    const before = await visit(mail);
    await mail.must('env', 'set', 'API_KEY=other');
    assert.deepEqual(await visit(mail), { ...before, key: 'other' });
  });
});
