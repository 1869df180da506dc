import { boundSource, type CommandRequest, type OperationReceiptAnswer, type RefusalAnswer } from '@idunn/client';
import type { ArtifactWord } from '../artifact-option.ts';
import { type CommonOptions, type Context, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { uncommitted } from '../edge/uncommitted.ts';
import { EXIT, exitOfOutcome } from '../exit.ts';
import { printable } from '../render/print.ts';
import { someFiles } from '../render/words.ts';
import { broughtArtifacts } from './artifacts.ts';
import { awaitCertificates } from './certificate.ts';
import { type FollowOptions, followTransaction } from './follow.ts';
import { push } from './push.ts';
import { askUntilAnswered, reject } from './submit.ts';

export interface UpOptions extends CommonOptions, FollowOptions {
  readonly ref?: string;
  readonly from?: string;
  readonly operationId?: string;
  /** `false` with `--no-cache`. */
  readonly cache?: boolean;
  readonly artifact?: readonly ArtifactWord[];
}

/** `idunn up TARGET`. With `--from` it names the commit that was pushed: another push meanwhile changes nothing. */
export async function up(environment: Environment, target: string, options: UpOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const { from, artifact, operationId = environment.freshId('op') } = options;
  const pushed = from === undefined ? null : await push(context, target, { ...options, from });
  if (pushed?.ok === false) return reject(context, target, pushed.refusal);
  const brought = artifact === undefined ? null : await broughtArtifacts(context, artifact, target);
  if (brought?.ok === false) return reject(context, target, brought.refusal);
  const asked = { target, ref: pushed?.value ?? options.ref ?? null, ...(brought && { artifacts: brought.value }) };
  const request: CommandRequest = {
    kind: 'up',
    operationId,
    ...asked,
    ...(options.cache === false && { noCache: true }),
  };
  return run(context, request, options, async (alone) => {
    const { runBatch } = await import('./batch.ts');
    return runBatch(
      context,
      { kind: 'up', title: `up ${target}`, targets: [asked] },
      { ...options, operationId },
      alone,
    );
  });
}

/** Submits one command and follows its transaction; a repeat of its operation id follows the first one (F24). */
export async function run(
  context: Context,
  request: CommandRequest,
  options: FollowOptions,
  withProviders?: (why: RefusalAnswer) => Promise<number>,
): Promise<number> {
  const { environment, json, client } = context;
  const left = json || request.kind !== 'up' || request.ref !== null ? [] : uncommittedOf(context, request.target);
  const asked = options.reason === undefined ? request : { ...request, reason: options.reason };
  const receipt = await askUntilAnswered(context, request.operationId, () => client.command(asked));
  if (!receipt.ok && receipt.refusal.code === 'providers-needed' && withProviders !== undefined) {
    environment.err.write(leftOut(await left));
    return withProviders(receipt.refusal);
  }
  if (!receipt.ok) return reject(context, 'target' in request ? request.target : null, receipt.refusal);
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
