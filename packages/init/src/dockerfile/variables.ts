import { type AskedVariable, type Proposal, type Variable } from '../model.ts';
import { isLoginOf } from '../postgres/database.ts';
import type { Findings } from './find.ts';
import type { Known } from './known.ts';
import type { Reasoned } from './port.ts';

/** A SQLite file, or a host that is neither the developer's machine nor a service of the compose file. */
const SETTLED = /^(?:sqlite|file:)|^(?:[\w+:]+\/\/(?:[^/]*@)?)?(?!127\.0\.0\.1|host\.docker)[\w-]+\.[^@]*$/;

/** The variables whose value in the image or the compose file also holds in production. */
export const settledVariables = ({ declared, image }: Findings): readonly string[] =>
  [...image.environment.keys(), ...declared.variables.map(({ name }) => name)].filter((name) =>
    SETTLED.test(
      declared.variables.find((one) => one.name === name)?.written ?? image.environment.get(name)?.value ?? '',
    ),
  );

/** The variables that the program gets in addition to the image's own, and those that it reads but nothing sets. */
export function variablesOf(
  { found, image, settings, readVariables }: Known,
  databases: readonly Variable[],
): Reasoned<Pick<Proposal, 'variables' | 'open' | 'asked'>> {
  const [variables, open, asked] = [[...databases], [] as Proposal['open'][number][], [] as AskedVariable[]];
  const isGiven = (name: string): boolean =>
    settings.generatedSecrets.includes(name) ||
    isLoginOf(settings.postgres, name) ||
    databases.some((one) => one.name === name);
  for (const { name, value, isRequired, isSecret, isGenerated, where } of found.declared.variables) {
    if (isGiven(name) || !/^[A-Za-z_]\w*$/.test(name)) continue;
    if (isGenerated) variables.push({ name, value: '', why: `as in ${where}`, isSecret, isGenerated });
    else if (value !== null) variables.push({ name, value, why: `as in ${where}` });
    else if (isRequired) asked.push({ name, why: `${where} requires it`, isSecret });
    else if (!image.environment.has(name)) open.push({ name, where });
  }
  const isSet = (name: string): boolean => image.environment.has(name) || variables.some((one) => one.name === name);
  // The image has its own paths and port, so of a framework's variables only the plain ones apply.
  const plain = settings.variables.filter(
    ({ value }) => typeof value === 'string' && !/\{[a-z]+-?[a-z]*[:}]/.test(value),
  );
  variables.push(...plain.filter(({ name }) => !isSet(name)));
  for (const name of settings.generatedSecrets.filter((one) => !isSet(one))) {
    variables.push({ name, value: '', why: 'its framework needs a secret key', isSecret: true, isGenerated: true });
  }
  for (const { name, where, purpose, fallback } of readVariables) {
    const isNamed = isSet(name) || isGiven(name) || found.declared.variables.some((one) => one.name === name);
    if (!isNamed && fallback === null && purpose !== 'known' && name !== 'PORT') open.push({ name, where });
  }
  return { value: { variables, open, asked }, guesses: [], doubts: [] };
}
