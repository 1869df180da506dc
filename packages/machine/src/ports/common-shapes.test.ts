import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { StaticPlan } from '@idunn/config';
import { staticPlan } from './common-shapes.ts';

test('an agent takes no static plan that names a file outside the site’s directory', () => {
  const plan = JSON.parse(
    readFileSync(new URL('../../../release/src/golden/static-plan-v1.json', import.meta.url), 'utf8'),
  ) as StaticPlan;
  const takes = (site: object) => staticPlan.safeParse({ ...plan, site: { ...plan.site, ...site } }).success;
  const carrying = (destination: string) => ({ carry: { source: '/srv/web/config.json', destination } });
  assert.deepEqual([{}, carrying('config.json')].map(takes), [true, true]);
  assert.deepEqual([carrying('../../agent.toml'), { artifact: '../..' }].map(takes), [false, false]);
});
