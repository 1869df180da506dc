// The order and the guard of a ladder that `idunn ladder add` has made, and that has no files. The daemon enforces
// these rules, and the command applies them before it asks or prints a dry run. Pure.
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { GUARD_FLAG, GUARD_VARIABLE } from '../guard/keys.ts';
import { cycleIn, type Edges } from '../ladder/graph.ts';
import { hopOver } from '../ladder/hop.ts';

export { missingKeys } from '../guard/keys.ts';

export const PRODUCTION = 'production';

/** What a service's binding or status says about its position in a ladder. */
interface ServiceFacts {
  readonly target: string;
  readonly stagingOf?: string | undefined;
  readonly partOf?: string | undefined;
  readonly promotesTo?: string | undefined;
  readonly guardsProduction?: true | undefined;
}

export interface StagingLadder {
  /** Production's service. */
  readonly service: string;
  /** The environment that each staging promotes to, by the staging's name. */
  readonly next: ReadonlyMap<string, string>;
  /** Any staging can raise the guard, and none can lower it for another. */
  readonly isGuarded: boolean;
}

export interface StagingHop {
  readonly action: 'promote' | 'copy';
  /** The environment that gives the build, or gets the data. */
  readonly lower: string;
  readonly upper: string;
  readonly allowSkip: boolean;
}

export function stagingLadder(service: string, services: readonly ServiceFacts[]): StagingLadder {
  const stagings = services.filter(({ stagingOf, partOf }) => stagingOf === service && partOf === undefined);
  return {
    service,
    next: new Map(stagings.map((one) => [one.target.slice(service.length + 1), one.promotesTo ?? PRODUCTION])),
    isGuarded: stagings.some(({ guardsProduction }) => guardsProduction),
  };
}

export const serviceOfEnvironment = (service: string, name: string): string =>
  name === PRODUCTION ? service : `${service}-${name}`;

const edgesOf = (next: StagingLadder['next']): Edges =>
  new Map([[PRODUCTION, []], ...[...next].map(([name, upper]): [string, string[]] => [name, [upper]])]);

const cannot = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('staging-refused', reason, { remedy }));

const lacks = ({ service }: StagingLadder, name: string): Outcome<never> =>
  cannot(`${service} has no environment ${name}.`, `Run idunn ladder add ${name} first.`);

/** Checks a move against the order, and returns the environments that it skips. */
export function checkOrder(ladder: StagingLadder, move: StagingHop): Outcome<readonly string[]> {
  const { action, lower, upper, allowSkip } = move;
  const hop =
    lower === PRODUCTION ? ({ kind: 'wrong-direction' } as const) : hopOver(edgesOf(ladder.next), lower, upper);
  switch (hop.kind) {
    case 'legal':
      return ok([]);
    case 'skips-rungs': {
      if (allowSkip) return ok(hop.skipped);
      const [reason, step] =
        action === 'promote'
          ? [`A build of ${lower} reaches ${upper}`, `promote ${lower} ${hop.skipped[0]}`]
          : [`The data of ${upper} reaches ${lower}`, `copy ${upper} ${hop.skipped.at(-1)}`];
      const remedy = `Run idunn ladder ${step} first. To skip that, add --allow-skip.`;
      return refused(refusal('hop-skips-rungs', `${reason} through ${hop.skipped.join(', ')}.`, { remedy }));
    }
    case 'wrong-direction':
    case 'same-slot':
      return cannot(
        'Builds move only towards production, and data only from there.',
        'Name the lower environment first for promote, and last for copy. idunn ladder show lists them.',
      );
    case 'not-on-ladder':
      return cannot(
        `${lower} promotes to ${ladder.next.get(lower)}, which does not lead to ${upper}.`,
        `To change that, run idunn ladder add ${lower} --promotes-to ${upper}`,
      );
    case 'unknown-slot':
      return lacks(ladder, hop.slot);
  }
}

/** Whether a move needs the two keys. A copy only reads production. */
export const needsKeys = (
  { isGuarded }: StagingLadder,
  { action, upper }: Pick<StagingHop, 'action' | 'upper'>,
): boolean => isGuarded && action === 'promote' && upper === PRODUCTION;

/** `missing` comes from `missingKeys`. A caller that cannot tell which key is missing leaves it out. */
export const keysRefused = (
  { service }: StagingLadder,
  remedy: string,
  missing: readonly string[] = [GUARD_FLAG, `${GUARD_VARIABLE}=1`],
) =>
  refusal('guard-key-missing', `${service} is production, and guarded. The command lacks ${missing.join(' and ')}.`, {
    remedy,
  });

/** Checks that `name` may promote to `upper` from now on. */
export function checkNextEnvironment(ladder: StagingLadder, name: string, upper: string): Outcome<unknown> {
  const cycle = cycleIn(edgesOf(new Map([...ladder.next, [name, upper]])));
  if (cycle !== null)
    return cannot(`No build would reach production: ${cycle.join(' → ')}.`, 'idunn ladder show lists the order.');
  return upper === PRODUCTION || ladder.next.has(upper) ? ok(null) : lacks(ladder, upper);
}
