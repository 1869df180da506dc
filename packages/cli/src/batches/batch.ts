import {
  type Answer,
  answered,
  type BatchAnswer,
  type BatchRequest,
  type Client,
  declined,
  type RefusalAnswer,
} from '@idunn/client';
import { subcodeOf } from '@idunn/kernel/messages';
import { zoneWarning } from '@idunn/kernel/text';
import { type AppPart, movedLine, readParts, staysAsItIs } from '../apps/members.ts';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import { leftOut } from '../deploy/left-out.ts';
import type { PushOptions } from '../deploy/push.ts';
import { refToDeploy } from '../deploy/ref.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { offerDaemon } from '../fleet/offer-daemon.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { askUntilAnswered, reject, rejectTried, run } from '../follow/submit.ts';
import { grantForDeployment } from '../machines/grant.ts';
import { expectOf } from '../program/preconditions.ts';
import { regionHomes } from '../region/homes.ts';
import { batchesOf, type Waits, waitsOf } from '../region/order.ts';
import { nearest } from '../render/format.ts';
import { printJson, printLines } from '../render/print.ts';
import { followBatch, worstExit } from './follow-batch.ts';
import { PARALLEL_LIMIT } from './program.ts';
import { renderBatch, renderBatchPlan, renderScheduled } from './render.ts';

export interface BatchOptions extends CommonOptions, FollowOptions {
  /** The first target's settings from before this command. */
  readonly checkpoint?: string;
  readonly operationId?: string;
  readonly yes?: true;
  readonly parallel?: number;
  readonly ref?: string;
  readonly from?: string;
  /** `false` with `--no-cache`. */
  readonly cache?: boolean;
  readonly at?: string;
  readonly timeZone?: string;
  /** The parts of the apps that are deployed. */
  readonly parts?: readonly AppPart[];
  /** Called when the batch has ended, but only if no trial ran before it. */
  readonly onUntriedEnd?: ((batch: BatchAnswer) => void) | undefined;
}

const PROFILE = 'profile:';

/** `up`, `restart` or `down` of profiles and targets, as one batch. */
export async function batchCommand(
  environment: Environment,
  kind: 'up' | 'restart' | 'down',
  subjects: readonly string[],
  options: BatchOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const noDaemon = kind === 'up' ? await offerDaemon(context, options) : null;
  if (noDaemon !== null) return refuse(environment, context.json, noDaemon);

  const names = await expandProfiles(context.client, subjects);
  if (!names.ok) return refuse(environment, context.json, names.refusal);
  if (options.ifState !== undefined && names.value.length > 1) {
    const reason = '--if-generation and --if-state are for one service, not for several';
    refuse(environment, context.json, { code: 'words-invalid', reason, remedy: 'Run one command for each service.' });
    return EXIT.usage;
  }
  const granted = kind === 'up' ? await grantForDeployment(context, names.value, options) : null;
  if (granted?.ok === false) return refuse(environment, context.json, granted.refusal);

  const { asked, parts } =
    kind === 'up'
      ? await toDeploy(context, subjects, names.value, options)
      : { asked: names.value.map((target) => ({ target, ref: answered(null) })), parts: [] };
  const unpushed = asked.flatMap(({ target, ref }) => (ref.ok ? [] : reject(context, target, ref.refusal)));
  const targets = asked.flatMap(({ target, ref }) => (ref.ok ? { target, ref: ref.value } : []));
  if (targets.length === 0 || (unpushed.length > 0 && options.at !== undefined)) return worstExit(unpushed);
  const title = [kind, ...subjects].join(' ');
  return worstExit([...unpushed, await runByHome(context, { kind, title, targets }, { ...options, parts })]);
}

/**
 * Splits the request into batches by the services' home machines, and runs them in dependency order. A batch runs on
 * one machine only, so this command has to keep the order between the machines of a region.
 */
async function runByHome(
  context: Context,
  request: Pick<BatchRequest, 'kind' | 'title' | 'targets'>,
  options: BatchOptions,
): Promise<number> {
  const { kind, targets } = request;
  const homes = await regionHomes(context.client);
  const homeOf = (target: string): string | null => homes.get(target) ?? null;
  const isSpread = new Set(targets.map(({ target }) => homeOf(target))).size > 1;
  const waits: Waits = isSpread ? await waitsOf(context.client, kind, targets) : new Map();
  const batches = batchesOf(targets, homeOf, waits);

  const rejectWith = (code: string, reason: string, remedy: string): number =>
    reject(context, null, { code, reason, remedy });
  if (batches === 'cycle')
    return rejectWith('dependency-cycle', 'these services wait for each other', 'See idunn graph.');
  const waiting = [...waits].find(([target, prerequisites]) =>
    prerequisites.some((other) => homeOf(other) !== homeOf(target)),
  )?.[0];
  if (waiting !== undefined && (options.at !== undefined || options.detach === true)) {
    const reason = `${waiting} must wait for a service on another machine, which needs this command to keep running`;
    return rejectWith('service-elsewhere', reason, 'Leave out --at and --detach, or run one command for each service.');
  }

  const [exits, failed, ranOn] = [[] as number[], new Set<string>(), new Set<string | null>()];
  for (const [index, batch] of batches.entries()) {
    const names = batch.map(({ target }) => target);
    const failedPrerequisite = names.flatMap((target) => waits.get(target) ?? []).find((other) => failed.has(other));
    const home = homeOf(names[0] ?? '');
    // The region strips this suffix, so it still recognizes a command that is repeated after a move (I12).
    const suffix = [home ?? [], ranOn.has(home) ? `idunn-${index}` : []].flat();
    const id = options.operationId !== undefined && { operationId: [options.operationId, ...suffix].join(':') };
    ranOn.add(home);
    const exit =
      failedPrerequisite === undefined
        ? await runBatch(context, { ...request, targets: [...batch] }, { ...options, ...id })
        : rejectWith(
            'batch-skipped',
            `skipped ${names.join(', ')}: the batch of ${failedPrerequisite} failed`,
            'Repeat the command.',
          );
    if (exit !== EXIT.done) for (const target of names) failed.add(target);
    exits.push(exit);
  }
  return worstExit(exits);
}

/** `idunn up APP`, as one batch with its parts. */
export async function upWithParts(
  context: Context,
  app: BatchRequest['targets'][number],
  options: BatchOptions & { readonly parts: readonly AppPart[] },
): Promise<number> {
  const targets = [app];
  for (const { target, ref } of await partsWithRefs(context, options.parts, options)) {
    if (!ref.ok) return reject(context, target, ref.refusal);
    targets.push({ target, ref: ref.value });
  }
  return runBatch(context, { kind: 'up', title: `up ${app.target}`, targets }, options);
}

/** Submits the batch and follows it. Repeating an operation id follows the original batch. */
export async function runBatch(
  context: Context,
  { kind, title, targets }: Pick<BatchRequest, 'kind' | 'title' | 'targets'>,
  options: BatchOptions,
  /** The refusal to show to a key that may deploy only one target. */
  singleTargetRefusal?: RefusalAnswer,
): Promise<number> {
  const { environment, client, json, style, server } = context;
  const { operationId = environment.freshId('op'), reason, at: time } = options;
  // A script that detaches gets each target's transaction id, so no target may wait for another to finish.
  const isAtOnce = json && options.detach === true && time === undefined;
  const parallel = options.parallel ?? (isAtOnce ? PARALLEL_LIMIT : undefined);
  const warning = time === undefined ? null : zoneWarning(options.timeZone ?? '');
  if (warning !== null) printLines(environment.err, [`warning: ${warning}`]);
  const request: BatchRequest = {
    operationId,
    kind,
    title: title.slice(0, 200),
    targets,
    ...expectOf(options),
    ...(reason !== undefined && { reason }),
    ...(parallel !== undefined && { parallel }),
    ...(options.cache === false && { noCache: true }),
    ...(options.checkpoint && { checkpoint: options.checkpoint }),
    ...(time !== undefined && { at: { time, timeZone: options.timeZone ?? ownTimeZone(environment) } }),
  };

  const submitted = await askUntilAnswered(context, operationId, () => client.submitBatch(request));
  if (!submitted.ok && lacksBatches(submitted.refusal) && time === undefined)
    return oneByOne(context, request, options);
  const guessed =
    !submitted.ok && submitted.refusal.code === 'guess-unconfirmed' ? Object(submitted.refusal.detail).target : null;
  const untried = targets.find(({ target, triedCommit }) => target === guessed && triedCommit === undefined);
  if (!submitted.ok && untried !== undefined) {
    const { confirmGuesses } = await import('../try/first-up.ts');
    const tried = await confirmGuesses(context, untried, submitted.refusal, options);
    const goOn = (rest: BatchRequest['targets']): Promise<number> =>
      runBatch(
        context,
        { kind, title, targets: rest },
        { ...options, operationId, onUntriedEnd: undefined },
        singleTargetRefusal,
      );
    if (tried.ok) return goOn(targets.map((entry) => (entry === untried ? { ...entry, ...tried.value } : entry)));
    const exit = rejectTried(context, untried.target, tried.refusal);
    // One failed build does not stop the other services.
    const others = exit === EXIT.aborted ? targets.filter((entry) => entry !== untried) : [];
    return others.length === 0 ? exit : worstExit([exit, await goOn(others)]);
  }

  if (!submitted.ok) {
    const isDenied = ['access-denied', 'operator-only'].includes(submitted.refusal.code);
    const why = isDenied ? (singleTargetRefusal ?? submitted.refusal) : explainOlderDaemon(submitted.refusal);
    return reject(context, targets.length === 1 ? (targets[0]?.target ?? null) : null, why);
  }

  const newest = targets.flatMap(({ target, ref }) => (kind === 'up' && ref === null ? target : []));
  environment.err.write(await leftOut(context, newest));
  const { parts = [] } = options;
  const onEnd = (batch: BatchAnswer): void => {
    options.onUntriedEnd?.(batch);
    const staying = parts.filter(staysAsItIs).map(({ target }) => target);
    if (parts.length > 0 && !json) printLines(environment.out, [movedLine(batch.targets, staying)]);
  };
  if (submitted.value.state !== 'scheduled') return followBatch(context, submitted.value, options, onEnd);
  // The four fields that every line of `up --json` has.
  const line = { event: 'batch', at: submitted.value.acceptedAt, target: null, transaction: null };
  if (json) printJson(environment, { ...line, ...submitted.value });
  else
    printLines(environment.out, renderScheduled(submitted.value, environment.nowMs(), server?.idunn ?? 'idunn', style));
  return EXIT.done;
}

/**
 * Fallback for a daemon without batches. A fleet runs its own version until `idunn upgrade`, and must be deployable and
 * stoppable meanwhile.
 */
async function oneByOne(context: Context, batch: BatchRequest, options: FollowOptions): Promise<number> {
  const { kind, noCache } = batch;
  const exits: number[] = [];
  for (const { target, ref } of batch.targets) {
    const what =
      kind === 'up'
        ? { kind, ref, ...(noCache && { noCache }) }
        : kind === 'remove'
          ? { kind, deleteState: false }
          : { kind };
    exits.push(await run(context, { ...what, operationId: `${batch.operationId}:${target}`, target }, options));
  }
  return worstExit(exits);
}

const lacksBatches = (why: RefusalAnswer): boolean => subcodeOf(why) === 'unknown-route';

const explainOlderDaemon = (why: RefusalAnswer): RefusalAnswer =>
  lacksBatches(why)
    ? { ...why, reason: 'the daemon is of a version without batches', remedy: 'Run idunn upgrade on its machine.' }
    : why;

/**
 * This computer's time zone. Node treats a TZ that it cannot parse, such as CET-1CEST, as UTC. So the variable's text
 * is passed on, and the daemon refuses it instead.
 */
function ownTimeZone(environment: Environment): string {
  const tzVariable = environment
    .variable('TZ')
    ?.replace(/^:/, '')
    .replace(/^UTC0$|^$/, 'UTC');
  return tzVariable?.startsWith('/') === false
    ? tzVariable
    : Intl.DateTimeFormat().resolvedOptions().timeZone || (tzVariable ?? 'UTC');
}

/** `idunn plan profile:NAME` and `idunn plan A B`: shows the order and each target's commit. */
export async function planBatch(
  environment: Environment,
  subjects: readonly string[],
  options: BatchOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const names = await expandProfiles(context.client, subjects);
  if (!names.ok) return refuse(environment, context.json, names.refusal);
  const targets: BatchRequest['targets'] = [];
  const { asked } = await toDeploy(context, subjects, names.value, { ...options, preview: true });
  for (const { target, ref } of asked) {
    if (!ref.ok) return refuse(environment, context.json, ref.refusal);
    targets.push({ target, ref: ref.value });
  }
  const plan = await context.client.planBatch({ targets });
  if (!plan.ok) return refuse(environment, context.json, explainOlderDaemon(plan.refusal));
  return show(context, Promise.resolve(plan), (batchPlan) => renderBatchPlan(batchPlan, context.style));
}

/** `idunn status BATCH`, which `--watch` follows to its end, and `idunn cancel BATCH`. */
export async function aboutBatch(
  environment: Environment,
  verb: 'show' | 'watch' | 'cancel',
  id: string,
  options: BatchOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, style, json } = opened.value;
  const render = (batch: BatchAnswer): string[] => renderBatch(batch, environment.nowMs(), style);
  if (verb === 'show') return show(opened.value, client.batch(id), render);
  const answer = await (verb === 'cancel' ? client.cancelBatch(id, options.reason) : client.batch(id));
  if (!answer.ok) return refuse(environment, json, answer.refusal);
  const { state, targets } = answer.value;
  const wasOver = state === 'ended' && targets.every(({ refusal }) => refusal?.code !== 'cancelled-by-operator');
  if (verb === 'watch' || !wasOver) return followBatch(opened.value, answer.value, options);
  return show(opened.value, Promise.resolve(answer), () => [`${id} had ended already. Its incidents close.`]);
}

type TargetRefs = { readonly target: string; readonly ref: Answer<string | null> }[];

/** The named services and their parts, each with its ref. `profile:APP` gives the same result as `APP`. */
async function toDeploy(
  context: Context,
  subjects: readonly string[],
  names: readonly string[],
  options: Partial<PushOptions>,
): Promise<{ readonly asked: TargetRefs; readonly parts: readonly AppPart[] }> {
  const parts = (await readParts(context, names)).filter(({ target }) => !subjects.includes(target));
  const asked: TargetRefs = [];
  for (const target of names.filter((name) => parts.every((part) => part.target !== name))) {
    asked.push({ target, ref: await refToDeploy(context, target, options) });
  }
  return { asked: [...asked, ...(await partsWithRefs(context, parts, options))], parts };
}

/** `--ref` and `--from` name a commit of the app, so they apply only to the parts that are built from its branch. */
async function partsWithRefs(
  context: Context,
  parts: readonly AppPart[],
  options: Partial<PushOptions>,
): Promise<TargetRefs> {
  const { ref: _ref, from: _from, ...others } = options;
  const refs: TargetRefs = [];
  for (const { target, sharesSource } of parts.filter((part) => !staysAsItIs(part))) {
    refs.push({ target, ref: await refToDeploy(context, target, sharesSource ? options : others) });
  }
  return refs;
}

/** Each target once, in the order of the arguments. */
async function expandProfiles(client: Client, subjects: readonly string[]): Promise<Answer<readonly string[]>> {
  const fleet = await client.fleet();
  if (!fleet.ok) return fleet;
  const profiles = new Map(Object.entries(fleet.value.profiles).map(([name, members]) => [PROFILE + name, members]));
  const unknown = subjects.find((word) => word.startsWith(PROFILE) && !profiles.has(word))?.slice(PROFILE.length);
  if (unknown === undefined) return answered([...new Set(subjects.flatMap((word) => profiles.get(word) ?? word))]);
  const names = Object.keys(fleet.value.profiles);
  const meant = nearest(unknown, names);
  return declined(
    'profile-unknown',
    `the fleet ${fleet.value.fleet} has no profile ${unknown}`,
    `${meant === null ? '' : `Did you mean profile:${meant}? `}The fleet has: ${names.join(', ') || 'none'}.`,
  );
}
