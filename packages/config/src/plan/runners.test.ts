import assert from 'node:assert/strict';
import { test } from 'node:test';
import { binding, change, docsExample, recipe } from '../testing/documents.ts';
import { compileRunners } from './runners.ts';

test('a step is told what its recipe asks for, and beside it how the machine reaches the network', () => {
  const given = 'environment = { NODE_EXTRA_CA_CERTS = "/ca.pem", https_proxy = "http://proxy:3128", OTHER = "x",';
  const bound = binding(change(docsExample('binding'), 'environment = {', given));
  const [grant] = Object.values(compileRunners(recipe().recipe, bound.binding));
  const { BUILD_MODE: asked, PATH: path, ...more } = grant?.environment ?? {};
  assert.ok(asked !== undefined && path !== undefined);
  assert.deepEqual(more, { NODE_EXTRA_CA_CERTS: '/ca.pem', https_proxy: 'http://proxy:3128' });
});
