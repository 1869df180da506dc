import { basename } from 'node:path';
import { until } from '../../../../tests/e2e/lib/until.ts';
import { claim } from '../../proof.ts';
import { addDiary, diaryServer, MARKUP, press, submit } from './diary.ts';
import type { PageJobs } from './jobs.ts';

export const jobs: PageJobs = async ({ fleet, open, look }) => {
  const [target, diary] = ['diary', await addDiary(fleet, false)];
  await fleet.daemon();
  await diary.up();
  await diary.get('/write/a');
  const { page } = await open();
  const row = (name: string) => page.getByRole('row', { name }).first();
  const served = async (): Promise<string> => {
    const app = await until(
      () => diary.get().catch(() => null),
      (one) => one?.['words'] !== undefined,
    );
    return `${app?.['version']} ${app?.['words']}`;
  };

  await page.goto('/services/diary?tab=backups');
  await press(page, 'Back up now');
  await row('On request').getByText('not tested').waitFor();
  await press(row('On request'), 'Test restore');
  await row('On request').getByText('the app ran on it').waitFor();
  await fleet.commit({ 'diary/server.mjs': diaryServer(2) });
  await diary.up();
  await diary.get('/write/b');

  await press(row('On request'), 'Restore');
  const needsName = await page.getByRole('dialog').getByRole('button', { name: 'Restore' }).isDisabled();
  await page.getByLabel('Type diary').fill(target);
  await page.getByLabel('Also deploy').check();
  await look('restore');
  await submit(page, 'Restore', 'is live. To undo this');
  const restored = await served();

  await press(row('Before a restore'), 'Restore');
  await page.getByLabel('Type diary').fill(target);
  await submit(page, 'Restore', 'is live. To undo this');
  const undone = await served();

  await press(row('On request'), 'Restore');
  await page.getByLabel('Type diary').fill(target);
  await submit(page, 'Restore', 'The data is restored.');
  const dataAlone = await served();

  await diary.get('/write/x');
  await press(row('On request'), 'Files');
  await press(page.getByRole('dialog'), 'words/');
  await page.getByRole('dialog').getByRole('button', { name: 'words', exact: true }).waitFor();
  await look('backup-files');
  await press(page.getByRole('dialog'), 'words');
  await page.getByLabel('Type diary').waitFor();
  const fileNeedsName = await page.getByRole('dialog').getByRole('button', { name: 'Restore' }).isDisabled();
  await page.getByLabel('Type diary').fill(target);
  await look('restore-file');
  await submit(page, 'Restore', 'words/words is restored; what the path held before is kept in');
  const fileAlone = await served();

  const taken = await fleet.idunn('backup', target, '--reason', MARKUP, '--json');
  const { file: path } = JSON.parse(taken.out) as { file: string };
  await row(MARKUP).waitFor();
  await look('backups');
  await page.goto('/services/diary');
  await page.getByRole('region', { name: 'Last backup' }).getByText('(of an older backup)').waitFor();
  await look('overview');

  const redisPort = String(Number(new URL(fleet.url).port) + 17);
  const redis = async (...words: string[]): Promise<string> =>
    (await fleet.idunn('exec', 'diary-redis', '--', 'redis-cli', '-p', redisPort, ...words)).out.trim();
  await fleet.idunn('add', 'redis', '--to', target, '--port', redisPort);
  await redis('SET', 'job', 'queued');
  await fleet.idunn('backup', target, '--reason', 'with a job');
  await Promise.all([redis('DEL', 'job'), diary.get('/write/c')]);
  await page.goto('/services/diary?tab=backups');
  await press(row('with a job'), 'Restore');
  await page.getByLabel('Type diary').fill(target);
  await page.getByLabel('Also restore diary-redis').check();
  await submit(page, 'Restore', 'The data is restored.');
  const withRedis = `${await served()} ${await redis('GET', 'job')}`;

  const file = basename(path);
  const claimed = await fleet.client.tryBackup({ target: 'ghostlight', file });
  const restore = { kind: 'restore', operationId: 'op-1', target, file };
  const routes = [
    ['/v1/commands', restore],
    ['/v1/backups/try', { target, file }],
    ['/v1/backups/verify', { target, file }],
  ] as const;
  return {
    claims: [
      claim('a restore asks for the name of the service', needsName),
      claim('a restore brings back the data and its code', restored === '1 a'),
      claim('the backup before a restore undoes it, with its code', undone === '2 ab'),
      claim('a restore of the data alone keeps the live code', dataAlone === '2 a'),
      claim('one file comes back, after the name of the service is typed', fileNeedsName && fileAlone === '2 a'),
      claim('a restore takes the app’s Redis back to the same time', withRedis === '2 a queued'),
      claim(
        'the id of a backup is of no use to another service',
        !claimed.ok && claimed.refusal.reason.includes('of its own'),
      ),
    ],
    requests: [
      { path: '/v1/backups', body: { target } },
      { path: '/v1/commands', body: { ...restore, target: 'ghostlight', fromService: target }, allowed: 'nobody' },
      { path: '/v1/targets/diary/backups/take', body: {} },
      { path: '/v1/targets/diary/backups/take', body: { to: path }, allowed: 'nobody' },
      { path: '/v1/targets/diary/backups/contents', body: { file } },
      { path: '/v1/targets/diary/backups/contents', body: { file: path }, allowed: 'nobody' },
      { path: '/v1/targets/diary/backups/copy', body: { file, path: 'words', mode: 'beside' } },
      ...routes.flatMap(([route, body]) => [
        { path: route, body },
        { path: route, body: { ...body, target: 'ghostlight', file: path }, allowed: 'nobody' as const },
      ]),
    ],
  };
};
