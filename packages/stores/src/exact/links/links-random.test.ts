import assert from 'node:assert/strict';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { asRoot, content, Project, SNAPSHOT, UPLOADS } from '../testing/linked-project.ts';
import { unmountLayers } from './layers.ts';

const SEED = Number(process.env['IDUNN_TEST_SEED'] ?? 98);

const path = fc.array(fc.constantFrom('1', '2', 'c.log'), { minLength: 1, maxLength: 3 }).map((all) => all.join('/'));
const change = fc.record({ kind: fc.constantFrom('put', 'put', 'delete', 'move', 'database'), path, other: path });
const round = fc.record({
  fits: fc.boolean(),
  changes: fc.array(change, { maxLength: 5 }),
  how: fc.constantFrom({ checksCopy: false }, { checksCopy: false }, { checksCopy: true }, { hasIndex: false }),
});

/** Changes a tree as apps do that write no upload in place. A change that the tree does not allow is skipped. */
function apply(top: string, { kind, path: one, other }: typeof change extends fc.Arbitrary<infer T> ? T : never) {
  const at = (name: string): string => join(top, UPLOADS, name);
  try {
    if (kind === 'move') return fs.renameSync(at(one), at(other));
    fs.rmSync(at(one), { recursive: true, force: true });
    if (kind === 'delete') return;
    const file = kind === 'put' ? at(one) : at(`${one}/PG_VERSION`);
    fs.mkdirSync(dirname(file), { recursive: true });
    fs.writeFileSync(file, one + other);
  } catch (error) {
    assert.match(Object(error).code, /^E(?:NOENT|NOTDIR|ISDIR|EXIST|NOTEMPTY|INVAL)$/);
  }
}

test('after any changes, the snapshot equals the data, and every backup stays as it was', async () => {
  const run = fc.property(fc.array(round, { minLength: 2, maxLength: 5 }), async (rounds) => {
    const [project, backups] = [new Project(), new Map<string, unknown>()];
    for (const { changes, how, fits } of rounds) {
      project.fits = fits;
      for (const one of changes) apply(project.live, one);
      assert.deepEqual(content((await project.pass(SNAPSHOT, how)).to), content(project.live));
      if (backups.size < 2) backups.set(await project.backUp(), content(project.live));
    }
    for (const [file, then] of backups)
      assert.deepEqual(content((await project.restore(file, 'link-back')).data), then);
    await project.remove();
  });
  await fc.assert(run, { seed: SEED, numRuns: Number(process.env['IDUNN_TEST_RUNS'] ?? 12) });
});

test('after any changes to the data and on its overlay, the next overlay equals the data', asRoot, async () => {
  const run = fc.property(fc.array(fc.tuple(round, round), { minLength: 2, maxLength: 4 }), async (rounds) => {
    const project = new Project();
    for (const [live, onCopy] of rounds) {
      project.fits = live.fits;
      await project.pass('trial', { ...live.how, checksCopy: true });
      for (const one of live.changes) apply(project.live, one);
      await project.pass('trial', { checksCopy: false });
      const [data, before] = [await project.mounted(), content(project.live)];
      assert.deepEqual(content(data), before);
      for (const one of onCopy.changes) apply(data, one);
      assert.deepEqual(content(project.live), before);
      await unmountLayers(data);
    }
    await project.remove();
  });
  await fc.assert(run, { seed: SEED, numRuns: Number(process.env['IDUNN_TEST_RUNS'] ?? 12) });
});
