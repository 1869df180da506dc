import assert from 'node:assert/strict';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { SourceFacts } from '@idunn/config';
import { GIT_STAGE, gitBench, LOCALHOST_CERTIFICATE, smartServer } from '@idunn/drivers/testing';
import { linuxSystem } from '@idunn/host';
import { digestBytes, randomIds, systemClock, systemTimers as timers } from '@idunn/kernel';
import { stagePaths, stagesDirectory } from '@idunn/release';
import { openHome } from './home.ts';
import { frozenSource } from './source.ts';

test('the frozen commit is fetched with the machine’s own token, and only with the plan’s recipe', async (t) => {
  const { root, repository, resolve } = await gitBench(t);
  const planned = await resolve();
  assert.ok(planned.ok);
  await repository.write('src/main.js', 'later');
  await repository.commit('The branch moves on');
  await repository.git('clone', '--quiet', '--bare', repository.path, join(root, 'app.git'));
  const url = await smartServer(t, root, ({ headers }, response) => {
    if (headers.authorization !== `Basic ${btoa('x-access-token:own')}`) response.writeHead(401).end();
    return response.writableEnded;
  });
  const [origin, file, ca, token] = [`${url}/app.git`, join(root, 'agent.toml'), join(root, 'ca'), join(root, 'token')];
  await copyFile(LOCALHOST_CERTIFICATE, ca);
  await writeFile(token, 'own\n', { mode: 0o600 });
  const granted = `schema = "idunn.agent/v1"\ndirectory = "${root}/raven"\n[origins."${origin}"]\nca_file = "${ca}"\n`;
  await writeFile(file, granted);
  const edges = { version: '0', system: linuxSystem({}), environment: {}, clock: systemClock(), ids: randomIds };
  const home = openHome(file, { ...edges, timers });
  assert.ok(home.ok);
  const { tree } = stagePaths(stagesDirectory(home.value.directories.cache), GIT_STAGE);
  await mkdir(tree, { recursive: true });
  const source = await frozenSource(home.value, 'raven', { timers });
  const stage = async (changes: Partial<SourceFacts> = {}): Promise<string> => {
    const staged = await source.stage('app', { ...planned.value.facts, origin, ...changes }, GIT_STAGE, t.signal);
    return staged.ok ? 'staged' : `${staged.refusal.code} ${staged.refusal.remedy}`;
  };

  assert.match(await stage(), /^source-access-denied .*credential_file in \[origins\."https:.*agent\.toml on raven/);
  await writeFile(file, `${granted}credential_file = "${token}"\n`);
  assert.match(await stage({ recipeDigest: digestBytes('another recipe') }), /^stage-mismatch/);
  assert.equal(await stage(), 'staged');
  assert.equal(await readFile(join(tree, 'src/main.js'), 'utf8'), 'console.log(1)\r\nwith\tboth\n');
});
