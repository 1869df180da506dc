import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ChangeSettingsRequest } from '@idunn/client';
import { type Binding, parsePolicy } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { withCanaryPolicy } from './canary.ts';

test('the policy exists while it is planned, and stays only if the change is saved', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-canary-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'policies/shop-canary.toml');
  const shares = (): unknown => {
    const parsed = existsSync(file) ? parsePolicy(readFileSync(file), file) : null;
    return parsed?.ok && parsed.value.policy.rollout?.stages.map(({ share }) => share);
  };
  const change = (request: Omit<ChangeSettingsRequest, 'digest'>, policy?: string, failure?: Outcome<never>) =>
    withCanaryPolicy(
      directory,
      { target: 'shop', policy } as Binding,
      { digest: '', ...request },
      async () => failure ?? ok(shares()),
    );

  assert.deepEqual([await change({ canary: {}, dryRun: true }), shares()], [ok([10, 50]), undefined]);
  assert.deepEqual([await change({ canary: { shares: [5] } }), shares()], [ok([5]), [5]]);
  const failure = refused(refusal('request-invalid', 'It was not saved.'));
  assert.deepEqual([await change({ canary: {} }, 'shop-canary', failure), shares()], [failure, [5]]);
  assert.deepEqual([(await change({ canary: { shares: [50, 10] } }, 'shop-canary')).ok, shares()], [false, [5]]);
  assert.deepEqual([(await change({ canary: null }, 'strict')).ok, shares()], [false, [5]]);
  assert.deepEqual([await change({ canary: null }, 'shop-canary'), shares()], [ok([5]), undefined]);

  writeFileSync(file, 'schema = "idunn.policy/v1"\n');
  assert.equal((await change({ canary: {} })).ok, false);
  assert.equal(readFileSync(file, 'utf8'), 'schema = "idunn.policy/v1"\n');
});
