import type { ReadVariable } from './guess/environment.ts';
import { placeOfState } from './guess/state.ts';
import {
  type Doubt,
  type Guess,
  type Proposal,
  type ProposedArgument,
  type ProposedLaunch,
  type Store,
  suspicion,
  type Variable,
} from './model.ts';

interface Given {
  readonly variables: readonly Variable[];
  readonly open: Proposal['open'];
  readonly guesses: readonly Guess[];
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

/** Assigns slots to the variables that the program reads, and lists those left to the user. */
export function give(variables: readonly ReadVariable[], launch: ProposedLaunch, stores: readonly Store[]): Given {
  const given: Variable[] = [];
  const open: Proposal['open'][number][] = [];
  const guesses: Guess[] = [];
  const doubts: Doubt[] = [];
  const tell = (name: string, value: ProposedArgument, where: string): void => {
    const why = `read in ${where}`;
    given.push({ name, value, why });
    guesses.push(
      suspicion(typeof value === 'string' ? `${name} is ${value}` : `${name} tells it ${meaningOf(value.slot)}`, why),
    );
  };
  for (const variable of variables) {
    const { name, where, fallback, purpose } = variable;
    if (launch.variables.some((one) => one.name === name)) continue;
    switch (purpose) {
      case 'port':
        tell(name, { slot: 'endpoint-port' }, where);
        break;
      case 'host':
        tell(name, { slot: 'endpoint-host' }, where);
        break;
      case 'state-path':
      case 'state-root':
      case 'state-file':
      case 'state-url': {
        const place = placeOfState(variable, stores);
        if (place === null) open.push({ name, where });
        else tell(name, place, where);
        break;
      }
      case 'secret':
        doubts.push({
          what: `${name} (${where}) looks like a secret, and is not written into a file of the fleet`,
          remedy: `If the program needs it, run idunn env set ${name} --secret.`,
        });
        break;
      case 'other':
        if (fallback === null) open.push({ name, where });
        break;
      case 'known':
        break;
    }
  }
  return { variables: given, open, guesses, doubts };
}

/** Doubts about values that the program needs but does not receive. */
export function unreached(
  launch: ProposedLaunch,
  variables: readonly Variable[],
  stores: readonly Store[],
): readonly Doubt[] {
  const words = [...launch.args, ...[...launch.variables, ...variables].map(({ value }) => value)];
  const filled = words.map((word) => (typeof word === 'string' ? word : `{${word.slot}}`)).join(' ');
  const doubts: Doubt[] = [];
  if (!filled.includes('{endpoint-port}')) {
    doubts.push({
      what: 'nothing shows that it reads PORT, and two builds run side by side during a deployment',
      remedy: 'Let it read PORT from the environment, or pass it: idunn init -- node server.js {port}.',
    });
  }
  if (stores.some(({ mount }) => mount === undefined) && !filled.includes('{state-')) {
    doubts.push({
      what: 'nothing tells the program where its data is; a path of its own would be inside the read-only release',
      remedy:
        'Let it take the path from DATABASE_PATH (or DATA_DIR), or pass it: idunn init -- node server.js {state}.',
    });
  }
  return doubts;
}

function meaningOf(slot: string): string {
  if (slot === 'endpoint-port') return 'the port to listen on';
  return slot === 'endpoint-host' ? 'the address to listen on' : 'where its data is';
}
