import type { Activation, Expected, IncarnationKey, ObservedRuntime } from '../model/expected.ts';
import { instanceOf, reportedPid } from '../model/identity.ts';
import type { Disagreement, DisagreementCode, Presence } from '../model/presence.ts';

/** One incarnation's three sources. None can substitute for another (I4). */
export interface CorrelationSources {
  readonly key: IncarnationKey;
  readonly expected: Expected;
  readonly activation: Activation;
  readonly observed: ObservedRuntime;
  readonly presence: Presence;
}

/** Every point on which the sources differ. Nothing is repaired: each is shown and blocks promotion (I4). */
export function disagreements(sources: CorrelationSources): readonly Disagreement[] {
  return [
    ...incarnation(sources),
    ...runtimeIdentity(sources),
    ...executable(sources),
    ...endpoint(sources),
    ...schema(sources),
    ...capability(sources),
  ];
}

function incarnation({ key, expected, activation, presence }: CorrelationSources): Disagreement[] {
  const found: Disagreement[] = [];
  const differ = (who: string, says: string) =>
    found.push(disagreement('incarnation-mismatch', `${who} ${says}, expected is ${key}`));
  if (activation.incarnation !== key) differ('the activation is of', activation.incarnation);
  if (activation.target !== expected.target) differ('the activation is of target', activation.target);
  if (presence.incarnation !== key) differ('the presence says', presence.incarnation);
  if (presence.target !== expected.target) differ('the presence says target', presence.target);
  return found;
}

/** The reporting process must be the one that the driver started. The right keys are not enough (I2, I4). */
function runtimeIdentity({ observed, presence }: CorrelationSources): Disagreement[] {
  const pid = reportedPid(observed.identity);
  const [what, said, seen] =
    pid === null ? ['instance', presence.instance, instanceOf(observed.identity)] : ['pid', presence.pid, pid];
  const detail = `the presence says ${what} ${said ?? 'none'}, the driver observed ${seen}`;
  return said === seen ? [] : [disagreement('runtime-identity-mismatch', detail)];
}

/**
 * Checks that what runs is what was sealed: the executable and, under an interpreter, the packaged entry (I2). A
 * launcher that waits at its gate is skipped, because the program is observed once it runs.
 */
function executable({ expected, observed }: CorrelationSources): Disagreement[] {
  if (observed.gate === 'waiting') return [];
  const found: Disagreement[] = [];
  const differ = (what: string, sawText: string, wantText: string) =>
    found.push(disagreement('executable-mismatch', `the ${what} observed is ${sawText}, expected is ${wantText}`));
  const { runtime } = expected;
  if (observed.executable !== runtime.executable) differ('executable', observed.executable, runtime.executable);
  const entry = observed.entry?.digest ?? null;
  if (entry !== runtime.entry) differ('packaged entry', entry ?? 'none', runtime.entry ?? 'none');
  return found;
}

function endpoint({ expected, activation, presence }: CorrelationSources): Disagreement[] {
  const found: Disagreement[] = [];
  const given = activation.endpoint;
  const range = expected.endpoint;
  const inRange =
    given === null || range === null
      ? given === range
      : given.host === range.host && given.port >= range.fromPort && given.port <= range.toPort;
  const rangeText = range === null ? 'none' : `${range.host}:${range.fromPort}-${range.toPort}`;
  if (!inRange) {
    found.push(disagreement('endpoint-mismatch', `the activation has ${textOf(given)}, expected is ${rangeText}`));
  }
  if (textOf(presence.endpoint) !== textOf(given)) {
    found.push(
      disagreement(
        'endpoint-mismatch',
        `the presence says ${textOf(presence.endpoint)}, it was given ${textOf(given)}`,
      ),
    );
  }
  return found;
}

const textOf = (at: { readonly host: string; readonly port: number } | null): string =>
  at === null ? 'none' : `${at.host}:${at.port}`;

function schema({ expected, presence }: CorrelationSources): Disagreement[] {
  const found: Disagreement[] = [];
  const want = expected.state?.schema ?? null;
  if (presence.stateSchema !== want) {
    const says = presence.stateSchema ?? 'none';
    found.push(
      disagreement('schema-mismatch', `the presence says state schema ${says}, expected is ${want ?? 'none'}`),
    );
  }
  if (expected.state === null && presence.epoch !== null) {
    found.push(disagreement('schema-mismatch', `the presence names lease ${presence.epoch}, no state is expected`));
  }
  return found;
}

/** Compares as sets: the provided capabilities must equal the declared ones. */
function capability({ expected, presence }: CorrelationSources): Disagreement[] {
  const declared = expected.capabilities.map(capabilityText);
  const provided = presence.capabilities.map(capabilityText);
  const lacking = declared.filter((text) => !provided.includes(text));
  const excess = provided.filter((text) => !declared.includes(text));
  return [
    ...(lacking.length === 0 ? [] : [disagreement('capability-mismatch', `the presence lacks ${listText(lacking)}`)]),
    ...(excess.length === 0
      ? []
      : [disagreement('capability-mismatch', `the presence claims undeclared ${listText(excess)}`)]),
  ];
}

const capabilityText = ({ name, schema }: { readonly name: string; readonly schema: string }): string =>
  `${name} (${schema})`;

/** The longest list that a detail spells out, in characters. */
const MAX_LIST_LENGTH = 1000;

const listText = (texts: readonly string[]): string => [...texts].sort().join(', ').slice(0, MAX_LIST_LENGTH);

const disagreement = (code: DisagreementCode, detail: string): Disagreement => ({ code, detail });
