import type {
  CommandRequest,
  Followed,
  OutcomeEvent,
  OutcomeLine,
  OutcomeNameAnswer,
  StagedStatus,
} from '@idunn/client';
import { isSplitInForce } from '@idunn/client/words';
import { shellQuoted } from '@idunn/install/shell';
import { acceptFlags } from '@idunn/kernel';
import { type Context } from '../context.ts';
import type { PreconditionOptions } from '../program/preconditions.ts';
import { duration } from '../render/format.ts';
import { printJson } from '../render/print.ts';
import { followRollout } from '../rollouts/follow-rollout.ts';
import { unmeasured } from './outcome-line.ts';
import { type Reporter, type ReportKind, reporterFor } from './reporter.ts';

export interface FollowOptions extends PreconditionOptions {
  /** Why the command is given. */
  readonly reason?: string;
  /** The consents that the request carries. */
  readonly accept?: readonly string[];
  /** Return once the command is durable, without following it. */
  readonly detach?: boolean;
  /** Follow for at most this many seconds. */
  readonly timeout?: number;
  /** After an `up`, wait for the verdict on the new version's errors. */
  readonly watch?: boolean;
  /** Goes on after an `up` that has left its version waiting for a look. Returns the exit code. */
  readonly onWaiting?: () => Promise<number>;
  /** Print a line for each phase, even on a terminal. */
  readonly plain?: boolean;
  /** Every phase instead of the stages. */
  readonly verbose?: boolean;
  /**
   * Prints no hint on how to resume following. The transaction is a step of a longer command, which has its own hint.
   */
  readonly isQuiet?: true;
  /** If set, following ends once the transaction's split is in force, and this is called. */
  readonly onSplit?: (split: StagedStatus) => void;
  readonly onOutcome?: (outcome: OutcomeEvent) => void;
}

/** How long to retry an unreachable daemon before giving up on following. */
export const GIVE_UP_MS = 60_000;

/** The commands that start a release. The others have only a few phases, which are shown as they are. */
const HAS_STAGES: ReadonlySet<string> = new Set(['up', 'rollback', 'restart']);

export function reportKindOf(context: Context, options: FollowOptions, command: string): ReportKind {
  if (context.json) return 'json';
  if (options.plain === true) return 'plain';
  const hasStages = HAS_STAGES.has(command) && options.verbose !== true;
  if (context.environment.out.terminal) return hasStages ? 'stages' : 'live';
  return hasStages && context.printsStages?.() ? 'stage-log' : 'plain';
}

/** A recorded command, and the transaction that it began or refers to. */
export interface Taken {
  readonly request: CommandRequest;
  readonly target: string;
  readonly transaction: string;
}

/**
 * Shows the transaction until it ends, the user interrupts, or the timeout expires. The command is durable in the
 * daemon, so it continues when the CLI stops following. The result is then `waiting`.
 */
export async function followTransaction(
  context: Context,
  taken: Taken,
  options: FollowOptions,
): Promise<OutcomeNameAnswer> {
  const { environment, client } = context;
  const { target, transaction } = taken;
  if (options.detach === true) return leave(context, taken, 'detached');
  const stop = new AbortController();
  let because: Leaving = 'interrupted';
  const leaveFor = (reason: Leaving): void => {
    because = reason;
    stop.abort();
  };
  const stopListening = environment.onInterrupt(() => leaveFor('interrupted'));
  const endTimeout =
    options.timeout === undefined
      ? () => undefined
      : environment.after(options.timeout * 1_000, () => leaveFor('timeout'));

  const { kind } = taken.request;
  const path = taken.request.kind === 'restore' ? taken.request.path : undefined;
  const reporter = reporterFor(reportKindOf(context, options, kind), environment, target, transaction, kind, path);
  let split: StagedStatus | undefined;
  const endRollout = followRollout(context, reporter, (rollout) => {
    if (options.onSplit === undefined || !isSplitInForce(rollout)) return;
    split = rollout;
    stop.abort();
  });
  const giveUp = (): void => leaveFor(context.server?.whyDown() ? 'server-gone' : 'daemon-gone');
  let endGiveUp: (() => void) | null = null;
  try {
    for await (const followed of client.events({ transaction, signal: stop.signal })) {
      reporter.told(followed);
      if (followed.kind === 'lost') endGiveUp ??= environment.after(GIVE_UP_MS, giveUp);
      else {
        endGiveUp?.();
        endGiveUp = null;
      }
      const outcome = ended(reporter, followed);
      if (outcome === null) continue;
      options.onOutcome?.(outcome);
      return outcome.outcome;
    }
  } finally {
    endRollout();
    reporter.end();
    stopListening();
    endTimeout();
    endGiveUp?.();
  }
  if (split === undefined) return options.isQuiet ? 'waiting' : leave(context, taken, because);
  if (context.json) printJson(environment, stillGoing(target, transaction, environment.nowMs()));
  options.onSplit?.(split);
  return 'waiting';
}

const ended = ({ progress }: Reporter, followed: Followed): OutcomeEvent | null =>
  followed.kind === 'lost' ? null : progress.outcome;

export type Leaving = 'detached' | 'interrupted' | 'timeout' | 'daemon-gone' | 'server-gone';

function leave(
  { environment, json, server, located }: Context,
  { request, target, transaction }: Taken,
  because: Leaving,
): OutcomeNameAnswer {
  const about = 'target' in request ? target : transaction;
  const idunn =
    server?.idunn ?? (located.by === '--socket' ? `idunn --socket ${shellQuoted(located.directory)}` : 'idunn');
  const { expect } = request;
  const guards = expect === undefined ? '' : ` --if-generation ${expect.generation} --if-state ${expect.stateVersion}`;
  const consents = 'accept' in request ? ` ${acceptFlags(request.accept)}` : '';
  const flags = repeatFlags(request) + consents + guards;
  const again = `${request.kind} ${about}${flags} --operation-id ${request.operationId}`;
  if (json) printJson(environment, stillGoing(target, transaction, environment.nowMs()));
  else {
    environment.err.write(
      `${sentenceOf(because)} ${target} continues in ${transaction}.\n` +
        (because === 'server-gone' ? `  last try:    ${server?.whyDown()?.reason}\n` : '') +
        (because === 'daemon-gone' ? '  start it:    idunn daemon --detach\n' : '') +
        `  look again:  ${idunn} ${again}\n` +
        `  or:          ${idunn} status --watch\n`,
    );
  }
  return 'waiting';
}

/** The options that reproduce the request, because a repeat must be identical. */
function repeatFlags(request: CommandRequest): string {
  const allowed = 'allowBreaking' in request ? ` --allow-breaking ${request.allowBreaking}` : '';
  if (request.kind === 'up') {
    const { ref, artifacts = [], noCache, newState, withoutUndo } = request;
    const brought = artifacts.map(({ id, url, sha256 }) =>
      url === null ? `${id}=${sha256}` : shellQuoted(`${id}=${url}#${sha256.replace(':', '=')}`),
    );
    return [
      ref === null ? '' : ` --ref ${ref}`,
      ...brought.map((word) => ` --artifact ${word}`),
      noCache === true ? ' --no-cache' : '',
      newState === true ? ' --new-state' : '',
      withoutUndo === true ? ' --without-undo' : '',
      request.upgradeDatabase === true ? ' --upgrade-database' : '',
      request.deployAnyway === true ? ' --deploy-anyway' : '',
      request.look === true ? ' --look' : '',
      request.goLive === undefined ? '' : ' --go-live',
      request.split === undefined ? '' : ` --split ${request.split}`,
      allowed,
    ].join('');
  }
  if (request.kind === 'scale') return ` ${request.replicas}`;
  if (request.kind === 'restore') {
    const service = request.fromService ? ` --from-service ${request.fromService}` : '';
    const along = `${request.withCode ? ' --with-code' : ''}${request.withParts ? ' --with-parts' : ''}`;
    const path = request.path === undefined ? '' : ` --path ${shellQuoted(request.path)}`;
    return ` --from ${shellQuoted(request.file)}${path}${service}${along}`;
  }
  if (request.kind === 'remove') {
    return ` --confirm ${request.target} --no-backup${request.deleteState ? ' --delete-state' : ''}`;
  }
  return request.kind === 'rollback' && request.to !== null ? ` --to ${request.to}${allowed}` : allowed;
}

export function sentenceOf(because: Leaving): string {
  switch (because) {
    case 'detached':
      return 'The command is recorded.';
    case 'interrupted':
      return 'No longer following; nothing was stopped.';
    case 'timeout':
      return 'Timed out while following (--timeout); nothing was stopped.';
    case 'daemon-gone':
      return `The daemon has not answered for ${duration(GIVE_UP_MS)}; the next one resumes the work.`;
    case 'server-gone':
      return `The server has not been reached for ${duration(GIVE_UP_MS)}; nothing was stopped.`;
  }
}

const stillGoing = (target: string, transaction: string, nowMs: number): OutcomeLine =>
  unmeasured({ target, transaction, outcome: 'waiting', refusal: null }, nowMs);
