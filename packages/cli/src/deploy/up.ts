import {
  type Answer,
  answered,
  type BatchAnswer,
  type BatchRequest,
  type CommandRequest,
  declined,
  type OutcomeEvent,
  type RefusalAnswer,
} from '@idunn/client';
import { readParts, staysAsItIs } from '../apps/members.ts';
import { type Context, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { offerDaemon } from '../fleet/offer-daemon.ts';
import { openCheckpoint, underCheckpoint } from '../follow/checkpoint.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { reject, rejectTried, run } from '../follow/submit.ts';
import { grantForDeployment } from '../machines/grant.ts';
import { type EnteredProject, enterProject, LACKS_ANSWERS } from '../project/enter.ts';
import { movedImages } from '../project/moved-images.ts';
import type { NameMeaning } from '../project/name-meaning.ts';
import { dialogueOf } from '../project/questions.ts';
import type * as imageModule from './image.ts';
import { refToDeploy } from './ref.ts';
import { suggestSharing } from './suggest-sharing.ts';
import type { UpOptions } from './up-options.ts';

/** The refusal codes that blame the deployed program. After such a first deployment, a trial may find a correction. */
const PROGRAM_FAILURE = /^(?:candidate-|rehearsal-failed|migration-(?:rehearsal-)?failed|process-exited)/;

const hasImage = (options: UpOptions): options is UpOptions & { readonly image: string } => 'image' in options;

async function wasNeverLive({ client }: Context, target: string): Promise<boolean> {
  const status = await client.status(target);
  const service = status.ok ? status.value.targets[0] : undefined;
  return service !== undefined && !(service.admitted ?? service.static ?? service.down);
}

/** Opens the fleet. If there is none, the first `up` of a Compose project may create it. */
async function openFleet(environment: Environment, options: UpOptions): Promise<Answer<Context>> {
  const opened = await openContext(environment, options);
  if (opened.ok || hasImage(options)) return opened;
  const made = await (await import('../project/begin.ts')).makeFleet(environment, options);
  if (!made.ok) return made;
  return made.value ? openContext(environment, options) : opened;
}

/** Writes or changes the binding of a project, whose files come from a catalogue or from here. */
async function enter(context: Context, target: string, { app, ...options }: UpOptions) {
  if (app === undefined) return enterProject(context, target, options);
  return (await import('../catalogue/add.ts')).enterApp(context, target, { ...options, app });
}

/** Returns the ref to deploy. If that is a project's own folder as it is now, this also compares it with the server. */
async function refFromHere(context: Context, target: string, options: UpOptions, { meaning, commit }: EnteredProject) {
  const isCompared = meaning.kind === 'own' && options.ref === undefined;
  if (options.store !== undefined && !isCompared && meaning.kind !== 'new') {
    const remedy = 'Run it without --ref, in the folder from which the Compose project is deployed.';
    return declined('request-invalid', `--store takes no file of this folder for ${target}`, remedy);
  }
  const ref =
    commit === undefined ? await refToDeploy(context, target, { ...options, isCompared }, meaning) : answered(commit);
  if (!ref.ok || !isCompared) return ref;
  const { compareFolder } = await import('../project/outside/compare.ts');
  const compared = await compareFolder({ context, target, clone: meaning.clone, options, ref: ref.value });
  return compared.ok ? ref : compared;
}

/** `idunn up TARGET`. With `--from`, the request names the pushed commit, so a concurrent push cannot replace it. */
export async function up(environment: Environment, target: string, options: UpOptions): Promise<number> {
  if (options.goLive ?? options.discard)
    return (await import('../look/waiting.ts')).decideWaiting(environment, target, options);
  const image = hasImage(options) ? { options, ...(await import('./image.ts')) } : null;
  const beforeImage = image && (await openContext(environment, options));
  const ofImage = beforeImage?.ok ? await openCheckpoint(beforeImage.value, target) : undefined;
  const bindingExit = (await image?.writeBinding(environment, target, image.options)) ?? EXIT.done;
  if (bindingExit !== EXIT.done) return bindingExit;

  const opened = await openFleet(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;

  const noDaemon = await offerDaemon(context, options);
  if (noDaemon !== null) return reject(context, target, noDaemon);
  const checkpoint = ofImage ?? (await openCheckpoint(context, target));
  return underCheckpoint(context, target, checkpoint, (own, request) =>
    changeAndDeploy(own, target, { ...options, ...request }, image),
  );
}

type Image = typeof imageModule & { readonly options: UpOptions & { readonly image: string } };

/** Saves what the options and the folder change, and deploys. */
async function changeAndDeploy(
  context: Context,
  target: string,
  options: UpOptions,
  image: Image | null,
): Promise<number> {
  const { environment } = context;
  const given = await image?.giveValues(context, target, image.options);
  if (given?.ok === false) return reject(context, target, given.refusal);

  const { artifact } = options;
  const accept = [...(options.accept ?? [])];
  const asking = { ...options, onConsent: (consents: readonly string[]) => void accept.push(...consents) };
  const entered = image === null ? await enter(context, target, asking) : null;
  if (entered?.ok === false) return reject(context, target, entered.refusal);
  const { meaning = { kind: 'other' } as const, commit } = entered?.value ?? {};
  const granted = await grantForDeployment(context, [target], options);
  if (!granted.ok) return reject(context, target, granted.refusal);

  const mayAsk = meaning.kind === 'other' && options.ref === undefined && dialogueOf(environment, options) !== null;
  if (mayAsk && (await wasNeverLive(context, target))) {
    const prepared = await (await import('../try/commit.ts')).prepareFirstUp(context, target, options);
    if (!prepared.ok) return reject(context, target, prepared.refusal);
  }

  const ref = await refFromHere(context, target, asking, { meaning, ...(commit !== undefined && { commit }) });
  if (!ref.ok) return reject(context, target, ref.refusal);
  if (options.grant || options.link || options.unlink) {
    const { applyLinks } = await import('../links/apply.ts');
    const linked = await applyLinks(context, { target, ref: ref.value }, options);
    if (!linked.ok) return reject(context, target, linked.refusal);
  }
  // Loaded on use, so that a plain `up` does not wait for the tar and zlib modules.
  const brought =
    artifact === undefined ? null : await (await import('./artifacts.ts')).broughtArtifacts(context, artifact, target);
  if (brought?.ok === false) return reject(context, target, brought.refusal);
  const deployment = { target, ref: ref.value, ...(brought && { artifacts: brought.value }) };

  if (options.allowRoot) {
    const allowed = await context.client.allowRoot(target, {});
    if (!allowed.ok) return reject(context, target, allowed.refusal);
    const undo = `To end that, write container_root = "mapped" in ${allowed.value.file}.`;
    if (!context.json && !allowed.value.isProject)
      environment.err.write(`The root of ${target}’s image may now be the machine’s root. ${undo}\n`);
  }

  // `updateTools` makes a plan that pins the newer tools. This deployment and all later ones then use those pins.
  if (options.updateTools) {
    if (options.json !== true) environment.err.write('Looking for newer tools…\n');
    const planned = await context.client.updateTools(target, ref.value);
    if (!planned.ok) return reject(context, target, planned.refusal);
  }

  const isNewApp = options.app !== undefined && (commit !== undefined || (await wasNeverLive(context, target)));
  const consented = { ...options, ...(accept.length > 0 && { accept }) };
  const { exit, failure = '' } = await deploy(context, deployment, meaning, consented);
  if (exit === EXIT.done && meaning.kind === 'own' && options.ref === undefined && !options.detach)
    await (await import('../project/outside/memory.ts')).confirmStored(context, target, meaning.clone.top);
  if (options.app !== undefined) {
    if (exit === EXIT.done && isNewApp) await (await import('../catalogue/add.ts')).tellLogin(context, target);
    return exit;
  }
  if (exit === EXIT.done && meaning.kind === 'new' && !options.plainPorts && options.operationId === undefined)
    return (await import('../project/websites/ports.ts')).adoptHttpPorts(context, target, options);
  // With --json, a trial needs --yes, because an older script expects neither a trial nor a second transaction.
  const mayTry = PROGRAM_FAILURE.test(failure) && brought === null && (!context.json || options.yes);
  if (!mayTry || !(await wasNeverLive(context, target))) return exit;
  const corrected = await (await import('../try/first-up.ts')).correctFailure(context, deployment, options);
  if (!corrected.ok) return reject(context, target, corrected.refusal);
  if (corrected.value === null) return exit;
  return (await deploy(context, { ...deployment, ...corrected.value }, meaning, options)).exit;
}

/**
 * Deploys the service with the parts that it needs. `failure` is the code of the deployment's refusal. It is not set if
 * a trial ran before the deployment.
 */
export async function deploy(
  context: Context,
  asked: BatchRequest['targets'][number],
  meaning: NameMeaning,
  given: UpOptions,
): Promise<{ readonly exit: number; readonly failure?: string | undefined }> {
  const { environment } = context;
  const { target } = asked;
  const onWaiting = async (): Promise<number> => (await import('../look/look.ts')).look(context, target, given);
  const options: UpOptions = { ...given, ...(given.look && { onWaiting }) };
  const { operationId = environment.freshId('op') } = options;
  let failure: string | undefined;
  const onUntriedEnd = ({ targets }: BatchAnswer): void => {
    failure = targets.find((one) => one.target === target)?.refusal?.code;
  };

  // A caller that repeats an operation must send the same request, and the tags may have been deployed meanwhile.
  const takesMovedTags = options.ref === undefined && options.cache !== false && options.operationId === undefined;
  const request: CommandRequest & { kind: 'up' } = {
    kind: 'up',
    operationId,
    ...asked,
    ...(takesMovedTags && (await movedImages(context, target))),
    ...(options.cache === false && { noCache: true }),
    ...(options.newState && { newState: true }),
    ...(options.withoutUndo && { withoutUndo: true }),
    ...(options.upgradeDatabase && { upgradeDatabase: true }),
    ...(options.deployAnyway && { deployAnyway: true }),
    ...(options.look && { look: true }),
    ...(options.split && { split: options.split }),
    ...(options.checkpoint && { checkpoint: options.checkpoint }),
    ...(options.allowBreaking && { allowBreaking: options.allowBreaking }),
  };

  // A batch cannot carry these options, so the providers must be deployed beforehand.
  const { accept, allowBreaking, newState, withoutUndo, deployAnyway, look, watch, split } = options;
  const noBatch = [accept, allowBreaking, newState, withoutUndo, deployAnyway, look, watch, split].some(Boolean);
  const parts = await readParts(context, [target]);
  if (!noBatch && !parts.every(staysAsItIs)) {
    const { upWithParts } = await import('../batches/batch.ts');
    const exit = await upWithParts(context, asked, { ...options, operationId, parts, onUntriedEnd });
    return { exit, failure };
  }
  if (parts.length > 0 && !context.json) {
    const how = parts.every(staysAsItIs) ? 'Left running' : 'With these options, not deployed';
    environment.out.write(context.style.dim(`${how}: ${parts.map((part) => part.target).join(', ')}.`) + '\n');
  }

  const withProviders = (app: typeof asked) => {
    const inBatch = async (alone: RefusalAnswer): Promise<number> => {
      const { runBatch } = await import('../batches/batch.ts');
      const batch = { ...options, operationId, ...(app.triedCommit === undefined && { onUntriedEnd }) };
      return runBatch(context, { kind: 'up', title: `up ${target}`, targets: [app] }, batch, alone);
    };
    return noBatch ? {} : { 'providers-needed': inBatch };
  };
  const handlers = withProviders(asked);

  const outcomes: OutcomeEvent[] = [];
  const watched: FollowOptions = {
    ...(hasImage(options) && { reason: options.image }),
    ...options,
    onOutcome: (event) => void outcomes.push(event),
  };
  /** Asks for what a project's commit lacks, and deploys once more. Returns `null` if no answer would help. */
  const withAnswers = async (): Promise<number | null> => {
    const more = await (await import('../project/later.ts')).askForMore(context, asked, meaning, options);
    if (!more.ok) return reject(context, target, more.refusal);
    return more.value ? run(context, { ...request, operationId: environment.freshId('op') }, options, handlers) : null;
  };

  const exit = await run(context, request, watched, {
    ...handlers,
    async 'guess-unconfirmed'(why) {
      const tried = await (await import('../try/first-up.ts')).confirmGuesses(context, asked, why, options);
      if (!tried.ok) return rejectTried(context, target, tried.refusal);
      return run(context, { ...request, ...tried.value }, options, withProviders({ ...asked, ...tried.value }));
    },
  });

  const last = outcomes.at(-1);
  // Do not retry with --json or --operation-id, because such a caller expects exactly one transaction.
  const mayRepeat = !context.json && options.operationId === undefined;
  if (mayRepeat && LACKS_ANSWERS.has(last?.refusal?.code)) return { exit: (await withAnswers()) ?? exit };
  if (mayRepeat && last?.refusal?.code === 'compose-database-older') {
    const agreed = await dialogueOf(environment, options)?.confirm('Upgrade the database now?', false);
    if (agreed?.ok && agreed.value) return deploy(context, asked, meaning, { ...options, upgradeDatabase: true });
  }
  if (last !== undefined) await suggestSharing(context, last);
  return { exit, failure: failure ?? last?.refusal?.code };
}
