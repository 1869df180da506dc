import type { ProjectFiles, SecretGrant } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { gatherSecrets, type SecretSources, type SecretValue, variablesOf } from '@idunn/system';
import { redactorOf, redactText } from '../../runtime/activations/log-file.ts';
import { envFileOf } from './env-file.ts';

/** What the operator gives a project. */
export interface ProjectValues {
  readonly variables: Readonly<Record<string, string>>;
  readonly secrets: readonly SecretValue[];
  readonly redact: (text: string) => string;
}

export async function readValues(
  environment: Readonly<Record<string, string>>,
  grants: readonly SecretGrant[],
  sources: SecretSources,
): Promise<Outcome<ProjectValues>> {
  const secrets = await gatherSecrets(grants, sources);
  if (!secrets.ok) return secrets;
  const redactor = redactorOf(secrets.value);
  return ok({
    variables: { ...environment, ...variablesOf(grants, secrets.value) },
    secrets: secrets.value,
    redact: (text) => redactText(redactor, text),
  });
}

/** The contents of the untracked files, by their path relative to the tree. */
export function untrackedContents(
  untracked: ProjectFiles['untracked'],
  { variables, secrets }: ProjectValues,
): ReadonlyMap<string, Buffer> {
  const contents = new Map<string, Buffer>();
  for (const [path, file] of Object.entries(untracked)) {
    const bytes =
      'secret' in file
        ? secrets.find(({ name }) => name === file.secret)?.bytes
        : envFileOf(Object.fromEntries(Object.entries(variables).filter(([name]) => file.variables.includes(name))));
    if (bytes !== undefined) contents.set(path, bytes);
  }
  return contents;
}
