import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { must, restorePortContract, SAMPLE_BUILD } from '@idunn/authority/testing';
import type { StateContract } from '@idunn/config';
import { systemTimers } from '@idunn/kernel';
import { createSqliteLease } from '../sqlite-lease/driver.ts';
import { createBackupDriver } from './driver.ts';

restorePortContract('archives of a SQLite store', async (t) => {
  const top = await mkdtemp(join(tmpdir(), 'idunn restore '));
  const lease = createSqliteLease();
  t.after(async () => {
    await lease.close();
    await rm(top, { recursive: true });
  });
  const state = { ...SAMPLE_BUILD.plan.state, root: join(top, 'state') } as StateContract;
  const plan = { ...SAMPLE_BUILD.plan, state };
  await mkdir(state.root);
  must(await lease.prepare(state));
  const options = { scratch: join(top, 'scratch'), lease, timers: systemTimers, directoryOf: async () => top };
  const daemon = () => createBackupDriver({ ...options, log: (text) => t.diagnostic(text) });

  const files = { good: join(top, 'good'), damaged: join(top, 'damaged') };
  const { fleet, target, launch, source } = plan;
  const taken = { kind: 'replaced', takenAt: new Date(0).toISOString(), actor: 'ada', reason: 'a test' } as const;
  const about = { fleet, target, revision: source.commit, ...taken };
  must(await daemon().take({ id: 'first', state, launch, file: files.good, about }, t.signal));
  await writeFile(files.damaged, (await readFile(files.good)).subarray(0, -40));
  return { daemon, lease, plan, files };
});
