// A real restic repository in a temporary folder.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import type { TestContext } from 'node:test';
import { ResticRepository, type ResticSettings } from '../data/offsite/restic/repository.ts';

const INSTALLED = join(import.meta.dirname, '../../../../node_modules/.cache/restic/bin');
const places = [INSTALLED, ...(process.env['PATH'] ?? '').split(delimiter)];
const program = places.map((place) => join(place, 'restic')).find(existsSync) ?? '';
export const skip = (process.platform !== 'linux' || program === '') && 'it needs Linux and restic';

export async function newRepository(t: TestContext): Promise<ResticSettings> {
  const home = await mkdtemp(join(tmpdir(), 'idunn-restic-'));
  t.after(() => execFileSync('rm', ['-rf', home]));
  const settings = { program, home, location: { repository: join(home, 'place'), args: [], env: {} }, password: 'a' };
  assert.partialDeepStrictEqual(await new ResticRepository(settings).open(), { ok: true });
  return settings;
}
