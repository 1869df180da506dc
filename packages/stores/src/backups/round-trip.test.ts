import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { removeTree } from '@idunn/kernel/ownership';
import { asProgram } from '@idunn/kernel/testing';
import * as fc from 'fast-check';
import { copyState } from '../copy/copy-state.ts';
import { FACTS, STATE } from './testing/state.ts';
import { databases, describe, plant, trees } from './testing/trees.ts';
import { unpack, writeNewRows } from './unpack.ts';
import { writeArchive } from './write-archive.ts';

const RUNS = { seed: Number(process.env['SEED'] ?? 1), numRuns: Number(process.env['RUNS'] ?? 12) };

const storesIn = (root: string): readonly string[] => STATE.stores.flatMap(({ path }) => describe(root, path));

test('generated trees and databases come back from a backup equal, and the state stays as it was', async () => {
  const property = fc.property(trees, databases, async (tree, database) => {
    await using ends = new AsyncDisposableStack();
    const top = ends.adopt(mkdtempSync(join(tmpdir(), 'idunn round trip ')), removeTree);
    const [from, to, file, back] = [join(top, 'state'), join(top, 'copy'), join(top, 'backup'), join(top, 'back')];
    mkdirSync(join(from, 'uploads'), { recursive: true });
    asProgram(join(from, 'app.db'), database);
    plant(join(from, 'uploads'), tree, top);
    const before = storesIn(from);

    const copied = await copyState({ from, to, stores: STATE.stores, limitBytes: 1e9, isKept: true });
    assert.ok(copied.kind === 'copied' && copied.losses?.length === 0, JSON.stringify(copied));
    assert.deepEqual([storesIn(from), readdirSync(from)], [before, ['app.db', 'uploads']]);
    writeFileSync(file, '');
    await writeArchive(to, file, FACTS);
    must(await unpack(file, back, STATE));
    writeNewRows(back, STATE, { epoch: 1, stateSchema: STATE.schema });
    assert.deepEqual(storesIn(back), before);
  });
  await fc.assert(property, RUNS);
});
