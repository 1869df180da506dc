import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { chmod, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { plan as planSchema, releases as releasesSchema } from '@idunn/schemas';
import { makeFleet } from './lib/fleet.ts';
import { until } from './lib/until.ts';
import { json, type VersionAnswer } from './lib/world.ts';

const RECIPE = 'deployment/idunn/recipe.toml';

test('a service goes back to a retained release, and its settings are shown and taken', async (t) => {
  const fleet = await makeFleet(t);
  const token = join(fleet.work, 'token');
  await writeFile(token, 'first secret', { mode: 0o600 });
  const settings = `[environment]\nMOOD = "calm"\n[secret.token]\nfile = "${token}"\n[retention]\nreleases = 2\n`;
  await fleet.bind((text) => text + settings);
  const asks = 'routed = true\nrequired_environment = ["MOOD"]\nsecrets = ["token"]';
  const first = await fleet.edit(RECIPE, (text) => text.replace('routed = true', asks));
  await fleet.daemon();
  const said = async (code: number, ...words: string[]): Promise<string> => {
    const ran = await fleet.idunn(...words, 'ghostlight');
    assert.equal(ran.code, code, ran.out + ran.err);
    return ran.out + ran.err;
  };
  const listed = async () => {
    const answer = await fleet.client.releases('ghostlight');
    assert.ok(answer.ok);
    return releasesSchema.parse(answer.value).releases;
  };
  const running = async () => {
    const { revision, pid } = await json<VersionAnswer>(fleet.url, '/version');
    const variables = (await readFile(`/proc/${pid}/environ`, 'utf8')).split('\0');
    const valueOf = (name: string) => variables.find((one) => one.startsWith(`${name}=`))?.slice(name.length + 1);
    const secret = await readFile(`${valueOf('IDUNN_ACTIVATION_DIRECTORY')}/secrets/token`, 'utf8');
    return [revision, valueOf('MOOD'), secret];
  };
  const directoryOf = (release: string): string => join(fleet.work, 'releases', release.slice('sha256:'.length));
  await said(0, 'up');
  assert.match(await said(3, 'rollback'), /nothing-to-roll-back/);
  const second = await fleet.commit({ 'NOTES.md': 'second\n' });

  await t.test('plan shows the commit, the environment and a changed secret by its name', async () => {
    await fleet.bind((text) => text.replace('"calm"', '"wild"'));
    await writeFile(token, 'second secret');
    const shown = await said(0, 'plan');
    assert.match(shown, new RegExp(`commit +${first.slice(0, 12)} → ${second.slice(0, 12)}`));
    assert.match(shown, /environment\.MOOD +"calm" → "wild"\n +secret\.token +has a new value/);
    assert.doesNotMatch(shown, /(?:first|second) secret/);
    await said(0, 'up');
  });

  await t.test('F19: a rollback needs no source, runs under its old settings, and reads secrets anew', async () => {
    await rename(fleet.repository, `${fleet.repository}.away`);
    const { difference } = planSchema.parse(JSON.parse(await said(0, 'plan', '--rollback', '--json')));
    assert.deepEqual(difference?.changes, [
      { setting: 'commit', before: second, after: first },
      { setting: 'environment.MOOD', before: 'wild', after: 'calm' },
    ]);
    await said(0, 'rollback', '--reason', 'too wild');
    assert.deepEqual(await running(), [first, 'calm', 'second secret']);
    assert.match(await said(0, 'status'), /asked +last by .*: rollback\n/);
    const rows = `${first.slice(0, 12)} .* UTC +\\S+ +admitted +too wild\n.* ${second.slice(0, 12)} .* previous`;
    assert.match(await said(0, 'release', 'list'), new RegExp(rows));
    await rename(`${fleet.repository}.away`, fleet.repository);
  });

  await t.test('F13: a withdrawn grant and a changed release are refused, and the list says so', async () => {
    await fleet.bind((text) => text.replace('MOOD', 'TEMPER'));
    assert.match(await said(3, 'rollback'), /grant-withdrawn[^]*the release needs MOOD/);
    await fleet.bind((text) => text.replace('TEMPER', 'MOOD'));
    await rename(token, `${token}.away`);
    assert.equal((await listed())[1]?.refusal?.code, 'secret-missing');
    await rename(`${token}.away`, token);
    const file = join(directoryOf((await listed())[1]?.release ?? ''), 'server/src/main.js');
    await chmod(file, 0o644);
    await writeFile(file, '// changed\n');
    assert.equal((await listed())[1]?.refusal?.code, 'release-altered');
    assert.match(await said(3, 'rollback', '--to', second.slice(0, 7)), /release-altered/);
  });

  await t.test('F4: the oldest release is collected with a record, and a new schema bars the way back', async () => {
    const oldest = (await listed())[1]?.release ?? '';
    await fleet.edit('src/main.js', (text) => text.replace('ghostlight/1', 'ghostlight/2'));
    await fleet.edit(RECIPE, (text) => text.replace('schema = "ghostlight/1"', 'schema = "ghostlight/2"'));
    await said(0, 'up');
    await until(
      () => existsSync(directoryOf(oldest)),
      (isThere) => !isThere,
    );
    const history = await fleet.client.history({ subject: 'ghostlight', limit: 1_000 });
    const collected = history.ok ? history.value.entries.filter(({ kind }) => kind === 'release.collected') : [];
    assert.deepEqual(
      collected.map(({ body }) => (body as { commit: string }).commit),
      [second],
    );
    assert.match(await said(3, 'rollback'), /state-moved-on/);
  });

  await t.test('up has nothing to do after restart has taken the settings', async () => {
    await fleet.bind((text) => text.replace('"wild"', '"mild"'));
    await said(0, 'restart');
    assert.equal((await running())[1], 'mild');
    assert.match(await said(0, 'plan'), /no difference from the live release/);
    assert.equal((await fleet.up('ghostlight')).outcome.outcome, 'unchanged');
  });
});
