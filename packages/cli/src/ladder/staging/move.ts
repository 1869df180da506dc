// `idunn ladder promote` and `idunn ladder copy`, for a staging of `idunn ladder add`.
import { answered, type CommandRequest } from '@idunn/client';
import { type CommonOptions, type Context, refuse, show } from '../../context.ts';
import { liveCommit } from '../../deploy/ref.ts';
import { printUrls } from '../../deploy/urls.ts';
import type { Environment } from '../../edge/environment.ts';
import { EXIT, exitOfOutcome } from '../../exit.ts';
import { followTransaction } from '../../follow/follow.ts';
import { reject } from '../../follow/submit.ts';
import { dialogueOf, stopped } from '../../project/questions.ts';
import { short } from '../../render/format.ts';
import { printLines } from '../../render/print.ts';
import { inFleet } from '../../secrets/secret.ts';
import { requestStaging, type StagingResult } from './request.ts';

const PRODUCTION = 'production';

interface StagingMove {
  readonly action: 'promote' | 'copy';
  readonly service: string;
  readonly from: string;
  readonly to: string;
}

interface StagingMoveOptions extends CommonOptions {
  readonly yes?: true;
  readonly dryRun?: true;
}

export async function promoteOrCopy(
  environment: Environment,
  move: StagingMove,
  options: StagingMoveOptions,
): Promise<number> {
  const { action, service, from, to } = move;
  const [name, upper] = action === 'promote' ? [from, to] : [to, from];
  if (upper !== PRODUCTION || name === PRODUCTION) {
    return refuse(environment, options.json ?? false, {
      code: 'staging-refused',
      reason: 'without a ladder file, builds move only to production, and data only from there',
      remedy: 'Run idunn ladder promote NAME production, or idunn ladder copy production NAME.',
    });
  }

  const staging = `${service}-${name}`;
  const changed = action === 'promote' ? service : staging;
  return inFleet(environment, options, async (context) => {
    const commit = await liveCommit(context, staging);
    const step =
      action === 'promote'
        ? `Deploy the build of ${staging}${commit === null ? '' : ` (${short(commit)})`} to ${service}`
        : `Replace the data of ${staging} by a scrubbed copy of that of ${service}`;
    const plan = { schema: 'idunn.ladder-plan/v1', steps: [step], refusal: commit === null ? 'staging-refused' : null };
    const lines = [`${step}.`, ...(commit === null ? [`This would be refused: ${staging} does not serve.`] : [])];
    if (options.dryRun) return show(context, Promise.resolve(answered(plan)), () => lines);

    // Without a live commit there is nothing to confirm. Send the request, so that the daemon says what is missing.
    const agreed = commit === null ? undefined : await dialogueOf(environment, options)?.confirm(`${step}?`, true);
    const isAgreed = agreed === undefined || (agreed.ok && agreed.value);
    const begun = isAgreed
      ? await requestStaging(context, service, { action, name, commit: commit ?? undefined })
      : stopped();
    if (!begun.ok) return reject(context, changed, begun.refusal);

    const exit = await followAll(context, begun.value.commands);
    if (exit !== EXIT.done || context.json) return exit;
    const done = action === 'promote' ? `runs the build of ${staging}` : `has a copy of the data of ${service}`;
    printLines(environment.out, [`${changed} ${done}.`]);
    await printUrls(context, [changed]);
    return exit;
  });
}

/**
 * Follows each command in turn, and returns the exit code of the first that failed. It goes on after a failure, because
 * the daemon still runs the later commands.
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
