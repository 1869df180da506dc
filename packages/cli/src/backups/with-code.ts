import { type Answer, answered, type CommandRequest, declined } from '@idunn/client';
import type { Context } from '../context.ts';
import { EXIT } from '../exit.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { reject, run } from '../follow/submit.ts';
import { short } from '../render/format.ts';
import { printLines } from '../render/print.ts';

type RestoreCommand = Extract<CommandRequest, { kind: 'restore' }>;

interface Commits {
  readonly ofBackup: string;
  /** `null` if the service is down. */
  readonly live: string | null;
}

/**
 * `--with-code`: `down`, the restore and `up --ref`. A service that is down stays down, so wherever this is
 * interrupted, no release starts on the data of another.
 */
export async function restoreWithCode(
  context: Context,
  request: RestoreCommand,
  options: FollowOptions,
  replace: (options: FollowOptions) => Promise<number>,
): Promise<number> {
  const { target, operationId } = request;
  const checked = await checkFirst(context, request);
  if (!checked.ok) return reject(context, target, checked.refusal);
  const { ofBackup, live } = checked.value;
  if (live === ofBackup) return replace(options);
  const say = (text: string): void => printLines(context.environment.err, [text]);
  // The preconditions describe the service before the first step.
  const { ifGeneration: _generation, ifState: _state, ...later } = options;
  const up = (ref: string) => run(context, { kind: 'up', operationId: `${operationId}-up`, target, ref }, later);
  const finish = `idunn up ${target} --ref ${ofBackup}`;

  if (!context.json) say(`Taking ${target} down, restoring its data, and deploying commit ${short(ofBackup)}.`);
  const down =
    live === null
      ? EXIT.done
      : await run(context, { kind: 'down', operationId: `${operationId}-down`, target }, options);
  if (down !== EXIT.done) return down;
  const restored = await replace(live === null ? options : later);
  if (restored === EXIT.going || restored === EXIT.failed)
    say(`${target} stays down. After the restore, run ${finish}`);
  else if (restored !== EXIT.done && live !== null) {
    say(`The data is unchanged, so commit ${short(live)} starts again.`);
    if ((await up(live)) !== EXIT.done) return EXIT.failed;
  }
  if (restored !== EXIT.done) return restored;
  const deployed = await up(ofBackup);
  if (deployed === EXIT.done || deployed === EXIT.going) return deployed;
  say(`${target} has the restored data, but is down. Remove the cause and run ${finish}`);
  say(`To go back, run idunn restore ${target} --with-code, and choose the newest backup "before a restore".`);
  return EXIT.failed;
}

/** Refuses what can be foreseen, while the service still serves. */
async function checkFirst(context: Context, request: RestoreCommand): Promise<Answer<Commits>> {
  const { client } = context;
  const { target } = request;
  const commit = await commitOf(context, request);
  if (!commit.ok) return commit;
  const status = await client.status(target);
  if (!status.ok) return status;
  const view = status.value.targets.find((one) => one.target === target);
  const commits = { ofBackup: commit.value, live: view?.admitted?.revision ?? null };
  if (commits.live === commits.ofBackup) return answered(commits);
  if (view !== undefined && view.freezes.length > 0) {
    const reason = `${target} is frozen, so commit ${short(commit.value)} could not be deployed.`;
    return declined('backup-not-accepted', reason, 'Clear the freeze first; idunn freeze status shows it.');
  }
  const planned = await client.anyPlan(target, commit.value);
  return planned.ok ? answered(commits) : planned;
}

/** Verifies the backup, and returns the commit that it names. */
async function commitOf({ client, environment, json }: Context, request: RestoreCommand): Promise<Answer<string>> {
  const { target, file, fromService = target } = request;
  if (!json) printLines(environment.err, ['Checking the backup and its commit…']);
  const verified = await client.verifyBackup(fromService, file);
  if (verified.ok) return answered(verified.value.revision);
  // The live release need not accept the backup's schema, since it will not run on it.
  const listed = verified.refusal.code === 'backup-not-accepted' ? await client.backups(fromService) : null;
  const found = listed?.ok ? listed.value.backups.find((one) => one.file === file) : undefined;
  return found === undefined ? verified : answered(found.revision);
}
