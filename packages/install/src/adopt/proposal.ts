import { basename, relative } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import { looksSecret } from '@idunn/client/words';
import {
  declaredFact,
  type Facts,
  type Proposal,
  type ProposedArgument,
  propose,
  type ReadVariable,
  readVariables,
  unreached,
  type Variable,
} from '@idunn/init';
import { isWithin } from '@idunn/kernel';
import { doubtsOfUnit } from './fitness.ts';
import type { Data, Service } from './service.ts';
import { commandIn, type Moved, secretArgument, slotOf, withSlots } from './slots.ts';
import { leftBehind } from './stores.ts';
import { decline, unsupported } from './why.ts';

export interface Seen {
  readonly service: Service;
  readonly data: Data;
  readonly moved: Moved;
  readonly facts: Facts;
  /** The program's directory in its work tree. */
  readonly directory: string;
}

export interface AdoptWishes {
  readonly target: string;
  readonly health: string | null;
  readonly tcp: boolean;
  /** The arguments after `--`, which replace the running command. */
  readonly start: readonly string[];
}

const textOf = (word: ProposedArgument): string => (typeof word === 'string' ? word : `{${word.slot}}`);

/** What `init` proposes for the repository, corrected by the unit's observed behavior. Pure. */
export function proposeFor(seen: Seen, wishes: AdoptWishes): Answer<Proposal> {
  const { service, data, moved, facts, directory } = seen;
  const { name } = service.unit;
  const argv = service.argv.map((word, index) => (index === 0 ? word : withSlots(word, null, moved)));
  const start = wishes.start.length > 0 ? wishes.start : commandIn({ ...service, argv }, directory);
  const secret = secretArgument(start);
  if (secret !== null) {
    const remedy = 'Pass it in a variable, or give the command without it: idunn adopt UNIT -- PROGRAM ARGUMENT…';
    return unsupported(`In the command of ${name}, ${secret} looks secret; a recipe is public.`, remedy);
  }

  const stores = moved.stores.map(({ id, kind, path }) => ({ id, kind, path }));
  const guessed = propose(facts, { ...wishes, start, stores, embedded: false, asItIs: true });
  if (!guessed.ok) {
    const remedy = `Give the command as typed in ${directory}: idunn adopt ${name} -- node server.js {port}`;
    return { ok: false, refusal: { ...guessed.refusal, remedy } };
  }
  const base = guessed.value;
  const variables = variablesOf(seen, base);
  const configured = [...base.args, ...variables.map(({ value }) => value)].map(textOf).join(' ');
  const unconfigurable = base.health.kind === 'idunn' ? null : refuseFixedPortOrPath(seen, configured);
  if (unconfigurable !== null) return unconfigurable;

  // Drop the notes from `init` about these variables and about files to copy manually, because they are resolved here.
  const settled = [...variables, ...base.variables].map((variable) => variable.name).concat(facts.untracked);
  const stale = new Set(unreached({ ...base, args: [], variables: [] }, [], stores).map(({ what }) => what));
  const isOpen = (subject: string | undefined): boolean => subject === undefined || !settled.includes(subject);
  const because = `${name} keeps it there`;
  return answered({
    ...base,
    stores,
    variables,
    open: base.open.filter((unset) => !variables.some((variable) => variable.name === unset.name)),
    guesses: [
      ...base.guesses.filter(({ variable }) => isOpen(variable)),
      ...moved.stores.map(({ id, original }) => declaredFact(`the store ${id} is ${original}`, because)),
      ...variables.map((variable) => declaredFact(`${variable.name} is ${describe(variable)}`, variable.why)),
    ],
    doubts: [
      ...base.doubts.filter(({ what, about }) => !stale.has(what) && isOpen(about?.unsettled)),
      ...doubtsOfUnit(service),
      ...leftBehind(data, moved.stores).map((path) => ({
        what: `${path} lies beside the database, and would not move`,
        remedy: 'If it is data, let the program take its path from a variable, and set that in the unit.',
      })),
    ],
  });
}

const describe = ({ value, isSecret }: Variable): string => (isSecret === true ? 'a stored secret' : textOf(value));

/** Refuses unless an argument or variable sets the port and each store's path, because Idunn must choose those. */
function refuseFixedPortOrPath({ service, moved }: Seen, configured: string): Answer<never> | null {
  const { name } = service.unit;
  if (!configured.includes('{endpoint-port}')) {
    const reason = `No variable or argument of ${name} sets its port ${moved.listen.port}, and Idunn must choose it.`;
    return unsupported(reason, 'Let the program read PORT from its environment, and commit that.');
  }
  const fixed = moved.stores.find(
    ({ id }) => !configured.includes(`{state-path:${id}}`) && !configured.includes('{state-root}'),
  );
  if (fixed === undefined) return null;
  const remedy = 'Let the program read that path from a variable, commit that, and set the variable in the unit.';
  return decline('adopt-state-fixed', `No variable or argument of ${name} names ${fixed.original}.`, remedy);
}

/** The unit's own variables, then unset ones whose default must change, then the build's. */
function variablesOf(seen: Seen, base: Proposal): readonly Variable[] {
  const { service, moved, facts, directory } = seen;
  const fromUnit = [...withoutVirtualenv(seen)].map(([name, { value, file, isPrivate, unread }]): Variable => {
    const why = `set by ${file ?? service.unit.name}`;
    // A secret without a value blocks the adoption until the user sets it.
    if (unread !== undefined) return { name, value: '', why: `${why}; ${unread}`, isSecret: true };
    const filled = withSlots(value, name, moved);
    if (filled !== value) return { name, value: filled, why };
    if (value !== '' && (isPrivate || looksSecret(name, value))) return { name, value: '', why, isSecret: true };
    const inTree = value.startsWith('/') && !value.includes(':') && isWithin(value, directory);
    const path = inTree ? relative(directory, value) : null;
    const isSource = path !== null && facts.tracked.some((trackedPath) => path === '' || isWithin(trackedPath, path));
    return { name, value: isSource ? `{artifact:app}${value.slice(directory.length)}` : value, why };
  });

  const read = readVariables(facts).filter(({ name }) => !service.environment.has(name));
  const defaults = read.flatMap((variable): Variable[] => {
    const value = defaultOf(variable, seen);
    return value === null ? [] : [{ name: variable.name, value, why: `read in ${variable.where}` }];
  });
  const proposed = base.variables.filter(
    ({ name }) => !read.some((variable) => variable.name === name && variable.purpose !== 'known'),
  );
  // Package paths come from the build, regardless of where the unit had its packages.
  const built = proposed.filter(({ value }) => textOf(value).includes('{artifact:'));
  const byPriority = [...built, ...fromUnit, ...defaults, ...proposed];
  return byPriority.filter(({ name }, index) => byPriority.findIndex((variable) => variable.name === name) === index);
}

/**
 * The unit's environment without its virtual environment. The build has its own packages, while the unit's are not
 * sealed, and are deleted with the unit.
 */
function withoutVirtualenv({ service: { environment }, directory }: Seen): Service['environment'] {
  const cleaned = new Map(environment);
  cleaned.delete('VIRTUAL_ENV');
  const path = environment.get('PATH');
  const places = [directory, environment.get('VIRTUAL_ENV')?.value ?? directory];
  const entries = path?.value.split(':').filter((entry) => !places.some((place) => isWithin(entry, place))) ?? [];
  if (path === undefined || entries.length === 0) cleaned.delete('PATH');
  else cleaned.set('PATH', { ...path, value: entries.join(':') });
  return cleaned;
}

/** The value for a variable that the program reads and the unit does not set; `null` if its default may stay. */
function defaultOf({ name, purpose, fallback, where }: ReadVariable, { data, moved }: Seen): string | null {
  const filled = fallback === null ? null : withSlots(fallback, name, moved);
  if (filled !== fallback) return filled;
  if (name === 'PORT') return '{endpoint-port}';
  const [database, ...others] = data.databases;
  const mayNameOnlyDatabase =
    database !== undefined && others.length === 0 && fallback?.endsWith(basename(database)) !== false;
  const slot = mayNameOnlyDatabase ? slotOf(database, moved.stores) : null;
  if (slot === null || purpose === 'state-path') return slot;
  return purpose === 'state-url' ? `${where.includes('.py') ? 'sqlite:///' : 'file:'}${slot}` : null;
}
