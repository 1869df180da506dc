import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { CopyEntrance } from './entrance.ts';
import { IDLE_MS, OpenLook } from './look.ts';
import type { LiveSite } from './sites.ts';

const siteAt = (host: string): LiveSite =>
  ({ origin: `https://${host}`, authorities: [host], websites: [{}] }) as unknown as LiveSite;

function bench() {
  let [nowMs, count] = [0, 0];
  const due = new Set<{ atMs: number; fire: () => void }>();
  const timers = {
    after(ms: number, fire: () => void) {
      const timer = { atMs: nowMs + ms, fire };
      due.add(timer);
      return () => void due.delete(timer);
    },
  };
  const clock = { bootId: 'boot', monotonicMs: () => nowMs, wallMs: () => nowMs };
  const ids = { fresh: (prefix: string) => `${prefix}-${String(++count).padStart(32, '0')}` };
  const entrance = new CopyEntrance('shop', [siteAt('shop.example'), siteAt('admin.example')], { ids, clock });
  const look = new OpenLook({
    transaction: 'tx-1',
    title: 'COPY of shop',
    entrance,
    timers,
    async run(signal, { ready }) {
      await Promise.resolve();
      ready({ warnings: [], connect: async () => null });
      await once(signal, 'abort');
      return ok(null);
    },
  });
  async function ask(url: string, headers: Readonly<Record<string, string>> = {}) {
    const { host, pathname, search } = new URL(url);
    const answer = { status: 0, headers: {} as Record<string, string> };
    const writeHead = (status: number, sent: Record<string, string>) => {
      Object.assign(answer, { status, headers: sent });
      return { end: () => {} };
    };
    const request = { url: pathname + search, headers } as IncomingMessage;
    await look.answer(entrance.visitOf(host) ?? assert.fail(host), request, { writeHead } as unknown as ServerResponse);
    return answer;
  }
  function pass(ms: number): void {
    nowMs += ms;
    for (const timer of due) if (timer.atMs <= nowMs && due.delete(timer)) timer.fire();
  }
  return { look, entrance, ask, pass };
}

test('a person keeps the copy running, and a tab that only polls does not', async () => {
  const { look, entrance, ask, pass } = bench();
  await look.started;
  const { url } = entrance.invite({ domain: null, port: '17000' });
  pass(IDLE_MS - 1);
  await ask(`${url}.idunn-look/active`, { 'sec-fetch-mode': 'cors' });
  pass(IDLE_MS - 1);
  await ask(`${url}poll`, { 'sec-fetch-mode': 'cors' });
  assert.equal(look.state, 'running');
  pass(1);
  assert.match(await look.ended, /30 minutes/);
});

test('the copy ends with its last command, unless the page has opened it too', async () => {
  for (const [isInPage, state] of [
    [false, 'over'],
    [true, 'running'],
  ] as const) {
    const [{ look }, command] = [bench(), new AbortController()];
    await look.started;
    look.hold(command.signal);
    if (isInPage) look.hold(null);
    command.abort();
    assert.equal(look.state, state);
  }
});

test('under a public name, only a browser that brought a fresh ticket gets in', async () => {
  const { look, entrance, ask, pass } = bench();
  await look.started;
  const { url, websites } = entrance.invite({ domain: 'apps.example', port: '' });
  const [start = '', further = ''] = websites.map((website) => website.url);
  assert.equal((await ask(`${start}.idunn-look/mark.css`)).status, 403);
  assert.equal((await ask(`${start}.idunn-look/enter?guess`)).status, 403);

  const { location = '', 'set-cookie': cookie = '' } = (await ask(url)).headers;
  assert.ok(location.startsWith(further));
  assert.equal((await ask(location)).headers['location'], start);
  assert.equal((await ask(`${start}.idunn-look/mark.css`, { cookie })).status, 200);
  pass(11 * 60_000);
  assert.equal((await ask(url)).status, 403);
  assert.equal((await ask(url, { cookie })).status, 303);
});
