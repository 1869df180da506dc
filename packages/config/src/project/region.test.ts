import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BindingDocument } from '../binding/parse.ts';
import { compileRoute } from '../plan/route.ts';
import { explicitWaits, withMoveHold } from '../plan/waits.ts';
import { binding, fleetOf } from '../testing/documents.ts';
import { OUTLINE } from '../testing/project.ts';
import { withWrittenJobs, writtenJobsOf } from './jobs.ts';
import { checkProjectInRegion, homePortWarnings, hostResourcesIn, tiedByNetworks } from './region.ts';

const textOf = (target: string, grants: readonly string[], more: string): string => `schema = "idunn.binding/v1"
target = "${target}"
source = { push = true, minimum_revision = "${'a'.repeat(40)}" }
state.root = "/srv/${target}"
[compose]
grants = ${JSON.stringify(grants)}
${more}`;
const project = (...parts: Parameters<typeof textOf>): BindingDocument => binding(textOf(...parts));

function faultsOf(bound: BindingDocument, ...others: readonly BindingDocument[]): string {
  const bindings = new Map([bound, ...others].map((one) => [one.binding.target, one]));
  const inputs = { fleet: { ...fleetOf(bound), bindings }, binding: bound };
  const faults = checkProjectInRegion(inputs, { grants: [...(bound.binding.compose?.grants ?? [])] });
  return faults.map(({ message, remedy }) => `${message}. ${remedy}`).join('\n');
}

test('what belongs to one machine needs the operator’s word', () => {
  const moving = ['root', 'port:0.0.0.0:5432', 'port:127.0.0.1:53/udp', 'host-path:/etc/localtime:ro', 'cap:NET_ADMIN'];
  const staying = [
    'host-path:/srv/Fotos 2027:ro',
    'device:/dev/dri',
    'external-volume:old',
    'port:10.0.0.11:5432',
    'gpus',
  ];
  assert.deepEqual(hostResourcesIn([...moving, ...staying]), staying);
  assert.match(faultsOf(project('shop', ['device:/dev/dri'], '[region]')), /uses device:.*same_host_resources = true/);
  assert.equal(faultsOf(project('shop', ['device:/dev/dri'], '[region]\nsame_host_resources = true')), '');
  assert.equal(faultsOf(project('shop', ['device:/dev/dri'], '')), '');
});

test('projects that share a network are in the region together, and move as one', () => {
  const grants = ['shared-network:backend'];
  const [shop, store] = [project('shop', grants, '[region]'), project('store', grants, '')];
  assert.match(faultsOf(shop, store), /with store, and only one is in the region/);
  assert.match(faultsOf(store, shop), /with shop, and only one is in the region/);
  assert.equal(faultsOf(shop, project('store', grants, '[region]')), '');
  const region = { warmCopies: 1, group: null, filesEveryMs: null };
  assert.deepEqual(tiedByNetworks({ region }, { ...OUTLINE.contract, grants }).region?.beside, ['network:backend']);
  assert.deepEqual(tiedByNetworks({}, { ...OUTLINE.contract, grants }), {});
});

test('a published port gets a warning in a region', () => {
  const contract = { ...OUTLINE.contract, grants: ['port:0.0.0.0:5432', 'port:0.0.0.0:53/udp'] };
  assert.match(homePortWarnings(project('shop', [], '[region]'), contract).join(), /^Port 5432, 53\/udp is open only/);
  assert.deepEqual(homePortWarnings(project('shop', [], ''), contract), []);
});

test('a move holds a project’s requests as long as a deployment, unless the binding says how long', () => {
  const holdMs = (more: string, mayStartSlowly: boolean): number | undefined => {
    const bound = project('shop', [], `[region]\n[route]\nlisten = { host = "0.0.0.0", port = 80 }\n${more}`);
    return withMoveHold(compileRoute(bound, 'http') ?? assert.fail(), explicitWaits(bound), mayStartSlowly).moveHold
      ?.holdMs;
  };
  assert.deepEqual([holdMs('', true), holdMs('', false), holdMs('hold_ms = 5000', true)], [600_000, 60_000, 5_000]);
});

test('a binding gets exactly the jobs of another, in whatever form it has its own', () => {
  const jobs = { dump: { service: 'db', schedule: '@daily', command: ['sh', '-c', 'echo "ä" > /x'] } };
  const forms = [
    '',
    '[compose.jobs.old]\r\nservice = "web"\r\nschedule = "@hourly"\r\n[region]',
    'jobs = { old = { service = "web", schedule = "@hourly" } }',
    'jobs.old = { service = "web", schedule = "@hourly" }',
  ];
  for (const form of forms) {
    const edited = withWrittenJobs(textOf('shop', [], form), jobs);
    assert.deepEqual(writtenJobsOf(edited), jobs, form);
    assert.deepEqual(binding(edited).binding.region, project('shop', [], form).binding.region);
    assert.equal(withWrittenJobs(edited, jobs), edited);
    assert.deepEqual(writtenJobsOf(withWrittenJobs(edited, {})), {});
  }
});
