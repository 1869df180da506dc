import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ok, systemTimers } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { ComposeContext } from '../context.ts';
import { ProjectDataCopy } from './project-copy.ts';
import { betweenFreezes } from './thaw.ts';

test('no job starts between a freeze and the two lists of its containers', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'copy-'));
  t.after(() => removeTree(home));
  const paths = { from: join(home, 'from'), to: join(home, 'to'), index: null };
  mkdirSync(paths.from);
  const events: string[] = [];
  async function list() {
    events.push('listed');
    return ok([]);
  }
  const context = {
    fleet: 'fleet',
    directories: { runtime: home },
    engine: { socket: join(home, 'none'), list },
    timers: systemTimers,
    ids: { fresh: () => 'copy-1' },
  } as unknown as ComposeContext;
  const startJob = () => betweenFreezes(context, 'shop', async () => events.push('job started'));

  const copy = new ProjectDataCopy(context, { target: 'shop', ...paths }, t.signal);
  const [, copied] = await Promise.all([startJob(), copy.catchUp(), startJob()]);
  assert.ok(copied.ok);
  assert.deepEqual(events, ['job started', 'listed', 'listed', 'job started']);
});
