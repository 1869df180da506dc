import assert from 'node:assert/strict';
import { appendFile, chmod, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Login, PreviewList, VisitTicketAnswer } from '@idunn/client';
import { ask, type TestResponse } from '@idunn/router/testing';
import { git } from '../../scripts/lib/ghostlight-source.mjs';
import { makeFleetWithAgent } from './lib/routed-agent.ts';
import { addSite } from './lib/static-site.ts';
import { until } from './lib/until.ts';

const cookieIn = ({ headers }: TestResponse): string => headers['set-cookie']?.[0]?.split(';')[0] ?? '';

test('a login in front of static sites: on an agent, and for previews', async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, succeeds } = raven;
  const [pagePort = 0, port = 0, ownPort = 0, previewPort = 0] = [15, 16, 17, 18].map(
    (offset) => Number(new URL(fleet.url).port) + offset,
  );
  // The dashboard is served as if behind a proxy.
  const [origin, served] = ['https://idunn.localhost', join(fleet.work, 'srv')];
  await appendFile(
    join(fleet.directory, 'fleet.toml'),
    `\n[page]\nlisten = { port = ${pagePort} }\norigin = "${origin}"\n`,
  );
  await chmod(fleet.work, 0o755);
  await mkdir(served);
  await addSite(fleet, 'docs', `listen = { port = ${port} }\nlogin = {}`);
  const places = `release_root = "${served}/releases"\ncurrent_link = "${served}/current"\n[route]`;
  await raven.place('docs', (text) => text.replace('[route]', places));
  await raven.add();
  await raven.grant(['docs'], ['route', 'static'], [served]);
  await raven.start();
  await succeeds('up', 'docs');

  /** Does what a browser and the page do, with a new session of `idunn open`. Returns the website's headers. */
  async function logIn(at: number, host = `127.0.0.1:${at}`) {
    const post = (path: string, body: object, more = {}): Promise<TestResponse> => {
      const headers = { origin, host: 'idunn.localhost', 'content-type': 'application/json', ...more };
      return ask(pagePort, { method: 'POST', path, headers, body: JSON.stringify(body) });
    };
    const link = new URL((await succeeds('open', '--print')).trim());
    const session = await post('/v1/session', { secret: link.hash.slice(1) });
    const credential = { cookie: cookieIn(session), 'idunn-session-key': (JSON.parse(session.body) as Login).key };
    const sent = await ask(at, { headers: { host, accept: 'text/html' } });
    const query = Object.fromEntries(new URL(sent.headers.location ?? '').searchParams);
    const ticket = await post('/v1/visits', query, credential);
    assert.equal(ticket.status, 200, ticket.body);
    const { pathname, search } = new URL((JSON.parse(ticket.body) as VisitTicketAnswer).url);
    const back = await ask(at, { path: pathname + search, headers: { host, cookie: cookieIn(sent) } });
    return { host, cookie: cookieIn(back) };
  }

  await t.test('an agent that is away admits an ended session until it is back, and Idunn says so', async () => {
    const headers = await logIn(port);
    assert.deepEqual([(await ask(port)).status, (await ask(port, { headers })).body], [401, 'docs']);
    await raven.stop('SIGKILL');
    await succeeds('session', 'end', '--all');
    assert.deepEqual([(await ask(port)).status, (await ask(port, { headers })).status], [401, 200]);
    assert.match((await fleet.idunn('doctor')).out, /router of docs does not answer/);
    await raven.start();
    await until(
      () => ask(port, { headers }),
      ({ status }) => status === 401,
    );
  });

  await t.test('previews require it instead of their password', { skip: process.getuid?.() !== 0 }, async () => {
    const previews = `[previews]\ndomain = "previews.localhost"\nlisten = { port = ${previewPort} }`;
    await addSite(fleet, 'blog', `listen = { port = ${ownPort} }\n${previews}`);
    git(join(fleet.work, 'blog'), 'branch', 'draft');
    assert.match(await succeeds('domain', 'login', 'blog', '--previews'), /instead of their password/);
    const list = JSON.parse(await succeeds('preview', 'up', 'draft', '--service', 'blog', '--json')) as PreviewList;
    const { url, target } = list.previews[0] ?? assert.fail('no preview is listed');
    const headers = await logIn(previewPort, new URL(url).host);
    assert.deepEqual([list.login, (await ask(previewPort, { headers })).body], [null, 'blog']);
    assert.doesNotMatch(await readFile(join(fleet.directory, `bindings/${target}.toml`), 'utf8'), /password/);
    await succeeds('preview', 'down', 'draft', '--service', 'blog');
  });
});
