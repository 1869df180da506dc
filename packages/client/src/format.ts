// Formats durations, sizes, ids and status facts as text for people.

import { advisesBindingChange } from '@idunn/kernel/messages';
import type { AnyPlanAnswer, StagedStatus, TargetStatus } from '@idunn/schemas';
import type { DeepReadonly } from '@idunn/schemas/answer';
import { commitOfVersion } from '@idunn/schemas/traits';
import { bytes } from './sizes.ts';

export { bytes };

/** What a user must know before choosing an app of a catalogue. */
export const NO_SANDBOX =
  'This is no sandbox: an app’s containers may run as root, and reach the network. Deploy only apps that you trust.';

/** A human-readable duration: `4.6 ms`, `312 ms`, `1.42 s`, `3 min 05 s`. */
export function duration(ms: number): string {
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < 60_000) return `${(ms / 1_000).toFixed(2)} s`;
  const seconds = Math.round(ms / 1_000);
  return `${Math.floor(seconds / 60)} min ${String(seconds % 60).padStart(2, '0')} s`;
}

/** How long ago, coarsely: `3 s ago`, `5 min ago`, `2 h ago`, `4 d ago`. A future instant is `just now`. */
export function ago(instant: string, nowMs: number): string {
  const ms = nowMs - Date.parse(instant);
  return ms < 1_000 ? 'just now' : `${roughSpan(ms)} ago`;
}

/** A duration in one unit, rounded down: `45 s`, `12 min`, `5 h`, `3 d`. */
export function roughSpan(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7_200) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3_600)} h`;
  return `${Math.floor(seconds / 86_400)} d`;
}

/** The time of day of an instant, in UTC. */
export const timeOf = (instant: string): string => `${instant.slice(11, 19)} UTC`;

/** The date and time of an instant, in UTC. */
export const dateTimeOf = (instant: string): string => `${instant.slice(0, 10)} ${timeOf(instant)}`;

/** The first digits of a digest, an incarnation key, an activation id or a commit; enough to tell them apart by eye. */
export function short(id: string): string {
  const hexadecimal = /(?:sha256:|act-|tx-)?([0-9a-f]{12})[0-9a-f]{12,}$/.exec(commitOfVersion(id));
  return hexadecimal?.[1] ?? id;
}

export const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

/** Returns the known word that the user probably meant, or `null` if none is close. */
export function nearest(word: string, known: readonly string[]): string | null {
  const limit = Math.max(1, Math.floor(word.length / 3));
  const [best] = known
    .map((candidate) => ({ candidate, distance: editDistance(word, candidate) }))
    .filter(({ distance }) => distance <= limit)
    .toSorted((a, b) => a.distance - b.distance);
  return best?.candidate ?? null;
}

/** Levenshtein's distance. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const substituted = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
      next.push(Math.min((row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1, substituted));
    }
    row = next;
  }
  return row[b.length] ?? 0;
}

const FILES_SHOWN = 3;

/** The first few of some files, and how many more there are. */
export function someFiles(files: readonly string[]): string {
  const more = files.length > FILES_SHOWN ? ` and ${plural(files.length - FILES_SHOWN, 'more file')}` : '';
  return `${files.slice(0, FILES_SHOWN).join(', ')}${more}`;
}

/** How a run of a job ended. */
export function runEnd(run: { outcome: string; durationMs: number | null; detail: string }): string {
  const took = run.durationMs === null ? '' : ` after ${duration(run.durationMs)}`;
  return `${run.outcome}${took}${run.outcome === 'succeeded' ? '' : ` (${run.detail})`}`;
}

/**
 * Shortens the digests and commits in a text. Activation ids stay complete, because commands take them as arguments.
 */
export const abridged = (text: string): string => text.replaceAll(/([0-9a-f]{8})[0-9a-f]{32,}/g, '$1…');

type Rules = StagedStatus['rules'];

/** A duration in whole seconds, without zero parts: `10 min`, `6 min 10 s`. */
export const span = (ms: number): string =>
  ms < 60_000 ? `${Math.floor(ms / 1_000)} s` : duration(ms).replace(/ 00 s$/, '');

/**
 * The health that people are shown, which also counts symptoms and broken links. The API's `health` tells only what the
 * program and its check report.
 */
export function shownHealth(target: Pick<TargetStatus, 'health' | 'symptom' | 'dependencies'>): TargetStatus['health'] {
  const { health, symptom } = target;
  if (symptom !== undefined && (health === 'healthy' || health === 'degraded')) return symptom.health;
  return health === 'healthy' && brokenLinks(target).length > 0 ? 'degraded' : health;
}

/** One line for each link whose service does not serve. */
export const brokenLinks = ({ dependencies = [] }: Pick<TargetStatus, 'dependencies'>): string[] =>
  dependencies.flatMap(({ schema, capability, because }) =>
    schema === 'link' && because !== null ? `it cannot reach ${capability}: ${because}` : [],
  );

/** The symptom, unless an incident about it is shown already. */
export const symptomText = ({ symptom, incidents }: TargetStatus): string | undefined =>
  incidents.some(({ code, detail }) => code === 'many-errors' || detail === symptom?.detail)
    ? undefined
    : symptom?.detail;

/** Rounds down, so a single bad response never shows as 100 %. */
export const percent = (part: number): string => `${Math.floor(part * 10_000 + 1e-6) / 100} %`;

export function unitOf(shareOf: StagedStatus['shareOf'], { by }: Rules): string {
  if (shareOf === 'none') return 'the traffic';
  return shareOf === 'clients' && by === 'request' ? 'requests' : shareOf;
}

export const isInStages = ({ state }: Pick<StagedStatus, 'state'>): boolean =>
  ['observing', 'draining', 'paused'].includes(state);

/** Whether the router was just seen to divide the traffic as the split says. */
export const isSplitInForce = (rollout: DeepReadonly<StagedStatus>): boolean =>
  rollout.isSplit === true && isInStages(rollout) && rollout.share === rollout.rules.stages[0]?.share;

/** `split: 20 % of clients get 4b1e77a, and the rest 9f02c4b`. */
function splitText(rollout: StagedStatus): string {
  const { rules, shareOf, base, candidate } = rollout;
  const part = `${rules.stages[0]?.share} % of ${unitOf(shareOf, rules)}`;
  const [next, live] = [candidate, base].map(({ revision }) => revision.slice(0, 7));
  if (!isSplitInForce(rollout)) return `split: ${part} should get ${next}, but the router has not confirmed that`;
  return `split: ${part} get ${next}, and the rest ${live}`;
}

/** `stage 2 of 3: 25 % of clients, 6 min 10 s of 10 min`. */
export function stageText(rollout: StagedStatus): string {
  const { state, stage, share, rules, shareOf, window } = rollout;
  const where = rollout.isSplit ? 'a split' : `stage ${stage} of ${rules.stages.length}`;
  if (!isInStages(rollout)) return `${state} ${state.startsWith('promot') ? 'after' : 'in'} ${where}`;
  if (rollout.isSplit) return splitText(rollout);
  const time = window === null ? '' : `, ${span(window.elapsedMs)} of ${span(window.lengthMs)}`;
  return `${where}: ${share} % of ${unitOf(shareOf, rules)}${state === 'observing' ? time : `, ${state}`}`;
}

/** Describes the conditions for a stage to pass. */
export function passRules({ minRequests, pass }: Rules, shareOf: StagedStatus['shareOf']): string {
  if (pass === null || shareOf === 'connections' || shareOf === 'none') return 'idunn rollout advance';
  const rule = (value: number | null, text: (value: number) => string): string[] =>
    typeof value === 'number' ? [text(value)] : [];
  return [
    `${minRequests} requests on each side`,
    ...rule(pass.success, (part) => `at least ${percent(part)} good`),
    ...rule(pass.successDrop, (part) => `good at most ${percent(part)} below the old version`),
    ...rule(pass.clientErrorsRise, (part) => `4xx at most ${percent(part)} above the old version`),
    ...rule(pass.p95Ratio, (ratio) => `p95 at most ${ratio} times the old version’s`),
  ].join(', ');
}

/** For how long a machine has been silent: `45 s`, `2 min 10 s`, `5 h`. */
export function silence(since: string, nowMs: number): string {
  const ms = Math.max(0, nowMs - Date.parse(since));
  return ms < 7_200_000 ? span(ms) : roughSpan(ms);
}

/** Whether a process of the target may be running on a machine that Idunn cannot observe. */
export function isOutOfSight({ machine, admitted, static: site, transaction, incidents }: Sighted): boolean {
  if (machine === undefined || (admitted ?? site ?? transaction) === null) return false;
  // Check the incident too, because the engine notices an unanswered call before the connection counts as lost.
  return machine.state !== 'attached' || incidents.some(({ code }) => code === 'agent-silent');
}

type Sighted = DeepReadonly<
  Pick<TargetStatus, 'machine' | 'admitted' | 'transaction' | 'incidents'> & Partial<Pick<TargetStatus, 'static'>>
>;

/** In these phases the old process may have stopped, and the route does not lead to another one yet. */
const BETWEEN_PROCESSES = /^(?:incumbent-fenced|write-lease-granted|ready-observed|route-published|returning)$/;

/**
 * Says how long a machine has been silent, and what to do. `phase` is the phase of the target's transaction, if any.
 */
export function silenceNote(
  machine: string,
  since: string,
  nowMs: number,
  phase: string = '',
  cluster?: { readonly problem: string | null },
): { what: string; more: string } {
  const effect = BETWEEN_PROCESSES.test(phase)
    ? 'A switch of processes had begun, so the service may be down.'
    : 'Nothing was stopped or started.';
  const problem = cluster?.problem ? `${cluster.problem.replace(/\.$/, '')}. ` : '';
  const advice = cluster ? `${problem}Run idunn doctor.` : `Look at ${machine}’s network and agent.`;
  return {
    what: `${machine} has been silent for ${silence(since, nowMs)}.`,
    more: `${effect} ${advice}`,
  };
}

/** A target's incidents without the one that only repeats `silenceNote`. */
export const besideSilence = ({ machine, incidents }: TargetStatus): TargetStatus['incidents'] =>
  machine?.state === 'silent' ? incidents.filter(({ code }) => code !== 'agent-silent') : incidents;

/** `9 of 9 pods ready, on 3 nodes`. Only the nodes of ready pods count. */
export function podsText({ wanted, ready, each }: DeepReadonly<NonNullable<TargetStatus['pods']>>): string {
  const nodes = new Set(each.filter((pod) => pod.ready).map(({ node }) => node)).size;
  return `${ready} of ${plural(wanted, 'pod')} ready${nodes === 0 ? '' : `, on ${plural(nodes, 'node')}`}`;
}

/** The namespace of a plan for a cluster; `null` for any other plan. */
export function namespaceOf(plan: AnyPlanAnswer): string | null {
  const manager = 'launch' in plan ? plan.launch.manager : undefined;
  return manager?.driver === 'kubernetes' ? manager.namespace : null;
}

export const HOLD_IN_CLUSTER = 'Kubernetes goes on restarting and replacing pods. Only idunn down stops that.';

export {
  hasMark,
  isGeneralRemedy,
  isLasting,
  MARKS,
  matchesAny,
  missingVariablesOf,
  needsOperator,
  type Question,
  questionsOf,
  SENTENCES,
  startsWithMark,
  subcodeOf,
} from '@idunn/kernel/messages';

/** The free memory and disk space that a machine of a region has measured. */
export const roomText = (room: { readonly freeMemoryBytes: number; readonly freeDiskBytes: number | null }): string =>
  `${bytes(room.freeMemoryBytes)} memory${room.freeDiskBytes === null ? '' : `, ${bytes(room.freeDiskBytes)} disk`}`;
export { looksSecret, SECRET_VALUE } from '@idunn/schemas/variable-names';
export { errorLineOf, outputIn, withoutOutput } from './error-line.ts';
export { incidentTitle } from './incident-title.ts';
export { hasInternalTerm, shownCode, shownStep } from './internal-terms.ts';
export { plainChecks } from './plain-checks.ts';
export { howToKeep, refusedWrite } from './writes-text.ts';

/**
 * Replaces SERVICE in a remedy with the service's name, unless the subject is the whole fleet. If the remedy advises a
 * change of the binding, appends the command that opens the binding.
 */
export function remedyFor(subject: string, remedy: string): string {
  if (subject === '_fleet') return remedy;
  const needsEditor = advisesBindingChange(remedy) && !remedy.includes('idunn edit');
  return (needsEditor ? `${remedy} To open the binding, run idunn edit SERVICE.` : remedy).replaceAll(
    /\bSERVICE\b/g,
    subject,
  );
}

export { versionNote } from './backup-text.ts';
export * from './container-text.ts';
export * from './disk-text.ts';
export * from './settings-text.ts';
export { nameOfActor, withoutIds, withoutLaunchIds } from './without-ids.ts';

/** The user name of the password that keeps strangers out of a catalogue's app, until its owner opens it. */
export const SETUP_USER = 'idunn-setup';
