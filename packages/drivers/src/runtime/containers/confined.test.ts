import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whyNoCapabilities } from './confined.ts';

test('only Docker without a root refuses capabilities, and names both steps that give them', () => {
  const start = { capabilities: ['NET_ADMIN', 'NET_RAW'], request: { target: 'monitor' } } as never;
  const why = (isPodman: boolean, hasRoot: boolean) => whyNoCapabilities(start, { isPodman }, hasRoot);
  assert.deepEqual([why(true, false), why(false, true)], [null, null]);
  assert.match(why(false, false)?.remedy ?? '', /up monitor --allow-root.*setcap cap_net_admin,cap_net_raw\+ep/);
});
