// Decides whether the new version is at fault when a project does not start on a copy, and words the result. Pure.
import { isDeepStrictEqual } from 'node:util';
import type { Plan } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { choicesOf, isDispensable, type LeftOut, leavingOut, type ProjectShape } from './selection.ts';

export interface StartFailure {
  /** `ended`: a container exited. `late`: one did not get healthy. `room`: memory or a disk ran short. */
  readonly kind: 'ended' | 'late' | 'room' | 'other';
  readonly service: string | null;
  /** Set if the copy of this other project failed, so that the version itself was not started. */
  readonly provider?: string;
  /** A clause, such as `db ended with 1`. Neither this text nor `lastLines` contains secrets. */
  readonly because: string;
  readonly lastLines: readonly string[];
}

/** How the common runtimes say that a host cannot be found or reached. */
const NO_NETWORK = [
  /ENOTFOUND|EAI_AGAIN|getaddrinfo|name resolution|not known|UnknownHost|could not (?:resolve|translate)|bad address/i,
  /E(?:NET|HOST)UNREACH|fetch failed|network is unreachable|dial (?:tcp|udp)/i,
];

/** Whether the last rehearsal timed out on the same container, in both versions. */
export const isKnown = (
  failure: StartFailure,
  last?: { readonly kind: string; readonly service: string | null },
): boolean => failure.kind === 'late' && last?.kind === 'late' && last.service === failure.service;

export interface FailedRound {
  readonly failure: StartFailure;
  /** The result of starting the live version on its own copy. `none` means that there is no live version. */
  readonly live: StartFailure | 'passed' | 'none';
  readonly shape: ProjectShape;
  readonly leftOut: LeftOut;
  /** Whether the project mounts something of the machine that the copy lacks. */
  readonly hasStandIns: boolean;
}

/**
 * Decides what follows a failed start of the new version: refuse it, report it as not tried, or try another round. For
 * another round, returns the services to leave out, which are always more than before.
 */
export function nextStep({ failure, live, shape, leftOut, hasStandIns }: FailedRound): 'refuse' | 'untried' | LeftOut {
  // The live version starts, so the new one is at fault. If it only ran short of room, try with fewer services first.
  if (live === 'passed') return (failure.kind === 'room' && choicesOf(shape, leftOut)[1]) || 'refuse';
  const isOwnExit = endedByItself(failure);
  const { kind, service } = live === 'none' ? failure : live;
  if (live === 'none' && isOwnExit && !hasStandIns) return 'refuse';
  if (kind === 'room') return choicesOf(shape, leftOut)[1] ?? 'untried';
  if (service !== null && isDispensable(shape, leftOut, service)) return leavingOut(shape, leftOut, [service], 'unfit');
  // Both versions failed, perhaps for the same reason. So the new version is refused only if its container exited by
  // itself, while the live version timed out or exited in another service.
  return isOwnExit && (kind === 'late' || (kind === 'ended' && service !== failure.service)) ? 'refuse' : 'untried';
}

/** The grants whose absence cannot explain why a copy fails. */
const IRRELEVANT_GRANT = /^(?:root$|port:|build:|logging:|host-path:\/etc\/(?:localtime|timezone)\b)/;

/**
 * Like `nextStep`, for a take-over. The old project is known to work, so a failure is excused only if the copy lacks
 * something: a grant, room or the network.
 */
export function nextStepOfMove(round: FailedRound, grants: readonly string[]): ReturnType<typeof nextStep> {
  const lacksMachine = !grants.every((grant) => IRRELEVANT_GRANT.test(grant));
  const next = nextStep({ ...round, hasStandIns: lacksMachine });
  const isExcused = lacksMachine || round.failure.kind === 'room' || lacksNetwork(round.failure);
  return next === 'untried' && !isExcused ? 'refuse' : next;
}

/** Whether a container exited, and not for lack of the network. */
export const endedByItself = (failure: StartFailure): boolean => failure.kind === 'ended' && !lacksNetwork(failure);

export const lacksNetwork = ({ lastLines }: Pick<StartFailure, 'lastLines'>): boolean =>
  NO_NETWORK.some((words) => words.test(lastLines.join('\n')));

const ALLOW_NETWORK = 'set network = true under [rehearsal] in the binding; the copy then reaches real systems';

/** Advice on what to change so that the project can start on a copy. */
export function wayToTry({ kind }: Pick<StartFailure, 'kind'>, hasNetwork: boolean): string {
  if (kind === 'room') return 'Give the machine more memory, swap or disk space to have deployments rehearsed.';
  const grants = 'A copy gets no device, privilege or socket of the machine.';
  return hasNetwork
    ? grants
    : `${grants} It has no network either. If the project needs one to start, ${ALLOW_NETWORK}.`;
}

type Settings = Pick<Plan['launch'], 'environment' | 'secrets'>;

/** The variables and secrets that differ. A live version that has a previous value reads it under another name. */
export function changedSettings(live: Settings, next: Settings): readonly string[] {
  const byName = ({ environment, secrets }: Settings) =>
    new Map<string, unknown>([
      ...Object.entries(environment),
      ...secrets.flatMap(({ variables, ...secret }) =>
        (variables ?? [secret.name]).map((name) => [name, secret] as const),
      ),
    ]);
  const before = byName(live);
  return [...byName(next)].flatMap(([name, value]) => (isDeepStrictEqual(before.get(name), value) ? [] : name));
}

/**
 * The refusal for a failed start. The replay takes this code as final, and does not rehearse again. `changed` names the
 * settings in which the new version differs from a live one that starts.
 */
export function refusalOf(
  target: string,
  failure: StartFailure,
  hasNetwork: boolean,
  changed: readonly string[] = [],
): Refusal {
  const { kind, service, because, lastLines } = failure;
  const remedies = {
    ended: 'Correct what the output shows, and deploy again.',
    other: 'Correct what the message names, and deploy again.',
    late: 'Correct what the output shows. If it only needs more time, raise timeout_ms under [rehearsal] in the binding.',
    room: 'The new version needs more than the live one. Give the machine more memory, swap or disk space.',
  };
  const mayNeedNetwork = !hasNetwork && (kind === 'late' || lacksNetwork(failure));
  const isSuspect = changed.length > 0 && kind !== 'room';
  const first = isSuspect
    ? `Check the new value of ${changed.join(', ')} first: the live version starts without it. `
    : '';
  const remedy =
    first + remedies[kind] + (mayNeedNetwork ? ` If it now needs the network to start, ${ALLOW_NETWORK}.` : '');
  const detail = { ...(service !== null && { service }), lastLines: [...lastLines] };
  return refusal('migration-rehearsal-failed', `The rehearsal of ${target} failed: ${because}.`, { remedy, detail });
}
