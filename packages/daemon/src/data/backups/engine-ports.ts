import type { MigrationPort, RestorePort } from '@idunn/authority';
import type { Host } from '@idunn/host';
import { isDigest, ok, refused, restoreSourceOf } from '@idunn/kernel';
import { withCopyProgress } from '@idunn/kernel/helper';
import type { DaemonContext } from '../../core/context.ts';
import type { MoveStore } from '../../hosts/move/move-store.ts';
import { generatedSecretsOf } from './generated-secrets.ts';
import type { BackupKeeper } from './manager.ts';
import { whyPartlyLoaded } from './partial-load.ts';
import { withGeneratedSecrets } from './restore-secrets.ts';

/**
 * Wraps a host's restore and migration ports. A host reads neither bindings nor records, so the wrappers add to each
 * request where backups go, which release the state belongs to, and its generated secrets. They also record the backup
 * of each deployment in the history.
 */
export function withBackupSettings(
  host: Pick<Host, 'restore' | 'migration' | 'backups'>,
  context: Pick<DaemonContext, 'fleet' | 'secrets' | 'store' | 'log'>,
  keeper: BackupKeeper,
  moves?: Pick<MoveStore, 'dataVersion'>,
): PropertyDescriptorMap {
  const warn = (error: unknown): void => context.log.warn({ part: 'backups' }, String(error));
  const withRoot = <Request extends { readonly plan: { readonly target: string } }>(request: Request): Request => {
    const { backupRoot } = keeper.settingsOf(request.plan.target).location;
    return backupRoot === undefined ? request : { ...request, backupRoot };
  };
  const restore = (port: RestorePort): RestorePort => ({
    async verify(request, signal, progress) {
      const verified = await withCopyProgress(progress, () => port.verify(request, signal));
      const binding = context.fleet.last.fleet.bindings.get(request.plan.target)?.binding;
      const partial = verified.ok ? whyPartlyLoaded(request, binding, verified.value.warnings) : null;
      if (partial !== null) return refused(partial);
      if (restoreSourceOf(request.file).path !== undefined) return verified;
      if (!verified.ok || verified.value.revision !== undefined) return verified;
      if (!isDigest(verified.value.digest))
        return ok({ ...verified.value, ...(await moves?.dataVersion(request.plan.target)) });
      // A whole backup names its commit, but an older agent does not report it. Read it from the manifest.
      const stored = await keeper.find(request.fromService ?? request.plan.target, request.file, signal);
      return stored.ok ? ok({ ...verified.value, revision: stored.value.manifest.revision }) : verified;
    },
    async replace(request, signal, progress) {
      const servedRelease = request.replaced?.afterFailure ? undefined : await keeper.projectRelease(request.plan);
      const order = withRoot({ ...request, ...(servedRelease && { servedRelease }) });
      return withCopyProgress(progress, () => port.replace(order, signal));
    },
  });
  const migration = (port: MigrationPort): MigrationPort => ({
    rehearse: (change, ...rest) => port.rehearse(withRoot(change), ...rest),
    async backUp(grant, ...rest) {
      const servedRelease = await keeper.projectRelease(grant.plan);
      const secrets = await generatedSecretsOf(context, grant.plan.target, host.backups);
      const taken = await port.backUp(
        withRoot({ ...grant, ...secrets, ...(servedRelease && { servedRelease }) }),
        ...rest,
      );
      if (!taken.ok) return taken;
      // Record the backup before returning. The engine never repeats this call, so a later crash would lose the entry.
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
    restore: { get: () => host.restore && restore(withGeneratedSecrets(host.restore, host, context)) },
    migration: { get: () => host.migration && migration(host.migration) },
  };
}
