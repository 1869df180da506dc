import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReplayedPage } from '@idunn/authority';
import { questionsOf } from '@idunn/kernel';
import { data } from './rules/data.ts';
import { errors } from './rules/errors.ts';
import type { PageComparison } from './rules/rule.ts';
import { verdictOn } from './verdict.ts';

const VISIT = {
  atMs: 0,
  client: '',
  method: 'GET',
  host: '',
  path: '/a',
  status: 200,
  bytes: 0,
  durationMs: 1,
} as const;
const GOOD: ReplayedPage = { status: 200, fault: null, location: null, neededNetwork: false, tries: 1, output: [] };
const STEADY = { ...GOOD, tries: 10 };
const BAD: ReplayedPage = { ...STEADY, status: 500, fault: 'error', output: ['no such column'] };

const judge = (pages: PageComparison[], { stops = true, request = {}, whyNoLive = '' }) =>
  verdictOn(
    { target: 'shop', pages, candidate: {}, whyNoLive: whyNoLive || undefined },
    {
      rules: [{ rule: errors, warnsWithout: stops ? null : 'replay' }],
      deployment: { transaction: 'tx-1', ref: 'c0ffee', request, isRestart: false },
    },
  );

function verdict(candidate: ReplayedPage, live?: ReplayedPage, { stops = true, status = 200 } = {}): string {
  const judged = judge([{ visit: { ...VISIT, status }, candidate, live }], { stops }).outcome;
  return judged.ok ? [judged.value.note, ...judged.value.warnings].join('\n') : `STOP ${judged.refusal.reason}`;
}

test('a page stops the deployment if only the new version breaks it, every time', () => {
  assert.match(verdict(BAD, STEADY), /^STOP .*GET \/a answered 500\.$/);
  assert.match(verdict({ ...BAD, status: null, fault: 'hang' }, STEADY), /^STOP .* hung/);
  assert.match(verdict(BAD, STEADY, { stops: false }), /^tried 1 .* 1 failed\n.*500\.\n.*no such column\n.*"stop"/);
  assert.match(verdict(BAD, { ...BAD, tries: 7 }), /not tried: .* with the live version too$/);
  assert.match(verdict({ ...GOOD, tries: 4 }), /only at times$/);
  assert.match(verdict(BAD), /not tried: .*\n.*was not compared/);
  assert.match(verdict(BAD, GOOD), /not tried: .*\n.*was not compared/);
});

test('a new need for the network is a warning, but an error tracker excuses nothing', () => {
  const connecting = { ...BAD, neededNetwork: true };
  assert.match(verdict({ ...connecting, output: ['getaddrinfo EAI_AGAIN'] }, STEADY), /\n.*has no network/);
  assert.match(verdict(connecting, STEADY), /^STOP/);
});

test('a redirect to a login is no tried page', () => {
  const to = (location: string) => ({ ...GOOD, status: 302, location });
  assert.equal(verdict(GOOD), 'tried 1 real request on the copy');
  assert.match(verdict(to('/home'), undefined, { status: 302 }), /^tried 1/);
  assert.match(verdict(to('/accounts/login/'), undefined, { status: 302 }), /^real requests not tried/);
  for (const page of [to('/anmelden'), { ...GOOD, status: 401 }])
    assert.match(verdict(page), /^real requests not tried/);
});

test('no verdict has a token, and each says where to find the whole path', () => {
  const page = { visit: { ...VISIT, path: '/reset/a8Kx2' }, candidate: { ...BAD, output: ['no row for a8Kx2'] } };
  for (const stops of [true, false]) {
    const pages = [page, ...Array.from({ length: 6 }, () => ({ ...page, live: STEADY }))];
    const text = JSON.stringify(judge(pages, { stops }));
    assert.doesNotMatch(text, /a8Kx2/);
    assert.match(text, /GET \/reset\/\*{3} answered 500.*no row for \*{3}/);
    assert.match(text, /request of 1970-01-01T00:00:00.000Z in idunn logs shop --access/);
  }
});

test('a stop names the flag that overrides it, and the flag leaves a warning', () => {
  const pages = [{ visit: VISIT, candidate: BAD, live: STEADY }];
  const stopped = judge(pages, {});
  assert.match(stopped.outcome.ok ? '' : stopped.outcome.refusal.remedy, /idunn up shop --ref c0ffee --deploy-anyway$/);
  assert.equal(stopped.report.verdict, 'stopped');
  assert.deepEqual(stopped.report.pages, [{ path: '/a', isLoggedIn: false, before: 200, after: 500, rule: 'errors' }]);
  const forced = judge(pages, { request: { deployAnyway: true } });
  assert.match(forced.outcome.ok ? forced.outcome.value.warnings.join() : '', /answered 500.*would have stopped/s);
  assert.equal(forced.report.verdict, 'overridden');
});

test('the command that overrides a stop asks for the same version', () => {
  const commandFor = (request: object): string | undefined => {
    const { outcome } = judge([{ visit: VISIT, candidate: BAD, live: STEADY }], { request });
    return outcome.ok ? undefined : outcome.refusal.remedy.split(/anyway, (?:run )?/).at(-1);
  };
  assert.equal(commandFor({}), 'idunn up shop --ref c0ffee --deploy-anyway');
  assert.equal(commandFor({ noCache: true }), 'idunn up shop --ref c0ffee --no-cache --deploy-anyway');
  assert.equal(commandFor({ upgradeDatabase: true }), 'repeat your command with --deploy-anyway');
  assert.equal(commandFor({ images: { web: 'sha256:1' } }), 'idunn up shop --deploy-anyway');
  assert.equal(
    commandFor({ images: { web: 'wiki@sha256:1' } }),
    'idunn up shop --ref c0ffee --no-cache --deploy-anyway',
  );
});

test('the report shows no change for a page that only needs a login', () => {
  const page = { visit: VISIT, candidate: { ...GOOD, status: 302, location: '/login' } };
  assert.deepEqual(judge([page], {}).report.pages, []);
  assert.partialDeepStrictEqual(judge([{ ...page, live: STEADY }], {}).report.pages, [{ before: 200, after: 302 }]);
});

test('the summary says if the live version could not settle a suspicion', () => {
  const { report } = judge([{ visit: VISIT, candidate: GOOD }], { whyNoLive: 'it did not start' });
  assert.match(report.summary, /; the live version was not compared: it did not start$/);
});

test('a page is not called untried if its pattern was tried with a login', () => {
  const own = {
    visit: { ...VISIT, path: '/issues/1', login: { query: '', headers: {} } },
    candidate: { ...GOOD, withoutLogin: { status: 401, bytes: 0 } },
  };
  const logged = { visit: { ...VISIT, path: '/issues/2' }, candidate: { ...GOOD, status: 401 } };
  const { report } = judge([{ visit: VISIT, candidate: GOOD }, logged, own], {});
  assert.equal(report.summary, 'tried 1 real request on the copy');
});

test('only the consent that names a loss lets it go live', () => {
  const sizes = (invoices: number) => Object.entries({ invoices, users: 50 }).map(([name, count]) => ({ name, count }));
  const place = {
    kind: 'sqlite',
    root: 'data',
    path: 'app.db',
    before: sizes(4),
    after: sizes(0),
    use: 'used',
  } as const;
  const candidate = { data: { places: [place], folders: [], uncounted: [] } };
  function asked(request: object, pages: PageComparison[] = []): string {
    const rules = [data, errors].map((rule) => ({ rule, warnsWithout: null }));
    const deployment = { transaction: 'tx-1', ref: 'c0ffee', request, isRestart: false };
    const { outcome } = verdictOn({ target: 'shop', pages, candidate }, { rules, deployment });
    return outcome.ok ? 'live' : (questionsOf(outcome.refusal)[0]?.consent ?? 'stopped');
  }
  for (const request of [{}, { deployAnyway: true }, { accept: ['loss', 'loss:users'] }])
    assert.equal(asked(request), 'loss:invoices');
  const accept = ['loss:invoices'];
  assert.equal(asked({ accept }), 'live');
  const broken = [{ visit: VISIT, candidate: BAD, live: STEADY }];
  const requests = [{}, { accept }, { deployAnyway: true }, { accept, deployAnyway: true }];
  assert.deepEqual(
    requests.map((request) => asked(request, broken)),
    ['stopped', 'stopped', 'loss:invoices', 'live'],
  );
});
