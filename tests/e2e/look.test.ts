// `idunn up --look` and the page, in a real browser, with an app that has a fixed root URL.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { launchBrowser, NO_CHROMIUM } from '../../proofs/lib/page/browser.ts';
import { linkOf } from '../../proofs/lib/page/visit.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { addBoard, boardServer, openLook } from './lib/look.ts';
import { until } from './lib/until.ts';

const SHOTS = process.env['IDUNN_PAGE_REPORT'];
const shoot = (page: Page, name: string) => SHOTS && page.screenshot({ path: join(SHOTS, `look-${name}.png`) });
const markOf = (page: Page) => page.evaluate<string>("getComputedStyle(document.documentElement, '::after').content");

test('a look at a new version, on a copy of the data', { skip: NO_CHROMIUM || needsGroups }, async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const live = await addBoard(fleet);
  const exits = async (expected: number, line: string): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...line.split(' '));
    assert.equal(code, expected, out + err);
    return out + err;
  };
  const commit = (version: string) => fleet.commit({ 'board/server.mjs': boardServer(version, live) });
  const liveText = async (path: string) => (await fetch(live + path)).text();
  const waiting = async () => {
    const status = await fleet.client.status('board');
    return status.ok ? status.value.targets[0]?.waiting : assert.fail(status.refusal.reason);
  };

  assert.match(await exits(3, 'up board --look'), /never been live/);
  await exits(0, 'up board');
  await fetch(`${live}/notes`, { method: 'POST', body: 'note=real', headers: { origin: live } });
  await using browser = await launchBrowser();

  await t.test('the operator logs in and writes on the copy, and production gets nothing', async () => {
    await commit('two');
    const look = await openLook(t, fleet, 'board');
    const page = await browser.newPage();
    const reached: string[] = [];
    page.on('response', (response) => response.url().startsWith(live) && reached.push(response.url()));
    await page.goto(look.address.url);
    assert.match(await markOf(page), /COPY of board at \w{7}/);
    await page.getByText('Log in').click();
    await page.getByText('pushed').waitFor();
    await page.getByLabel('Note').fill('by form');
    await page.getByText('Add').click();
    await page.getByText('real, by form').waitFor();
    await page.getByText('pushed').waitFor();
    await page.getByText('By script').click();
    await page.getByText('real, by form, by script').waitFor();
    await page.getByText('pushed').waitFor();
    await page.getByText('Disguised').click();
    await page.getByText('blocked').waitFor();
    assert.equal(await page.title(), '[COPY] Board');
    await shoot(page, 'copy');

    const asked = page.waitForEvent('dialog').then((dialog) => dialog.dismiss().then(() => dialog.message()));
    await page.getByText('Away').click();
    assert.match(await asked, /leaves the copy for 127\.0\.0\.1/);
    await page.goto(`${look.address.url}sso`);
    await page.getByText('This leaves the copy').waitFor();
    assert.deepEqual(reached, []);
    assert.equal(await liveText('/notes'), 'real');

    await exits(0, 'restart board');
    await page.goto(look.address.url);
    await page.getByText('real, by form, by script').waitFor();
    assert.match(await exits(0, 'status'), /waits for a look: .* its copy is running/);

    await commit('later');
    await exits(0, 'up board --go-live');
    assert.match(await liveText('/'), /<h1>two/);
    assert.equal(await liveText('/notes'), 'real');
    assert.match((await look.ended).output, /look-ended.*A deployment or a rollback has begun/);
    assert.equal(await waiting(), undefined);
  });

  await t.test('Ctrl-C ends the copy, and a rollback ends the wait', async () => {
    const look = await openLook(t, fleet, 'board');
    look.interrupt();
    assert.equal((await look.ended).code, 4);
    await until(waiting, (version) => version !== undefined && version.copy === undefined);
    await exits(0, 'rollback board');
    assert.match(await exits(3, 'up board --go-live'), /No version of board waits/);
  });

  await t.test('the page prepares a version, opens its copy, and discards it', async () => {
    const page = await (await browser.newContext({ viewport: { width: 1360, height: 860 } })).newPage();
    await page.goto(await linkOf(fleet, t, 'board'));
    await page.getByRole('button', { name: 'Look first' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Look first', disabled: false }).waitFor();
    await shoot(page, 'dialog');
    await page.getByRole('dialog').getByRole('button', { name: 'Look first' }).click();
    const card = page.getByRole('region', { name: 'Waiting version' });
    const [copy] = await Promise.all([page.waitForEvent('popup'), card.getByText('Open the copy').click()]);
    await copy.getByRole('heading', { name: 'later' }).waitFor();
    assert.equal(await copy.evaluate('window.opener'), null);
    const dashboard = new URL(page.url()).origin;
    const call = `fetch('${dashboard}/v1/status', { mode: 'no-cors' }).then(() => 'sent', () => 'blocked')`;
    assert.equal(await copy.evaluate(call), 'blocked');
    await card.getByText('The copy is running').waitFor();
    await shoot(page, 'card');

    await card.getByRole('button', { name: 'Discard' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Discard' }).click();
    await card.waitFor({ state: 'detached' });
    await copy.reload();
    await copy.getByText('This copy has ended').waitFor();
  });

  await t.test('a polled commit waits without a copy, until the page takes it live', async () => {
    const file = join(fleet.directory, 'bindings/board.toml');
    const binding = (await readFile(file, 'utf8')).replace('[source]\n', '[source]\npoll = "1s"\n');
    await writeFile(file, `${binding}\n[rehearsal]\nlook = true\n`);
    await exits(0, 'up board');
    const revision = await commit('polled');
    const version = await until(waiting, (found) => found?.revision === revision);
    assert.deepEqual([version?.actor, version?.copy], ['poll', undefined]);
    assert.match(await liveText('/'), /<h1>later/);

    const page = await browser.newPage();
    await page.goto(await linkOf(fleet, t, 'board'));
    await page.getByRole('button', { name: 'Go live' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Go live' }).click();
    await until(
      () => liveText('/'),
      (text) => text.includes('<h1>polled'),
    );
  });
});
