import type { MachinePorts, MigrationPort, RestorePort } from '@idunn/authority';
import { isDigest, ok } from '@idunn/kernel';
import type { MoveStore } from '../../hosts/move/move-store.ts';
import type { BackupKeeper } from './manager.ts';

/**
 * A host reads no binding and no record. These ports add both to the engine's requests: where backups go, and which
 * release the state belongs to. They also record the backup of each deployment in the history.
 */
export function withBackupSettings(
  host: Pick<MachinePorts, 'restore' | 'migration'>,
  keeper: BackupKeeper,
  warn: (error: unknown) => void,
  moves?: Pick<MoveStore, 'dataVersion'>,
): PropertyDescriptorMap {
  const located = <Request extends { readonly plan: { readonly target: string } }>(request: Request): Request => {
    const { backupRoot } = keeper.settingsOf(request.plan.target).location;
    return backupRoot === undefined ? request : { ...request, backupRoot };
  };
  const restore = (port: RestorePort): RestorePort => ({
    async verify(request, signal) {
      const verified = await port.verify(request, signal);
      if (!verified.ok || verified.value.revision !== undefined) return verified;
      if (!isDigest(verified.value.digest))
        return ok({ ...verified.value, ...(await moves?.dataVersion(request.plan.target)) });
      // This is a whole backup, so it names a commit. An older agent does not pass that on.
      const found = await keeper.find(request.fromService ?? request.plan.target, request.file, signal);
      return found.ok ? ok({ ...verified.value, revision: found.value.manifest.revision }) : verified;
    },
    async replace(request, signal) {
      const servedRelease = request.replaced?.afterFailure ? undefined : await keeper.projectRelease(request.plan);
      return port.replace(located({ ...request, ...(servedRelease && { servedRelease }) }), signal);
    },
  });
  const migration = (port: MigrationPort): MigrationPort => ({
    rehearse: (change, ...rest) => port.rehearse(located(change), ...rest),
    async backUp(grant, signal) {
      const servedRelease = await keeper.projectRelease(grant.plan);
      const taken = await port.backUp(located({ ...grant, ...(servedRelease && { servedRelease }) }), signal);
      if (!taken.ok) return taken;
      // Record before the engine continues. It does not ask again afterwards, so a crash would lose the entry.
      const { undo: _, ...backup } = taken.value;
      await keeper.recordOnce(grant.plan.target, backup).catch(warn);
      keeper.pruneAfter(grant, taken.value).catch(warn);
      return taken;
    },
    run: (grant, signal) => port.run(grant, signal),
    revoke: (grant) => port.revoke(grant),
    ...(port.whyUnshared && { whyUnshared: port.whyUnshared.bind(port) }),
    ...(port.isUnchanged && { isUnchanged: port.isUnchanged.bind(port) }),
    ...(port.discardUndo && { discardUndo: port.discardUndo.bind(port) }),
    ...(port.moveIn && { moveIn: port.moveIn.bind(port) }),
  });
  // These are getters, because an agent's ports depend on what it announces each time it connects.
  return {
    restore: { get: () => host.restore && restore(host.restore) },
    migration: { get: () => host.migration && migration(host.migration) },
  };
}
