import assert from 'node:assert/strict';
import { test } from 'node:test';
import { droppedProtections } from '@idunn/config';
import type { DeclaredRoute, ProjectSurvey, ProposedWebsite } from '@idunn/schemas';
import * as fc from 'fast-check';
import { portIn, servedNames, serviceIn, withProtections } from './declared-websites.ts';
import { websiteCandidates } from './first-website.ts';
import { domainCommands, proposeWebsites, websitesNamed, withOnly, withSiblings } from './proposal.ts';

type Service = ProjectSurvey['services'][number];

/** `80:3000` is published, and `3000` only exposed. */
const service = (name: string, ports: string, more: Partial<Service> = {}): Service => ({
  name,
  image: null,
  isOneOff: false,
  dependsOn: [],
  ports: (ports.match(/\S+/g) ?? []).map((text) => {
    const [port = 0, published = null] = text.split(':').map(Number).toReversed();
    return { port, published, protocol: 'tcp', host: '0.0.0.0' };
  }),
  ...more,
});

function shownAmong(...services: Service[]): string | undefined {
  const { choices, isShown } = websiteCandidates({ services }, false);
  return isShown ? choices[0]?.service : undefined;
}

test('a container is the website only if the file shows that', () => {
  const api = service('api', '5000:5000');
  assert.equal(shownAmong(api, service('pages', '5150:80')), undefined);
  assert.equal(shownAmong(api, service('pages', '5150:80', { calls: ['api'] })), 'pages');
  assert.equal(shownAmong(api, service('pages', '5150:80', { dependsOn: ['api'] })), 'pages');
  assert.equal(shownAmong(api, service('pages', '5150:80', { image: 'nginx:alpine' })), 'pages');
  assert.equal(shownAmong(api, service('pages', '80:3000')), 'pages');
  assert.equal(shownAmong(api, service('worker', '')), 'api');
});

test('an admin tool is the website only of a project that has no other app', () => {
  const grafana = service('charts', '3000:3000', { image: 'grafana/grafana' });
  assert.equal(shownAmong(grafana, service('db', '5432', { image: 'postgres' })), 'charts');
  assert.equal(shownAmong(grafana, service('app', '')), undefined);
  assert.equal(shownAmong(service('app', '3000'), service('admin', '8080', { dependsOn: ['app'] })), undefined);
  assert.equal(shownAmong(service('app', '3000'), service('admin', '80:80')), undefined);
});

const LOGIN = { protections: [{ kind: 'basicauth' }] };
const route = (name: string, address: string, more: Partial<DeclaredRoute> = {}): DeclaredRoute => {
  const [, domain = '', path = ''] = /^([^/]*)(.*)/.exec(address) ?? [];
  return { by: 'Traefik', service: name, port: 80, domain: domain || null, path, protections: [], ...more };
};
const surveyOf = (...routes: DeclaredRoute[]) => ({
  services: [...new Set(routes.map((one) => one.service))].map((name) => service(name, '')),
  declared: { routes, unread: [], proxies: [] },
});
const lineOf = ({ names, prefixes, to, site, passwordFor = [], allow = [] }: ProposedWebsite): string =>
  [`${names.join()}${prefixes.join()} > ${to}`, `(${site})`, ...passwordFor, ...allow].join(' ');

test('routes become websites: the main one first, the paths of a domain together, and each protection kept', () => {
  const lists = [
    { kind: 'ipallowlist', allow: ['10.0.0.0/8', '::1'] },
    { kind: 'ipwhitelist', allow: ['10.1.0.0/16'] },
  ];
  const { websites, isMainShown } = proposeWebsites(
    surveyOf(
      route('api', 'a.example/api', { stripsPath: true }),
      route('tool', 'tool.a.example'),
      route('tool', 'tool.a.example', { protections: lists }),
      route('docs', 'docs.a.example'),
      route('web', 'a.example'),
      route('web', 'www.a.example', { redirectsTo: 'a.example' }),
      route('web', 'a.example/admin', LOGIN),
    ),
  );
  assert.deepEqual(websites.map(lineOf), [
    'a.example,www.a.example > web:80 (a.example)',
    'a.example/api > api:80 (a.example)',
    'tool.a.example > tool:80 (tool.a.example) 10.1.0.0/16',
    'docs.a.example > docs:80 (docs.a.example)',
    'a.example/admin > web:80 (a.example) basicauth',
  ]);
  assert.ok(isMainShown);
  assert.deepEqual(
    websites.slice(0, 2).flatMap((one) => domainCommands('shop', one)),
    [
      'idunn domain add shop a.example --to web:80 --redirect',
      'idunn domain add shop a.example/api --to api:80 --strip-prefix',
    ],
  );
  assert.equal(proposeWebsites(surveyOf(route('one', 'a.example'), route('two', 'b.example'))).isMainShown, false);
});

test('a named website gets the declared protections, and only on the paths that have them', () => {
  const survey = surveyOf(
    route('web', 'a.example'),
    route('web', 'a.example/admin', LOGIN),
    route('tool', 'b.example', LOGIN),
  );
  const named = (to: string, grants: string[] = []) =>
    withProtections(withSiblings(websitesNamed([{ domain: 'c.example', path: '', to }]), survey), survey, grants).map(
      lineOf,
    );
  assert.deepEqual(named('web:80'), [
    'c.example > web:80 (c.example)',
    'c.example/admin > web:80 (c.example) basicauth',
  ]);
  assert.deepEqual(named('tool:80'), ['c.example > tool:80 (c.example) basicauth']);
  assert.deepEqual(named('tool:80', ['unprotected:tool:basicauth']), ['c.example > tool:80 (c.example)']);
});

test('a container that the file protects under a stripped path is protected under another path too', () => {
  const survey = surveyOf(route('web', 'a.example'), route('tool', 'a.example/pma', { ...LOGIN, stripsPath: true }));
  for (const domain of ['a.example', 'b.example']) {
    const [website] = withProtections(websitesNamed([{ domain, path: '/db', to: 'tool:80' }]), survey);
    assert.deepEqual(website?.passwordFor, ['basicauth']);
  }
});

test('an open path under another name does not open the whole of a protected container', () => {
  for (const hook of [route('app', 'b.example/hook'), route('app', 'b.example', { isPartial: true })])
    for (const domain of ['b.example', 'c.example']) {
      const named = websitesNamed([{ domain, path: '', to: 'app:80' }]);
      const [website] = withProtections(named, surveyOf(route('app', 'a.example', LOGIN), hook));
      assert.deepEqual(website?.passwordFor, ['basicauth']);
    }
});

test('an open admin tool is not shown to be the main website beside a protected app', () => {
  const survey = surveyOf(route('app', 'app.a.example', LOGIN), route('adminer', 'db.a.example'));
  assert.equal(proposeWebsites(survey).isMainShown, false);
});

test('whatever a file declares, its proposal has each address once, and drops no protection', async () => {
  const anyRoute = fc
    .tuple(
      fc.constantFrom('web', 'api'),
      fc.constantFrom('', 'a.example', 'b.example'),
      fc.constantFrom('', '/api', '/api/admin'),
      fc.constantFrom<Partial<DeclaredRoute>>(
        {},
        {},
        LOGIN,
        { ...LOGIN, isPartial: true },
        { protections: [{ kind: 'list', allow: ['10.0.0.0/8'] }] },
      ),
    )
    .map(([name, domain, path, more]) => route(name, domain + path, more));
  await fc.assert(
    fc.property(fc.array(anyRoute, { maxLength: 6 }), fc.boolean(), (routes, takesDomains) => {
      const survey = surveyOf(...routes);
      const { websites } = proposeWebsites(survey);
      const granted = takesDomains ? websites : withProtections(withOnly(websites, []), survey);
      const served = granted.map((one) => ({
        service: serviceIn(one),
        port: portIn(one),
        names: one.names.length > 0 ? servedNames(one) : [`:${one.site}`],
        prefixes: one.prefixes,
        hasPassword: one.passwordFor !== undefined,
        allow: one.allow,
      }));
      const addresses = served.flatMap(({ names, prefixes }) => names.map((name) => name + prefixes.join()));
      assert.equal(new Set(addresses).size, addresses.length);
      assert.deepEqual(droppedProtections(routes, served), []);
    }),
    { seed: 96, numRuns: 1_000 },
  );
});
