import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import { inspect as inspectSchema } from '@idunn/schemas';
import { freePorts } from '../../scripts/lib/fleet-files.mjs';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';

const program = (says: string): string =>
  `require('node:http').createServer((_, answer) => answer.end('${says}')).listen(process.argv[2], '127.0.0.1');\n`;
const CACHED_STEP = `
[runner.build]
programs = ["node"]
[[step]]
id = "install"
profile = "build"
argv = ["node", "-e", "fs.writeFileSync('made', crypto.randomUUID())"]
cwd = "app"
cache = { inputs = ["app/lock"], outputs = ["app/made"] }
`;
const RUNNER = `[runner.build]\nkind = "host-native"\nallowed_programs = { node = "${process.execPath}" }\n`;

/** Answers every request with the archive, under a certificate of its own. */
async function serve(t: TestContext, work: string, archive: Buffer) {
  const [key, certificate] = [join(work, 'files.key'), join(work, 'files.pem')];
  const kind = '-x509 -newkey ed25519 -nodes -subj /CN=files -addext subjectAltName=IP:127.0.0.1'.split(' ');
  execFileSync('openssl', ['req', ...kind, '-keyout', key, '-out', certificate], { stdio: 'ignore' });
  const requests: string[] = [];
  const server = createServer({ key: await readFile(key), cert: await readFile(certificate) }, (request, answer) => {
    requests.push(request.url ?? '');
    answer.end(archive);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return { url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, requests, certificate };
}

test('a target reuses the result of a step, and then is deployed from what was built elsewhere', async (t) => {
  const fleet = await makeFleet(t);
  const { from: port } = await freePorts(randomInt(400));
  await addAttended(fleet, {
    target: 'app',
    files: { 'server.cjs': program('source'), lock: 'one' },
    service: 'path = "server.cjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"',
    interpreter: { name: 'node', path: process.execPath },
    port,
    recipe: CACHED_STEP,
    binding: RUNNER,
  });
  const dist = join(fleet.work, 'my dist');
  await mkdir(dist);
  await writeFile(join(dist, 'server.cjs'), program('downloaded'));
  const archive = execFileSync('tar', ['-C', fleet.work, '-cz', 'my dist']);
  const files = await serve(t, fleet.work, archive);
  const byUrl = (path: string, digest = digestBytes(archive)): string =>
    `app=${files.url}${path}#${digest.replace(':', '=')}`;
  process.env['NODE_EXTRA_CA_CERTS'] = files.certificate;
  await fleet.daemon();

  const said = async (code: number, command: string, ...words: string[]): Promise<string> => {
    const ran = await fleet.idunn(command, 'app', ...words);
    assert.equal(ran.code, code, ran.out + ran.err);
    return ran.out + ran.err;
  };
  const serves = async (): Promise<string> => (await fetch(`http://127.0.0.1:${port}`)).text();
  const sealed = async (path: string): Promise<string> => {
    const { dossier } = inspectSchema.parse(JSON.parse(await said(0, 'inspect', '--json')));
    return readFile(join(dossier?.directory ?? '', path), 'utf8');
  };
  const bind = async (change: (text: string) => string): Promise<void> => {
    const binding = join(fleet.directory, 'bindings/app.toml');
    await writeFile(binding, change(await readFile(binding, 'utf8')));
  };

  await t.test('the step is reused until --no-cache, and a plain up does not undo that', async () => {
    await said(0, 'up');
    const made = await sealed('app/made');
    await fleet.commit({ 'app/notes': '' });
    assert.match(await said(0, 'up'), /install: reused app\/made from the cache/);
    await said(0, 'verify');
    await said(0, 'up', '--no-cache');
    assert.notEqual(await sealed('app/made'), made);
    assert.match(await said(0, 'up'), /unchanged/);
  });

  await t.test('I11: nothing prebuilt without the binding; with it, nothing is built', async () => {
    assert.match(await said(3, 'up', '--artifact', `app=${dist}`), /prebuilt-not-admitted/);
    await bind((text) => text.replace(RUNNER, `[prebuilt]\nupload = true\nurls = ["${files.url}/app/"]\n`));
    assert.match(await said(3, 'up'), /prebuilt-missing[^]*--artifact\s+app=DIRECTORY/);
    assert.match(await said(3, 'up', '--artifact', byUrl('/other/a.tgz')), /prebuilt-not-admitted/);
    assert.deepEqual(files.requests, []);
  });

  let uploaded = '';
  await t.test('a directory is uploaded, and the records say who brought it', async () => {
    await writeFile(join(dist, 'server.cjs'), program('uploaded'));
    await symlink('server.cjs', join(dist, 'latest'));
    await said(0, 'up', '--artifact', `app=${dist}`);
    assert.equal(await serves(), 'uploaded');
    const brought = /app: (sha256:\w{64}) uploaded by \w+:\S+; not built by Idunn/.exec(await said(0, 'inspect'));
    uploaded = brought?.[1] ?? assert.fail('inspect does not say who brought it');
    assert.match(await said(0, 'verify'), /prebuilt app/);
    const statement = Buffer.from(JSON.parse(await sealed('provenance.json')).payload, 'base64').toString();
    assert.match(statement, /"buildType":"urn:idunn:prebuilt:v1".*"broughtBy":"\w+:/);
    assert.deepEqual(JSON.parse(await said(0, 'plan', '--artifact', `app=${dist}`, '--json')).difference.changes, []);
    assert.match(await said(0, 'up'), /unchanged/);
  });

  await t.test('a new commit comes by URL, and only with the digest that is named', async () => {
    await fleet.commit({ 'app/notes': 'more' });
    assert.match(await said(3, 'up'), /prebuilt-missing/);
    // Sealing has deleted the upload, as it has for a command that was queued behind it with the same file.
    await said(0, 'up', '--artifact', `app=${uploaded}`);
    assert.match(await said(5, 'up', '--artifact', byUrl('/app/a.tgz', digestBytes(''))), /input-digest-mismatch/);
    await said(0, 'up', '--artifact', byUrl('/app/a.tgz'));
    assert.equal(await serves(), 'downloaded');
    assert.equal(files.requests.length, 2);
  });

  await t.test('a rollback and changed settings need no second upload; a withdrawn way counts', async () => {
    await said(0, 'rollback');
    const before = await sealed('release.json');
    await bind((text) => text.replace('drain_ms = 1000', 'drain_ms = 900').replace(/urls = .*\n/, ''));
    await said(0, 'restart');
    assert.notEqual(await sealed('release.json'), before);
    assert.equal(await serves(), 'uploaded');
    assert.match(JSON.stringify(await fleet.client.releases('app')), /grant-withdrawn/);
  });

  await t.test('remove leaves no upload and no cached result', async () => {
    await said(0, 'remove', '--confirm', 'app');
    for (const kept of ['steps', 'prebuilt']) {
      assert.ok(existsSync(join(fleet.work, 'cache', kept)) && !existsSync(join(fleet.work, 'cache', kept, 'app')));
    }
  });
});
