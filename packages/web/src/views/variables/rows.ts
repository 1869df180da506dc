import type { Answer, VariableList } from '@idunn/client';
import { missingVariablesOf } from '@idunn/client/words';

export interface VariableRow {
  readonly name: string;
  /**
   * `file` is a secret that the app reads from a file, not from a variable. `unused` is a stored secret that nothing
   * reads. `new` is a variable that has no setting.
   */
  readonly kind: 'text' | 'slots' | 'secret' | 'file' | 'unused' | 'new';
  readonly value?: string | undefined;
  readonly state: VariableList['variables'][number]['state'] | 'missing' | 'stored';
  readonly locked?: string | undefined;
  readonly hasPrevious?: true | undefined;
}

/** One list of variables and secrets, the missing ones first. A refused plan names the variables that it lacks. */
export function rowsOf(
  { variables, secrets = [] }: VariableList,
  plan: Answer<unknown> | null,
): readonly VariableRow[] {
  const rows = new Map<string, VariableRow>();
  const unset = plan?.ok === false ? missingVariablesOf(plan.refusal) : [];
  for (const name of unset) rows.set(name, { name, kind: 'new', state: 'missing' });

  const unmatchedSecrets = new Set(secrets);
  for (const { name, setting, state, locked, hasPrevious } of variables) {
    // Skip a variable without a setting if it is already listed as missing, or is locked. An example is PATH, which
    // Idunn adds for the languages that it installs.
    if (setting === null && (locked || rows.has(name))) continue;
    const secret = secrets.find((stored) => setting?.kind === 'secret' && stored.name === setting.value);
    if (secret) unmatchedSecrets.delete(secret);
    const isMissing = secret?.state === 'missing' && state !== 'not-asked';
    const value = setting?.kind === 'text' ? setting.value : undefined;
    const row = { name, value, locked, ...(hasPrevious && { hasPrevious }) };
    rows.set(name, { ...row, kind: setting?.kind ?? 'new', state: isMissing ? 'missing' : state });
  }

  const secretRows = [...unmatchedSecrets].map(
    ({ state, ...stored }): VariableRow =>
      state === 'unused' ? { ...stored, kind: state, state: 'not-asked' } : { ...stored, kind: 'file', state },
  );
  const rank = ({ state, locked }: VariableRow): number => (state === 'missing' ? 0 : locked ? 2 : 1);
  return [...rows.values(), ...secretRows].toSorted((a, b) => rank(a) - rank(b));
}
