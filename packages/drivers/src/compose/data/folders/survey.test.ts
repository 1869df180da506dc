import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { linkSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { unfitFolders } from './survey.ts';

const MIB = 1_024 ** 2;

test('the smaller folders get the room first, and a file that has a copy needs none', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'survey-'));
  t.after(() => rmSync(root, { recursive: true }));
  const [data, copy, linked] = [join(root, 'data'), join(root, 'copy'), join(root, 'linked')];
  for (const [folder, mib] of [
    ['videos', 3],
    ['photos', 2],
  ] as const) {
    for (const top of [data, linked]) mkdirSync(join(top, folder), { recursive: true });
    writeFileSync(join(data, folder, '1.bin'), Buffer.alloc(mib * MIB, 1), { flush: true });
    linkSync(join(data, folder, '1.bin'), join(linked, folder, '1.bin'));
  }
  execFileSync('cp', ['-a', data, copy]);
  const rules = { linked: ['/videos', '/photos'], copied: [] };
  const unfit = (mib: number, ...copies: string[]) =>
    unfitFolders({ data, rules, copies, usableBytes: mib * MIB, restBytes: () => 0 });
  assert.deepEqual([unfit(6), unfit(4), unfit(1)], [[], ['/videos'], ['/photos', '/videos']]);
  assert.deepEqual(unfit(-1, copy), []);
  assert.deepEqual(unfit(4, linked), ['/videos'], 'a hard link is no copy');
});
