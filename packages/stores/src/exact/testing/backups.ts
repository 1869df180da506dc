import { PROJECT_STORE, type StateContract } from '@idunn/config';
import type { BackupFacts } from '../../backups/manifest.ts';

export const facts: BackupFacts = {
  schema: 'idunn.backup-manifest/v1',
  fleet: 'home',
  target: 'shop',
  kind: 'manual',
  takenAt: '2026-01-01T00:00:00.000Z',
  actor: 'ada',
  reason: null,
  revision: 'abc',
  stateId: 'shop',
  stateSchema: 'shop/1',
  epoch: 1,
  stores: [PROJECT_STORE],
  flaws: [],
};
export const state: StateContract = {
  stateId: 'shop',
  schema: 'shop/1',
  accepts: ['shop/1'],
  stores: [PROJECT_STORE],
} as unknown as StateContract;
