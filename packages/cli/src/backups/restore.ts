import { resolve } from 'node:path';
import { type Answer, answered, type OutcomeEvent, type RefusalAnswer, type TargetStatus } from '@idunn/client';
import { type Context, openContext, refuse, withSuggestion } from '../context.ts';
import type { OperationOptions } from '../deploy/restart.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { commitAfterRestore } from '../follow/outcome.ts';
import { run } from '../follow/submit.ts';
import { pastInstantMs } from '../program/when.ts';
import { reasonIn } from '../region/members.ts';
import { type DaemonFile, forDaemon, forTransfer } from '../remote/files.ts';
import { printLines } from '../render/print.ts';
import { signsOf } from '../render/style.ts';
import { chooseParts, holderOfData, reportParts } from './app-parts.ts';
import { type ChangedSecrets, secretsChangedSince } from './changed-secrets.ts';
import { checkLiveFits, chooseBackup, latestBackup, whyNotFromFile } from './choose.ts';
import { followCode } from './with-code.ts';

export interface RestoreOptions extends OperationOptions {
  readonly from?: string;
  readonly at?: string;
  readonly latest?: true;
  readonly withCode?: true;
  readonly withParts?: true;
  readonly fromService?: string;
  readonly path?: string;
}

/** Default time to wait for the restarted service, in seconds. */
const RETURN_SECONDS = 120;
const LOOK_AGAIN_MS = 100;

/** `idunn restore TARGET`: follows the transaction, then waits until the service is back. */
export async function restore(environment: Environment, target: string, options: RestoreOptions): Promise<number> {
  const { fromService, json = false } = options;
  const giveUp = (why: RefusalAnswer): number => {
    const code = refuse(environment, json, withSuggestion(why));
    // A command that names no backup is a usage error, whatever else is wrong.
    return (options.from ?? options.at ?? options.latest) === undefined ? EXIT.usage : code;
  };
  const first = await openContext(environment, options);
  const opened = first.ok ? await forTransfer(first.value, target, { from: options.from }) : first;
  if (!opened.ok) return giveUp(opened.refusal);
  const context = opened.value;
  const { withCode, withParts: _, ...plain } = options;
  const holder = withCode ? target : await holderOfData(context, target);
  if (holder !== target) return restore(environment, holder, plain);

  const file = await findBackup(context, target, options);
  if (!file.ok) return giveUp(file.refusal);
  const parts = await chooseParts(context, target, file.value, options);
  if (!parts.ok) {
    await file.value.discard?.();
    return giveUp(parts.refusal);
  }

  const changed = await secretsChangedSince(context, target, file.value.path);
  if (changed !== null && !json) {
    const goingBack = `${changed.saving} && idunn restart ${target}`;
    printLines(environment.err, [`warning: ${changed.text} If pages fail afterwards: ${goingBack}`]);
  }

  const operationId = options.operationId ?? environment.freshId('op');
  const request = {
    kind: 'restore',
    operationId,
    target,
    file: file.value.path,
    ...(fromService && { fromService }),
    ...(withCode && { withCode }),
    ...(parts.value.withParts && { withParts: true as const }),
  } as const;
  const outcomes: OutcomeEvent[] = [];
  const restoreExit = await run(context, request, { ...options, onOutcome: (outcome) => void outcomes.push(outcome) });
  // Keep the file while the restore is still running, because the daemon may not have read it yet.
  if (restoreExit !== EXIT.going && options.detach !== true) await file.value.discard?.();

  const restored = outcomes.at(-1);
  if (restoreExit !== EXIT.done || restored === undefined) return restoreExit;
  const partsExit = await reportParts(context, restored, parts.value, options);
  const appExit = await awaitStart(context, restored, options, changed);
  return partsExit === EXIT.done ? appExit : partsExit;
}

/** Waits for what starts on the restored data: the live build, or the backup's commit. */
function awaitStart(
  context: Context,
  restored: OutcomeEvent,
  options: RestoreOptions,
  changed: ChangedSecrets | null,
): Promise<number> {
  const [{ target }, commit] = [restored, commitAfterRestore(restored)];
  if (commit !== null) return followCode(context, restored, commit, options, changed);
  const advice = [
    ...(changed ? [`${changed.text} To go back to that: ${changed.saving} && idunn restart ${target}`] : []),
    ...(options.withCode ? [] : ['If the backup is from before a migration, restore it again with --with-code.']),
  ];
  return awaitReturn(context, target, options.timeout, advice);
}

export async function findBackup(
  context: Context,
  target: string,
  options: RestoreOptions,
): Promise<Answer<DaemonFile>> {
  const { from, at, latest, fromService = target } = options;
  // A test restore tries all of a backup, which says nothing about one path.
  const isTested = !options.withCode && options.path === undefined;
  if (from !== undefined) {
    const file = await forDaemon(context, target, resolve(context.environment.directory, from));
    const why = file.ok && isTested ? await whyNotFromFile(context, target, file.value.path) : null;
    return why ?? file;
  }
  if (at !== undefined) return fetchMoment(context, target, { ...options, at });
  const question = options.path === undefined ? `Which one replaces the data of ${target}?` : 'Restore from which one?';
  const chosen = await (latest ? latestBackup(context, fromService) : chooseBackup(context, fromService, question));
  return chosen.ok && isTested && fromService === target ? checkLiveFits(context, target, chosen.value) : chosen;
}

/** Asks the daemon to write the bucket's copy into a backup file. The service keeps running meanwhile. */
async function fetchMoment(
  { environment, client, json }: Context,
  service: string,
  options: OperationOptions & { readonly at: string },
): Promise<Answer<DaemonFile>> {
  const at = new Date(pastInstantMs(options.at, environment.nowMs())).toISOString();
  if (!json) environment.err.write(`Fetching ${service} as of ${at} from the bucket…\n`);
  const backup = await client.askRegion({ action: 'back-up', service, at, ...reasonIn(options) });
  if (!backup.ok) return backup;
  const { file, stores } = backup.value;
  const lines = [...stores.map(({ id, storedAt }) => `  ${id}: copied at ${storedAt}`), `It is kept in ${file}`];
  if (!json) printLines(environment.err, lines);
  return answered({ path: file });
}

/** Waits until the service serves again. Its restart is a separate transaction, so this polls the status. */
export async function awaitReturn(
  { environment, client, json, style }: Context,
  target: string,
  seconds: number | undefined,
  advice: readonly string[],
): Promise<number> {
  const untilMs = environment.nowMs() + (seconds ?? RETURN_SECONDS) * 1_000;
  const notYet = (why: string, ...more: readonly string[]): number => {
    printLines(environment.err, [`${target} does not serve yet; ${why}.`, ...more]);
    return EXIT.going;
  };
  while (environment.nowMs() < untilMs) {
    const status = await client.status(target);
    const view = status.ok ? status.value.targets.find((entry) => entry.target === target) : undefined;
    if (view?.admitted === null) return EXIT.done;
    if (view !== undefined && serves(view)) {
      if (!json) environment.out.write(`${style.good(signsOf(style).yes)} ${style.bold(target)} serves again.\n`);
      return EXIT.done;
    }
    if (view !== undefined && view.hold !== null) return notYet(`it is held until ${view.hold.clearedBy}`);
    await new Promise<void>((wake) => void environment.after(LOOK_AGAIN_MS, wake));
  }
  return notYet(`Idunn keeps restarting it, and idunn logs ${target} may show why`, ...advice);
}

/**
 * True if the service runs and no transaction is in progress. An admission alone proves nothing: the stopped process
 * stays admitted until a restart has the lease and the route.
 */
const serves = ({ transaction, admitted }: TargetStatus): boolean =>
  transaction === null && admitted !== null && (admitted.processes.length > 0 || admitted.instance !== undefined);
