import type { Digest } from '@idunn/kernel';
import { type Kept, REGION_RECORD_KINDS, type SealedRef, type SentSecrets, type SiteCopy } from '@idunn/region';
import { type FakeStore, fakeStore } from '../../fake-store.ts';
import type { Dice } from '../../seed.ts';
import type { BackgroundFaults } from './background-faults.ts';
import type { Commit } from './data.ts';

/** A transaction of the authority. It is durable, so the next daemon resumes it. */
export type Work =
  | {
      readonly kind: 'deploy';
      readonly sealed: SealedRef;
      readonly migration?: 'succeeds' | 'fails';
      /** How far its split has come. */
      split?: 'asked' | 'standing' | 'promoted';
    }
  | { readonly kind: 'arrive'; readonly sealed: SealedRef; readonly stamp: number; readonly untilMs: number }
  | { readonly kind: 'leave' };

/** What the authority keeps of one service. */
export interface Target {
  state: 'admitted' | 'stopped';
  /** What an operator last asked for. */
  asked: 'running' | 'down' | 'removed';
  isHeld: boolean;
  /** A freeze is engaged, so a deployment waits before it announces itself. */
  isFrozen?: boolean;
  admitted: SealedRef | null;
  work: Work | null;
  /** The schema from before an unfinished migration. */
  cut?: number | undefined;
  hasLeft?: boolean;
  /** The daemon's order. Any start ends it. */
  sleep?: 'asleep' | 'waking' | undefined;
  /** The stamp under which it has arrived asleep, until its first start. */
  asleepUnder?: number | undefined;
}

export interface Disk {
  readonly store: FakeStore;
  /** Each service's database. `synced` is the number of commits that are sure to survive a power cut. */
  readonly databases: Map<string, { readonly data: Commit; readonly synced: number }>;
  readonly targets: Map<string, Target>;
  readonly packages: Set<Digest>;
  readonly siteCopies: Map<string, SiteCopy>;
  /** The releases that this machine knows to be revoked. */
  readonly revoked: Set<string>;
  /** The services that are in maintenance here. Each command has its own text. */
  readonly maintenance: Map<string, string>;
  /** By service: the stamp under which this machine has its row in the database server. */
  readonly adopted: Map<string, number>;
  /** By service: the names of the stored secrets, and what this machine last sent or received. */
  readonly secrets: Map<string, { readonly stored: Set<string>; known: SentSecrets | null }>;
  kept: readonly Kept[];
}

export const emptyDisk = (world: { readonly dice: Dice; readonly backgroundFaults: BackgroundFaults }): Disk => ({
  store: fakeStore(REGION_RECORD_KINDS, {
    beforeWrite: () =>
      world.dice.hits(world.backgroundFaults.refused / 2) ? world.dice.pick(['unknown', 'full']) : 'go',
    afterWrite: () => (world.dice.hits(world.backgroundFaults.refused / 2) ? 'unknown' : 'go'),
  }),
  databases: new Map(),
  targets: new Map(),
  packages: new Set(),
  siteCopies: new Map(),
  revoked: new Set(),
  maintenance: new Map(),
  adopted: new Map(),
  secrets: new Map(),
  kept: [],
});
