import type { Digest, SigningKey } from '@idunn/kernel';
import type { BeforeCollect } from '../ports/release-port.ts';
import type { RunnerPort } from '../ports/runner-port.ts';
import type { StageId } from '../ports/source-port.ts';
import type { ReleaseStorePort, StagePort } from '../ports/stage-port.ts';
import { targetOf } from '../source/stage-paths.ts';

export type Collector = ReturnType<typeof createCollector>;

/**
 * Deletes releases and stages that nothing refers to. It never deletes a release in `keep`, a release that another
 * authority sealed, or a stage in use. It also spares a target's newest release until a `keep` has listed it, because
 * the caller may still be writing the record that refers to it (F4).
 */
export function createCollector({
  stages,
  releases,
  runner,
  key,
}: {
  readonly stages: StagePort;
  readonly releases: ReleaseStorePort;
  readonly runner: RunnerPort;
  readonly key: Pick<SigningKey, 'keyId'>;
}) {
  /** How many calls are using each stage. */
  const busy = new Map<StageId, number>();
  const newestByTarget = new Map<string, Digest>();
  /**
   * Deletions in progress, by release or stage. A caller that wants to use one waits for the deletion, and then finds
   * it gone.
   */
  const deletions = new Map<string, Promise<void>>();

  const trackDeletion = async (name: string, remove: () => Promise<void>): Promise<void> => {
    const removal = remove().finally(() => deletions.delete(name));
    deletions.set(name, removal);
    await removal;
  };

  async function discardIdle(kept: ReadonlySet<string> = new Set()): Promise<void> {
    for (const stage of await stages.list()) {
      if (busy.has(stage) || kept.has(`sha256:${stage.slice(-64)}`)) continue;
      await (deletions.get(stage) ??
        trackDeletion(stage, async () => {
          await runner.endAll(stage);
          await stages.discard(stage);
        }));
    }
  }

  return {
    busyStages: (): ReadonlySet<StageId> => new Set(busy.keys()),

    /**
     * A daemon that crashed during a step may have left processes in the stage. Kill them before the stage is deleted.
     */
    async endLeftBehind(target: string, currentStage: StageId): Promise<void> {
      for (const stage of await stages.list()) {
        if (targetOf(stage) === target && (stage === currentStage || !busy.has(stage))) await runner.endAll(stage);
      }
    },

    /** Protects the release from collection until a `keep` has listed it once. */
    async hold(target: string, release: Digest): Promise<void> {
      newestByTarget.set(target, release);
      await deletions.get(release);
    },

    letGo(target: string): void {
      newestByTarget.delete(target);
    },

    async busy<T>(stage: StageId, work: () => Promise<T>): Promise<T> {
      busy.set(stage, (busy.get(stage) ?? 0) + 1);
      try {
        await deletions.get(stage);
        return await work();
      } finally {
        const users = (busy.get(stage) ?? 1) - 1;
        if (users === 0) busy.delete(stage);
        else busy.set(stage, users);
      }
    },

    /** Deletes the stages that are not in use. A deployment that still needs one makes it again. */
    discardIdle,

    async collect(keep: readonly Digest[], before?: BeforeCollect, reusable: readonly Digest[] = []): Promise<void> {
      const kept = new Set<string>(keep);
      for (const [target, release] of newestByTarget) if (kept.has(release)) newestByTarget.delete(target);
      for (const release of reusable) kept.add(release);
      for (const release of await releases.list()) {
        // Rechecked before each deletion, because sealing continues in the meantime.
        if (kept.has(release) || [...newestByTarget.values()].includes(release)) continue;
        await trackDeletion(release, async () => {
          const sealed = (await releases.record?.(release)) ?? null;
          if (sealed !== null && sealed.sealedBy !== key.keyId) return;
          if ((await before?.(release, sealed)) ?? true) await releases.remove(release);
        });
      }
      await discardIdle(kept);
    },
  };
}
