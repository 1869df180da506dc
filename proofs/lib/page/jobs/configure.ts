import { spawnSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { type IncomingMessage, request } from 'node:http';
import { join } from 'node:path';
import { withSetting } from '@idunn/config/toml';
import { NO_SSHD, sshServer } from '@idunn/drivers/testing';
import { NO_MINIO, startMinio } from '@idunn/replication/testing';
import type { Page } from 'playwright-core';
import { needsGroups } from '../../../../tests/e2e/lib/groups.ts';
import { until } from '../../../../tests/e2e/lib/until.ts';
import { IS_ROOT } from '../../../../tests/e2e/lib/users.ts';
import { type Claim, claim } from '../../proof.ts';
import { addDiary, diaryServer, press, submit } from './diary.ts';
import type { GuardedRequest, JobsContext, PageJobs } from './jobs.ts';
import { giveOwnUser } from './own-user.ts';

const requests: readonly GuardedRequest[] = [
  { path: '/v1/targets/ghostlight/settings' },
  { path: '/v1/targets/ghostlight/settings', body: { digest: '', compress: true } },
  { path: '/v1/targets/ghostlight/settings', body: { digest: '', grants: ['root'] }, allowed: 'nobody' },
  { path: '/v1/targets/ghostlight/binding', allowed: 'nobody' },
  { path: '/v1/targets/ghostlight/binding', body: { digest: '', text: '' }, allowed: 'nobody' },
  { path: '/v1/targets/ghostlight/webhook', body: {} },
  { path: '/v1/targets/ghostlight/delete', body: { deleteState: false } },
  { path: '/v1/offsite', body: { bucket: '', credentials: { text: '' } } },
  { path: '/v1/offsite', body: { bucket: '', credentials: { file: '' } }, allowed: 'nobody' },
  { path: '/v1/offsite/backups', body: {} },
  { path: '/v1/shared/git' },
  { path: '/v1/shared/git', body: { scope: '', token: '' } },
  { path: '/v1/shared/variables', allowed: 'nobody' },
  { path: '/v1/targets/ghostlight/variables', body: { variables: [], shared: { A: 'A' } }, allowed: 'nobody' },
];

interface Scene extends JobsContext {
  readonly page: Page;
  readonly diary: Awaited<ReturnType<typeof addDiary>>;
  readonly binding: string;
}

const card = (page: Page, name: string) => page.getByRole('region', { name, exact: true });
const fill = (page: Page, label: string, text: string): Promise<void> =>
  page.getByRole('dialog').getByLabel(label, { exact: true }).fill(text);

async function pressUntil(page: Page, button: string, text: string): Promise<void> {
  await press(page.getByRole('dialog'), button);
  await page.getByRole('dialog').getByText(text).first().waitFor();
}

export const jobs: PageJobs = async (context) => {
  const { fleet, open } = context;
  const diary = await addDiary(fleet, false);
  const binding = join(fleet.directory, 'bindings/diary.toml');
  await giveOwnUser(fleet);
  await fleet.daemon();
  await diary.up();
  await diary.get('/write/a');
  const { page, complaints } = await open();
  await page.goto('/services/diary?tab=settings');
  const [claims, skipped]: [Claim[], string[]] = [[], []];
  for (const [job, obstacle] of [
    [repository, NO_SSHD],
    [deployOnPush, false],
    [previews, !IS_ROOT && 'previews need root'],
    [limitsAndHealth, needsGroups],
    [staleSchedule, false],
    [offsite, NO_MINIO],
    [deletion, false],
  ] as const) {
    if (obstacle) skipped.push(`${job.name}: ${obstacle}`);
    else claims.push(await job({ ...context, page, diary, binding }));
  }
  // The browser reports each refusal that these jobs cause on purpose. The tab also reloads when the deletion begins,
  // and those requests can arrive after the service is gone.
  const expected = /^Failed to load resource.*(?:\/settings|\/offsite|status of 404 .*\/diary\/links)\)$/;
  complaints.push(...complaints.splice(0).filter((one) => !expected.test(one)));
  return { claims, requests, skipped };
};

async function repository({ page, fleet, scope, binding }: Scene): Promise<Claim> {
  const server = await sshServer(scope, join(fleet.work, 'sshd'));
  await press(card(page, 'Repository'), 'Change');
  await fill(page, 'Address', server.url + fleet.repository);
  await pressUntil(page, 'Review', 'read-only deploy key');
  await server.authorize(await page.getByText(/^ssh-ed25519 /).innerText());
  await page.getByLabel('publishes the fingerprint').check();
  await pressUntil(page, 'Review', 'Idunn can read the repository');
  const wasUntouched = !(await readFile(binding, 'utf8')).includes(server.url);
  await submit(page, 'Apply', 'Saved.');
  await card(page, 'Repository').getByText(server.url).waitFor();
  return claim('a private repository is connected, and its review saves nothing', wasUntouched);
}

async function deployOnPush({ page, fleet, diary, binding, look }: Scene): Promise<Claim> {
  const section = card(page, 'Deploy on push');
  await press(section, 'Turn on');
  await submit(page, 'Apply', 'Saved.');
  await section.getByText('Set the dashboard’s domain').waitFor();
  const port = Number(new URL(fleet.url).port) + 17;
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[page]\nlisten = { port = ${port} }\n`);
  await page.reload();
  // No Git host reaches a loopback address, so the page offers none.
  await section.getByText('Set the dashboard’s domain').waitFor();
  const withoutOrigin = await readFile(join(fleet.directory, 'fleet.toml'));
  await appendFile(join(fleet.directory, 'fleet.toml'), 'origin = "https://deploy.localhost"\n');
  await page.reload();
  await press(section, 'Show');
  await look('push');
  const [url, secret] = [await section.getByText('/hooks/').innerText(), await section.getByText('whsec_').innerText()];
  await fleet.commit({ 'diary/server.mjs': diaryServer(2) });
  const headers = { 'x-gitea-signature': createHmac('sha256', secret).update('{}').digest('hex') };
  // This is the request of a proxy that ends TLS.
  const { host, pathname: path } = new URL(url);
  const sent = request({ host: '127.0.0.1', port, path, method: 'POST', headers: { ...headers, host } }).end('{}');
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  const status = response.resume().statusCode;
  await until(
    () => diary.get(),
    (app) => app['version'] === '2',
    { limitMs: 120_000, againMs: 500 },
  );
  // Later login links would lead to the proxy, which does not exist.
  await writeFile(join(fleet.directory, 'fleet.toml'), withoutOrigin);
  const hasPoll = (await readFile(binding, 'utf8')).includes('poll');
  return claim('a push deploys without a poll line, and the page’s webhook is accepted', status === 202 && !hasPoll);
}

async function previews({ page, fleet, look }: Scene): Promise<Claim> {
  await press(card(page, 'Previews'), 'Turn on');
  await fill(page, 'Domain', '*.Previews.localhost');
  await fill(page, 'At most', '3');
  await look('previews');
  await pressUntil(page, 'Review', 'below previews.localhost');
  await submit(page, 'Apply', 'Saved.');
  await card(page, 'Previews').getByText('a wildcard certificate').waitFor();
  const listed = await fleet.client.previews('diary');
  return claim('the page turns previews on', listed.ok && listed.value.max === 3);
}

/** Leaves the settings as a failed deployment does, and returns whether Undo brings back their text. */
async function undoesFailure({ page, binding, look }: Scene): Promise<boolean> {
  const before = await readFile(binding, 'utf8');
  await writeFile(
    binding,
    withSetting(withSetting(before, 'health', 'path', '"/typo"'), 'limits', 'memory_bytes', '9000000'),
  );
  await page.reload();
  await page.getByRole('button', { name: 'Undo' }).scrollIntoViewIfNeeded();
  await look('undo');
  await press(page, 'Undo');
  await submit(page, 'Apply', 'Saved.');
  return (await readFile(binding, 'utf8')).trim() === before.trim();
}

async function limitsAndHealth(scene: Scene): Promise<Claim> {
  const { page, fleet, diary, look } = scene;
  await press(card(page, 'Limits'), 'Change');
  await fill(page, 'Memory (MiB)', '300');
  await pressUntil(page, 'Review', 'deploys the live version again');
  await look('review');
  await submit(page, 'Apply', 'The change is live.');
  const keepsOwnCheck = await undoesFailure(scene);
  await press(card(page, 'Health check'), 'Change');
  await fill(page, 'Path', 'write/h');
  await pressUntil(page, 'Review', 'only if /write/h answers');
  await submit(page, 'Apply', 'The change is live.');
  const settings = await fleet.client.settings('diary');
  const isLimited = settings.ok && settings.value.live?.limits[0]?.memoryBytes === 300 * 2 ** 20;
  const wasAsked = ((await diary.get())['words'] ?? '').includes('h');
  const keepsPath = await undoesFailure(scene);
  return claim(
    'a limit and a health path go live, and Undo returns to them',
    isLimited && wasAsked && keepsOwnCheck && keepsPath,
  );
}

async function staleSchedule({ page, binding }: Scene): Promise<Claim> {
  const review = async (): Promise<void> => {
    await press(card(page, 'Backup schedule'), 'Change');
    await fill(page, 'Backups to keep', '12');
    await pressUntil(page, 'Review', 'keeps 12 scheduled backups');
  };
  await review();
  const edited = `# A colleague was here.\n${await readFile(binding, 'utf8')}`;
  await writeFile(binding, edited);
  await pressUntil(page, 'Apply', 'have changed since you opened them');
  await press(page.getByRole('dialog'), 'Close');
  await review();
  await submit(page, 'Apply', 'Saved.');
  await press(card(page, 'Compression'), 'Turn on');
  await submit(page, 'Apply', 'Saved.');
  const parts = (await readFile(binding, 'utf8')).split(/^(?:backup_keep = 12|compress = true)\n/m);
  return claim(
    'a stale edit is refused, and forms add only their lines',
    parts.length === 3 && parts.join('') === edited,
  );
}

async function offsite({ page, fleet, scope, look }: Scene): Promise<Claim> {
  const minio = await startMinio(scope);
  await press(card(page, 'Off-site backups'), 'Set up');
  await fill(page, 'Address of the bucket', minio.url);
  await fill(page, 'Access key ID', minio.key.accessKeyId);
  await fill(page, 'Secret access key', 'mistyped');
  await press(page, 'Check the bucket');
  await page.getByRole('dialog').getByRole('alert').waitFor();
  await look('bucket');
  await fill(page, 'Secret access key', minio.key.secretAccessKey);
  await pressUntil(page, 'Check the bucket', 'The bucket works');
  const key = await page.getByText(/^AGE-SECRET-KEY-/).innerText();
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByText('Download the key').click()]);
  await page.getByLabel('I have saved the key').check();
  await look('key');
  await submit(page, 'Turn on', 'The bucket now holds');
  await look('backups');
  const fetched = await fleet.idunn('offsite', 'fetch', 'diary', '--key', await download.path(), '--to', fleet.work);
  const isOnServer = spawnSync('grep', ['-rqF', key, fleet.work]).status === 0;
  return claim(
    'the downloaded key opens an off-site backup, and the server lacks it',
    fetched.code === 0 && !isOnServer,
  );
}

async function deletion({ page, fleet, diary, binding }: Scene): Promise<Claim> {
  await press(card(page, 'Delete this app'), 'Delete');
  await page.getByLabel('Also delete its').check();
  await page.getByLabel('Type diary').fill('diary');
  await press(page.getByRole('dialog'), 'Delete');
  await page.waitForURL(({ pathname }) => pathname === '/');
  const isGone = [binding, join(fleet.work, 'diary')].every((path) => !existsSync(path));
  return claim('an app is deleted with its data', isGone && (await diary.get().catch(() => null)) === null);
}
