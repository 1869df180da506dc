import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { commitAll, git } from '../../scripts/lib/ghostlight-source.mjs';
import { IDUNN, makeFleet } from './lib/fleet.ts';
import { lacksRelease, releasedCommand } from './lib/released.ts';
import { until } from './lib/until.ts';
import { json } from './lib/world.ts';

const RELEASE = '6cc5d56c';
const skip = lacksRelease(RELEASE) || (!existsSync('/usr/bin/bwrap') && 'bwrap is not installed');

/** Notes whether the build can see a file of the machine. */
const buildScript = (file: string): string => `import * as fs from 'node:fs';
fs.mkdirSync('dist');
fs.writeFileSync('dist/built', fs.existsSync('${file}') ? 'on the machine' : 'in a sandbox');
`;

const SERVER = `import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
const built = readFileSync(new URL('dist/built', import.meta.url), 'utf8');
createServer(({ headers }, response) =>
  response.end(JSON.stringify({ built, pid: process.pid, client: headers['x-real-ip'] })))
  .listen(Number(process.env.PORT), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

const CLAIMED = '192.0.2.1';

test(`services of ${RELEASE} keep running, and get the defaults of new ones`, { skip }, async (t) => {
  const fleet = await makeFleet(t);
  fleet.command = releasedCommand(RELEASE);
  const ends = async (code: number, ...words: readonly string[]): Promise<string> => {
    const ran = await fleet.idunn(...words);
    assert.equal(ran.code, code, ran.out + ran.err);
    return ran.out + ran.err;
  };
  const [source, file] = [join(fleet.work, 'site'), join(fleet.work, 'notes.txt')];
  const manifest = { name: 'site', scripts: { build: 'node build.mjs', start: 'node server.mjs' } };
  await writeFile(file, '');
  await mkdir(source);
  await writeFile(join(source, 'package.json'), JSON.stringify(manifest));
  await writeFile(join(source, 'server.mjs'), SERVER);
  await writeFile(join(source, 'build.mjs'), buildScript(file));
  git(source, 'init', '--quiet', '--initial-branch=main');
  commitAll(source, 'The site');
  const port = Number(new URL(fleet.url).port) + 19;
  await ends(0, 'init', '--repository', source, '--port', String(port));
  commitAll(source, 'Say how the site is deployed');
  await fleet.daemon();
  await Promise.all([ends(0, 'up', 'site'), ends(0, 'up', 'ghostlight')]);

  const visit = async () => {
    const response = await fetch(`http://127.0.0.1:${port}`, { headers: { 'x-real-ip': CLAIMED } });
    return (await response.json()) as { built: string; pid: number; client: string };
  };
  const pids = async () => [(await visit()).pid, (await json<{ pid: number }>(fleet.url, '/version')).pid];
  const backups = async (): Promise<readonly string[]> => {
    const listed = await fleet.client.backups('ghostlight');
    return listed.ok ? listed.value.backups.map(({ kind }) => kind) : assert.fail(listed.refusal.reason);
  };
  assert.partialDeepStrictEqual(await visit(), { built: 'on the machine', client: CLAIMED });
  assert.deepEqual(await backups(), []);
  const before = await pids();
  fleet.command = IDUNN;

  await t.test('--check names what each service gets', async () => {
    const report = await ends(0, 'upgrade', '--check');
    assert.match(report, /^ +ghostlight: It is backed up at once/m);
    assert.match(report, /^ +ghostlight, site: The router sets X-Real-IP/m);
    assert.match(report, /^ +site: Its next build runs in a sandbox/m);
  });

  await t.test('backups and the client’s address need no deployment', async () => {
    await ends(0, 'upgrade');
    await until(visit, ({ client }) => client === '127.0.0.1');
    await until(backups, (kinds) => kinds.includes('scheduled'));
    assert.deepEqual(await pids(), before);
  });

  await t.test('the same commit starts again without a build, also with another variable', async () => {
    for (const words of ['down site', 'up site', 'env set site A=1', 'down site', 'up site'])
      await ends(0, ...words.split(' '));
    assert.equal((await visit()).built, 'on the machine');
  });

  await t.test('the next build is in the sandbox, and the old release is still a way back', async () => {
    await writeFile(join(source, 'NEWS'), 'more');
    commitAll(source, 'More');
    await ends(0, 'up', 'site');
    assert.equal((await visit()).built, 'in a sandbox');
    await ends(0, 'rollback', 'site');
    assert.equal((await visit()).built, 'on the machine');
  });

  await t.test('only consent builds on the machine again, and the older version is not given it', async () => {
    await ends(0, 'up', 'site', '--accept', 'host-build');
    assert.equal((await visit()).built, 'on the machine');
    assert.match(await ends(3, 'upgrade', '--back'), /site\.toml:\d+: .*accept/);
  });
});
