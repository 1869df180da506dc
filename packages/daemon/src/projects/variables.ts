// What a change of variables needs in a Compose project, which passes on only what its files name.
import { posix } from 'node:path';
import type { VariableChanges } from '@idunn/client';
import type { Binding } from '@idunn/config';
import { readEnvFile } from '@idunn/init';
import type { ProjectSurvey } from '@idunn/schemas';
import { storedValue } from '../apps/project-binding/stored-value.ts';
import type { DaemonContext } from '../core/context.ts';

type Assignment = { readonly name: string; readonly value: string | null };

/** The secret that holds a project's `.env`, if that file is stored whole. */
export function dotEnvSecretOf({ compose }: Binding): string | null {
  const file = compose?.untracked[posix.join(posix.dirname(compose.files?.[0] ?? ''), '.env')];
  return file && 'secret' in file ? file.secret : null;
}

/**
 * Writes the variables into a `.env` that is stored whole, since its containers read the file and not the variables.
 * With `adds`, the file also gets the names that it lacks. Returns the secret to store, if the file changes.
 */
export async function editedDotEnv(
  context: DaemonContext,
  binding: Binding,
  variables: readonly Assignment[],
  adds: boolean,
): Promise<{ name: string; value: string }[]> {
  const secret = dotEnvSecretOf(binding);
  const bytes = secret === null ? null : await storedValue(context, binding, secret);
  const current = bytes && variablesIn(String(bytes));
  if (!current || secret === null) return [];
  const due = variables.filter(({ name, value }) =>
    current.has(name) ? current.get(name) !== value : adds && value !== null,
  );
  if (due.length === 0) return [];
  const { editedEnvFile } = await import('@idunn/drivers/compose');
  const set = Object.fromEntries(due.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])));
  const edited = editedEnvFile(
    String(bytes),
    set,
    due.map(({ name }) => name),
  );
  // A secret cannot be empty.
  return [{ name: secret, value: (edited.length > 0 ? edited : Buffer.from('\n')).toString('base64') }];
}

function variablesIn(text: string): ReadonlyMap<string, string> | null {
  try {
    return readEnvFile('.env', text);
  } catch {
    return null;
  }
}

/** Says which of the changed variables miss a container, and how to mend that. Pure. */
export function effectOf(
  { target, compose }: Pick<Binding, 'target' | 'compose'>,
  { unusedVariables = [], overriddenVariables = [] }: Pick<ProjectSurvey, 'unusedVariables' | 'overriddenVariables'>,
  names: readonly string[],
): Pick<VariableChanges, 'noEffect'> & { readonly notes: readonly string[] } {
  const unused = names.filter((name) => unusedVariables.includes(name));
  const overridden = overriddenVariables.filter(({ name }) => names.includes(name));
  const notes = [
    ...unused.map((name) => `No container uses ${name}. Name it under environment: in the compose file, and commit.`),
    ...overridden.map(({ name, services, file = '' }) => {
      const stored = compose?.untracked[file];
      const remedy =
        stored && 'secret' in stored && posix.basename(file) !== '.env'
          ? `If that is from ${file}, change it there, and run: idunn secret set ${target} ${stored.secret} < ${file}`
          : `To pass it on, write ${name}: \${${name}} under its environment:, and run idunn up ${target}.`;
      return `${services.join(' and ')} keeps another value of ${name}, which the project’s files set. ${remedy}`;
    }),
  ];
  const lost = overridden.filter(({ hasEffect }) => !hasEffect);
  if (names.length === 0 || unused.length + lost.length < names.length) return { notes };
  return { notes, noEffect: lost.length > 0 ? 'overridden' : 'unused' };
}
