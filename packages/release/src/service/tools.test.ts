import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PlanInputs } from '@idunn/config';
import type { ReleaseServicePorts } from './ports.ts';
import { toolsOfProduction } from './tools.ts';

test('a preview knows the pins of its production and of that one’s parts, and no other service does', async () => {
  const pins: Record<string, string> = { shop: 'node', 'shop-redis': 'redis', other: 'python' };
  const served = (async (target: string) =>
    pins[target] ? { plan: { tools: [{ name: pins[target] }] } } : null) as unknown as ReleaseServicePorts['served'];
  const fleet = { parts: new Map([['shop', [{ target: 'shop-redis' }, { target: 'shop-never-served' }]]]) };
  const namesFor = async (binding: object): Promise<string[]> => {
    const tools = await toolsOfProduction({ served }, { fleet, binding: { binding } } as unknown as PlanInputs);
    return tools.map(({ name }) => name);
  };
  assert.deepEqual(await namesFor({ target: 'shop-fix-redis', preview_of: 'shop' }), ['node', 'redis']);
  assert.deepEqual(await namesFor({ target: 'shop-redis', part_of: 'shop' }), []);
});
