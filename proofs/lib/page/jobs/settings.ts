import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Claim, claim } from '../../proof.ts';
import { addDiary, MARKUP, press, submit } from './diary.ts';
import type { GuardedRequest, PageJobs } from './jobs.ts';

const [API, SECRET, LIVE] = ['/v1/targets/diary', 'sk-0f3a9c77e1d2', 'The change is live.'];

const variable = (name: string, more = {}) => ({
  path: `${API}/variables`,
  body: { variables: [{ name, value: 'a' }], ...more },
});
const secret = (name: string) => ({ path: `${API}/secrets`, body: { secrets: [{ name, value: 'YQ==' }] } });
const removal = (name: string) => ({ path: `${API}/secrets/remove`, body: { name } });
const REQUESTS: readonly GuardedRequest[] = [
  ...['variables', 'logs/entries?text=a', 'logs/access?status=4xx'].map((path) => ({ path: `${API}/${path}` })),
  { path: '/v1/job-runs', body: { target: 'diary', job: 'report' } },
  variable('A'),
  secret('API_KEY'),
  removal('API_KEY'),
  ...[
    variable('A', { force: true }),
    variable('LD_PRELOAD'),
    {
      path: '/v1/services',
      body: { digest: `sha256:${'0'.repeat(64)}`, wishes: { origin: '/nonexistent/app', settings: { LD_AUDIT: 'a' } } },
    },
    variable('PORT'),
    variable('NPM_TOKEN', { secret: true }),
    secret('NPM_TOKEN'),
    secret('postgres'),
    removal('NPM_TOKEN'),
  ].map((one) => ({ ...one, allowed: 'nobody' as const })),
];

export const jobs: PageJobs = async ({ fleet, open, look, quick }) => {
  const diary = await addDiary(fleet, true);
  await fleet.daemon();
  const { page, complaints } = await open();
  const claims: Claim[] = [];
  const fill = (name: string, text: string) => page.getByRole('dialog').getByRole('textbox', { name }).fill(text);
  const set = async (button: string, value: string, outcome: string): Promise<void> => {
    await press(page, button);
    await fill('Value', value);
    await submit(page, 'Save', outcome);
  };
  const isText = async (): Promise<boolean> => (await page.locator('[data-planted]').count()) === 0;

  await page.goto('/services/diary?tab=variables');
  await set('Set GREETING', 'First', 'not live yet');
  await look('missing');
  await set('Set API_KEY', `${SECRET}\n`, 'not live yet');
  await set('Set signing.key', 'nøkkel', 'not live yet');
  await diary.up();
  let app = await diary.get();
  const { built } = app;
  claims.push(
    claim('a service that never ran gets its missing values', app['API_KEY'] === SECRET && app['key'] === 'nøkkel'),
  );

  await press(page, 'Paste .env');
  await fill('Lines', `# mine\r\nexport GREETING="${MARKUP}"\r\nPORT=3000\r\nEXTRA={state-root}\r\nAPI_KEY=${SECRET}2`);
  await page.getByRole('checkbox', { name: 'GREETING' }).uncheck();
  await page.getByRole('checkbox', { name: 'Apply now' }).waitFor();
  await look('paste');
  await submit(page, 'Save', `${LIVE} PORT was left out.`);
  app = await diary.get();
  await page.getByRole('cell', { name: MARKUP }).waitFor();
  const file = join(fleet.directory, 'bindings/diary.toml');
  const kept = [await page.content(), readFileSync(file), (await fleet.idunn('history', 'diary', '--json')).out];
  claims.push(
    claim(
      'a pasted .env goes live as literal text',
      app['GREETING'] === MARKUP && app['EXTRA'] === '{state-root}' && (await isText()),
    ),
    claim('only the app sees a secret', app['API_KEY'] === `${SECRET}2` && !kept.join().includes(SECRET)),
  );
  await press(page, 'Add variable');
  await fill('Name', ' BROKEN ');
  await fill('Value', 'yes');
  await page.getByRole('checkbox', { name: 'Secret' }).check();
  await submit(page, 'Save', 'The settings stay as they were.');
  await look('variables');
  claims.push(claim('a value that breaks the app does not go live', !('BROKEN' in (await diary.get()))));
  const isStored = async (name: string) => JSON.stringify(await fleet.client.secrets('diary')).includes(name);
  claims.push(claim('nor does it stay saved', !(await isStored('BROKEN'))));
  await fleet.client.setSecrets('diary', { secrets: [{ name: 'LEFTOVER', value: btoa('yes') }] });
  await page.reload();
  await press(page.getByRole('row', { name: 'LEFTOVER not used' }), 'Remove LEFTOVER');
  await fill('to confirm', 'diary');
  await submit(page, 'Remove', 'The secret LEFTOVER is deleted.');
  claims.push(claim('an unused secret can be deleted', !(await isStored('LEFTOVER'))));
  if (!quick) {
    await set('Change signing.key', 'another', LIVE);
    await set('Change API_KEY', `${SECRET}3`, LIVE);
    app = await diary.get();
    claims.push(
      claim('a new value of a secret goes live', app['key'] === 'another' && app['API_KEY'] === `${SECRET}3`),
    );
  }
  claims.push(claim('no change of a variable builds', (await diary.get())['built'] === built));

  await page.goto('/services/diary');
  const card = page.getByRole('region', { name: 'Workers and jobs' });
  await press(card, 'Run now');
  for (const text of [`reported ${MARKUP}`, 'succeeded', 'mailer running']) await card.getByText(text).waitFor();
  await look('jobs');
  claims.push(
    claim(
      'a job runs, and its output stays text',
      JSON.stringify(await fleet.client.jobs('diary')).includes('succeeded') && (await isText()),
    ),
  );

  const log = page.getByRole('log');
  const finds = async (count: string): Promise<string> => {
    await page.getByText(new RegExp(`^${count}(?!s)`)).waitFor();
    if (count !== '0 lines') await log.getByText(/\d:\d/).first().waitFor();
    return log.innerText();
  };
  const search = async (label: string, text: string, count: string): Promise<string> => {
    await page.getByLabel(label).fill(text);
    await press(page, 'Search');
    return finds(count);
  };
  await page.goto('/services/diary?tab=log');
  await log.getByText(`started with ${MARKUP}`).waitFor();
  await diary.get('/write/later');
  await log.getByText('wrote later').waitFor();
  await page.getByLabel('Time').selectOption('Last hour');
  await log
    .getByText(/ [0-9a-f]{7} main/)
    .first()
    .waitFor();
  await look('logs');
  claims.push(
    claim('a log is followed, as text', await isText()),
    claim(
      'a search finds a line of an earlier deployment',
      (await search('Contains', 'WITH first', '1 line')).includes('First'),
    ),
    claim('a search finds no secret', (await search('Contains', SECRET, '0 lines')) === ''),
  );
  await diary.get('/nowhere');
  await page.getByRole('link', { name: 'Clear' }).click();
  await page.getByRole('combobox', { name: 'Show' }).selectOption('Requests (access log)');
  claims.push(claim('requests are found by status', (await search('Status', '4XX', '1 line')).includes('/nowhere')));
  await look('requests');
  await page.goto('/services/diary?tab=log&since=2001-01-01T00:00:00Z&until=2002-01-01T00:00:00Z');
  claims.push(claim('the address limits the time', (await finds('0 lines')) === ''));
  writeFileSync(file, readFileSync(file, 'utf8').replace('[route]', '[route]\naccess_log = false'));
  await fleet.client.fleet();
  await page.goto('/services/diary?tab=log&process=_requests');
  await page.getByText('Requests are not logged').waitFor();

  // The browser reports each refusal: the plan without its values, an outdated precondition, an absent log.
  const expected = /^Failed to load resource.* 4\d\d .*\/(?:plan|commands|logs\/\w+\?.*)\)$/;
  complaints.push(...complaints.splice(0).filter((one) => !expected.test(one)));
  return { claims, requests: REQUESTS };
};
