import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ask, freePort } from '@idunn/router/testing';
import { pairIn } from '../router/lib/certificates.ts';
import { needsGroups } from './lib/groups.ts';
import { followGuide, type Home, readerHomes } from './lib/guide.ts';
import { NO_PEBBLE } from './lib/pebble.ts';
import { until } from './lib/until.ts';
import { followWebServer } from './lib/web-server-guide.ts';

const NGINX = '/usr/sbin/nginx';

// One fleet: its daemon and helpers cost as much as a guide. The first guide creates it, and the others add to it.
test('the guides do what they say', { concurrency: true }, async (t) => {
  const newHome = await readerHomes(t);
  // A worker needs control groups.
  const differences = { isPatient: true, ...(needsGroups && { upTo: '## Add a worker' }) };
  await t.test('node-sqlite', async () => followGuide('node-sqlite', await newHome(), differences));
  await Promise.all([
    t.test('monorepo', async () => followMonorepo(await newHome())),
    t.test('nginx', { skip: !existsSync(NGINX) && 'nginx is not installed' }, async (one) =>
      followNginx(one, await newHome()),
    ),
  ]);
});

test(
  'the guide to a web server on another machine does what it says',
  { skip: needsGroups || NO_PEBBLE },
  followWebServer,
);

async function followMonorepo(reader: Home): Promise<void> {
  // It is committed with the rest, so that the build steps ask no registry either.
  await writeFile(join(reader.source, '.npmrc'), 'offline=true\naudit=false\nupdate-notifier=false\n');
  await followGuide('monorepo', reader, { from: '## With a recipe' });
}

async function followNginx(t: TestContext, reader: Home): Promise<void> {
  const directory = join(reader.home, 'nginx');
  await mkdir(join(directory, 'conf.d'), { recursive: true });
  const [plain, secure, pair] = [await freePort(), await freePort(), pairIn(directory)];
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((use) => `${use}_temp_path ${use};`);
  await writeFile(
    join(directory, 'nginx.conf'),
    `daemon off; pid nginx.pid; events {}
    http {
      access_log off; ${temporary.join(' ')}
      server { listen 127.0.0.1:${plain}; return 200 'another site'; }
      include conf.d/*.conf;
    }`,
  );
  await writeFile(
    join(reader.home, '.curlrc'),
    `connect-to = "::127.0.0.1:${secure}"\ncacert = "${pair.certificate}"\n`,
  );
  const own = ['-e', 'stderr', '-p', directory, '-c', 'nginx.conf'];
  const nginx = spawn(NGINX, own, { stdio: ['ignore', 'ignore', 'inherit'] });
  const ended = once(nginx, 'exit');
  t.after(() => nginx.kill());
  const workers = (): Promise<string> => readFile(`/proc/${nginx.pid}/task/${nginx.pid}/children`, 'utf8');
  const first = await until(workers, (pids) => pids !== '');
  await followGuide('proxies', reader, {
    replace: {
      'sudo nginx': [NGINX, ...own].join(' '),
      '/etc/nginx': directory,
      'listen 443': `listen 127.0.0.1:${secure}`,
      '/etc/tls/site.pem': pair.certificate,
      '/etc/tls/site.key': pair.key,
      'visits.example.org': 'a.example.org',
    },
    // The command only sends a signal.
    async after(words) {
      if (words.includes('reload')) await until(workers, (pids) => !pids.includes(first));
    },
  });
  assert.equal((await ask(plain)).body, 'another site');
  nginx.kill();
  await ended;
}
