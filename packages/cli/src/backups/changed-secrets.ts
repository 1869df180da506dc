// Finds the secrets that have changed since a backup. A database keeps its password in its data, so a restore brings
// the old password back, while the app goes on with the new one.
import type { Context } from '../context.ts';

export interface ChangedSecrets {
  /** One sentence that names them. */
  readonly text: string;
  /** The command that saves their earlier values, and deploys nothing. */
  readonly saving: string;
}

/** `null` if none has changed, or if that is unknown, as for a file that is not among the service's backups. */
export async function secretsChangedSince(
  { client }: Context,
  target: string,
  backupFile: string,
): Promise<ChangedSecrets | null> {
  const [backups, secrets] = await Promise.all([client.backups(target), client.secrets(target)]);
  const takenAt = backups.ok ? backups.value.backups.find(({ file }) => file === backupFile)?.takenAt : undefined;
  if (takenAt === undefined || !secrets.ok) return null;
  // What Idunn itself has changed came from an earlier restore, and this one brings back its own.
  const changed = secrets.value.secrets.filter(
    ({ bound, version, changedAt, changedBy }) =>
      bound && (version ?? 0) > 1 && changedBy !== 'idunn' && Date.parse(changedAt ?? '') > Date.parse(takenAt),
  );
  if (changed.length === 0) return null;

  const variables = await client.variables(target);
  const ways = changed.map(({ name }) => {
    const variable = variables.ok
      ? variables.value.variables.find(({ setting }) => setting?.kind === 'secret' && setting.value === name)
      : undefined;
    if (variable === undefined) return { name, command: `idunn secret set ${target} ${name} --previous` };
    const source = variable.hasPrevious ? '--previous' : '--secret';
    return { name: variable.name, command: `idunn env set ${target} ${variable.name} ${source} --no-restart` };
  });
  const names = ways.map(({ name }) => name).join(', ');
  return {
    text: `${names} changed after this backup, whose data may need the earlier value.`,
    saving: ways.map(({ command }) => command).join(' && '),
  };
}
