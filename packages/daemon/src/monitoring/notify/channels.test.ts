import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmod, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { IncidentEvent } from '@idunn/authority';
import type { NotifierFile } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { CALL_GROUPS } from '@idunn/schemas/calls';
import { SMTPServer } from 'smtp-server';
import { whyNotPermitted } from '../../access/page/permit.ts';
import { whyNotForTenant } from '../../access/tenants/permit.ts';
import { mockService, SECRET, SERVICES } from '../../testing/notify-services.ts';
import { Channels, HEARTBEAT_MS } from './channels.ts';
import { notifyChecks } from './checks.ts';
import { createNotifiers } from './notifiers.ts';

const LIMIT = { timeout: 30_000 };
const LINK = 'https://idunn.example.org/services/shop?tab=log';
const HOSTILE =
  '``` @everyone @channel <!here> <@U123> *bold* [x](http://x.example) ```\r\nBcc: eve@example.org\n\n\u001b[31m';

const incident = (n: number, detail = 'it answers 500'): IncidentEvent => ({
  event: 'incident',
  at: '2026-11-30T09:12:00.000Z',
  transaction: null,
  state: 'opened',
  target: 'shop',
  incident: `inc-${n}`,
  code: 'restarted-too-often',
  detail,
  remedy: 'Read the log of SERVICE.',
});

const valueOf = <T>(outcome: Outcome<T>): T => (outcome.ok ? outcome.value : assert.fail(outcome.refusal.reason));
const reasonOf = (outcome: Outcome<unknown>): string => (outcome.ok ? assert.fail('accepted') : outcome.refusal.reason);

/** Yields to the event loop until the sockets have done their work. */
async function until(t: TestContext, holds: () => boolean): Promise<void> {
  while (!holds()) await turn(undefined, { signal: t.signal });
}

async function bench(t: TestContext, files: readonly NotifierFile[] = [], directory?: string) {
  const state = directory ?? (await mkdtemp(join(tmpdir(), 'idunn-channels-')));
  const time = new FakeTime();
  const [told, logged, untold] = [[] as string[], [] as string[], [] as IncidentEvent[]];
  const shared = { fleet: 'home', timers: time, subjectOf: (_: string, id: string) => `Fix ${id[0]} ${HOSTILE}` };
  const notifiers = createNotifiers({
    ...shared,
    engine: { untold: () => untold, noteTold: (id) => told.push(id) },
    redact: async (_target, text) => text.replace('sesame', '***'),
    appErrorOf: async () => ({ error: 'Error: sesame fails at redis://:hunter2@db' }),
    commitOf: async () => 'a'.repeat(40),
    log: (text) => logged.push(text),
  });
  const file = join(state, 'notify.json');
  const own = { file, notifiers, wallMs: () => 0, uid: process.getuid?.() ?? 0, freshId: () => 'inc-test' };
  const channels = new Channels({ ...shared, ...own, pageOrigin: async () => 'https://idunn.example.org' }, files);
  t.after(async () => {
    notifiers.stop();
    await channels.stop();
    await rm(state, { recursive: true, force: true });
  });
  const listed = async () => valueOf(await channels.list());
  return { channels, notifiers, time, told, logged, untold, file, state, listed };
}

for (const kind of ['slack', 'discord', 'mattermost', 'telegram', 'ntfy'] as const) {
  test(`${kind}: a long and hostile notice fits, keeps its remedy, and stays text`, LIMIT, async (t) => {
    const [service, { channels, notifiers, told }] = await Promise.all([mockService(t, kind), bench(t)]);
    valueOf(await channels.add({ url: service.url, kind }));
    assert.match(service.shown[0]?.text ?? '', /Test message from Idunn/);
    notifiers.hear(incident(1, `commit bbbbbbbbbbbb ${`${HOSTILE} 😀<&ü`.repeat(900)} the last line`));
    await until(t, () => told.length === 1 || service.next.length > 0);
    const { text, live } = service.shown[1] ?? assert.fail();
    assert.deepEqual(live, []);
    assert.match(text, /^\W*shop: The app keeps crashing \[home\]\n+.*Error: \*{3} fails at redis:\/\/:…@db\n/);
    assert.match(text, /@everyone[^]*the\slast\sline\W+https:\S+\W+Commit: bbbbbbb Fix b[^]*aaaaaaa Fix a/);
    assert.ok(text.replaceAll(/^```\n[^]*?\n```$/gm, '').includes(LINK), 'the link is in no code block');
    assert.match(text, /What to do: Read the log of shop\./);
    assert.ok(text.isWellFormed() && !/[\r\ufffd]/.test(text) && !text.includes('\u001b'));
  });

  test(`${kind}: a limit is waited out, and a permanent error drops one notice and is shown`, LIMIT, async (t) => {
    const [service, made] = await Promise.all([mockService(t, kind), bench(t)]);
    const { channels, notifiers, time, told, logged } = made;
    valueOf(await channels.add({ url: service.url, kind }));
    service.next.push(SERVICES[kind].limited, SERVICES[kind].gone);
    for (const n of [1, 2]) notifiers.hear(incident(n));
    await until(t, () => time.pending === 1);
    time.pass(29_000);
    assert.equal(time.pending, 1, 'it still waits');
    time.pass(1_000);
    await until(t, () => time.pending === 1);

    const restarted = await bench(t, [], made.state);
    const checks = notifyChecks(await restarted.listed());
    assert.match(`${checks[0]?.verdict} ${checks[0]?.detail}`, /^bad .*HTTP 4\d\d \w/);
    assert.ok(!JSON.stringify([checks, logged, await made.listed()]).includes(SECRET));

    time.pass(1_000);
    await until(t, () => told.length === 1);
    assert.deepEqual(told, ['inc-2'], 'what reached nobody is not told');
    assert.equal(notifyChecks(await made.listed())[0]?.verdict, 'good');
    assert.doesNotMatch(await readFile(made.file, 'utf8'), /rejected/);
  });
}

test('a channel whose test fails is not added, and no refusal has its secret', LIMIT, async (t) => {
  const [service, { channels, listed }] = await Promise.all([mockService(t, 'slack'), bench(t)]);
  const fails = async (url: string): Promise<string> => reasonOf(await channels.add({ url, kind: 'slack' }));
  assert.match(await fails(`${service.url}x`), /HTTP 404 no \/services\/…\/…\/…\. Nothing/);
  service.next.push([200, '<html>Log in', { 'content-type': 'text/html' }], [302, '', { location: service.url }]);
  assert.match(await fails(service.url), /HTTP 200 a web page/);
  assert.match(await fails(service.url), /HTTP 302/);
  service.server.close();
  assert.match(await fails(service.url), /ECONNREFUSED/);
  assert.deepEqual((await listed()).channels, []);
});

test('channels are private, replaced by URL or name, and a removed one holds nothing up', LIMIT, async (t) => {
  const [one, two, made] = await Promise.all([mockService(t, 'ntfy'), mockService(t, 'ntfy'), bench(t)]);
  const { channels, notifiers, time, told, file } = made;
  const names = async () => (await made.listed()).channels.map(({ name, deployments }) => `${name} ${deployments}`);
  await Promise.all([one, one, two].map(({ url }) => channels.add({ url, kind: 'ntfy' })));
  assert.deepEqual((await names()).toSorted(), ['ntfy false', 'ntfy-2 false']);
  await channels.add({ url: one.url, kind: 'ntfy', name: 'ada', deployments: true });
  await channels.add({ url: two.url, kind: 'ntfy', name: 'bob' });
  assert.deepEqual(await names(), ['ada true', 'bob false']);
  assert.equal((await stat(file)).mode & 0o777, 0o600);

  two.next.push([503, 'down']);
  notifiers.hear(incident(1));
  await until(t, () => time.pending === 2);
  assert.deepEqual([told, (await made.listed()).channels[1]?.waiting], [[], 1]);
  valueOf(await channels.remove('bob'));
  assert.deepEqual(told, ['inc-1']);
  assert.equal(reasonOf(await channels.remove(one.url)), 'No channel has that name. There are: ada.');
});

test('a file that is damaged, or that others can read, is refused and never overwritten', LIMIT, async (t) => {
  const [service, { channels, file }] = await Promise.all([mockService(t, 'ntfy'), bench(t)]);
  await writeFile(file, `{"url":"${SECRET}`, { mode: 0o600 });
  assert.match(reasonOf(await channels.add({ url: service.url, kind: 'ntfy' })), /does not hold a list of channels\.$/);
  await writeFile(file, '{"schema":"idunn.notify-channels/v1","channels":[]}');
  await chmod(file, 0o644);
  assert.match(reasonOf(await channels.list()), /can be read by others/);
  await chmod(file, 0o600);
  valueOf(await channels.add({ url: service.url, kind: 'ntfy' }));
});

test('those of fleet.toml are listed and tested, but neither replaced nor removed', LIMIT, async (t) => {
  const service = await mockService(t, 'heartbeat');
  const files = [
    { id: 'pager', webhook: service.url },
    { id: 'script', command: ['/bin/false', SECRET] },
  ];
  const { channels } = await bench(t, files);
  const tested = valueOf(await channels.test(undefined));
  assert.deepEqual(
    tested.channels.map(({ kind, last }) => `${kind}: ${last?.answer}`),
    ['webhook: HTTP 200', 'command: the command ended with 1'],
  );
  assert.equal(service.shown.length, 2, 'the test incident opens and closes');
  assert.ok(!JSON.stringify(tested).includes(SECRET));
  assert.ok(notifyChecks(tested).every(({ verdict }) => verdict !== 'bad'));
  assert.match(reasonOf(await channels.remove('pager')), /belongs to fleet\.toml/);
  assert.match(reasonOf(await channels.add({ url: service.url, kind: 'heartbeat', name: 'pager' })), /fleet\.toml/);
});

test('a program gets the released fields, and beside them the summary, the error and the link', LIMIT, async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-channels-'));
  const file = join(directory, 'notice.json');
  const { notifiers, told } = await bench(t, [{ id: 'script', command: ['tee', file] }], directory);
  notifiers.hear(incident(1));
  await until(t, () => told.length === 1);
  const { event: _event, transaction: _transaction, ...released } = incident(1);
  assert.partialDeepStrictEqual(JSON.parse(await readFile(file, 'utf8')), {
    ...released,
    summary: 'shop: The app keeps crashing [home]',
    error: 'Error: *** fails at redis://:…@db',
    url: LINK,
  });
});

test('no tenant reaches a channel, and of the page’s roles only operate does', async () => {
  const asked = { params: {}, query: {}, body: {}, nowMs: 0, targetOf: async () => null };
  const tenancy = { tenant: 'ci', hasTarget: () => true, owns: async () => true, nowMs: 0 };
  for (const { route } of Object.values(CALL_GROUPS['Notifications'] ?? assert.fail())) {
    assert.equal((await whyNotForTenant(route, asked, tenancy))?.code, 'operator-only');
    assert.equal((await whyNotPermitted(['view', 'steward:shop'], route, asked))?.code, 'role-insufficient');
    assert.equal(await whyNotPermitted(['view', 'operate'], route, asked), null);
  }
});

test('a heartbeat goes every minute, outlasts errors, and ends with the daemon', LIMIT, async (t) => {
  const [service, { channels, notifiers, time }] = await Promise.all([mockService(t, 'heartbeat'), bench(t)]);
  valueOf(await channels.add({ url: service.url, kind: 'heartbeat' }));
  assert.ok(!notifiers.hasListeners());
  const beatsAfter = async (spanMs: number): Promise<number> => {
    time.pass(spanMs);
    await until(t, () => time.pending === 1);
    return service.shown.length;
  };
  assert.deepEqual([await beatsAfter(HEARTBEAT_MS - 1), await beatsAfter(1)], [1, 2]);
  service.next.push(SERVICES.heartbeat.gone, SERVICES.heartbeat.limited);
  const beats = [];
  for (const spanMs of [HEARTBEAT_MS, HEARTBEAT_MS, 299_000, 1_000]) beats.push(await beatsAfter(spanMs));
  assert.deepEqual(beats, [2, 2, 2, 3]);
  await channels.stop();
  assert.equal(time.pending, 0);
});

test('mail: logs in, adds no header of the text’s, retries a 4xx and drops a 5xx', LIMIT, async (t) => {
  const mails: string[] = [];
  const refusals: number[] = [];
  const server = new SMTPServer({
    allowInsecureAuth: true,
    disabledCommands: ['STARTTLS'],
    onAuth: ({ username, password }, _session, done) =>
      username === 'ada@example.org' && password === `p/${SECRET}`
        ? done(null, { user: username })
        : done(new Error(`not ${password}`)),
    onRcptTo(_address, _session, done) {
      const responseCode = refusals.shift();
      done(responseCode === undefined ? null : Object.assign(new Error('not now'), { responseCode }));
    },
    onData(stream, _session, done) {
      let mail = '';
      stream.on('data', (chunk: Buffer) => (mail += chunk.toString()));
      stream.on('end', () => {
        mails.push(mail);
        done();
      });
    },
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const { channels, notifiers, time, told, listed } = await bench(t);
  const { port } = server.server.address() as AddressInfo;
  const request = (password: string) => ({
    url: `smtp://ada@example.org:${password}@127.0.0.1:${port}`,
    to: ['ops@example.org'],
  });
  assert.match(reasonOf(await channels.add(request(SECRET))), /535 not …\. Nothing/);
  assert.match(valueOf(await channels.add(request(`p%2F${SECRET}`))).channels[0]?.last?.answer ?? '', /^SMTP 250/);

  refusals.push(451, 550);
  notifiers.hear(incident(1));
  notifiers.hear({ ...incident(2, HOSTILE), target: 'shop\r\nBcc: eve@example.org' });
  for (const outcome of ['failed', 'rejected']) {
    await until(t, () => time.pending === 1);
    assert.equal((await listed()).channels[0]?.last?.outcome, outcome);
    time.pass(1_000);
  }
  await until(t, () => told.length === 1);
  const [head = '', ...body] = (mails[1] ?? '').split('\r\n\r\n');
  assert.match(head, /^From: Idunn <ada@example\.org>/m);
  assert.match(head, /^Content-Type: text\/plain/m);
  assert.doesNotMatch(head, /^Bcc/im);
  assert.match(body.join(), /What to do: Read the log/);
});
