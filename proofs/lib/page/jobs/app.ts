// An app with its databases. The admin comes through the relay, and the teammate through the router.

import { randomBytes } from 'node:crypto';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '../../../../scripts/lib/fleet-files.mjs';
import { addSite, sitePorts } from '../../../../tests/e2e/lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from '../../../../tests/e2e/lib/pebble.ts';
import { until } from '../../../../tests/e2e/lib/until.ts';
import { claim } from '../../proof.ts';
import type { Tab } from '../browser.ts';
import { linkOf } from '../visit.ts';
import { addDiary, press, submit } from './diary.ts';
import type { GuardedRequest, PageJobs } from './jobs.ts';
import { giveOwnUser } from './own-user.ts';
import { askAs, openDevice } from './people-device.ts';

const REQUESTS: readonly GuardedRequest[] = [
  { path: '/v1/targets/diary-mariadb/databases', allowed: 'viewers' },
  { path: '/v1/targets/diary-mariadb/databases/password', body: { name: 'diary-mariadb' } },
  { path: '/v1/targets/diary/backups/download', body: { file: 'diary_any.tar.gz' } },
  { path: '/v1/targets/diary/backups/download', body: { file: '/nowhere/diary_any.tar.gz' }, allowed: 'nobody' },
  { path: '/v1/targets/diary/backups/download?ticket=guessed', allowed: 'nobody' },
  { path: '/v1/targets/diary/backups/delete', body: { file: 'diary_any.tar.gz' } },
  { path: '/v1/targets/diary/backups/upload?upload=any&size=2&offset=0', body: {}, type: 'application/octet-stream' },
];

const shows = ({ page }: Tab, text: string | RegExp) => page.getByText(text).first().waitFor();
const row = ({ page }: Tab, name: string) => page.getByRole('row', { name }).first();

async function download(tab: Tab) {
  const [started] = await Promise.all([tab.page.waitForEvent('download'), press(row(tab, 'On request'), 'Download')]);
  return { url: started.url(), name: started.suggestedFilename(), buffer: await readFile(await started.path()) };
}

export const jobs: PageJobs = async (context) => {
  const { fleet, scope, open, look } = context;
  if (NO_PEBBLE) return fleet.daemon().then(() => ({ claims: [], requests: REQUESTS, skipped: [`app: ${NO_PEBBLE}`] }));
  const idunn = async (...words: readonly string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    if (code !== 0) throw new Error(`idunn ${words.join(' ')}: ${out}${err}`);
    return out.trim();
  };
  const { from: port } = await freePorts(0);
  await appendFile(join(fleet.directory, 'fleet.toml'), (await startPebble(scope, sitePorts(fleet))).fleetTable);
  await addSite(fleet, 'shop', ['shop.example.localhost'], true);
  const diary = await addDiary(fleet, false, { hasMysql: true, port });
  await giveOwnUser(fleet);
  await fleet.daemon();
  await idunn('add', 'mariadb', '--to', 'diary', '--port', String(port + 1));
  await diary.up();
  await diary.get('/write/a');
  // The upload must take several pieces.
  await writeFile(join(fleet.work, 'diary/words/photo'), randomBytes(2_500_000));
  const admin = await open();
  await idunn('dashboard', 'domain', 'idunn.example.localhost');
  const link = await idunn('people', 'invite', 'Bo', '--role', 'developer', '--service', 'diary');
  const mate = await openDevice(context, link);
  await mate.page.goto(link);
  await press(mate.page, 'Create a passkey');
  await mate.page.getByRole('button', { name: 'Account of Bo' }).waitFor();

  await mate.page.goto('/services/diary');
  await idunn('add', 'redis', '--to', 'diary', '--port', String(port + 2));
  const parts = mate.page.getByRole('region', { name: 'Databases' });
  await parts.getByText(/Redis \d+\.\d+/).waitFor();
  await look('overview', mate);
  await parts.getByRole('link', { name: 'diary-mariadb' }).click();
  await shows(mate, 'Only an admin can see it.');
  await mate.page.getByRole('link', { name: 'Backups', exact: true }).click();
  await press(mate.page, 'Back up now');
  await shows(mate, 'diary is backed up.');
  const saved = await download(mate);
  const again = await askAs(mate, saved.url);
  await mate.page.getByRole('link', { name: 'Part of diary' }).click();

  await admin.page.goto('/services/diary-mariadb');
  await shows(admin, /^MariaDB \d+\.\d+$/);
  await press(admin.page, 'Show password');
  const { password } = new URL(await admin.page.getByText(/^mysql:\/\/idunn:/).innerText());
  const facts = await askAs(mate, '/v1/targets/diary-mariadb/databases');
  await look('database');
  await admin.page.getByRole('link', { name: 'Backups', exact: true }).click();
  const relayed = await download(admin);
  const upload = (buffer: Buffer, { page }: Tab = admin) =>
    page.locator('input[type=file]').setInputFiles({ name: saved.name, mimeType: 'application/gzip', buffer });
  await upload(saved.buffer.subarray(0, -1_000));
  await shows(admin, 'not an intact backup');
  admin.complaints.push(...admin.complaints.splice(0).filter((one) => !/422.*backups\/upload/.test(one)));
  await upload(saved.buffer);
  await row(admin, 'Uploaded').waitFor();
  await look('backups');
  await diary.get('/write/b');
  await press(row(admin, 'Uploaded'), 'Restore');
  await admin.page.getByLabel('Type diary').fill('diary');
  await submit(admin.page, 'Restore', 'The data is restored.');
  const { words } = await until(
    () => diary.get().catch((): Record<string, string> => ({})),
    (one) => 'words' in one,
  );
  await shows(mate, 'Uploaded a backup');
  await shows(mate, 'Downloaded a backup');
  await admin.page.goto('/services/diary-redis?tab=backups');
  await press(admin.page, 'Back up now');
  await shows(admin, 'diary is backed up.');
  await row(admin, 'On request').getByRole('button', { name: /^Test/ }).click();
  await row(admin, 'data loaded').waitFor();
  await look('redis');

  await appendFile(
    join(fleet.directory, 'bindings/shop.toml'),
    '\n[link.redis]\nservice = "diary-redis"\nport = 6379\n',
  );
  await parts.getByText('Your invitation does not cover it.').waitFor();
  const shared = await askAs(mate, '/v1/targets/diary-redis/logs');

  await mate.page.goto(await linkOf(fleet, scope));
  await mate.page.getByRole('link', { name: 'People' }).waitFor();
  await mate.page.goto('/services/diary?tab=backups');
  await upload(saved.buffer, mate);
  await shows(mate, 'is uploaded and intact');
  await press(row(mate, 'Uploaded'), 'Delete');
  await press(mate.page.getByRole('dialog'), 'Delete');
  await shows(mate, 'The uploaded backup is deleted.');
  await row(mate, 'Uploaded').waitFor({ state: 'detached' });
  // The outsiders come through the relay, which `idunn open` uses only without a domain.
  await idunn('dashboard', 'domain', '--remove');
  return {
    claims: [
      claim('the relay and the router deliver the same backup', saved.buffer.equals(relayed.buffer)),
      claim('the address of a download works once', again.status === 403),
      claim(
        'a teammate gets a database’s facts without its password',
        facts.status === 200 && !facts.text.includes(password),
      ),
      claim('an uploaded backup can be restored', words === 'a'),
      claim('an invitation stops covering a server that another app uses', shared.status === 403),
    ],
    requests: REQUESTS,
  };
};
