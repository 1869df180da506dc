import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { DatabaseAccess } from '@idunn/authority';
import { containerOf, type Plan } from '@idunn/config';
import { DEFAULT_HOME, type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { noteKill } from '@idunn/kernel/helper';
import type { TryRequest } from '@idunn/release';
import { readSecret, type SecretValue } from '@idunn/system';
import { readIfThere } from '@idunn/system/files';
import { redactorFor, redactText, tailOf } from '../../activations/log-file.ts';
import { closeOutput } from '../../process/output.ts';
import { runStaged } from '../start/run-staged.ts';
import { stage } from '../start/stage.ts';
import { absenceOf } from '../start/stand-ins.ts';
import type { EmptyCopy } from './empty-copy.ts';
import type { ExplorationOrders, ExplorerResult } from './orders.ts';
import { routedHeaders, trialLaunch } from './trial-launch.ts';

const IS_SOURCE = import.meta.url.endsWith('.ts');
const EXPLORER = fileURLToPath(new URL(IS_SOURCE ? './explorer.ts' : './explorer.js', import.meta.url));
/** The time allowed for the explorer's own start, the pages and the search for written files. */
const EXPLORING_MS = 240_000;
const BODY_CHARACTERS = 600;
/** How many lines of the explorer's output a refusal shows. */
const LAST_LINES = 20;
/** The fields of a result that hold fixed codes, which redaction must not change. */
const CODE_FIELDS = ['kind', 'end', 'place', 'what'];

export interface TrialStartRequest extends Pick<TryRequest, 'paths' | 'commands'> {
  readonly plan: Plan;
  readonly release: Digest;
  /** Idunn's own directories, all states, and the files of secrets. */
  readonly hidden: readonly string[];
  readonly database?: DatabaseAccess;
}

/** `madeUp` names the secrets that had no value. */
export type TrialFacts = ExplorerResult & { readonly madeUp: readonly string[] };

/** Starts a build once on empty stores. The start is staged as a replay without requests, to get that sandbox. */
export async function tryStart(
  { plan, release, hidden, database, paths = [], commands = [] }: TrialStartRequest,
  copy: EmptyCopy,
  signal: AbortSignal,
): Promise<Outcome<TrialFacts>> {
  const { deps, state, writable } = copy;
  const { options, place } = deps;
  const { target, health } = plan;
  const container = containerOf(plan.launch);
  const { secrets, madeUp } = await readOrMakeUpSecrets(plan, options);
  const { launch, roles } = trialLaunch(plan, commands, writable.resolver);
  const orders: ExplorationOrders = {
    roles,
    port: container?.port,
    speaksHttp: launch.endpoint?.protocol === 'http',
    headers: routedHeaders(plan),
    paths,
    healthPath: health.path,
    places: placesOf(plan, copy),
  };
  const rehearsal = { timeoutMs: Math.max(plan.rehearsal?.timeoutMs ?? 0, plan.deadlines.readyMs), copyLimitBytes: 0 };
  const build = { requestId: place.id, target, release, launch, state, health, rehearsal };
  const staged = await stage({
    ...deps,
    request: { ...build, replay: { requests: [], repeated: 'failing', hidden }, ...(database && { database }) },
    copy: { path: writable.state, live: state.root, overlays: [] },
    secrets,
    rehearser: [process.execPath, '--no-warnings', ...(IS_SOURCE ? ['--conditions=source'] : []), EXPLORER],
    trial: { ...writable.sight, orders },
  });
  if (!staged.ok) return staged;

  const limitMs = roles.reduce((sum, { timeoutMs }) => sum + timeoutMs, rehearsal.timeoutMs + EXPLORING_MS);
  const ended = await runStaged(staged.value, limitMs, options.timers, signal);
  if (!ended.ok) return ended;

  const redactor = await redactorFor(place.files.keptSecrets);
  const result = ended.value?.code === 0 || container?.root ? await readIfThere(staged.value.result) : null;
  if (result === null) {
    // A run without an exit was ended by Idunn, not by the kernel.
    if (ended.value !== null) noteKill('suspected');
    await closeOutput(place.files, options.timers);
    const detail = { lastLines: [...(await tailOf(place.log, LAST_LINES, redactor))] };
    const reason = `The trial of ${target} ended without a result.`;
    return refused(refusal('rehearsal-failed', reason, { detail, remedy: 'Run idunn doctor, and try again.' }));
  }
  const facts = parseResult(result, (text) => redactText(redactor, text));
  const { called } = staged.value;
  for (const run of facts.runs) if (run.exitCode && called.size > 0) run.output += `\nError: ${absenceOf(called)}\n`;
  return ok({ ...facts, madeUp });
}

/** Reads the plan's secrets. One that has no value gets a random one, which is not stored. */
async function readOrMakeUpSecrets(
  { launch }: Plan,
  options: EmptyCopy['deps']['options'],
): Promise<{ readonly secrets: readonly SecretValue[]; readonly madeUp: readonly string[] }> {
  const madeUp: string[] = [];
  const reads = launch.secrets.map(async (secret) => {
    const read = await readSecret(secret, options);
    if (!read.ok) madeUp.push(secret.name);
    return { name: secret.name, bytes: read.ok ? read.value : Buffer.from(randomBytes(32).toString('hex')) };
  });
  return { secrets: await Promise.all(reads), madeUp };
}

/** Lists the directories by which the explorer sorts written files. The stores come before the root that holds them. */
function placesOf({ launch }: Plan, { state, tree }: EmptyCopy): ExplorationOrders['places'] {
  const container = containerOf(launch);
  const stores = state.stores.flatMap(({ id, path }) => {
    const mounts = container?.stores.filter((one) => one.path === path).map(({ mount }) => mount) ?? [];
    return [join(state.root, path), ...mounts].map((at) => ({ place: 'store', store: id, path: at }) as const);
  });
  return [
    ...stores,
    { place: 'state', store: null, path: state.root },
    { place: 'home', store: null, path: DEFAULT_HOME },
    ...(tree === null ? [] : [{ place: 'release', store: null, path: tree } as const]),
  ];
}

/**
 * Parses the explorer's result and redacts its texts. A body is truncated afterwards, so that no half secret remains.
 */
function parseResult(json: string, redact: (text: string) => string): ExplorerResult {
  const clean = (key: string, value: unknown): unknown => {
    if (typeof value !== 'string' || CODE_FIELDS.includes(key)) return value;
    const text = redact(value);
    return (key === 'body' ? text.slice(0, BODY_CHARACTERS) : text).toWellFormed();
  };
  return JSON.parse(json, clean) as ExplorerResult;
}
