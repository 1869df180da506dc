import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { git } from '../../scripts/lib/ghostlight-source.mjs';
import { askOn } from '../router/lib/http2-client.ts';
import { addAttended } from './lib/attended.ts';
import { DNS_TOKEN, NO_LEGO, useDnsProvider } from './lib/dns-provider.ts';
import { IDUNN, makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { certificateOf, orderIncidents, sitePorts, visit } from './lib/named-sites.ts';
import { startPebble } from './lib/pebble.ts';
import { addSite } from './lib/static-site.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const WILDCARD = '*.previews.test';
const APP = `require('node:http').createServer((_, answer) =>
  answer.setHeader('content-type', 'text/plain').end('shop '.repeat(500))).listen(process.argv[2], '127.0.0.1');`;
const skip = NO_LEGO || (!IS_ROOT && 'previews need root') || needsGroups;

test('a wildcard certificate by DNS serves the previews', { skip }, async (t) => {
  const fleet = await makeFleet(t);
  const pebble = await startPebble(t, sitePorts(fleet));
  const root = await pebble.root();
  await useDnsProvider(t, fleet, pebble);
  await addAttended(fleet, {
    target: 'shop',
    user: 'irc',
    files: { 'main.cjs': APP },
    service:
      'path = "main.cjs"\ninterpreter = "node"\nargs = [{ slot = "endpoint-port" }]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port: sitePorts(fleet).tlsPort,
    route: 'names = ["shop.example.org"]\ntls = { acme = true }\ncompress = true',
    binding: '[previews]\ndomain = "previews.test"\n',
  });
  const daemon = await fleet.daemon();
  async function succeeds(...words: readonly string[]): Promise<string> {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
    return out;
  }
  async function setUp(input: string): Promise<string> {
    const words = ['--fleet', fleet.directory, 'certificate', 'renew', WILDCARD, '--dns', 'cloudflare'];
    const child = spawn(process.execPath, [IDUNN, ...words]);
    child.stdin.end(input);
    return (await Promise.all([text(child.stdout), text(child.stderr)])).join('');
  }
  const serialOf = async (name: string) => (await certificateOf(fleet, name))?.issued?.serial;
  const served = async (name: string) => (await visit(fleet, name, root)).serial;
  let preview = '';
  await succeeds('up', 'shop');

  await t.test('a wrong token is reported without its value, and the next order waits', async () => {
    const output = await setUp('CF_DNS_API_TOKEN=a-mistyped-token\n');
    assert.match(output, /403.*Invalid.*may edit its records/s);
    const incidents = await until(
      () => orderIncidents(fleet),
      ({ length }) => length === 1,
    );
    const log = await readFile(join(fleet.work, 'logs/daemon.log'), 'utf8');
    assert.doesNotMatch(`${output}${incidents.join()}${log}`, /a-mistyped-token/);
    assert.partialDeepStrictEqual(await certificateOf(fleet, WILDCARD), { failures: 1, ordering: false });
  });

  await t.test('with the right token, a preview and an unknown name get it without an order', async () => {
    assert.match(await setUp(`${DNS_TOKEN}\n`), /has a certificate until/);
    await until(
      () => orderIncidents(fleet),
      ({ length }) => length === 0,
    );
    git(fleet.repository, 'branch', 'fix');
    const added = await succeeds('preview', 'up', 'fix', '--service', 'shop');
    preview = /https:\/\/([^:/\s]+)/.exec(added)?.[1] ?? assert.fail(added);
    for (const name of [preview, 'gone.previews.test']) assert.equal(await served(name), await serialOf(WILDCARD));
    assert.equal((await certificateOf(fleet, preview))?.wildcard, WILDCARD);
    assert.equal(pebble.issued(), 2);
    assert.doesNotMatch(await succeeds('secret', 'list'), /previews\.test/);
  });

  await t.test('one connection reaches every name under it, and no other', async () => {
    const route = `listen = { port = ${sitePorts(fleet).tlsPort} }\nnames = ["docs.previews.test"]\ntls.acme = true`;
    await addSite(fleet, 'docs', route);
    await succeeds('up', 'docs');
    assert.equal((await visit(fleet, preview, root, 'docs.previews.test')).body, 'docs');
    assert.equal((await visit(fleet, preview, root, 'shop.example.org')).status, 421);
  });

  await t.test('the next daemon renews it with the stored token, and the preview follows', async () => {
    const before = await served(preview);
    process.kill(daemon, 'SIGKILL');
    await until(
      () => fleet.client.version(),
      ({ ok }) => !ok,
    );
    await fleet.daemon();
    await succeeds('certificate', 'renew', preview);
    assert.notEqual(await serialOf(WILDCARD), before);
    assert.equal(await served(preview), await serialOf(WILDCARD));
    assert.equal(pebble.issued(), 3);
  });

  await t.test('a wrong token does not replace the working one', async () => {
    assert.match(await setUp('another-mistyped-token\n'), /403.*discarded/s);
    await succeeds('certificate', 'renew', WILDCARD);
  });

  await t.test('new credentials that work replace the old ones', async () => {
    const credentials = { CF_DNS_API_TOKEN: DNS_TOKEN };
    assert.ok((await fleet.client.setWildcard({ name: WILDCARD, provider: 'desec', credentials })).ok);
    await until(
      () => certificateOf(fleet, WILDCARD),
      (certificate) => certificate?.ordering === false,
    );
    assert.partialDeepStrictEqual(await fleet.client.wildcards(), { value: { wildcards: [{ provider: 'desec' }] } });
  });

  await t.test('after its removal the preview stays online, and can order its own', async () => {
    const before = await served(preview);
    await succeeds('certificate', 'renew', WILDCARD, '--dns', 'off');
    assert.deepEqual([await serialOf(WILDCARD), await served(preview)], [undefined, before]);
    await succeeds('certificate', 'renew', preview);
    assert.equal((await certificateOf(fleet, preview))?.issued?.challenge, 'tls-alpn-01');
  });

  await t.test('a browser gets the app compressed, and a page once it is stopped', async (t) => {
    const servername = 'shop.example.org';
    const session = connect(`https://127.0.0.1:${sitePorts(fleet).tlsPort}`, { ca: root, servername });
    t.after(() => session.destroy());
    const browse = () => askOn(session, { ':authority': servername, accept: 'text/html', 'accept-encoding': 'gzip' });
    assert.equal((await browse()).headers['content-encoding'], 'gzip');
    await succeeds('down', 'shop');
    assert.match((await browse()).body, /<h1>This site is not running/);
  });
});
