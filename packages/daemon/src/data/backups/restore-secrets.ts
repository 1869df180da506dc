import { lastServed, type RestorePort, type RestoreRequest } from '@idunn/authority';
import type { Host } from '@idunn/host';
import { asking, type Outcome, ok, refused, restoreSourceOf, unanswered } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord } from '../../core/records.ts';
import {
  addMissingSecrets,
  generatedSecretsOf,
  questionsOnSecrets,
  replaceRegeneratedSecrets,
  type SecretsField,
} from './generated-secrets.ts';

type Context = Pick<DaemonContext, 'fleet' | 'secrets' | 'store'>;
type BackupHost = Pick<Host, 'backups'>;

/** The restore of a single path brings back no secret. */
async function secretsIn({ backups }: BackupHost, { plan, file }: RestoreRequest): Promise<Outcome<SecretsField>> {
  const isWhole = restoreSourceOf(file).path === undefined;
  return (isWhole ? await backups?.secretsIn?.(plan.target, file) : undefined) ?? ok({});
}

/**
 * Asks before data is replaced by some that the service may be unable to read. Returns warnings. A service that has
 * never served has nothing to lose, and a question would keep it down.
 */
async function judgeSecrets(
  context: Context,
  { plan: { target }, accept }: RestoreRequest,
  backup: SecretsField,
): Promise<Outcome<readonly string[]>> {
  const questions = await questionsOnSecrets(context, target, backup);
  const open = unanswered(questions, accept);
  const record = open.length === 0 ? null : await readRecord(context.store, 'target', target);
  const otherwise = `If you have the earlier value, store it with idunn secret set ${target} NAME.`;
  if (record !== null && lastServed(record) !== null)
    return refused(asking('backup-not-accepted', open, { otherwise }));
  return ok(questions.map(({ danger }) => `${danger} ${otherwise}`));
}

const withWarnings = <T extends { readonly warnings?: readonly string[] }>(value: T, more: readonly string[]): T =>
  more.length === 0 ? value : { ...value, warnings: [...(value.warnings ?? []), ...more] };

/** Wraps a machine's restore port, so that the generated secrets come back with the data. */
export const withGeneratedSecrets = (port: RestorePort, host: BackupHost, context: Context): RestorePort => ({
  async verify(request, signal, progress) {
    const backup = await secretsIn(host, request);
    if (!backup.ok) return backup;
    // The host checks that the secrets can be read, so the missing ones come first.
    const added = await addMissingSecrets(context, request.plan.target, backup.value);
    if (!added.ok) return added;
    const verified = await port.verify(request, signal, progress);
    if (!verified.ok) return verified;
    const judged = await judgeSecrets(context, request, backup.value);
    return judged.ok ? ok(withWarnings(verified.value, judged.value)) : judged;
  },
  async replace(request, signal, progress) {
    const { target } = request.plan;
    const backup = await secretsIn(host, request);
    // The copy of the old data gets today's values, so that restoring it undoes this restore whole.
    const ofOld = await generatedSecretsOf(context, target, host.backups);
    const order = ofOld.generatedSecrets ? { ...request, replaced: { ...request.replaced, ...ofOld } } : request;
    const replaced = await port.replace(order, signal, progress);
    if (!replaced.ok) return replaced;
    const stored = backup.ok ? await replaceRegeneratedSecrets(context, target, backup.value) : backup;
    if (stored.ok) return replaced;
    // A refusal would say that the old data is intact.
    const warning = `The backup’s generated secrets were not restored. ${stored.refusal.reason}`;
    return ok(withWarnings(replaced.value, [warning]));
  },
});
