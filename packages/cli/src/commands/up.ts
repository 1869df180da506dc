import {
  type Answer,
  boundSource,
  type Client,
  type CommandRequest,
  type OperationReceiptAnswer,
  type OutcomeLine,
  type RefusalAnswer,
} from '@idunn/client';
import { pause } from '@idunn/kernel';
import type { ArtifactWord } from '../artifact-option.ts';
import { type CommonOptions, type Context, openContext, refuse, withSuggestion } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { uncommitted } from '../edge/uncommitted.ts';
import { EXIT, exitOfOutcome, exitOfRefusal } from '../exit.ts';
import { printable, printJson } from '../render/print.ts';
import { nearest, someFiles } from '../render/words.ts';
import { broughtArtifacts } from './artifacts.ts';
import { awaitCertificates } from './certificate.ts';
import { type FollowOptions, followTransaction } from './follow.ts';
import { unmeasured } from './outcome-line.ts';
import { push } from './push.ts';

export interface UpOptions extends CommonOptions, FollowOptions {
  readonly ref?: string;
  readonly from?: string;
  readonly operationId?: string;
  /** `false` with `--no-cache`. */
  readonly cache?: boolean;
  readonly artifact?: readonly ArtifactWord[];
}

const PROFILE = 'profile:';

/** `idunn up TARGET` or `idunn up profile:NAME`. The worst outcome of a profile's targets is the command's. */
export async function up(environment: Environment, subject: string, options: UpOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const operationId = options.operationId ?? environment.freshId('op');
  const request = (target: string, id: string): CommandRequest => ({
    kind: 'up',
    operationId: id,
    target,
    ref: options.ref ?? null,
    ...(options.cache === false ? { noCache: true } : {}),
  });
  if (!subject.startsWith(PROFILE)) return deploy(context, request(subject, operationId), options);
  const targets = await profileTargets(context.client, subject.slice(PROFILE.length));
  if (!targets.ok) return refuse(environment, context.json, targets.refusal);
  const ends: number[] = [];
  for (const target of targets.value)
    ends.push(await deploy(context, request(target, `${operationId}:${target}`), options));
  return ends.find((end) => end === EXIT.failed) ?? Math.max(EXIT.done, ...ends);
}

/** With `--from`, the command names the commit that was pushed: another push meanwhile changes nothing. */
async function deploy(context: Context, request: CommandRequest, options: UpOptions): Promise<number> {
  if (request.kind !== 'up') return run(context, request, options);
  const { from, artifact } = options;
  const pushed = from === undefined ? null : await push(context, request.target, { ...options, from });
  if (pushed?.ok === false) return reject(context, request, pushed.refusal);
  const brought = artifact === undefined ? null : await broughtArtifacts(context, artifact, request.target);
  if (brought?.ok === false) return reject(context, request, brought.refusal);
  const artifacts = brought === null ? {} : { artifacts: brought.value };
  return run(context, { ...request, ref: pushed?.value ?? request.ref, ...artifacts }, options);
}

function reject({ environment, json }: Context, request: CommandRequest, why: RefusalAnswer): number {
  const refusal = withSuggestion(why);
  if (!json) return refuse(environment, json, refusal);
  printJson(environment, rejection('target' in request ? request.target : null, refusal, environment.nowMs()));
  return exitOfRefusal(refusal);
}

/** Submits one command and follows its transaction; a repeat of its operation id follows the first one (F24). */
export async function run(context: Context, request: CommandRequest, options: FollowOptions): Promise<number> {
  const { environment, json } = context;
  const left = json || request.kind !== 'up' || request.ref !== null ? [] : uncommittedOf(context, request.target);
  const receipt = await submit(
    context,
    options.reason === undefined ? request : { ...request, reason: options.reason },
  );
  if (!receipt.ok) return reject(context, request, receipt.refusal);
  const { transaction, target, asSealed } = receipt.value;
  if (asSealed !== undefined) environment.err.write(`${target} restarts as it was sealed. ${printable(asSealed)}\n`);
  environment.err.write(behind(receipt.value) + leftOut(await left));
  const untilMs = environment.nowMs() + (options.timeout ?? Number.POSITIVE_INFINITY) * 1_000;
  const exit = exitOfOutcome(await followTransaction(context, { request, target, transaction }, options));
  return request.kind === 'up' && exit === EXIT.done ? awaitCertificates(context, target, untilMs) : exit;
}

/** The command ahead may wait on a freeze for days, and this one's own events say nothing of that (F2). */
function behind({ target, ahead, repeated }: OperationReceiptAnswer): string {
  if (repeated || ahead.length === 0) return '';
  const lines = ahead.map(({ transaction, actor, phase }) => `Queued behind ${transaction} of ${actor}, in ${phase}.`);
  const next = `idunn status ${target} shows what it waits on, and idunn cancel TRANSACTION withdraws it.`;
  return `${[...lines, next].map(printable).join('\n')}\n`;
}

/** Git never runs as root. */
async function uncommittedOf({ located, environment, server }: Context, target: string): Promise<readonly string[]> {
  if (environment.root || server !== undefined) return [];
  const source = await boundSource(located.directory, target);
  return source === null ? [] : uncommitted(source);
}

/** Only commits are built: what a person has just changed and not committed is easily missed. */
function leftOut(files: readonly string[]): string {
  if (files.length === 0) return '';
  return `Not committed, so no part of this build: ${printable(someFiles(files))}.\n`;
}

/**
 * A daemon that dies before it answers may have recorded the command. It is asked again under the same operation id, so
 * the next daemon takes it up or begins it, and never runs it twice (I6, I12).
 */
async function submit(
  { environment, client }: Context,
  request: CommandRequest,
): Promise<Answer<OperationReceiptAnswer>> {
  const first = await client.command(request);
  if (first.ok || !isLost(first.refusal)) return first;
  const isDaemon = first.refusal.code === 'daemon-unreachable';
  const who = isDaemon ? 'daemon' : 'server';
  environment.err.write(`The ${who} disconnected before it answered; retrying for up to a minute.\n`);
  const untilMs = environment.nowMs() + ASK_AGAIN_TIMES * ASK_AGAIN_MS;
  for (let asked = 0; asked < ASK_AGAIN_TIMES && environment.nowMs() < untilMs; asked++) {
    await pause(environment, ASK_AGAIN_MS);
    const answer = await client.command(request);
    if (answer.ok || !/^(?:daemon-unreachable$|host-)/.test(answer.refusal.code)) return answer;
  }
  const words = `the command with --operation-id ${request.operationId}`;
  const before = isDaemon ? 'Run idunn daemon --detach, then' : 'Once the server answers, run';
  const remedy = `${before} ${words}: it is never run twice.`;
  return { ok: false, refusal: { ...first.refusal, remedy } };
}

const ASK_AGAIN_MS = 250;
const ASK_AGAIN_TIMES = 240;

const isLost = ({ code, reason }: RefusalAnswer): boolean =>
  code === 'host-lost' || (code === 'daemon-unreachable' && reason.includes('hang up'));

/** The last line of `up --json` when nothing was begun. */
const rejection = (target: string | null, refusal: RefusalAnswer, nowMs: number): OutcomeLine =>
  unmeasured({ target, transaction: null, outcome: 'rejected', refusal }, nowMs);

async function profileTargets(client: Client, name: string): Promise<Answer<readonly string[]>> {
  const fleet = await client.fleet();
  if (!fleet.ok) return fleet;
  const { profiles } = fleet.value;
  const targets = Object.hasOwn(profiles, name) ? profiles[name] : undefined;
  if (targets !== undefined) return { ok: true, value: targets };
  const names = Object.keys(profiles);
  const meant = nearest(name, names);
  return {
    ok: false,
    refusal: {
      code: 'profile-unknown',
      reason: `the fleet ${fleet.value.fleet} has no profile ${name}`,
      remedy: `${meant === null ? '' : `Did you mean profile:${meant}? `}The fleet has: ${names.join(', ') || 'none'}.`,
    },
  };
}
