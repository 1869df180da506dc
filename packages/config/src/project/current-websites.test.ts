import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import type { Plan, ProjectContract } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';
import { differsOnlyInDomains, withCurrentDomains } from '../plan/domains.ts';
import { binding, factsFor, fleetOf, hostFacts, valueOf } from '../testing/documents.ts';
import { OUTLINE } from '../testing/project.ts';
import { unservedWebsiteWarnings } from './current-websites.ts';
import { compileProjectPlan } from './plan.ts';

const RELEASE = digestBytes('release');
const NO_WEBSITE = `schema = "idunn.binding/v1"
target = "shop"
source = { push = true, minimum_revision = "${'a'.repeat(40)}" }
state = { root = "/srv/almanac" }
[compose]
`;
const ONE = `${NO_WEBSITE}website = "web:80"
[route]\nlisten = { port = 8100 }\nnames = ["a.org"]
[rehearsal]\nreplay = "stop"\n[watch]\nroll_back = true\n`;
const further = (name: string, to: string): string =>
  `[compose.websites.${name}]\nto = "${to}"\nlisten = { port = 8100 }
names = ["${name}.a.org"]\nallow = ["10.0.0.0/8"]\n`;
const TWO = ONE + further('api', 'web:81');

function planOf(text: string): Plan {
  const bound = binding(text);
  const { website, websites } = bound.binding.compose ?? {};
  const api = websites?.['api'] && { websites: { api: { service: 'web', port: Number(websites['api'].to.slice(4)) } } };
  const contract = { ...OUTLINE.contract, ...(website === undefined && { website: null }), ...api };
  const inputs = { fleet: fleetOf(bound), machine: 'local', binding: bound, facts: factsFor({ digest: RELEASE }) };
  return valueOf(compileProjectPlan({ ...inputs, hostFacts: hostFacts({ uid: 0 }) }, { ...OUTLINE, contract }));
}

test('a rollback under an unchanged binding keeps its plan', () => {
  for (const text of [NO_WEBSITE, ONE, TWO]) {
    const plan = planOf(text);
    assert.equal(withCurrentDomains(plan, RELEASE, binding(text), plan), plan);
  }
});

test('a rollback gets today’s websites, whichever the earlier plan had', () => {
  for (const [before, today] of [
    [NO_WEBSITE, TWO],
    [ONE, TWO],
    [TWO, ONE],
    [TWO, `${TWO}login = {}\n`],
    [TWO.replace('[rehearsal]', 'login = {}\n[rehearsal]'), TWO],
  ] as const) {
    const [earlier, live] = [planOf(before), planOf(today)];
    const expected = { ...live, bindingDigest: earlier.bindingDigest, filesFrom: RELEASE };
    assert.deepEqual(withCurrentDomains(earlier, RELEASE, binding(today), live), expected);
    assert.equal(differsOnlyInDomains(earlier, live), true);
  }
});

test('a rollback keeps the earlier port of a website, and leaves out one whose service it lacks', () => {
  const today = binding(ONE + further('api', 'web:82') + further('admin', 'admin:80'));
  const plan = withCurrentDomains(planOf(TWO), RELEASE, today);
  assert.deepEqual(projectOf(plan.launch)?.websites, { api: { service: 'web', port: 81 } });
  assert.deepEqual(
    plan.route?.websites?.map(({ name }) => name),
    ['api'],
  );
  assert.match(unservedWebsiteWarnings(plan, today.binding).join(), /^This release has no service admin/);
});

test('a rollback does not lead the open first website to a container that was or is protected', () => {
  const services = ['web', 'tool'].map((name) => ({ name, image: null, isOneOff: false }));
  const planned = (text: string, service: string, more: Partial<ProjectContract> = {}): Plan => {
    const plan = planOf(text);
    const manager = { ...OUTLINE.contract, services, website: { service, port: 80 }, ...more };
    return { ...plan, launch: { ...plan.launch, manager } };
  };
  const firstAfter = (earlier: Plan, today: string, more?: Partial<ProjectContract>) => {
    const plan = withCurrentDomains(earlier, RELEASE, binding(today), planned(today, 'web', more));
    return projectOf(plan.launch)?.website?.service;
  };
  const open = ONE.replace('web:80', 'tool:80');
  const closed = open.replace('[route]', '[route]\nallow = ["10.0.0.0/8"]');
  const websites = { tool: { service: 'tool', port: 80 } };
  assert.equal(firstAfter(planned(open, 'tool'), ONE), 'tool');
  assert.equal(firstAfter(planned(closed, 'tool'), ONE), 'web');
  assert.equal(firstAfter(planned(open, 'tool'), ONE + further('tool', 'tool:80'), { websites }), 'web');
});

test('a rollback keeps a protected path closed, even if it lacks the path’s service', () => {
  const today = binding(`${ONE + further('admin', 'app:80').replace('admin.a.org', 'a.org')}prefixes = ["/admin"]\n`);
  const plan = withCurrentDomains(planOf(ONE), RELEASE, today);
  assert.partialDeepStrictEqual(plan.route?.websites, [{ prefixes: ['/admin'], allow: ['10.0.0.0/8'] }]);
  assert.equal(projectOf(plan.launch)?.websites, undefined);
  assert.match(unservedWebsiteWarnings(plan, today.binding).join(), /^This release has no service app/);
});

test('a rollback closes a port that has lost its grant, if planning would close it too', () => {
  const ports = [81, 82].map((port) => ({ service: 'web', port, listen: { host: '0.0.0.0', port: 7_000 + port } }));
  const plan = planOf(ONE);
  const manager = { ...OUTLINE.contract, ports, grants: ['port:0.0.0.0:7081-7082', 'root'] };
  function keptUnder(settings: string, websites = '') {
    const today = binding(ONE.replace('[compose]\n', `[compose]\n${settings}\n`) + websites);
    const earlier = { ...plan, launch: { ...plan.launch, manager } };
    const project = projectOf(withCurrentDomains(earlier, RELEASE, today).launch);
    return [project?.ports.map(({ port }) => port), project?.grants];
  }
  const granted = 'grants = ["root", "port:0.0.0.0:7082"]';
  assert.deepEqual(keptUnder(granted, further('api', 'web:81')), [[82], ['root']]);
  assert.deepEqual(keptUnder(`${granted}\nother_ports = "closed"`), [[82], ['root']]);
  assert.deepEqual(keptUnder(granted), [[81, 82], manager.grants]);
});
