import assert from 'node:assert/strict';
import { appendFile, cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { commitAll, git } from '../../scripts/lib/ghostlight-source.mjs';
import { makeFleet } from './lib/fleet.ts';

test('a site of files is described by idunn init, served, and changed without a failed request', async (t) => {
  const fleet = await makeFleet(t);
  const source = join(fleet.work, 'site');
  await mkdir(join(source, 'public'), { recursive: true });
  git(source, 'init', '--quiet', '--initial-branch=main');
  await writeFile(join(source, 'public/index.html'), '<p>one');
  commitAll(source, 'The site');
  const wrote = await fleet.idunn('init', '--repository', source, '--json');
  assert.equal(wrote.code, 0, wrote.out + wrote.err);
  const { kind, start, target } = JSON.parse(wrote.out) as Record<string, unknown>;
  assert.deepEqual({ kind, start, target }, { kind: 'static', start: null, target: 'site' });
  commitAll(source, 'Say how the site is deployed');
  await fleet.daemon();
  const first = await fleet.up('site');
  assert.equal(first.code, 0, JSON.stringify(first.outcome));

  const binding = await readFile(join(fleet.directory, 'bindings/site.toml'), 'utf8');
  const url = `http://127.0.0.1:${/port = (\d+)/.exec(binding)?.[1] ?? ''}/`;
  const seen = new Set<string>();
  const done = new AbortController();
  const reader = (async () => {
    while (!done.signal.aborted) {
      const answer = await fetch(url);
      seen.add(`${answer.status} ${await answer.text()}`);
    }
  })();
  await writeFile(join(source, 'public/index.html'), '<p>two');
  commitAll(source, 'Another page');
  const second = await fleet.up('site');
  done.abort();
  await reader;
  assert.equal(second.code, 0, JSON.stringify(second.outcome));
  assert.deepEqual([...seen].toSorted(), ['200 <p>one', '200 <p>two']);
});

test('the example site is deployed by the binding of its README, from its commit and from an upload', async (t) => {
  const fleet = await makeFleet(t);
  const source = join(fleet.work, 'gazette');
  await cp(new URL('../../examples/gazette', import.meta.url), source, { recursive: true });
  git(source, 'init', '--quiet', '--initial-branch=main');
  const commit = commitAll(source, 'The site');
  const carried = join(fleet.work, 'gazette.json');
  await writeFile(carried, '{"town":"Uppsala"}');
  const port = Number(new URL(fleet.url).port) + 19;
  const binding = (/```toml\n([^]*?)```/.exec(await readFile(join(source, 'README.md'), 'utf8'))?.[1] ?? '')
    .replace('/srv/git/gazette', source)
    .replace('FIRST_COMMIT', commit)
    .replace('/etc/gazette.json', carried)
    .replace('8080', String(port));
  const bindingFile = join(fleet.directory, 'bindings/gazette.toml');
  const get = async (path: string): Promise<string> => (await fetch(`http://127.0.0.1:${port}${path}`)).text();
  await writeFile(bindingFile, binding);
  await fleet.daemon();
  assert.match((await fleet.idunn('plan', 'gazette')).out, /carries +\S+gazette\.json as config\.json/);
  assert.equal((await fleet.up('gazette')).outcome.outcome, 'admitted');
  assert.match(await get('/archive/'), /Earlier issues/);
  assert.equal(await get('/config.json'), '{"town":"Uppsala"}');

  await writeFile(bindingFile, `${binding}[prebuilt]\nupload = true\n`);
  await writeFile(join(source, 'public/index.html'), '<p>built elsewhere');
  const uploaded = await fleet.up('gazette', '--ref', commit, '--artifact', `site=${join(source, 'public')}`);
  assert.equal(uploaded.outcome.outcome, 'admitted', JSON.stringify(uploaded.outcome));
  assert.equal(await get('/'), '<p>built elsewhere');
});

test('a build step learns its commit', async (t) => {
  const fleet = await makeFleet(t);
  const source = join(fleet.work, 'site');
  await mkdir(source);
  git(source, 'init', '--quiet', '--initial-branch=main');
  await writeFile(join(source, 'index.html'), '');
  commitAll(source, 'The site');
  const port = Number(new URL(fleet.url).port) + 19;
  assert.equal((await fleet.idunn('init', '--repository', source, '--port', `${port}`)).code, 0);
  const recipe = `schema = "idunn.recipe/v1"
target = "site"
runner.build.programs = ["sh"]
step = [{ id = "build", profile = "build", argv = ["sh", "-c", "echo $IDUNN_COMMIT $SOURCE_COMMIT > out/index.html"] }]
artifact = [{ id = "site", path = "out", kind = "directory" }]
static_release.artifact = "site"
`;
  await mkdir(join(source, 'out'));
  await writeFile(join(source, 'out/index.html'), '');
  await writeFile(join(source, 'deployment/idunn/recipe.toml'), recipe);
  const runner = '\n[runner.build]\nkind = "host-native"\nallowed_programs = { sh = "/bin/sh" }\n';
  await appendFile(join(fleet.directory, 'bindings/site.toml'), runner);
  const commit = commitAll(source, 'Build the site');
  await fleet.daemon();
  const { code, outcome } = await fleet.up('site');
  assert.equal(code, 0, JSON.stringify(outcome));
  assert.equal(await (await fetch(`http://127.0.0.1:${port}/`)).text(), `${commit} ${commit}\n`);
});
