// What a stopped deployment shows in the command and in the page, and the way to deploy it anyway.
import assert from 'node:assert/strict';
import { realpathSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { launchBrowser, NO_CHROMIUM } from '../../proofs/lib/page/browser.ts';
import { linkOf } from '../../proofs/lib/page/visit.ts';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { until } from './lib/until.ts';

const SHOTS = process.env['IDUNN_PAGE_REPORT'];
const PAGES = ['/about', '/blog', '/contact', '/help'];

/** Each page answers 404 unless its row exists. */
const server = (version: string, migration = '') => `
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
const [root, port] = process.argv.slice(2);
const db = new DatabaseSync(root + '/app.db');
db.exec('PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS pages (path); ${migration}');
createServer(({ method, url }, response) => {
  if (method === 'PUT') db.prepare('INSERT INTO pages VALUES (?)').run(url);
  const exists = url === '/health' || db.prepare('SELECT 1 FROM pages WHERE path = ?').get(url);
  response.writeHead(exists ? 200 : 404, { 'content-type': 'text/html' }).end('${version} ' + url);
}).listen(Number(port), '127.0.0.1');
`;

test('a stop shows its evidence, and can be overridden once', { skip: NO_CHROMIUM || needsGroups }, async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const port = Number(new URL(fleet.url).port) + 18;
  const [root, live] = [join(fleet.work, 'wiki'), `http://127.0.0.1:${port}`];
  await mkdir(root);
  await addAttended(fleet, {
    target: 'wiki',
    ...(process.getuid?.() === 0 && { user: 'irc' }),
    files: { 'server.mjs': server('one') },
    service:
      'path = "server.mjs"\ninterpreter = "node"\nargs = ["{state-root}", "{endpoint-port}"]\n' +
      'protocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/health"\ninterval_ms = 200',
    recipe: '[[state.store]]\nid = "app"\nkind = "sqlite"\npath = "app.db"\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `[state]\nroot = "${root}"\n\n[rehearsal]\ncompare = "stop"\n`,
  });
  const exits = async (expected: number, ...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, expected, out + err);
    return out + err;
  };
  const liveText = async () => (await fetch(`${live}/health`)).text();
  await exits(0, 'up', 'wiki');
  for (let note = 0; note < 30; note++) await fetch(`${live}/note/${note}`, { method: 'PUT' });
  for (const path of PAGES) for (const method of ['PUT', 'GET']) await fetch(live + path, { method });
  await until(
    () => exits(0, 'logs', 'wiki', '--access'),
    (log) => /GET.*\/help/.test(log),
  );

  await fleet.commit({ 'wiki/server.mjs': server('two') });
  assert.match(await exits(0, 'up', 'wiki'), /tried 4 real requests on the copy; rows are all there/);

  await fleet.commit({ 'wiki/server.mjs': server('three', 'DELETE FROM pages') });
  const stopped = await exits(5, 'up', 'wiki');
  assert.match(stopped, /lost 4 of 4 public pages[^]*idunn up wiki --ref \w+ --deploy-anyway/);
  assert.equal(await liveText(), 'two /health');
  const [, transaction = ''] = /idunn inspect (\S+)/.exec(stopped) ?? [];
  const inspected = await exits(0, 'inspect', transaction);
  assert.match(inspected, /\/about +without a login +200 +404 !/);
  assert.match(inspected, /pages .* 34 rows +0 rows !/);
  if (SHOTS) t.diagnostic(stopped + inspected);

  await using browser = await launchBrowser();
  const page = await (await browser.newContext({ viewport: { width: 1360, height: 1200 } })).newPage();
  await page.goto(await linkOf(fleet, t, 'wiki'));
  const report = page.getByRole('region', { name: 'What the rehearsal saw' }).first();
  await report.getByRole('row', { name: /\/about .*200.*404/ }).waitFor();
  await report.getByRole('row', { name: /pages .*34 rows.*0 rows/ }).waitFor();
  if (SHOTS) await page.screenshot({ path: join(SHOTS, 'stopped-by-the-comparison.png') });
  assert.match(await exits(5, 'up', 'wiki', '--deploy-anyway'), /--accept\s+loss:pages/);

  // This version loses the same pages, but no row.
  await fleet.commit({ 'wiki/server.mjs': server('three', 'UPDATE pages SET path = upper(path)') });
  await exits(5, 'up', 'wiki');
  await page.goto(await linkOf(fleet, t, 'wiki'));
  await page.getByRole('button', { name: 'Deploy anyway' }).first().click();
  await page.getByRole('dialog').getByRole('button', { name: 'Deploy anyway' }).click();
  await until(liveText, (text) => text === 'three /health');
});
