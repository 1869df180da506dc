import { randomBytes } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { DatabaseAccess } from '@idunn/authority';
import { containerOf, type Plan } from '@idunn/config';
import { DEFAULT_HOME, type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { workTimers } from '@idunn/kernel/helper';
import type { TryRequest } from '@idunn/release';
import type { OverlayUse } from '@idunn/stores';
import { chooseUser, readSecret } from '@idunn/system';
import { isDirectory, readIfThere } from '@idunn/system/files';
import { redactorFor, redactText, tailOf } from '../../activations/log-file.ts';
import { closeOutput } from '../../process/output.ts';
import { NO_STORES } from '../migrate/replay.ts';
import { treeOf } from '../start/outside-stores.ts';
import { type Staging, stage } from '../start/stage.ts';
import { absenceOf } from '../start/stand-ins.ts';
import type { ExplorationOrders, ExplorerResult } from './orders.ts';
import { routedHeaders, trialLaunch } from './trial-launch.ts';
import { makeWritablePlaces } from './writable-places.ts';

const IS_SOURCE = import.meta.url.endsWith('.ts');
const EXPLORER = fileURLToPath(new URL(IS_SOURCE ? './explorer.ts' : './explorer.js', import.meta.url));
/** For the explorer's own start, the pages and the search for written files. */
const EXPLORING_MS = 240_000;
const BODY_CHARACTERS = 600;

export interface TrialStartRequest extends Pick<TryRequest, 'paths' | 'commands'> {
  readonly plan: Plan;
  readonly release: Digest;
  /** Idunn's own directories, all states, and the files of secrets. */
  readonly hidden: readonly string[];
  readonly database?: DatabaseAccess;
}

/** `madeUp` names the secrets that had no value. */
export type TrialFacts = ExplorerResult & { readonly madeUp: readonly string[] };

type TrialDeps = Pick<Staging, 'options' | 'machine' | 'place' | 'port' | 'manager' | 'sandbox'>;

/** Starts a build once on empty stores. It stages a replay without requests. */
export async function tryStart(
  { plan, release, hidden, database, paths = [], commands = [] }: TrialStartRequest,
  deps: TrialDeps,
  overlayUse: OverlayUse,
  signal: AbortSignal,
): Promise<Outcome<TrialFacts>> {
  const { options, place } = deps;
  const { target, health, launch: planned } = plan;
  const bound = plan.state ?? { ...NO_STORES, root: '' };
  const artifact = treeOf(planned, (id) => realpathSync(options.artifactFile(release, id, '')));
  const tree = artifact === null || isDirectory(artifact) ? artifact : dirname(artifact);
  const container = containerOf(planned);
  // The container's manager makes these, with the image's files.
  const stores = bound.stores.filter(
    ({ path }) => !container?.stores.some((one) => `${path}/`.startsWith(`${one.path}/`)),
  );
  const order = { ...planned, root: bound.root, stores, tree, runs: chooseUser(planned, bound, []) };
  const writable = await makeWritablePlaces(join(place.copies, 'copy'), { ...order, isOverlaid: overlayUse.isAllowed });
  if (writable.sight.twin.overlays.length > 0) overlayUse.note();
  const state = { ...bound, root: writable.root };
  const madeUp: string[] = [];
  const reads = planned.secrets.map(async (secret) => {
    const read = await readSecret(secret, options);
    if (!read.ok) madeUp.push(secret.name);
    return { name: secret.name, bytes: read.ok ? read.value : Buffer.from(randomBytes(32).toString('hex')) };
  });
  const { launch, roles } = trialLaunch(plan, commands, writable.resolver);
  const orders: ExplorationOrders = {
    roles,
    port: container?.port,
    speaksHttp: launch.endpoint?.protocol === 'http',
    headers: routedHeaders(plan),
    paths,
    healthPath: health.path,
    places: [
      ...state.stores.flatMap(({ id, path }) => {
        const mounts = container?.stores.filter((one) => one.path === path).map(({ mount }) => mount) ?? [];
        return [join(state.root, path), ...mounts].map((at) => ({ place: 'store', store: id, path: at }) as const);
      }),
      { place: 'state', store: null, path: state.root },
      { place: 'home', store: null, path: DEFAULT_HOME },
      ...(tree === null ? [] : [{ place: 'release', store: null, path: tree } as const]),
    ],
  };
  const rehearsal = { timeoutMs: Math.max(plan.rehearsal?.timeoutMs ?? 0, plan.deadlines.readyMs), copyLimitBytes: 0 };
  const build = { requestId: place.id, target, release, launch, state, health, rehearsal };
  const staged = await stage({
    ...deps,
    request: { ...build, replay: { requests: [], repeated: 'failing', hidden }, ...(database && { database }) },
    copy: { path: writable.state, live: state.root, overlays: [] },
    secrets: await Promise.all(reads),
    rehearser: [process.execPath, '--no-warnings', ...(IS_SOURCE ? ['--conditions=source'] : []), EXPLORER],
    trial: { ...writable.sight, orders },
  });
  if (!staged.ok) return staged;
  const limitMs = roles.reduce((sum, { timeoutMs }) => sum + timeoutMs, rehearsal.timeoutMs + EXPLORING_MS);
  const overdue = new AbortController();
  const cancel = workTimers(options.timers).after(limitMs, () => overdue.abort());
  const ended = await staged.value.run(AbortSignal.any([signal, overdue.signal])).finally(cancel);
  if (!ended.ok) return ended;
  const redactor = await redactorFor(place.files.keptSecrets);
  const result = ended.value?.code === 0 || container?.root ? await readIfThere(staged.value.result) : null;
  if (result === null) {
    await closeOutput(place.files, options.timers);
    const detail = { lastLines: [...(await tailOf(place.log, 20, redactor))] };
    const reason = `The trial of ${target} ended without a result.`;
    return refused(refusal('rehearsal-failed', reason, { detail, remedy: 'Run idunn doctor, and try again.' }));
  }
  const clean = (key: string, value: unknown): unknown =>
    typeof value === 'string' && !['kind', 'end', 'place', 'what'].includes(key)
      ? redactText(redactor, value)
          .slice(0, key === 'body' ? BODY_CHARACTERS : undefined)
          .toWellFormed()
      : value;
  const facts = JSON.parse(result, clean) as ExplorerResult;
  const { called } = staged.value;
  for (const run of facts.runs) if (run.exitCode && called.size > 0) run.output += `\nError: ${absenceOf(called)}\n`;
  return ok({ ...facts, madeUp });
}
