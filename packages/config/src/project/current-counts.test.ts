import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import type { Plan, ProjectContract } from '../model/plan.ts';
import { differsOnlyInDomains } from '../plan/domains.ts';
import { binding, factsFor, fleetOf, hostFacts, valueOf } from '../testing/documents.ts';
import { OUTLINE } from '../testing/project.ts';
import { withCurrentCounts } from './current-counts.ts';
import { compileProjectPlan } from './plan.ts';

const RELEASE = digestBytes('release');
const services = ['web', 'worker'].map((name) => ({ name, image: null, isOneOff: false }));

const bindingWith = (counts = '', state = '') =>
  binding(`schema = "idunn.binding/v1"
target = "shop"
source = { push = true, minimum_revision = "${'a'.repeat(40)}" }
state = { root = "/srv/almanac"${state} }
route = { listen = { port = 8100 } }
[compose]
website = "web:80"
${counts && `replicas = { ${counts} }`}`);

function planOf(counts: Partial<ProjectContract>): Plan {
  const bound = bindingWith();
  const inputs = { fleet: fleetOf(bound), machine: 'local', binding: bound, facts: factsFor({ digest: RELEASE }) };
  const contract = { ...OUTLINE.contract, services, ...counts };
  return valueOf(compileProjectPlan({ ...inputs, hostFacts: hostFacts({ uid: 0 }) }, { ...OUTLINE, contract }));
}

const SCALED = { replicas: { web: 4 }, fileReplicas: { web: 2 }, scale: { worker: 3 } };

test('a rollback gets the binding’s numbers of today, and otherwise those of its own compose file', () => {
  const cases: readonly (readonly [Partial<ProjectContract>, string, Partial<ProjectContract>])[] = [
    [{ replicas: { web: 2 } }, 'web = 4, worker = 3, added = 2', SCALED],
    [SCALED, '', { replicas: { web: 2 } }],
    [SCALED, 'web = 1', { replicas: { web: 1 }, fileReplicas: { web: 2 } }],
    [{}, 'web = 2', { replicas: { web: 2 }, fileReplicas: { web: 1 } }],
    [{ replicas: { web: 2 }, fileReplicas: { web: 1 } }, '', {}],
    // The website has been removed, and a further replica cannot start without one.
    [{ replicas: { worker: 3 } }, '', {}],
    [{ replicas: { worker: 3 } }, 'worker = 3', { scale: { worker: 3 } }],
  ];
  for (const [before, today, after] of cases) {
    const current = withCurrentCounts(planOf(before), RELEASE, bindingWith(today).binding);
    assert.deepEqual(current, { ...planOf(after), filesFrom: RELEASE });
  }
});

test('a rollback keeps its plan under the same numbers, and if it undoes shared_writers', () => {
  const plan = planOf(SCALED);
  assert.equal(withCurrentCounts(plan, RELEASE, bindingWith('web = 4, worker = 3').binding), plan);
  assert.equal(withCurrentCounts(plan, RELEASE, bindingWith('web = 9', ', shared_writers = true').binding), plan);
});

test('a rollback skips a release that only has other numbers', () => {
  assert.equal(differsOnlyInDomains(planOf({}), planOf(SCALED)), true);
  assert.equal(differsOnlyInDomains(planOf({ profiles: ['more'] }), planOf(SCALED)), false);
});
