// The ways to a copy's address: a terminal, a laptop over ssh, a dashboard with a domain, and an agent.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { launchBrowser, NO_CHROMIUM } from '../../proofs/lib/page/browser.ts';
import { DNS_TOKEN, NO_LEGO, useDnsProvider } from './lib/dns-provider.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { addBoard, askCopy, boardServer, openLook } from './lib/look.ts';
import { certificateOf, sitePorts } from './lib/named-sites.ts';
import { startPebble } from './lib/pebble.ts';
import { makeFleetWithAgent } from './lib/routed-agent.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';
import { until } from './lib/until.ts';

const ADDRESS = /http:\/\/board\.copy-\w+\.localhost:\d+\//;
const WILDCARD = '*.apps.localhost';

test('the address of a copy', { skip: needsGroups }, async (t) => {
  const fleet = await makeFleet(t);
  const live = await addBoard(fleet);
  const pebble = NO_LEGO ? null : await startPebble(t, sitePorts(fleet));
  if (pebble !== null) await useDnsProvider(t, fleet, pebble);
  await fleet.daemon();
  const must = async (line: string): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...line.split(' '));
    assert.equal(code, 0, out + err);
    return out;
  };
  const commit = (version: string) => fleet.commit({ 'board/server.mjs': boardServer(version, live) });
  await must('up board');

  await t.test('a terminal shows it, and asks what to do', async (step) => {
    await commit('two');
    const line = `'${process.execPath}' '${fleet.command}' up board --look`;
    const env = { PATH: process.env['PATH'], LANG: 'C.UTF-8', TERM: 'xterm', IDUNN_FLEET: fleet.directory };
    const terminal = spawn('script', ['--quiet', '--return', '--command', line, '/dev/null'], { env, cwd: fleet.work });
    step.after(() => terminal.kill());
    const closed = once(terminal, 'close');
    let output = '';
    terminal.stdout.setEncoding('utf8').on('data', (text: string) => (output += stripVTControlCharacters(text)));
    await until(
      async () => output,
      (shown) => shown.includes('[g]o live'),
      { limitMs: 120_000 },
    );
    assert.match(await askCopy(ADDRESS.exec(output)?.[0] ?? assert.fail(output)), /<h1>two/);
    terminal.stdin.write('g\n');
    assert.deepEqual(await closed, [0, null], output);
    assert.match(output, /waits for your look[^]*board is live at/);
    assert.match(await (await fetch(live)).text(), /<h1>two/);
  });

  await commit('three');
  await t.test('a laptop reaches it over ssh', { skip: NO_SSHD }, async (step) => {
    const sshd = await startSshd(step);
    const ada = { ...sshd.identity('ada'), IDUNN_FLEET: fleet.directory };
    copyFileSync(join(sshd.laptop, 'ada.pub'), sshd.authorizedKeys);
    const command = sshd.start(ada, ['idunn', 'up', 'board', '--look']);
    const output = await until(
      () => command.said(),
      (said) => ADDRESS.test(said),
      { limitMs: 120_000 },
    );
    assert.match(await askCopy(ADDRESS.exec(output)?.[0] ?? ''), /<h1>three/);
    await must('up board --discard');
    const { code, out, err } = await command.ended;
    assert.equal(code, 0, out + err);
    assert.match(err, /The copy has ended\. Its version was discarded/);
  });

  await t.test(
    'a dashboard with a domain needs a wildcard, and keeps strangers out',
    { skip: NO_LEGO || NO_CHROMIUM },
    async () => {
      assert.equal((await fleet.idunn('up', 'board', '--look', '--detach')).code, 4);
      await must(`dashboard domain idunn.example.localhost --listen 127.0.0.1:${sitePorts(fleet).tlsPort}`);
      await using browser = await launchBrowser();
      const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
      page.setDefaultTimeout(90_000);
      await page.goto((await must('open board --print')).trim());
      await page.getByText('Open the copy').click();
      await page.getByText('the server has no wildcard certificate').waitFor();

      await fleet.client.setWildcard({
        name: WILDCARD,
        provider: 'cloudflare',
        credentials: { CF_DNS_API_TOKEN: DNS_TOKEN },
      });
      await until(
        () => certificateOf(fleet, WILDCARD),
        (certificate) => certificate?.valid === true,
        { limitMs: 120_000, againMs: 1_000 },
      );
      const [copy] = await Promise.all([page.waitForEvent('popup'), page.getByText('Open the copy').click()]);
      await copy.getByText('Log in').click({ timeout: 90_000 });
      await copy.getByText('pushed').waitFor();
      assert.match(copy.url(), /^https:\/\/copy-\w+\.apps\.localhost:\d+\/$/);
      const stranger = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
      assert.equal((await stranger.goto(copy.url()))?.status(), 403);
    },
  );
});

test('a copy on an agent needs its power exec, and is reached over its connection', {
  skip: needsGroups,
}, async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, succeeds, fails, grant } = raven;
  const live = await addBoard(fleet);
  await raven.place('board');
  await raven.add();
  await grant(['board'], ['route'], [fleet.work]);
  await raven.start();
  await succeeds('up', 'board');
  await fleet.commit({ 'board/server.mjs': boardServer('two', live) });
  assert.match(await fails('up', 'board', '--look'), /agent-not-granted[^]*"exec"/);

  await grant(['board'], ['route', 'exec'], [fleet.work]);
  const look = await openLook(t, fleet, 'board');
  assert.match(await askCopy(look.address.url), /<h1>two/);
  await succeeds('up', 'board', '--go-live');
  assert.match(await (await fetch(live)).text(), /<h1>two/);
  assert.match((await look.ended).output, /A deployment or a rollback has begun/);
});
