import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { commitAll, git } from '../../../scripts/lib/ghostlight-source.mjs';
import { IDUNN, makeFleet } from './fleet.ts';

/** No file declares what it needs, and its names are put together, so only a start shows them. */
const SERVER = `import * as fs from 'node:fs';
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
const setting = (name, otherwise) => process.env[name] ?? otherwise ?? fail(name + ' is required');
const fail = (message) => { console.error(message); process.exit(1); };
for (const name of ['cookie_secret', 'owner_email']) setting(name.toUpperCase());
const home = ['kept', 'here'].join('-');
fs.mkdirSync(home, { recursive: true });
const database = new DatabaseSync(home + '/' + 'main');
database.exec('CREATE TABLE IF NOT EXISTS starts (x)');
createServer(({ url }, response) => {
  if (url === '/add') fs.appendFileSync(home + '/upload', '+');
  const status = ['/', '/add', '/healthz'].includes(url) ? 200 : 404;
  response.writeHead(status).end(url === '/add' ? fs.readFileSync(home + '/upload') : '');
}).listen(Number(setting('GUESTS_LISTEN_PORT', 8123)), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

/** A repository in which `init` has run, and a daemon. */
export async function guests(t: TestContext, ...options: string[]) {
  const fleet = await makeFleet(t);
  const source = join(fleet.work, 'guests');
  await mkdir(source);
  await writeFile(join(source, 'server.mjs'), SERVER);
  await writeFile(join(source, 'Procfile'), 'web: node server.mjs\n');
  await writeFile(join(source, 'package.json'), '{ "name": "guests" }\n');
  git(source, 'init', '--quiet', '--initial-branch=main');
  commitAll(source, 'Guests');
  const idunn = (...words: string[]) =>
    new Promise<{ code: number; out: string; all: string }>((resolve) => {
      execFile(process.execPath, [IDUNN, '--fleet', fleet.directory, ...words], { cwd: source }, (error, out, err) =>
        resolve({ code: Number(error?.code ?? 0), out, all: out + err }),
      );
    });
  const port = Number(new URL(fleet.url).port) + 18;
  const wrote = await idunn('init', '--port', String(port), ...options);
  assert.equal(wrote.code, 0, wrote.all);
  await fleet.daemon();
  return {
    fleet,
    source,
    idunn,
    url: `http://127.0.0.1:${port}`,
    recipe: join(source, 'deployment/idunn/recipe.toml'),
  };
}
