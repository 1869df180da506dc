import assert from 'node:assert/strict';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { commitAll } from '../../scripts/lib/ghostlight-source.mjs';
import { withGuardVariable } from './lib/guard.ts';
import { binding, program, RECIPE } from './lib/mail-app.ts';
import { plainRegion } from './lib/plain-region.ts';
import { NO_REGION } from './lib/region.ts';

test('a staging follows its production to another member of the region', { skip: NO_REGION }, async (t) => {
  const { work, minio, clone, idunn, sh, machine } = await plainRegion(t);
  // Both members have their own directory at the path of the data.
  const root = join(work, 'mail');
  await sh(`git init -qb main; mkdir -p app deployment/idunn ${root}`);
  const [a, b] = [await machine('a', 11, '', root), await machine('b', 12, '', root)];
  await writeFile(join(clone, 'deployment/idunn/recipe.toml'), RECIPE);
  async function commit(version: number): Promise<string> {
    await writeFile(join(clone, 'app/main.mjs'), program(version));
    return commitAll(clone, `Version ${version}`);
  }
  const text = binding(await commit(1), join(root, 'data'), 8_080).replace('127.0.0.1', '0.0.0.0');
  await writeFile(join(a.fleet, 'bindings/mail.toml'), text);
  await sh(`mkdir ${a.fleet}/disk/data`);
  await a.run('up --from .');
  await a.run('ladder add staging --accept network');
  await a.run(`region init ${minio.url} --machine a < ${minio.credentialsFile}`);
  await a.run(`region code | ${b.command} region join --machine b`);
  await a.run('move mail b --timeout 90');

  const file = join(a.fleet, 'bindings/mail-staging.toml');
  const staging = `${a.address}:${/port = (\d+)/.exec(await readFile(file, 'utf8'))?.[1]}`;
  const visit = async (url: string, method = 'GET') =>
    JSON.parse(await (await fetch(`http://${url}`, { method })).text());
  await commit(2);
  await a.run('up mail-staging --from .');
  await withGuardVariable(() => a.run('ladder promote staging production --allow-guarded'));
  assert.equal((await visit(`${b.address}:8080/ada`, 'POST')).id, (await visit(staging)).id);

  await appendFile(file, `[copy]\nneutralise = [{ what = "mail", statement = "UPDATE users SET email = 'x'" }]\n`);
  assert.match(await a.run('ladder copy production staging'), /"mail" changed 1 row\./);
  assert.deepEqual((await visit(staging)).users, ['x']);

  await t.test('a laptop downloads and uploads a backup of the service on the other member', async () => {
    const ssh = `#!/bin/sh
case "$*" in *root@b*) fleet=${b.fleet} ;; *) fleet=${a.fleet} ;; esac
cd /; IDUNN_FLEET=$fleet exec ${idunn} bridge\n`;
    await writeFile(join(work, 'ssh'), ssh, { mode: 0o755 });
    await sh('git config idunn.host ssh://root@a; git config idunn.ssh://root@a.member ssh://root@b');
    const laptop = (words: string): Promise<string> => sh(`PATH=${work}:$PATH ${idunn} ${words}`);
    const { users } = await visit(`${b.address}:8080`);
    await laptop('backup mail --to mail.tar.gz');
    await visit(`${b.address}:8080/bob`, 'POST');
    await laptop('restore mail --from mail.tar.gz --confirm mail');
    assert.deepEqual((await visit(`${b.address}:8080`)).users, users);
  });
});
