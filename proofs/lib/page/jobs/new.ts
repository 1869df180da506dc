import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { appendFile, copyFile, mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { LOCALHOST_CERTIFICATE, NO_SSHD } from '@idunn/drivers/testing';
import { uniqueUser } from '@idunn/init';
import { needsGroups } from '../../../../tests/e2e/lib/groups.ts';
import { NO_PODMAN, startPodman } from '../../../../tests/e2e/lib/podman.ts';
import { type Claim, claim } from '../../proof.ts';
import type { GuardedRequest, JobsContext, PageJobs } from './jobs.ts';
import { downloadedServers, firstDatabase, withCommittedRecipe } from './new/databases.ts';
import { formOf, MARKUP, type NewForm, SECRET } from './new/form.ts';
import { deletedAfterFailure, withProcfile } from './new/procfile.ts';
import { fromImage, withDeployKey, withToken } from './new/services.ts';

const wishes = { origin: '/nonexistent' };
const requests: readonly GuardedRequest[] = [
  { path: '/v1/services/draft', body: wishes },
  { path: '/v1/services', body: { wishes, digest: '' } },
  { path: '/v1/services/delete', body: { target: 'ghostlight' } },
  { path: '/v1/services/delete', body: { target: 'shop', deleteState: true }, allowed: 'nobody' },
  { path: '/v1/targets/shop/allow-root', body: {}, allowed: 'nobody' },
  { path: '/v1/targets/shop/servers', allowed: 'viewers' },
  { path: '/v1/targets/ghostlight/servers', body: { kind: 'mariadb', variables: [] } },
  {
    path: '/v1/targets/shop/servers',
    body: { kind: 'mariadb', variables: [], operator: { step: 'prepare', replace: true, tree: null } },
    allowed: 'nobody',
  },
  { path: '/v1/targets/ghostlight/servers/use', body: {} },
  { path: '/v1/notify' },
  { path: '/v1/notify', body: { url: '' } },
  { path: '/v1/notify', body: { url: '', command: ['true'] }, allowed: 'nobody' },
  { path: '/v1/notify/test', body: {} },
  { path: '/v1/notify/remove', body: { name: 'team' } },
];

export const jobs: PageJobs = async (context) => {
  const { fleet, quick } = context;
  await startDaemon(context);
  const form = formOf(context, await context.open());
  const answers: Promise<string>[] = [];
  form.page.on('response', (response) => {
    if (/\/v1\/(?:services|notify)/.test(response.url())) answers.push(response.text().catch(() => ''));
  });
  const [claims, skipped]: [Claim[], string[]] = [[], []];
  for (const [job, obstacle] of [
    [notifications, false],
    [plainWebhook, false],
    [deletedAfterFailure, needsGroups],
    [withProcfile, needsGroups],
    [withToken, false],
    [withDeployKey, NO_SSHD],
    [fromImage, NO_PODMAN],
    [firstDatabase, !existsSync('/usr/sbin/mariadbd') && 'it needs MariaDB'],
    [downloadedServers, quick && 'only the full form downloads servers'],
    [withCommittedRecipe, quick && 'only the full form downloads servers'],
  ] as const) {
    if (obstacle) skipped.push(`${job.name}: ${obstacle}`);
    else claims.push(await job(form));
  }
  const shown = [
    ...(await Promise.all(answers)),
    (await fleet.idunn('history', '--limit', '1000', '--json')).out,
  ].join();
  const pattern = `${SECRET}|PRIVATE KEY`;
  const { status } = spawnSync('grep', ['-rE', pattern, join(fleet.directory, 'bindings'), join(fleet.work, 'logs')]);
  const isHidden = shown.includes('binding.granted') && !new RegExp(pattern).test(shown) && status === 1;
  claims.push(claim('no credential is in an answer, the history, a binding or a log', isHidden));
  return { claims, requests, skipped };
};

/** The daemon gets an engine, and a git that trusts the certificate of the test's Git host. */
async function startDaemon({ fleet, scope }: JobsContext): Promise<void> {
  scope.after(async () => {
    await fleet.end();
    for (const target of [
      'shop',
      'shop-mariadb',
      'queue',
      'wiki',
      'ledger',
      'ledger-postgres',
      'ledger-redis',
      'notes',
      'notes-postgres',
    ])
      for (const suffix of ['-2', '']) spawnSync('/usr/sbin/userdel', [uniqueUser(fleet.directory, target) + suffix]);
  });
  const engine = NO_PODMAN ? null : await startPodman(scope);
  if (engine) await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${engine.socket}"\n`);
  const [bin, { PATH }] = [join(fleet.work, 'bin'), process.env];
  await mkdir(bin);
  await copyFile(LOCALHOST_CERTIFICATE, join(bin, 'ca.pem'));
  await writeFile(join(bin, 'git'), `#!/bin/sh\nGIT_SSL_CAINFO=${bin}/ca.pem exec /usr/bin/git "$@"\n`, {
    mode: 0o755,
  });
  process.env['PATH'] = `${bin}:/usr/bin:${PATH}`;
  const started = fleet.daemon();
  process.env['PATH'] = PATH;
  await started;
}

async function notifications({ page, fleet, scope, look, fill, press, ...form }: NewForm): Promise<Claim> {
  let received = 0;
  const chat = createServer((_, response) =>
    ++received === 1 ? response.end('ok') : response.writeHead(410).end(MARKUP),
  );
  await once(chat.listen(0, '127.0.0.1'), 'listening');
  scope.after(async () => chat.close().closeAllConnections());
  const isListed = async (): Promise<boolean> => (await fleet.idunn('notify', 'list')).out.includes('our-team');
  await page.goto('/notifications');
  await press('Add channel');
  await fill('Webhook URL', `file://${fleet.work}/messages`);
  await form.refusedAfter('Test and add', 'not an https');
  await look('channel');
  await fill('Webhook URL', `http://127.0.0.1:${(chat.address() as AddressInfo).port}/${SECRET}`);
  await fill('Name (optional)', 'Our Team');
  await press('Test and add');
  await page.getByText('delivered').waitFor();
  await press('Send a test');
  await page.getByText(MARKUP).waitFor();
  await look('notifications');
  const wasListed = await isListed();
  await press('Remove');
  await page.getByRole('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
  await page.getByText('Nobody is notified').waitFor();
  return claim('a channel is added, tested and removed', received === 2 && wasListed && !(await isListed()));
}

async function plainWebhook({ page, scope, look, fill, press }: NewForm): Promise<Claim> {
  const received: string[] = [];
  const receiver = createServer((request, response) => {
    void json(request).then((body) => {
      const { schema, state } = body as Record<string, string>;
      received.push(`${schema} ${state}`);
      return response.end();
    });
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  scope.after(async () => receiver.close().closeAllConnections());
  await page.goto('/notifications');
  await press('Add channel');
  await page.getByLabel('Send to').selectOption('webhook');
  await fill('Webhook URL', `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/${SECRET}`);
  await look('webhook');
  await press('Test and add');
  await page.getByText('delivered').waitFor();
  await press('Remove');
  await page.getByRole('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
  await page.getByText('Nobody is notified').waitFor();
  const isNotice = received.join() === 'idunn.notice/v1 opened,idunn.notice/v1 closed';
  return claim('a plain webhook gets the documented JSON, and is removed', isNotice);
}
