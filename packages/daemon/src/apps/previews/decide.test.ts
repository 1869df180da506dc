import assert from 'node:assert/strict';
import { test } from 'node:test';
import { follow, together } from './decide.ts';
import type { PreviewRecord } from './record.ts';

const ref = (name: string) => (name.startsWith('refs/') ? name : `refs/heads/${name}`);
const preview = (name: string, commit: string, isRemoved = false) =>
  ({ ref: ref(name), wish: { commit, isRemoved } }) as PreviewRecord;

function look(heads: Record<string, string>, seen: readonly string[] | null, previews: PreviewRecord[] = [], max = 5) {
  const all = new Map(Object.entries(heads).map(([name, commit]) => [ref(name), commit]));
  return follow({ heads: all, ownRef: ref('main'), seen }, previews, { branches: ['f*', 'main'], max });
}

test('a branch gets a preview by a push, and not by being there', () => {
  const first = look({ main: '1', f1: '1', other: '1' }, null);
  assert.deepEqual(first.deploy, []);
  const pushed = look({ main: '2', f1: '2', f2: '1', other: '2' }, first.seen);
  assert.deepEqual(pushed.deploy, [
    [ref('f1'), '2'],
    [ref('f2'), '1'],
  ]);
  // Both were removed since, by hand or for their age.
  assert.deepEqual(look({ f1: '2', f2: '1' }, pushed.seen, [preview('f1', '2', true)]).deploy, []);
});

test('a preview follows its branch without a pattern, and a pull request never moves', () => {
  const previews = [preview('other', '1'), preview('refs/pull/1/head', '1'), preview('gone', '1')];
  const changes = look({ other: '2', 'refs/pull/1/head': '2', 'refs/pull/2/head': '2' }, [], previews);
  assert.deepEqual([changes.deploy, changes.remove], [[[ref('other'), '2']], [previews[2]]]);
});

test('a branch waits for room, and takes that of a deleted one', () => {
  const full = look({ f1: '1', f2: '1' }, [], [preview('f1', '1')], 1);
  assert.deepEqual([full.deploy, full.waiting], [[], [ref('f2')]]);
  assert.deepEqual(look({ f2: '1' }, full.seen, [preview('f1', '1')], 1).deploy, [[ref('f2'), '1']]);
});

test('a later commit keeps what an earlier migration showed, and a second migration proves no survival', () => {
  const [mild, breaking] = [true, false].map((one) => ({ oldVersionSurvives: one, pauseMs: one ? 0 : 40 }));
  assert.deepEqual(together(breaking ?? null, null), breaking);
  assert.deepEqual(together(breaking ?? null, mild ?? null), breaking);
  assert.deepEqual(together(mild ?? null, mild ?? null), { oldVersionSurvives: null, pauseMs: 0 });
});
