// I Hate Money, for shared expenses: Flask with MySQL. Its session is a signed cookie, and it migrates at its start.
import assert from 'node:assert/strict';
import { type App, USER, upTo } from '../app.ts';
import { answers, healthcheck } from '../compose.ts';
import { dayOf, imageOf, python } from '../images.ts';

const DAYS = {
  '6.0.1': '2023-07-24',
  '6.1.5': '2024-03-21',
  '7.0.1': '2026-03-06',
  '7.1.1': '2026-05-11',
  '7.2.1': '2026-08-09',
};
const MEMBERS = ['Ada', 'Grace', 'Edsger', 'Barbara'];
const BILLS = 60;

/** Like the official image's, it takes its settings from variables. */
const SETTINGS = `import os
SQLALCHEMY_DATABASE_URI = os.environ.get("SQLALCHEMY_DATABASE_URI", "sqlite:////tmp/ihatemoney.db")
SECRET_KEY = os.environ.get("SECRET_KEY", "tralala")
SESSION_COOKIE_SECURE = os.environ.get("SESSION_COOKIE_SECURE", "True") == "True"
ACTIVATE_DEMO_PROJECT = False
`;

export const ihatemoney: App = {
  name: 'ihatemoney',
  versions: Object.keys(DAYS),
  port: 8000,
  image: (version) =>
    imageOf(
      [
        ...python(`ihatemoney==${version} gunicorn 'pymysql[rsa]' setuptools`, dayOf(DAYS, version)),
        { texts: { '/etc/ihatemoney/ihatemoney.cfg': SETTINGS } },
      ],
      { Cmd: ['gunicorn', '--bind=0.0.0.0:8000', 'ihatemoney.wsgi:application'], ExposedPorts: { '8000/tcp': {} } },
    ),
  files: (image) => ({
    'compose.yaml': `volumes:
  db:
services:
  db:
    image: mysql:8
    restart: unless-stopped
    environment:
      MYSQL_ROOT_PASSWORD: root-password
      MYSQL_DATABASE: money
      MYSQL_USER: money
      MYSQL_PASSWORD: database-password
    volumes:
      - db:/var/lib/mysql
    ${healthcheck('mysqladmin ping -h 127.0.0.1')}
  web:
    image: ${image}
    restart: unless-stopped
    environment:
      SQLALCHEMY_DATABASE_URI: mysql+pymysql://money:database-password@db/money
      SECRET_KEY: a-key-that-signs-the-sessions
      SESSION_COOKIE_SECURE: "False"
    # Its pages ask for exchange rates. Without the internet that must fail at once, and not wait for a name server.
    extra_hosts: ["api.exchangerate.host:127.0.0.1"]
    ports:
      - "8000:8000"
    depends_on:
      db: { condition: service_healthy }
    ${answers(8000, '/healthcheck')}
`,
  }),
  async seed(site) {
    const user = site.visitor();
    await user.json('/api/projects', {
      data: { name: 'The flat', id: 'flat', password: USER.password, contact_email: USER.email },
    });
    const headers = { authorization: `Basic ${btoa(`flat:${USER.password}`)}` };
    user.useToken((await user.json<{ token: string }>('/api/projects/flat/token', { headers })).token);
    for (const name of MEMBERS) await user.json('/api/projects/flat/members', { data: { name } });
    for (const n of upTo(BILLS)) {
      const bill = { what: `Groceries, week ${n}`, amount: 20 + n, payer: 1 + (n % 4), payed_for: upTo(4) };
      await user.json('/api/projects/flat/bills', { data: { ...bill, date: '2025-03-01', bill_type: 'Expense' } });
    }
  },
  async logIn(user) {
    const { url } = await user.submit('/', { id: 'flat', password: USER.password });
    assert.equal(url.pathname, '/flat/');
  },
  async browse(user) {
    for (const path of ['', '?page=1', 'settle_bills', 'statistics', 'history', 'edit/7', 'edit', 'invite']) {
      await user.open(`/flat/${path}`, 'The flat');
    }
    await user.json('/flat/export/bills.json');
  },
  async browseAnonymously(visitor) {
    for (const path of ['/', '/mobile', '/password-reminder', '/create', '/flat/']) await visitor.open(path);
    for (const path of ['/robots.txt', '/favicon.ico']) await visitor.fetch(path);
  },
  async checkData(user) {
    await user.open('/flat/', ...MEMBERS, ...upTo(BILLS).map((n) => `Groceries, week ${n}`));
  },
  browserCheck: `await page.goto('/');
await page.fill('#authentication-form [name=id]', 'flat');
await page.fill('#authentication-form [name=password]', '${USER.password}');
await page.press('#authentication-form [name=password]', 'Enter');
await page.getByText('Groceries, week 60').first().waitFor();`,
};
