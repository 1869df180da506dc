import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { link, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Page } from 'playwright-core';
import { claim } from '../../proof.ts';
import { addRaven } from '../agent.ts';
import { rowOf } from '../visit.ts';
import { addDiary, diaryServer, MARKUP } from './diary.ts';
import type { PageJobs } from './jobs.ts';

const UPLOAD_BYTES = 6 * 1_024 ** 2;
const PHONE_VIEWS = ['/', '/machines', '/activity', '/new', '/people', '/notifications', '/services/diary?tab=details'];

export const jobs: PageJobs = async ({ fleet, scope, open, look }) => {
  const diary = await addDiary(fleet, false);
  await fleet.daemon();
  const raven = await addRaven(fleet, scope);
  raven.start();
  await diary.up();
  await fleet.idunn('add', 'redis', '--to', 'diary', '--port', String(Number(new URL(fleet.url).port) + 17));
  await fleet.up('kiosk');
  await diary.get('/write/a');
  await fleet.idunn('backup', 'diary');

  const { page, settled } = await open();
  const card = rowOf(page, 'diary');
  await card.getByRole('link', { name: /^Deployed \S.* ago by \S/ }).waitFor();
  await card.getByRole('group', { name: 'Databases' }).getByRole('link', { name: 'Redis healthy' }).waitFor();
  const isOneThing = (await rowOf(page, 'diary-redis').count()) === 0;

  await fleet.commit({ 'diary/server.mjs': `throw new Error('no such table');\n${diaryServer(2)}` }, MARKUP);
  await fleet.up('diary');
  await card.locator('.deployment-error').waitFor();
  const failure = await card.locator('.last-deployment').innerText();
  await card.locator('.sparkline', { hasText: /^[1-9]\d* request/ }).waitFor();
  await fleet.idunn('hold', 'engage', 'diary-redis', '--reason', 'Reading its log');
  await card.locator('.part-remarks', { hasText: 'Reading its log' }).waitFor();
  await look('apps');

  const upload = join(fleet.work, 'diary/words/upload');
  await writeFile(upload, randomBytes(UPLOAD_BYTES));
  await link(upload, `${upload}-again`);
  await page.goto('/machines');
  const own = await readMachine(page, 'diary');
  const cached = join(fleet.work, 'cache/steps/diary/output');
  await mkdir(dirname(cached), { recursive: true });
  await writeFile(cached, randomBytes(UPLOAD_BYTES));
  await page.getByRole('button', { name: 'Measure again' }).click();
  await page.getByText(/^About 6(?:\.\d)? MiB can be freed/).waitFor();
  await look('machine');
  await page.getByRole('button', { name: 'Free this space' }).click();
  await page.getByText(/^Freed /).waitFor();
  await page.getByText(/can be freed/).waitFor({ state: 'detached' });
  await page.getByRole('navigation', { name: 'Machines' }).getByRole('link', { name: 'raven' }).click();
  await page.getByRole('row', { name: 'diary' }).waitFor({ state: 'detached' });
  const ofAgent = await readMachine(page, 'kiosk');

  await page.setViewportSize({ width: 390, height: 844 });
  const misfits: string[] = [];
  for (const path of PHONE_VIEWS) {
    await page.goto(path);
    await settled();
    const top = (await page.locator('main h1').first().boundingBox())?.y ?? -1;
    const isWide = await page.evaluate<boolean>('document.documentElement.scrollWidth > innerWidth');
    if (top < 0 || top > 100 || isWide) misfits.push(path);
  }
  const tabs = page.getByRole('navigation', { name: 'diary', exact: true }).getByRole('link');
  const [first, current] = [await tabs.first().boundingBox(), await tabs.getByText('Details').boundingBox()];
  const tabsScroll = first !== null && current?.y === first.y && current.x + current.width <= 390;
  await look('tabs');
  await page.getByRole('button', { name: 'Menu' }).click();
  await page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name: 'Services' }).click();
  await card.waitFor();
  await raven.end();

  const reads = ['summaries?targets=diary', 'machines/local/usage', 'machines/local/disks'];
  return {
    claims: [
      claim('the home page shows a database and its trouble inside its app', isOneThing),
      claim(
        'a failed deployment shows its subject as text, and its error',
        failure.includes(MARKUP) && failure.includes('no such table'),
      ),
      claim('a file with two names counts once in its app’s data', /^6(?:\.\d)? MiB$/.test(own['Data'] ?? '')),
      claim(
        'backups, releases and logs are measured, and an agent’s releases too',
        [own['Backups'], own['Releases'], own['Logs'], ofAgent['Releases']].every((size) => size?.endsWith('iB')),
      ),
      claim('a button deletes the build caches, and no data', !existsSync(cached) && existsSync(upload)),
      claim(['on a phone each view begins at the top and fits', ...misfits].join(', but not '), misfits.length === 0),
      claim('on a phone the tabs are one line, and the current one is in sight', tabsScroll),
    ],
    requests: [
      ...reads.map((path) => ({ path: `/v1/${path}`, allowed: 'viewers' as const })),
      ...['prune', 'disks/measure'].map((path) => ({ path: `/v1/machines/local/${path}`, body: {} })),
    ],
  };
};

/** Waits for the three charts. Answers the app's sizes by their kind. */
async function readMachine(page: Page, app: string): Promise<Record<string, string>> {
  for (const metric of ['Disk', 'Memory', 'CPU'])
    await page.getByRole('img', { name: `${metric} over time` }).waitFor();
  const row = page.getByRole('row', { name: app });
  await row.waitFor();
  const cells = await row.locator('[data-label]').all();
  return Object.fromEntries(
    await Promise.all(cells.map(async (cell) => [await cell.getAttribute('data-label'), await cell.innerText()])),
  );
}
