import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repeatsFailure } from './crash-loops.ts';

const boot = (pid: number): string[] => [
  `[06:00:${pid}] [${pid}] [INFO] Booting worker with pid: ${pid}`,
  "ERROR [flask_migrate] Error: Can't locate revision identified by 'c941aaca38c2'",
  `[06:00:${pid}] [1] [ERROR] Worker (pid:${pid}) exited with code 1`,
];

test('a worker that fails again and again is a loop', () => {
  assert.equal(repeatsFailure([...boot(10), ...boot(11)], [...boot(30), ...boot(31)]), true);
});

test('a migration is no loop, whether it is silent, counts its rows or goes on to another step', () => {
  assert.equal(repeatsFailure(boot(10), boot(10)), false);
  assert.equal(repeatsFailure(['copied 1000 rows'], ['copied 1000 rows', 'copied 2000 rows']), false);
  assert.equal(repeatsFailure(boot(10), [...boot(11), 'Applying shop.0002_coupon']), false);
  assert.equal(
    repeatsFailure(['0 errors', 'copied 1000 rows'], ['0 errors', 'copied 1000 rows', 'copied 2000 rows']),
    false,
  );
});
