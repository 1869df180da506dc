import { purposeOf } from '../guess/environment.ts';
import { type Doubt, declaredFact, type Proposal, type Variable } from '../model.ts';
import { isLoginOf } from '../postgres/database.ts';
import type { Described } from './described.ts';
import type { Findings } from './find.ts';
import type { Known } from './known.ts';
import type { Reasoned } from './port.ts';

/** A SQLite file, or a host that is neither the developer's machine nor a service of the compose file. */
const SETTLED = /^(?:sqlite|file:)|^(?:[\w+:]+\/\/(?:[^/]*@)?)?(?!127\.0\.0\.1|host\.docker)[\w-]+\.[^@]*$/;

/** The variables whose value in the image or the compose file also holds in production. */
export const settledVariables = ({ service }: Findings, image: Described): readonly string[] =>
  [...image.environment.keys(), ...(service?.environment.keys() ?? [])].filter((name) =>
    SETTLED.test(service?.environment.get(name) ?? image.environment.get(name)?.value ?? ''),
  );

/** The variables that the program gets in addition to the image's own, and those that it reads but nothing sets. */
export function variablesOf(
  { found, image, settings, readVariables }: Known,
  databases: readonly Variable[],
): Reasoned<Pick<Proposal, 'variables' | 'open'>> {
  const { service, others } = found;
  const where = found.composeFile ?? '';
  const [variables, open, doubts] = [[...databases], [] as Proposal['open'][number][], [] as Doubt[]];
  const leave = (name: string, read: string, isSecret: boolean): void => {
    if (settings.generatedSecrets.includes(name) || isLoginOf(settings.postgres, name)) return;
    if (!isSecret) return void open.push({ name, where: read });
    doubts.push({
      what: `${name} (${read}) looks like a secret, and is not written into a file of the fleet`,
      remedy: `If the program needs it, run idunn env set ${name} --secret.`,
    });
  };
  for (const [name, value] of service?.environment ?? []) {
    if (isLoginOf(settings.postgres, name)) continue;
    const isSecret = purposeOf(name) === 'secret' || /:\/\/[^/]*:[^/]*@/.test(value ?? '');
    const hosts = /HOST|SERVER|ADDR/i.test(name) || /:\/\/|:\d/.test(value ?? '') ? value?.split(/[@/:,]/) : [];
    const other = others.find((one) => hosts?.includes(one.name));
    if (other !== undefined) {
      doubts.push({
        what: `${name} (${where}) names the service ${other.name}, which has no such address here`,
        remedy: 'Set it in the binding to an address that a container reaches, and add it to required_environment.',
      });
    } else if (value === null || isSecret || !/^[A-Za-z_]\w*$/.test(name)) leave(name, where, isSecret);
    else variables.push({ name, value, why: `as in ${where}` });
  }
  if (service?.env_file !== undefined) {
    const remedy = 'Set its variables in the binding, and add them to required_environment.';
    doubts.push({ what: `the env_file of ${where} is not read`, remedy });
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
  for (const { name, where: read, purpose, fallback } of readVariables) {
    if (isSet(name) || service?.environment.has(name) === true || fallback !== null) continue;
    if (purpose !== 'known' && name !== 'PORT') leave(name, read, purpose === 'secret');
  }
  const names = variables.map(({ name }) => name).join(', ');
  const guesses = names === '' ? [] : [declaredFact(`it is given ${names}`, 'the binding says why for each')];
  return { value: { variables, open }, guesses, doubts };
}
