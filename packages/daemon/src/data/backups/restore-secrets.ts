import type { RestorePort, RestoreRequest } from '@idunn/authority';
import type { LocalHost } from '@idunn/host';
import { ok, restoreSourceOf } from '@idunn/kernel';
import type { BackupManifest } from '@idunn/stores';
import type { DaemonContext } from '../../core/context.ts';
import { addMissingSecrets, generatedSecretsOf, replaceRegeneratedSecrets } from './generated-secrets.ts';

/** The manifest of a whole backup of the target itself. `null` also for a dump, or for a file that `verify` refuses. */
async function manifestOf(
  host: Pick<LocalHost, 'manifestOf'>,
  { plan, file }: RestoreRequest,
): Promise<BackupManifest | null> {
  if (restoreSourceOf(file).path !== undefined) return null;
  const manifest = await host.manifestOf(file);
  return manifest?.target === plan.target && manifest.generatedSecrets ? manifest : null;
}

/** Wraps the restore port of the daemon's own machine, so that the generated secrets come back with the data. */
export const withGeneratedSecrets = (
  port: RestorePort,
  host: Pick<LocalHost, 'manifestOf'>,
  context: Pick<DaemonContext, 'fleet' | 'secrets'>,
): RestorePort => ({
  async verify(request, signal, progress) {
    // The host checks that the secrets can be read, so the missing ones come first.
    const manifest = await manifestOf(host, request);
    const added = manifest === null ? ok([]) : await addMissingSecrets(context, request.plan.target, manifest);
    if (!added.ok) return added;
    const verified = await port.verify(request, signal, progress);
    if (!verified.ok || added.value.length === 0) return verified;
    return ok({ ...verified.value, warnings: [...(verified.value.warnings ?? []), ...added.value] });
  },
  async replace(request, signal, progress) {
    const { target } = request.plan;
    const manifest = await manifestOf(host, request);
    // The copy of the old data gets today's values, so that restoring it undoes this restore whole.
    const ofOld = await generatedSecretsOf(context, target);
    const order = ofOld.generatedSecrets ? { ...request, replaced: { ...request.replaced, ...ofOld } } : request;
    const replaced = await port.replace(order, signal, progress);
    if (!replaced.ok || manifest === null) return replaced;
    const stored = await replaceRegeneratedSecrets(context, target, manifest);
    if (stored.ok) return replaced;
    // A refusal would say that the old data is intact.
    const warning = `The backup’s generated secrets were not restored. ${stored.refusal.reason}`;
    return ok({ ...replaced.value, warnings: [...(replaced.value.warnings ?? []), warning] });
  },
});
