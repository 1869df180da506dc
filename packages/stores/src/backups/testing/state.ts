import type { StateContract } from '@idunn/config';
import type { BackupFacts } from '../manifest.ts';

export const STORES = [
  { id: 'db', kind: 'sqlite', path: 'app.db' },
  { id: 'uploads', kind: 'files', path: 'uploads' },
] as const;
export const STATE: StateContract = {
  stateId: 'app',
  schema: 'v2',
  accepts: ['v2', 'v1'],
  root: '/unused',
  stores: STORES,
  lease: 'file',
  fence: 'tree-empty',
};
export const FACTS: BackupFacts = {
  schema: 'idunn.backup-manifest/v1',
  fleet: 'elsewhere',
  target: 'app',
  kind: 'manual',
  takenAt: '2026-01-01T00:00:00.000Z',
  actor: 'ada',
  reason: null,
  revision: 'abc',
  stateId: 'app',
  stateSchema: 'v1',
  epoch: 3,
  stores: [...STORES],
  flaws: [],
};
