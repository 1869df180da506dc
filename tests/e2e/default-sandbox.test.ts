import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { commitAll, git } from '../../scripts/lib/ghostlight-source.mjs';
import { makeFleet } from './lib/fleet.ts';

const skip = !existsSync('/usr/bin/bwrap') && 'bwrap is not installed';

/** Makes a page of a file of the machine, and of what a server on the machine's loopback answers. */
const buildScript = (file: string, url: string): string => `import * as fs from 'node:fs';
const found = ['${file}', '/mnt/notes.txt'].find(fs.existsSync);
const fromFile = found ? fs.readFileSync(found, 'utf8') : 'no file';
const answer = await fetch('${url}');
if (!answer.ok) throw new Error('the server answered ' + answer.status);
fs.mkdirSync('dist');
fs.writeFileSync('dist/index.html', fromFile + ', ' + (await answer.text()));
`;

const SERVER = `import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
const page = readFileSync(new URL('dist/index.html', import.meta.url));
createServer((_, response) => response.end(page)).listen(Number(process.env.PORT), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

/** An app with a build script, which `init` has described. */
async function newSite(t: TestContext) {
  const fleet = await makeFleet(t);
  const server = createServer((_, response) => response.end('a private server')).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => void server.close());
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const [source, file] = [join(fleet.work, 'site'), join(fleet.work, 'notes.txt')];
  await writeFile(file, 'a file');
  await mkdir(source);
  const manifest = { name: 'site', scripts: { build: 'node build.mjs', start: 'node server.mjs' } };
  await writeFile(join(source, 'package.json'), JSON.stringify(manifest));
  await writeFile(join(source, 'server.mjs'), SERVER);
  await writeFile(join(source, 'build.mjs'), buildScript(file, `http://${address}/`));
  git(source, 'init', '--quiet', '--initial-branch=main');
  commitAll(source, 'The site');
  const port = Number(new URL(fleet.url).port) + 19;
  const said = async (code: number, ...words: string[]): Promise<string> => {
    const ran = await fleet.idunn(...words);
    assert.equal(ran.code, code, ran.out + ran.err);
    return ran.out + ran.err;
  };
  await said(0, 'init', '--repository', source, '--port', String(port));
  commitAll(source, 'Say how the site is deployed');
  const page = async (): Promise<string> => (await fetch(`http://127.0.0.1:${port}`)).text();
  return { fleet, said, page, address, file, binding: join(fleet.directory, 'bindings/site.toml') };
}

test('a new service builds in the sandbox, and reaches only what its binding adds', { skip }, async (t) => {
  const { fleet, said, page, address, file, binding } = await newSite(t);
  await fleet.daemon();
  assert.match(await said(0, 'plan', 'site'), /sandbox +the steps of build reach public hosts/);
  assert.match(await said(5, 'up', 'site'), /ECONNREFUSED[^]*\[network\.build\]|\[network\.build\][^]*ECONNREFUSED/);

  await appendFile(binding, `\n[network.build]\nhosts = ["${address}"]\n`);
  await said(0, 'up', 'site');
  assert.equal(await page(), 'no file, a private server');

  const mount = `$&\nmount = [{ source = "${file}", destination = "/mnt/notes.txt" }]`;
  await writeFile(binding, (await readFile(binding, 'utf8')).replace(/^kind = "auto"/m, mount));
  await said(0, 'up', 'site');
  assert.equal(await page(), 'a file, a private server');
});

test('where bubblewrap cannot make a sandbox, it builds on the machine only with consent', async (t) => {
  const { fleet, said, page } = await newSite(t);
  const programs = join(fleet.work, 'bin');
  await mkdir(programs);
  const refusing = '#!/bin/sh\necho "bwrap: No permissions to create new namespace" >&2\nexit 1\n';
  await writeFile(join(programs, 'bwrap'), refusing, { mode: 0o755 });
  const { PATH } = process.env;
  process.env['PATH'] = `${programs}:${PATH}`;
  await fleet.daemon().finally(() => Object.assign(process.env, { PATH }));
  assert.match(await said(3, 'up', 'site', '--yes'), /would run without a sandbox[^]*--accept host-build/);
  await said(0, 'up', 'site', '--accept', 'host-build');
  assert.equal(await page(), 'a file, a private server');
});
