import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Landing, PageAssets, ReplayedPage } from '@idunn/authority';
import { coverageOf } from '../coverage.ts';
import { rememberedOf } from '../memory.ts';
import { assets } from './assets.ts';
import { pages } from './pages.ts';
import type { CopyObservations, InspectionRule, PageComparison } from './rule.ts';

const VISIT = { atMs: 0, client: '', method: 'GET', host: '', status: 200, bytes: 0, durationMs: 1 } as const;
const PATHS = ['/explore', '/about', '/help'];

function answer(landing: Landing, mediaType = 'text/html'): ReplayedPage {
  const status = landing.to === undefined ? landing.status : 302;
  return { status, fault: null, location: null, neededNetwork: false, tries: 1, output: [], landing, mediaType };
}
const own = (path: string, mediaType?: string): ReplayedPage => answer({ status: 200, digest: path }, mediaType);
const leadsTo = (to: string): ReplayedPage => answer({ status: 200, to });
const GONE = answer({ status: 404 });
const SHELL = answer({ status: 200, digest: 'shell', isShell: true });

const page = (path: string, candidate = own(path), live = own(path)): PageComparison => ({
  visit: { ...VISIT, path },
  candidate,
  live,
});
const each = (candidate: ReplayedPage, live?: ReplayedPage): PageComparison[] =>
  PATHS.map((path) => page(path, candidate, live));
const observed = (...all: PageComparison[]): CopyObservations => ({ target: 'shop', pages: all, candidate: {} });
const judged = (rule: InspectionRule, ...all: PageComparison[]): string =>
  rule
    .judge(observed(...all))
    .findings.map(({ severity, text }) => `${severity}: ${text}`)
    .join('\n');

test('it stops if most pages vanish, lead to one, or show one', () => {
  assert.match(judged(pages, page('/'), ...each(GONE)), /^stop: .* 3 of 4 public pages .*GET \/explore answered 404/);
  assert.match(judged(pages, ...each(leadsTo('/welcome'))), /^stop: .*GET \/about led to \/welcome/);
  assert.match(judged(pages, ...each(own('installer'))), /^stop: .*the same page/);
  assert.match(judged(pages, ...each(answer({ status: 302, to: '/', loops: true }))), /^stop: .*without end/);
  assert.match(coverageOf(observed(page('/'), ...each(GONE))).text, /^tried 4 .*, and 3 failed$/);
});

test('it warns of fewer', () => {
  assert.match(judged(pages, page('/'), page('/a'), page('/b'), ...each(GONE)), /^warning/);
  assert.match(judged(pages, ...[1, 2, 3, 4].map((id) => page(`/posts/${id}`, GONE))), /^warning/);
  assert.match(judged(pages, page('/', leadsTo('/install'))), /^warning: .*led to \/install/);
  assert.match(judged(pages, page('/', leadsTo('/users/sign_in'))), /^warning/);
  const api = PATHS.map((path) => page(`/api${path}`, GONE, own(path, 'application/json')));
  assert.match(judged(pages, page('/'), ...api), /^warning/);
  assert.match(judged(pages, ...api), /^stop/);
});

test('a catch-all is one page only if scanners got it, or if the site has other pages left', () => {
  for (const live of [SHELL, own('catch-all')]) {
    assert.match(judged(pages, page('/', own('installer'), live), ...each(GONE, live)), /^stop: .* 3 of 4/);
    const probes = ['/.env', '/wp-admin', '/backup.zip', '/old'].map((path) => page(path, GONE, live));
    assert.match(judged(pages, page('/'), ...probes), /^warning/);
    const guesses = ['/old', '/new', '/test', '/site'].map((path) => page(path, GONE, live));
    assert.match(judged(pages, ...PATHS.map((path) => page(path)), ...guesses), /^warning/);
  }
});

test('pages that were answered, but found no time to be followed, count as kept', () => {
  const { landing: _landing, ...answered } = own('');
  const kept = ['/', '/a', '/b'].map((path) => ({ ...page(path, answered), live: undefined }));
  assert.match(judged(pages, ...each(GONE), ...kept), /^warning/);
});

test('a sound upgrade has no finding', () => {
  const sound = [
    each(leadsTo('/login'), leadsTo('/login')),
    each(GONE, GONE),
    each(own('new login'), own('old login')),
    each(SHELL),
    each(answer({ status: 429 })),
    PATHS.map((path) => page(path, leadsTo(`/en${path}`))),
    ['/a.1.js', '/b.css', '/logo.png', '/_next/data/x/index.json'].map((path) => page(path, GONE)),
    [page('/login', leadsTo('/accounts/login')), page('/search', answer({ status: 400 }))],
    [page('/team', leadsTo('/authors')), page('/courses', leadsTo('/lessons'))],
    each(GONE).map((one) => ({ ...one, live: undefined })),
  ];
  for (const [at, all] of sound.entries()) assert.equal(judged(pages, ...all), '', `case ${at}`);
});

test('pages behind a login cost no start of the live version once it is remembered', () => {
  const before = [page('/'), page('/private', GONE), ...each(leadsTo('/login'))];
  const suspects = (...all: PageComparison[]) =>
    pages.suspicion?.({ ...observed(...all), remembered: rememberedOf({ pages: before }) })?.pages?.length;
  assert.equal(pages.suspicion?.(observed(...before))?.pages?.length, 4);
  assert.equal(suspects(...before, page('/new', leadsTo('/login'))), undefined);
  assert.equal(suspects(...before, page('/new', GONE)), 5);
  assert.equal(suspects(page('/', leadsTo('/login'))), 1);
  assert.equal(suspects(...each(leadsTo('/install'))), 3);
});

function naming(script: number, ...paths: string[]): ReplayedPage {
  const missing: PageAssets['missing'] = paths.map((path) => ({ kind: 'script', path, status: 404 }));
  return { ...own('/'), assets: { present: { script, style: 1 }, missing } };
}

test('a missing asset stops if the page is left with less than in the live version', () => {
  const of = (candidate: ReplayedPage, live: ReplayedPage): string => judged(assets, page('/', candidate, live));
  assert.match(of(naming(1, '/static/app.3f2a9c.js'), naming(2)), /^stop: .*\/static\/app.3f2a9c.js answered 404/);
  assert.match(of(naming(2, '/custom.js'), naming(2)), /^warning/);
  assert.equal(of(naming(1, '/new.js'), naming(2, '/old.js')), '');
  assert.equal(of(naming(0, '/a.js', '/b.js'), naming(0, '/a.js')), '');
  assert.equal(of(naming(0, '/a.js'), GONE), '');
  assert.doesNotMatch(judged(assets, page('/reset/a8Kx2/', naming(0, '/reset/a8Kx2/a.js'), naming(1))), /a8Kx2/);
});

test('an asset that the live version lacked too costs no start of it', () => {
  const all = observed(page('/', naming(1, '/custom.js')));
  assert.equal(assets.suspicion?.(all)?.pages?.length, 1);
  assert.equal(assets.suspicion?.({ ...all, remembered: rememberedOf(all) }), null);
});
