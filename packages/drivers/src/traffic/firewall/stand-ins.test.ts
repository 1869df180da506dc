import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { SEARCH_PATH } from './nft.ts';

/** Runs a program in a network that ends with it. */
const isolated = (...argv: readonly string[]) =>
  spawnSync('unshare', ['--net', ...argv], { encoding: 'utf8', env: { PATH: SEARCH_PATH }, timeout: 30_000 });
const skip = isolated('nft', 'add table ip t').status !== 0 && 'it needs nft and root';

test('the kernel turns each stand-in back into its client’s address', { skip }, () => {
  const clients = ['203.0.113.7', '198.51.100.255', '192.0.2.1', '10.200.3.4'];
  const program = join(import.meta.dirname, 'testing/connect-as.ts');
  const { stdout, stderr } = isolated(process.execPath, '--conditions=source', program, ...clients);
  assert.deepEqual(stdout.trim().split('\n'), clients, stderr);
});
