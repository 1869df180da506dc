// `idunn ladder promote` and `idunn ladder copy`, for a staging of `idunn ladder add`.
import { answered, type CommandRequest } from '@idunn/client';
import type { Refusal } from '@idunn/kernel';
import {
  checkOrder,
  keysRefused,
  missingKeys,
  needsKeys,
  PRODUCTION,
  type StagingLadder,
  serviceOfEnvironment,
} from '@idunn/ladder/stagings';
import { type CommonOptions, type Context, refuse, show } from '../../context.ts';
import { liveCommit } from '../../deploy/ref.ts';
import { printUrls } from '../../deploy/urls.ts';
import type { Environment } from '../../edge/environment.ts';
import { EXIT, exitOfOutcome } from '../../exit.ts';
import { followTransaction } from '../../follow/follow.ts';
import { reject } from '../../follow/submit.ts';
import { commandWith, dialogueOf, stopped } from '../../project/questions.ts';
import { short } from '../../render/format.ts';
import { printLines } from '../../render/print.ts';
import { inFleet } from '../../secrets/secret.ts';
import { readLadder, requestStaging, type StagingResult } from './request.ts';

interface StagingMove {
  readonly action: 'promote' | 'copy';
  readonly service: string;
  readonly from: string;
  readonly to: string;
}

interface StagingMoveOptions extends CommonOptions {
  readonly yes?: true;
  readonly dryRun?: true;
  readonly allowSkip?: true;
  readonly allowGuarded?: true;
}

export async function promoteOrCopy(
  environment: Environment,
  move: StagingMove,
  options: StagingMoveOptions,
): Promise<number> {
  const { action, service, from, to } = move;
  const [lower, upper] = action === 'promote' ? [from, to] : [to, from];
  const hop = { action, lower, upper, allowSkip: options.allowSkip ?? false };
  const [source, changed] = [serviceOfEnvironment(service, from), serviceOfEnvironment(service, to)];
  const staging = serviceOfEnvironment(service, lower);
  return inFleet(environment, options, async (context) => {
    const ladder = await readLadder(context, service);
    if (!ladder.ok) return reject(context, changed, ladder.refusal);
    // A staging may be missing because its binding has a fault, which only the daemon can name.
    const isListed = lower === PRODUCTION || ladder.value.next.has(lower);
    const skipped = isListed ? checkOrder(ladder.value, hop) : answered([]);
    if (!skipped.ok) return refuse(environment, context.json, skipped.refusal);
    const isGuarded = isListed && needsKeys(ladder.value, hop);
    const withoutKeys = isGuarded ? whyKeysMissing(environment, ladder.value, options) : null;

    const commit = await liveCommit(context, staging);
    const skipping = skipped.value.length > 0 ? `, skipping ${skipped.value.join(', ')}` : '';
    const step =
      action === 'promote'
        ? `Deploy the build of ${source}${commit === null ? '' : ` (${short(commit)})`} to ${changed}${skipping}`
        : `Replace the data of ${changed} by a scrubbed copy of that of ${source}${skipping}`;
    if (options.dryRun) {
      const why = commit === null ? { code: 'staging-refused', reason: `${staging} does not serve.` } : withoutKeys;
      const plan = { schema: 'idunn.ladder-plan/v1', steps: [step], refusal: why?.code ?? null };
      const lines = [`${step}.`, ...(why === null ? [] : [`This would be refused: ${why.reason}`])];
      return show(context, Promise.resolve(answered(plan)), () => lines);
    }
    if (withoutKeys !== null) return refuse(environment, context.json, withoutKeys);

    // Without a live commit there is nothing to confirm. Send the request, so that the daemon says what is missing.
    const agreed = commit === null ? undefined : await dialogueOf(environment, options)?.confirm(`${step}?`, true);
    const isAgreed = agreed === undefined || (agreed.ok && agreed.value);
    // An older daemon refuses fields that it does not know, so each is sent only if the move needs it.
    const needed = {
      ...(upper !== PRODUCTION && { upper }),
      ...(skipping !== '' && { allowSkip: true }),
      ...(isGuarded && { allowGuarded: true }),
    };
    const begun = isAgreed
      ? await requestStaging(context, service, { action, name: lower, commit: commit ?? undefined, ...needed })
      : stopped();
    if (!begun.ok) return reject(context, changed, begun.refusal);

    const exit = await followAll(context, begun.value.commands);
    if (exit !== EXIT.done || context.json) return exit;
    const done = action === 'promote' ? `runs the build of ${source}` : `has a copy of the data of ${source}`;
    printLines(environment.out, [`${changed} ${done}${skipping}.`]);
    await printUrls(context, [changed]);
    return exit;
  });
}

function whyKeysMissing(environment: Environment, ladder: StagingLadder, options: StagingMoveOptions): Refusal | null {
  const { allowGuarded = false } = options;
  const variables = { IDUNN_ALLOW_GUARDED: environment.variable('IDUNN_ALLOW_GUARDED') };
  const missing = missingKeys({ allowGuarded, environment: variables });
  if (missing.length === 0) return null;
  // The variable goes after `sudo`, which would drop it.
  const command = commandWith(environment, allowGuarded ? [] : ['--allow-guarded']);
  return keysRefused(
    ladder,
    `If you mean it, run: ${command.replace('idunn', 'IDUNN_ALLOW_GUARDED=1 idunn')}`,
    missing,
  );
}

/**
 * Follows each command in order, and returns the exit code of the first that failed. It goes on after a failure,
 * because the daemon still runs the later commands.
 */
async function followAll(context: Context, commands: StagingResult['commands']): Promise<number> {
  let firstFailure: number = EXIT.done;
  for (const { kind, target, operationId, transaction, subject } of commands) {
    const request: CommandRequest = {
      target,
      operationId,
      ...(kind === 'up' ? { kind, ref: subject } : kind === 'down' ? { kind } : { kind, file: subject ?? '' }),
    };
    const exit = exitOfOutcome(await followTransaction(context, { request, target, transaction }, { isQuiet: true }));
    if (exit === EXIT.going) {
      printLines(context.environment.err, [`The daemon goes on. idunn status ${target} shows it.`]);
      return exit;
    }
    if (firstFailure === EXIT.done) firstFailure = exit;
  }
  return firstFailure;
}
