import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { must, SAMPLE_BUILD } from '@idunn/authority/testing';
import type { StateContract } from '@idunn/config';
import { refusal, refused, systemTimers } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { createSqliteLease } from '../../sqlite-lease/driver.ts';
import type { SnapshotOrder } from '../../store/port.ts';
import { createBackupDriver } from '../driver.ts';
import { STORES } from './state.ts';

/** The real driver over the state of an unmodified program. `prepare` gets the empty root, and answers its undoing. */
export function backupContext(t: TestContext, prepare?: (root: string) => () => void) {
  const top = mkdtempSync(join(tmpdir(), 'idunn backup '));
  const root = join(top, 'state');
  mkdirSync(root);
  const undo = prepare?.(root);
  mkdirSync(join(root, 'uploads'));
  const lease = createSqliteLease();
  t.after(async () => {
    await lease.close();
    undo?.();
    await removeTree(top);
  });
  const state = { ...SAMPLE_BUILD.plan.state, root, stores: STORES, lease: 'file' } as StateContract;
  const plan = { ...SAMPLE_BUILD.plan, state };
  const options = { scratch: join(top, 'scratch'), lease, timers: systemTimers, directoryOf: async () => top };
  const checkSecrets = async () => refused(refusal('secret-missing', 'The secret has gone.'));
  const driver = createBackupDriver({ ...options, checkSecrets, log: (text) => t.diagnostic(text) });
  const { fleet, target, launch, source } = plan;
  const taken = { kind: 'manual', takenAt: new Date(0).toISOString(), actor: 'ada', reason: null } as const;
  const about = { fleet, target, revision: source.commit, ...taken };
  let count = 0;
  return {
    top,
    root,
    plan,
    driver,
    lease,
    uploads: join(root, 'uploads'),
    take: async (isLive = true, freezer: SnapshotOrder['freezer'] = async () => null) => {
      const id = `backup-${++count}`;
      return must(await driver.take({ id, state, launch, file: join(top, id), about, isLive, freezer }, t.signal));
    },
    check: async (file: string) => must(await driver.check({ id: 'check', file, state }, t.signal)),
    verify: (file: string, restarts = false) => driver.verify({ id: 'verify', plan, file, restarts }, t.signal),
    restore: async (file: string) => {
      const request = { id: `restore-${++count}`, plan, file };
      const backup = must(await driver.verify(request, t.signal));
      const asked = { ...request, ...backup, epoch: count, over: null, actor: 'ada', askedAtMs: count };
      return must(await driver.replace(asked, t.signal));
    },
  };
}
