import {
  type Answer,
  type CommandRequest,
  type OperationReceiptAnswer,
  type OutcomeLine,
  type RefusalAnswer,
} from '@idunn/client';
import { trialIn } from '@idunn/client/steps';
import { pause, type Question, questionsOf, unanswered } from '@idunn/kernel';
import { snapshotFindings } from '@idunn/schemas/traits';
import { awaitCertificates } from '../certificates/certificate.ts';
import { type Context, refuse, withSuggestion } from '../context.ts';
import { leftOut } from '../deploy/left-out.ts';
import { printUrls } from '../deploy/urls.ts';
import { EXIT, exitOfOutcome, exitOfRefusal } from '../exit.ts';
import { expectOf } from '../program/preconditions.ts';
import { tellRegion } from '../region/homes.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { splitLines } from '../rollouts/render.ts';
import { type FollowOptions, followTransaction, reportKindOf } from './follow.ts';
import { unmeasured } from './outcome-line.ts';
import { showsStages } from './reporter.ts';

/**
 * Submits one command and follows its transaction. Repeating an operation id follows the original transaction (F24).
 * `onRefusal` maps refusal codes to handlers, which run instead of printing the refusal. If the command ends with
 * questions, a person at a terminal answers them, and the command runs again with those consents.
 */
export async function run(
  context: Context,
  request: CommandRequest,
  options: FollowOptions,
  onRefusal: RefusalHandlers = {},
): Promise<number> {
  if (!takesConsent(request)) return runOnce(context, request, options, onRefusal, () => undefined);
  const accept = [...(request.accept ?? []), ...(options.accept ?? [])];
  let questions: readonly Question[] = [];
  const exit = await runOnce(
    context,
    { ...request, ...(accept.length > 0 && { accept }) },
    options,
    onRefusal,
    (why) => {
      questions = unanswered(questionsOf(why), accept);
    },
  );
  if (questions.length === 0) return exit;
  const lasts = request.kind === 'remove' ? () => false : undefined;
  const given = await (await import('./consent.ts')).askConsent(context, questions, options, lasts);
  if (given === null) return exit;
  // The preconditions have passed once, and the failed attempt has raised the state's version.
  const { expect: _expect, ...again } = { ...request, operationId: context.environment.freshId('op') };
  return run(context, again, { ...options, accept: [...(options.accept ?? []), ...given] }, onRefusal);
}

type RefusalHandlers = Readonly<Record<string, (why: RefusalAnswer) => Promise<number>>>;

const takesConsent = (
  request: CommandRequest,
): request is Extract<CommandRequest, { kind: 'up' | 'rollback' | 'restore' | 'remove' }> =>
  ['up', 'rollback', 'restore', 'remove'].includes(request.kind);

async function runOnce(
  context: Context,
  request: CommandRequest,
  options: FollowOptions,
  onRefusal: RefusalHandlers,
  onFailure: (why: RefusalAnswer) => void,
): Promise<number> {
  const { environment, client } = context;
  const leftOutNote = request.kind === 'up' && request.ref === null ? leftOut(context, [request.target]) : '';
  const body = { ...request, ...expectOf(options), ...(options.reason !== undefined && { reason: options.reason }) };
  const receipt = await askUntilAnswered(context, request.operationId, () => client.command(body));
  if (!receipt.ok) {
    const why = receipt.refusal;
    onFailure(why);
    return onRefusal[why.code]?.(why) ?? reject(context, 'target' in request ? request.target : null, why);
  }

  const { transaction, target, asSealed } = receipt.value;
  if (asSealed !== undefined)
    environment.err.write(`${target} restarts with the release that it had. ${printable(asSealed)}\n`);
  environment.err.write(queueNote(receipt.value) + (await leftOutNote));

  const untilMs = environment.nowMs() + (options.timeout ?? Number.POSITIVE_INFINITY) * 1_000;
  let hasWarned = false;
  let isFirstOfProject = false;
  const onOutcome: FollowOptions['onOutcome'] = (event) => {
    const findings = snapshotFindings(event.migration);
    hasWarned = findings !== undefined && event.warnings !== undefined;
    isFirstOfProject = trialIn(event.migration) === 'no data' || findings?.movesFrom !== undefined;
    if (event.refusal) onFailure(event.refusal);
    options.onOutcome?.(event);
  };
  const accepted = { request: body, target, transaction };
  // The transaction of a split lasts as long as the split, but the command is done once that is in force.
  let isSplit = false;
  const onSplit: FollowOptions['onSplit'] = (split) => {
    isSplit = true;
    if (!context.json) printLines(environment.out, splitLines(split));
  };
  const awaitsSplit = request.kind === 'up' && request.split !== undefined;
  const outcome = await followTransaction(context, accepted, {
    ...options,
    onOutcome,
    ...(awaitsSplit && { onSplit }),
  });
  if (isSplit) return EXIT.done;
  if (options.onWaiting && outcome === 'done') return options.onWaiting();
  const exit = exitOfOutcome(outcome);
  if (exit !== EXIT.done) return exit;

  const certified = request.kind === 'up' ? await awaitCertificates(context, target, untilMs) : exit;
  // The full form has no address, because scripts read its last line. A new project's address is news even there.
  const showsAddress = showsStages(reportKindOf(context, options, request.kind)) || (isFirstOfProject && !context.json);
  if (showsAddress) await printUrls(context, [target], { hasWarned });
  if ((request.kind === 'up' || request.kind === 'rollback') && !context.json) await tellRegion(context, target);
  if (request.kind !== 'up' || options.watch !== true || certified !== EXIT.done) return certified;
  return (await import('../deploy/await-watch.ts')).awaitWatch(context, target, transaction, untilMs);
}

/**
 * Reports the commands queued ahead. They may wait on a freeze for days, and this command's own events would not show
 * that (F2).
 */
function queueNote({ target, ahead, repeated }: OperationReceiptAnswer): string {
  if (repeated || ahead.length === 0) return '';
  const lines = ahead.map(({ transaction, actor }) => `Queued behind ${transaction} of ${actor}.`);
  const next = `idunn status ${target} shows what it waits on, and idunn cancel TRANSACTION withdraws it.`;
  return `${[...lines, next].map(printable).join('\n')}\n`;
}

export function reject({ environment, json }: Context, target: string | null, why: RefusalAnswer): number {
  const refusal = withSuggestion(why);
  if (!json) return refuse(environment, json, refusal);
  printJson(environment, rejection(target, refusal, environment.nowMs()));
  return exitOfRefusal(refusal);
}

/**
 * Ends an `up` whose trial failed. A failed build is reported as `aborted`, so that scripts see the same outcome as
 * when a deployment's build fails.
 */
export function rejectTried(context: Context, target: string, refusal: RefusalAnswer): number {
  if (refusal.code !== 'step-failed') return reject(context, target, refusal);
  const { environment, json } = context;
  if (json) printJson(environment, { ...rejection(target, refusal, environment.nowMs()), outcome: 'aborted' });
  else refuse(environment, json, refusal);
  return EXIT.aborted;
}

/**
 * A daemon that dies before it replies may have recorded the command. This retries with the same operation id, so the
 * next daemon resumes or begins the command and never runs it twice (I6, I12).
 */
export async function askUntilAnswered<T>(
  { environment }: Context,
  operationId: string,
  ask: () => Promise<Answer<T>>,
): Promise<Answer<T>> {
  const first = await ask();
  if (first.ok || !isLost(first.refusal)) return first;

  const isDaemon = first.refusal.code === 'daemon-unreachable';
  const who = isDaemon ? 'daemon' : 'server';
  environment.err.write(`The ${who} disconnected before it answered; retrying for up to a minute.\n`);
  const untilMs = environment.nowMs() + ASK_AGAIN_TIMES * ASK_AGAIN_MS;
  for (let attempt = 0; attempt < ASK_AGAIN_TIMES && environment.nowMs() < untilMs; attempt++) {
    await pause(environment, ASK_AGAIN_MS);
    const answer = await ask();
    if (answer.ok || !/^(?:daemon-unreachable$|host-)/.test(answer.refusal.code)) return answer;
  }

  const words = `the command with --operation-id ${operationId}`;
  const before = isDaemon ? 'Run idunn daemon --detach, then' : 'Once the server answers, run';
  const remedy = `${before} ${words}: no machine runs it twice.`;
  return { ok: false, refusal: { ...first.refusal, remedy } };
}

const ASK_AGAIN_MS = 250;
const ASK_AGAIN_TIMES = 240;

const isLost = ({ code, reason }: RefusalAnswer): boolean =>
  code === 'host-lost' || (code === 'daemon-unreachable' && reason.includes('hang up'));

/** The last line of `up --json` when no transaction began. */
const rejection = (target: string | null, refusal: RefusalAnswer, nowMs: number): OutcomeLine =>
  unmeasured({ target, transaction: null, outcome: 'rejected', refusal }, nowMs);
