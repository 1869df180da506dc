import type { Activation, Expected, IncarnationKey, ObservedRuntime } from '../model/expected.ts';
import { instanceOf, reportedPid } from '../model/identity.ts';
import type { Disagreement, DisagreementCode, Presence } from '../model/presence.ts';

/**
 * The three sources of facts about one incarnation: what Idunn expects, what the driver observed, and what the workload
 * reports. None can substitute for another (I4).
 */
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
    ...checkIncarnation(sources),
    ...checkRuntimeIdentity(sources),
    ...checkExecutable(sources),
    ...checkEndpoint(sources),
    ...checkSchema(sources),
    ...checkCapabilities(sources),
  ];
}

function checkIncarnation({ key, expected, activation, presence }: CorrelationSources): Disagreement[] {
  const mismatches: Disagreement[] = [];
  const addMismatch = (who: string, says: string) =>
    mismatches.push(disagreement('incarnation-mismatch', `${who} ${says}, expected is ${key}`));
  if (activation.incarnation !== key) addMismatch('the activation is of', activation.incarnation);
  if (activation.target !== expected.target) addMismatch('the activation is of target', activation.target);
  if (presence.incarnation !== key) addMismatch('the presence says', presence.incarnation);
  if (presence.target !== expected.target) addMismatch('the presence says target', presence.target);
  return mismatches;
}

/** The reporting process must be the one that the driver started. The right keys are not enough (I2, I4). */
function checkRuntimeIdentity({ observed, presence }: CorrelationSources): Disagreement[] {
  const pid = reportedPid(observed.identity);
  const [what, reportedId, observedId] =
    pid === null ? ['instance', presence.instance, instanceOf(observed.identity)] : ['pid', presence.pid, pid];
  const detail = `the presence says ${what} ${reportedId ?? 'none'}, the driver observed ${observedId}`;
  return reportedId === observedId ? [] : [disagreement('runtime-identity-mismatch', detail)];
}

/**
 * Checks that what runs is what was sealed: the executable and, under an interpreter, the packaged entry (I2). A
 * launcher that waits at its gate is skipped, because the program is observed once it runs.
 */
function checkExecutable({ expected, observed }: CorrelationSources): Disagreement[] {
  if (observed.gate === 'waiting') return [];
  const mismatches: Disagreement[] = [];
  const addMismatch = (what: string, sawText: string, wantText: string) =>
    mismatches.push(disagreement('executable-mismatch', `the ${what} observed is ${sawText}, expected is ${wantText}`));
  const { runtime } = expected;
  if (observed.executable !== runtime.executable) addMismatch('executable', observed.executable, runtime.executable);
  const entry = observed.entry?.digest ?? null;
  if (entry !== runtime.entry) addMismatch('packaged entry', entry ?? 'none', runtime.entry ?? 'none');
  return mismatches;
}

function checkEndpoint({ expected, activation, presence }: CorrelationSources): Disagreement[] {
  const mismatches: Disagreement[] = [];
  const assigned = activation.endpoint;
  const range = expected.endpoint;
  const inRange =
    assigned === null || range === null
      ? assigned === range
      : assigned.host === range.host && assigned.port >= range.fromPort && assigned.port <= range.toPort;
  const rangeText = range === null ? 'none' : `${range.host}:${range.fromPort}-${range.toPort}`;
  if (!inRange) {
    mismatches.push(
      disagreement('endpoint-mismatch', `the activation has ${endpointText(assigned)}, expected is ${rangeText}`),
    );
  }
  if (endpointText(presence.endpoint) !== endpointText(assigned)) {
    mismatches.push(
      disagreement(
        'endpoint-mismatch',
        `the presence says ${endpointText(presence.endpoint)}, it was given ${endpointText(assigned)}`,
      ),
    );
  }
  return mismatches;
}

const endpointText = (at: { readonly host: string; readonly port: number } | null): string =>
  at === null ? 'none' : `${at.host}:${at.port}`;

function checkSchema({ expected, presence }: CorrelationSources): Disagreement[] {
  const mismatches: Disagreement[] = [];
  const expectedSchema = expected.state?.schema ?? null;
  if (presence.stateSchema !== expectedSchema) {
    const says = presence.stateSchema ?? 'none';
    mismatches.push(
      disagreement(
        'schema-mismatch',
        `the presence says state schema ${says}, expected is ${expectedSchema ?? 'none'}`,
      ),
    );
  }
  if (expected.state === null && presence.epoch !== null) {
    mismatches.push(
      disagreement('schema-mismatch', `the presence names lease ${presence.epoch}, no state is expected`),
    );
  }
  return mismatches;
}

/** Compares as sets: the provided capabilities must equal the declared ones. */
function checkCapabilities({ expected, presence }: CorrelationSources): Disagreement[] {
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
