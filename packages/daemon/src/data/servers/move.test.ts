import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { removeTree } from '@idunn/kernel/ownership';
import { whyNotMoved } from './move.ts';

test('a server moves only to an empty directory, and after a backup of each stopped database', async (t) => {
  const to = mkdtempSync(join(tmpdir(), 'idunn-move-'));
  t.after(() => removeTree(to));
  const down = { since: '2030-01-02T00:00:00.000Z', revision: 'abc' };
  const targets = ['shop', 'unrelated'].map((target) => ({ target, down }));
  async function why(...times: readonly string[]): Promise<string> {
    const list = async (target: string) =>
      ({ ok: true, value: { backups: target === 'shop' ? times.map((takenAt) => ({ takenAt })) : [] } }) as never;
    return JSON.stringify(
      await whyNotMoved({ list }, targets, { to, owners: ['shop'] }, { hasFilesIn: async (path) => existsSync(path) }),
    );
  }
  assert.match(await why(), /idunn backup shop/);
  assert.match(await why('2030-01-01T00:00:00.000Z'), /idunn backup shop/);
  assert.equal(await why('2030-01-03T00:00:00.000Z'), 'null');
  mkdirSync(join(to, 'server/data'), { recursive: true });
  assert.match(await why('2030-01-03T00:00:00.000Z'), /files of an earlier server/);
});
