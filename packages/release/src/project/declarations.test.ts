import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileRoute, type Fleet, type ProjectOutline, parseBinding, type SourceFacts } from '@idunn/config';
import { ok, questionsOf } from '@idunn/kernel';
import type { DeclaredRoute } from '@idunn/schemas';
import type { ReleaseServicePorts } from '../service/ports.ts';
import { createDeclarationCheck } from './declarations.ts';

const { signal } = new AbortController();
const WEBSITE = { service: 'web', port: 80 };
const OPEN: DeclaredRoute = { by: 'Traefik', ...WEBSITE, domain: 'a.example', path: '', protections: [] };
const LOGIN = { ...OPEN, protections: [{ kind: 'basicauth' }] };
const OFFICE = { ...OPEN, protections: [{ kind: 'ipallowlist', allow: ['10.0.0.0/8'] }] };
const PASSWORD = `password = { user = "ada", hash = "scrypt:${'0'.repeat(32)}:${'0'.repeat(64)}" }`;

function binding(route = '', compose = '', accept: readonly string[] = []) {
  const text = `schema = "idunn.binding/v1"\ntarget = "shop"
accept = ${JSON.stringify(accept)}
[source]\npush = true\nminimum_revision = "${'1'.repeat(40)}"
[state]\nroot = "/data"\n[compose]\nwebsite = "web:80"\n${compose}\n[route]\nlisten = { port = 8080 }\n${route}\n`;
  const parsed = parseBinding(text, '/shop.toml');
  return parsed.ok ? parsed.value : assert.fail(parsed.refusal.reason);
}

/** A project whose serving commit declares `before`, and was deployed with the binding `servedWith`. */
function project(before: readonly DeclaredRoute[], servedWith = binding()) {
  const launch = { manager: { driver: 'compose', website: WEBSITE } };
  const plan = { source: { tree: 'old' }, launch, route: compileRoute(servedWith, undefined) };
  const fleet = { bindings: new Map([['shop', servedWith]]) } as unknown as Fleet;
  const served = async () => ({ plan }) as unknown as Awaited<ReturnType<ReleaseServicePorts['served']>>;
  const check = createDeclarationCheck({ served, fleet: () => fleet }, async () => ok(before));
  return {
    incidents: () => check.droppedWhileServing('shop', signal),
    /** The consents that a deployment of this tree asks for. */
    asks: async (tree: string, read: Partial<ProjectOutline>, bound = servedWith): Promise<readonly string[]> => {
      const outline = { contract: { website: WEBSITE }, warnings: [], ...read } as unknown as ProjectOutline;
      const checked = await check.check(bound, { tree } as SourceFacts, outline, {}, signal);
      return checked.ok ? [] : questionsOf(checked.refusal).map(({ consent }) => consent);
    },
    deploy: async (declared: readonly DeclaredRoute[], bound = servedWith, website = WEBSITE): Promise<string> => {
      const outline = { contract: { website }, declared, warnings: [] } as unknown as ProjectOutline;
      const checked = await check.check(bound, { tree: 'new' } as SourceFacts, outline, {}, signal);
      return checked.ok ? checked.value.warnings.join('\n') : `refused: ${checked.refusal.remedy}`;
    },
  };
}

test('a new protection stops a deployment until it is enforced or waived', async () => {
  const { deploy } = project([OPEN]);
  assert.match(
    await deploy([LOGIN]),
    /^refused: .*password set shop --no-restart.* --grant unprotected:web:basicauth$/,
  );
  assert.equal(await deploy([LOGIN], binding(PASSWORD)), '');
  assert.equal(await deploy([LOGIN], binding('', 'grants = ["unprotected:web:basicauth"]')), '');
  assert.match(await deploy([OFFICE], binding(PASSWORD)), /^refused: .*domain allow shop 10\.0\.0\.0\/8/);
  assert.match(await deploy([OFFICE], binding('allow = ["10.0.0.0/7"]')), /^refused/);
  assert.equal(await deploy([OFFICE], binding('allow = ["10.1.2.3"]')), '');
  assert.match(await project([LOGIN], binding(PASSWORD)).deploy([LOGIN], binding()), /^refused/);
});

test('a protection that the serving version drops too is an incident and a warning, and stops nothing', async () => {
  const { deploy, incidents } = project([LOGIN]);
  assert.match(JSON.stringify(await incidents()), /web relies on Traefik to keep visitors out \(basicauth\)/);
  assert.match(await deploy([LOGIN]), /^web relies on Traefik/);
  assert.match(await deploy([LOGIN, OFFICE]), /^refused: .* --grant unprotected:web:ipallowlist$/);
  assert.deepEqual(await project([LOGIN], binding(PASSWORD)).incidents(), ok([]));
});

test('the project’s own proxy enforces a login, but not a list that has Docker’s addresses', async () => {
  const { deploy } = project([]);
  const behind = (route: DeclaredRoute) =>
    deploy([{ ...route, proxy: 'proxy' }], binding(), { service: 'proxy', port: 80 });
  assert.equal(await behind(LOGIN), '');
  assert.match(await behind({ ...OPEN, protections: [{ kind: 'ipallowlist', allow: ['172.16.0.0/12'] }] }), /^refused/);
  assert.match(await deploy([{ ...LOGIN, proxy: 'proxy' }]), /^refused/);
});

test('a commit claims no domain, and the one that adds it gets the command', async () => {
  const api = { ...OPEN, service: 'api', path: '/api', stripsPath: true } as const;
  assert.match(
    await project([OPEN]).deploy([OPEN, api]),
    /^This commit .* add shop a\.example\/api --to api:80 --strip-prefix$/,
  );
  assert.equal(await project([OPEN, api]).deploy([OPEN, api]), '');
});

test('a rule that the router does not apply asks once, and never keeps the serving files from starting', async () => {
  const { asks } = project([OPEN]);
  const unread = [{ name: 'traefik:middleware:slow', text: 'It is lost.' }];
  assert.deepEqual(await asks('new', { unread }), ['ignore:traefik:middleware:slow']);
  assert.deepEqual(await asks('new', { unread }, binding('', '', ['ignore:traefik:middleware:slow'])), []);
  assert.deepEqual(await asks('old', { unread }), []);
});

test('a commit that rewrites the paths of a website asks, until the binding does the same', async () => {
  const { asks } = project([OPEN]);
  const declared = [{ ...OPEN, addsPath: '/v2' }];
  assert.deepEqual(await asks('new', { declared }), ['ignore:rewrite:web']);
  assert.deepEqual(await asks('new', { declared }, binding('add_prefix = "/v2"')), []);
});
