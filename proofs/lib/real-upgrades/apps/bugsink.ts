// Bugsink, a tracker of errors: Django with PostgreSQL, a container that migrates, and a worker that digests events.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { until } from '../../../../tests/e2e/lib/until.ts';
import { type App, USER, upTo } from '../app.ts';
import { answers, postgres } from '../compose.ts';
import { dayOf, imageOf, python, SITE_PACKAGES } from '../images.ts';
import { Visitor } from '../visitor.ts';

const DAYS = {
  '1.6.4': '2025-07-30',
  '1.7.6': '2025-08-02',
  '2.0.14': '2026-03-04',
  '2.1.3': '2026-05-03',
  '2.2.2': '2026-06-05',
  '2.3.1': '2026-07-01',
  '2.4.0': '2026-07-11',
};
const [ISSUES, EVENTS] = [15, 45];

/** The settings that the package ships for Docker, with the queue in a volume that the worker shares. */
const SETTINGS = `cp ${SITE_PACKAGES}/bugsink/conf_templates/docker.py.template app/bugsink_conf.py
cat >> app/bugsink_conf.py <<'END'
DATABASES["snappea"]["NAME"] = "/data/snappea.sqlite3"
SNAPPEA["WAKEUP_CALLS_DIR"] = "/data/wakeup"
BUGSINK["INGEST_STORE_BASE_DIR"] = "/data/ingestion"
END`;

/** Reports an error as an SDK of Sentry does. Events with one message make one issue. */
async function report(origin: string, key: string, message: string): Promise<void> {
  const id = randomUUID().replaceAll('-', '');
  const frames = [{ filename: 'shop/cart.py', function: 'total', lineno: 7, context_line: 'return sum(prices)' }];
  const exception = { values: [{ type: 'ValueError', value: message, stacktrace: { frames } }] };
  const event = { event_id: id, timestamp: new Date().toISOString(), platform: 'python', exception };
  const lines = [{ event_id: id }, { type: 'event' }, { ...event, fingerprint: [message], tags: { server: 'web1' } }];
  const { status } = await new Visitor(origin).fetch('/api/1/envelope/', {
    method: 'POST',
    headers: { 'x-sentry-auth': `Sentry sentry_key=${key}, sentry_version=7`, 'user-agent': 'sentry.python/2.20.0' },
    body: `${lines.map((line) => JSON.stringify(line)).join('\n')}\n`,
  });
  assert.equal(status, 200);
}

async function keyOf(user: Visitor): Promise<string> {
  const { text } = await user.open('/projects/1/sdk-setup/');
  return /\/\/([0-9a-f]{32})@/.exec(text)?.[1] ?? assert.fail('the project has no DSN');
}

/** Reports a new error, and waits until the worker has made an issue of it. */
export async function reportAndSee(user: Visitor): Promise<void> {
  const message = `Order ${Date.now()} failed`;
  await report(user.origin, await keyOf(user), message);
  const isListed = async (): Promise<boolean> => (await user.open('/issues/1/')).text.includes(message);
  await until(isListed, Boolean, { againMs: 1_000 });
}

export const bugsink: App = {
  name: 'bugsink',
  versions: Object.keys(DAYS),
  port: 8000,
  image: (version) =>
    imageOf(python(`bugsink==${version} 'psycopg[binary]'`, dayOf(DAYS, version), SETTINGS), {
      Cmd: ['gunicorn', '--bind=0.0.0.0:8000', '--access-logfile=-', 'bugsink.wsgi'],
      ExposedPorts: { '8000/tcp': {} },
    }),
  files: (image) => ({
    'compose.yaml': `volumes:
  db:
  queue:
x-bugsink: &bugsink
  image: ${image}
  environment:
    SECRET_KEY: a-key-that-signs-the-sessions-and-has-more-than-fifty-characters
    DATABASE_URL: postgresql://bugsink:database-password@db:5432/bugsink
    CREATE_SUPERUSER: ${USER.email}:${USER.password}
    PHONEHOME: "false"
  volumes:
    - queue:/data
services:
  ${postgres('bugsink')}
  migrate:
    <<: *bugsink
    command: >-
      sh -ec 'bugsink-manage migrate snappea --database=snappea; bugsink-manage migrate; bugsink-manage prestart'
    depends_on:
      db: { condition: service_healthy }
  worker:
    <<: *bugsink
    restart: unless-stopped
    command: sh -c 'rm -f /tmp/snappea.pid && exec bugsink-runsnappea'
    depends_on:
      migrate: { condition: service_completed_successfully }
  web:
    <<: *bugsink
    restart: unless-stopped
    ports:
      - "8000:8000"
    depends_on:
      migrate: { condition: service_completed_successfully }
    ${answers(8000, '/accounts/login/')}
`,
  }),
  async seed(site) {
    const user = site.visitor();
    await this.logIn(user);
    await user.submit('/teams/new/', { name: 'Acme' });
    await user.submit('/projects/new/', { name: 'Webshop' });
    const key = await keyOf(user);
    for (const n of upTo(EVENTS)) await report(site.url, key, `Cart ${n % ISSUES} is empty`);
    await reportAndSee(user);
  },
  async logIn(user) {
    const { url } = await user.submit('/accounts/login/', { username: USER.email, password: USER.password });
    assert.notEqual(url.pathname, '/accounts/login/');
  },
  async browse(user) {
    for (const path of ['/', '/projects/', '/teams/', '/projects/1/members/', '/accounts/preferences/']) {
      await user.open(path);
    }
    for (const path of ['all/', 'resolved/', '?q=server%3Aweb1']) await user.open(`/issues/1/${path}`);
    const issue = /\/issues\/issue\/[0-9a-f-]{36}/.exec((await user.open('/issues/1/')).text)?.[0];
    await user.open(`${issue}/event/last/`, 'shop/cart.py');
    for (const path of ['event/first/details', 'events', 'tags', 'history']) await user.open(`${issue}/${path}/`);
  },
  async browseAnonymously(visitor) {
    for (const path of ['/', '/issues/1/', '/accounts/request-reset-password/']) await visitor.open(path);
    for (const path of ['/robots.txt', '/favicon.ico', '/.env']) await visitor.fetch(path);
  },
  async checkData(user) {
    await user.open('/projects/', 'Webshop');
    await user.open('/issues/1/', ...upTo(ISSUES).map((n) => `Cart ${n - 1} is empty`));
    await reportAndSee(user);
  },
  browserCheck: `await page.goto('/accounts/login/');
await page.fill('[name=username]', '${USER.email}');
await page.fill('[name=password]', '${USER.password}');
await page.press('[name=password]', 'Enter');
await page.getByText('Cart 1 is empty').first().waitFor();`,
};
