// Decides which variables tell a program its address and the place of its data, and warns if none does.

import type { ReadVariable } from './guess/environment.ts';
import { placeOfState, storeNamedBy } from './guess/state.ts';
import {
  type Doubt,
  type Guess,
  type Proposal,
  type ProposedLaunch,
  type Store,
  suspicion,
  type Variable,
} from './model.ts';

interface Given {
  readonly variables: readonly Variable[];
  readonly open: Proposal['open'];
  readonly guesses: readonly Guess[];
  /** One for each secret that got no value. */
  readonly doubts: readonly Doubt[];
}

/** Static file and page servers, which store nothing. */
const KEEPS_NOTHING = /^(?:http-server|serve|sirv|next|nuxt|astro|vite)$/;

/**
 * The variables assumed for a program that comes from a package. Its sources are not available, and most servers read
 * PORT and HOME.
 */
export function usuallyRead({ brought }: ProposedLaunch): readonly ReadVariable[] {
  if (brought === null) return [];
  const where = `${brought}, as by most servers`;
  const home = { name: 'HOME', where, fallback: null, purpose: 'state-root' } as const;
  return [{ name: 'PORT', where, fallback: null, purpose: 'port' }, ...(KEEPS_NOTHING.test(brought) ? [] : [home])];
}

/** Assigns placeholders to the variables that the program reads, and lists those left to the user. */
export function give(variables: readonly ReadVariable[], launch: ProposedLaunch, stores: readonly Store[]): Given {
  const given: Variable[] = [];
  const open: Proposal['open'][number][] = [];
  const guesses: Guess[] = [];
  const doubts: Doubt[] = [];
  for (const variable of variables) {
    const { name, where, fallback, purpose } = variable;
    if (purpose === 'known' || launch.variables.some((other) => other.name === name)) continue;
    const isAddress = purpose === 'port' || purpose === 'host';
    // One variable is enough for the port, and one for the host. The shortest name is taken.
    const samePurpose = variables
      .filter((other) => other.purpose === purpose)
      .toSorted((a, b) => a.name.length - b.name.length);
    if (isAddress && samePurpose[0] !== variable) continue;
    const value = isAddress ? { slot: `endpoint-${purpose}` } : placeOfState(variable, stores);
    const why = `read in ${where}`;
    if (value === null) {
      if (fallback === null) open.push({ name, where });
      if (purpose === 'secret') doubts.push(unsetSecret(variable));
      continue;
    }
    // PORT is no guess, because every service gets it.
    const isGuess = name !== 'PORT';
    given.push({ name, value, why, isGuess });
    const meaning = purpose === 'port' ? 'its port' : isAddress ? 'the address to listen on' : 'the place of its data';
    const isReportedByStore = stores.some(
      ({ id, guess }) => guess !== undefined && id === storeNamedBy({ name, value, why }),
    );
    if (isGuess && !isReportedByStore)
      guesses.push({ ...suspicion(`${name} gives it ${meaning}`, why), variable: name });
  }
  return { variables: given, open, guesses, doubts };
}

const unsetSecret = ({ name, where }: ReadVariable): Doubt => ({
  what: `${name} (${where}) looks like a secret, and is not written into a file of the fleet`,
  about: { unsettled: name },
  remedy: `If the program needs it, run idunn env set ${name} --secret.`,
});

/** All arguments and values that the program gets, with each placeholder in braces. */
export const wordsGiven = (launch: ProposedLaunch, variables: readonly Variable[]): string =>
  [...launch.args, ...[...launch.variables, ...variables].map(({ value }) => value)]
    .map((word) => (typeof word === 'string' ? word : `{${word.slot}}`))
    .join(' ');

/** Doubts about values that the program needs but does not receive. */
export function unreached(
  launch: ProposedLaunch,
  variables: readonly Variable[],
  stores: readonly Store[],
): readonly Doubt[] {
  const filled = wordsGiven(launch, variables);
  const { interpreter, module, path } = launch.service.becomes ?? launch.service;
  const command = [interpreter ?? [], module ? ['-m', module] : interpreter === 'java' ? ['-jar', path] : path].flat();
  const passAdvice = `pass it: idunn init -- ${command.join(' ')}`;
  const doubts: Doubt[] = [];
  if (!filled.includes('{endpoint-port}')) {
    doubts.push({
      what: 'nothing shows that it reads PORT, and Idunn gives each build a port of its own',
      remedy: `Let it read PORT from the environment, or ${passAdvice} {port}.`,
    });
  }
  if (stores.length > 0 && stores.every(({ mount }) => mount === undefined) && !filled.includes('{state-')) {
    doubts.push({
      what: 'nothing tells the program where its data is; a path of its own would be inside the read-only release',
      remedy: `Let it take the path from DATABASE_PATH (or DATA_DIR), or ${passAdvice} {state}.`,
    });
  }
  return doubts;
}
