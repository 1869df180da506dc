import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ok, type Timers } from '@idunn/kernel';
import { FACTS } from '@idunn/stores/testing';
import { download } from './download.ts';
import type { RestoreOrder } from './repository.ts';

/** With these timers, all work seems to take five hours. */
const fiveHoursPass: Timers = {
  after(delayMs, fire) {
    const due = delayMs <= 5 * 3_600_000 ? setImmediate(fire) : undefined;
    return () => clearImmediate(due);
  },
};

const SNAPSHOT = { snapshot: 'any', subject: 'app', bytes: 5 };

test('a snapshot that takes hours to pack still becomes a backup file', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-fetch-'));
  t.after(() => rm(directory, { recursive: true }));
  async function restore(_snapshot: string, { directory: copy }: RestoreOrder) {
    await mkdir(join(copy, 'uploads'), { recursive: true });
    await writeFile(join(copy, 'uploads/photo'), 'large');
    return ok(await writeFile(join(copy, '.idunn-backup.json'), JSON.stringify(FACTS)));
  }
  const order = { ...SNAPSHOT, file: join(directory, 'app.tar.gz'), timers: fiveHoursPass };
  assert.partialDeepStrictEqual(await download({ restore, sizesOf: () => assert.fail() }, order), { ok: true });
  assert.deepEqual(await readdir(directory), ['app.tar.gz']);
});

test('a snapshot that is larger than the disk is refused before its download, unless it is mostly holes', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-fetch-'));
  t.after(() => rm(directory, { recursive: true }));
  const [bytes, tree] = [2 ** 50, join(directory, 'app')];
  const order = { ...SNAPSHOT, bytes, file: '/elsewhere/app.tar.gz', tree, timers: fiveHoursPass };
  const holding = (distinctBytes: number) => async () => ok({ distinctBytes, storedBytes: 1 });

  const tooLarge = await download({ restore: () => assert.fail(), sizesOf: holding(bytes) }, order);
  assert.match(tooLarge.ok ? '' : tooLarge.refusal.reason, /needs about 1048576\.1 GiB in .*; .* are free/);
  assert.deepEqual(await readdir(directory), []);

  async function restore(_snapshot: string, { directory: copy }: RestoreOrder) {
    await mkdir(copy);
    return ok(await writeFile(join(copy, '.idunn-backup.json'), '{}'));
  }
  assert.deepEqual(await download({ restore, sizesOf: holding(1) }, order), ok(tree));
  assert.deepEqual(await readdir(directory), ['app']);
});
