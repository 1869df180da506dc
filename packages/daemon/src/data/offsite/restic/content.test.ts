import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ok, type Timers } from '@idunn/kernel';
import { FACTS } from '@idunn/stores/testing';
import { saveAsBackup } from './content.ts';

/** With these timers, all work seems to take five hours. */
const fiveHoursPass: Timers = {
  after(delayMs, fire) {
    const due = delayMs <= 5 * 3_600_000 ? setImmediate(fire) : undefined;
    return () => clearImmediate(due);
  },
};

test('a snapshot that takes hours to pack still becomes a backup file', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-fetch-'));
  t.after(() => rm(directory, { recursive: true }));
  async function restore(_snapshot: string, copy: string) {
    await mkdir(join(copy, 'uploads'), { recursive: true });
    await writeFile(join(copy, 'uploads/photo'), 'large');
    return ok(await writeFile(join(copy, '.idunn-backup.json'), JSON.stringify(FACTS)));
  }
  const order = { snapshot: 'any', file: join(directory, 'app.tar.gz'), timers: fiveHoursPass };
  assert.partialDeepStrictEqual(await saveAsBackup({ restore }, order), { ok: true });
  assert.deepEqual(await readdir(directory), ['app.tar.gz']);
});
