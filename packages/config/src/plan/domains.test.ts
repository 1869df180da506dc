import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '../model/plan.ts';
import { examplePlan } from '../testing/documents.ts';
import { differsOnlyInDomains } from './domains.ts';

function planFor(name: string, api: string): Plan {
  const plan = examplePlan();
  assert.ok(plan.route);
  const environment = {
    ALLOWED_HOSTS: { literal: name },
    SITE_URL: { literal: `https://${name}` },
    API_URL: { literal: api },
  };
  return { ...plan, route: { ...plan.route, names: [name] }, launch: { ...plan.launch, environment } };
}

test('a changed URL of another system is more than a change of domains, so a rollback can undo it', () => {
  const before = planFor('a.example', 'https://api.example');
  assert.equal(differsOnlyInDomains(before, planFor('b.example', 'https://api.example')), true);
  assert.equal(differsOnlyInDomains(before, planFor('b.example', 'https://wrong.example')), false);
});
