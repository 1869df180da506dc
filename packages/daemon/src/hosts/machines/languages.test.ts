import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HostFacts } from '@idunn/config';
import type { HostPort } from '@idunn/release';
import { whyOtherLanguage } from './languages.ts';

test('a service does not arrive on another series of its language', async () => {
  for (const [path, old, next, isRefused] of [
    ['/usr/bin/node', '22.3.0', '18.19.0', true],
    ['/usr/bin/node', '22.3.0', '22.16.1', false],
    ['/usr/bin/python3', '3.11.2', '3.13.5', true],
    ['/usr/bin/python3', '3.11.2', '3.11.9', false],
    ['/usr/bin/ruby', '3.1.0', undefined, false],
  ] as const) {
    const having = (version?: string): HostPort => ({
      look: async () => ({ versions: { [path]: version } }) as unknown as HostFacts,
    });
    const to = { name: 'web2', host: having(next) };
    const why = await whyOtherLanguage({ target: 'shop', programs: [path] }, having(old), to);
    assert.equal(why !== null, isRefused, `${path} ${next}`);
  }
});
