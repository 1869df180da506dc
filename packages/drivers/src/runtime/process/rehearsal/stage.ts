import { join } from 'node:path';
import type { LaunchRequest, RehearsalRequest } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { Activation } from '@idunn/readiness';
import type { LaunchContract } from '@idunn/release';
import { makeFifo, placePrivate } from '../../../system/files.ts';
import { openFilesWords } from '../../../system/linux/limits.ts';
import type { SecretValue } from '../../../system/secrets/records.ts';
import { chooseUser } from '../../../system/user/choose.ts';
import { giveTo } from '../../../system/user/give.ts';
import { openWay } from '../../../system/user/way.ts';
import { type RunsAs, userWords } from '../../../system/user/words.ts';
import type { LaunchWords } from '../../activations/launch-words.ts';
import { probeWords } from '../../activations/probe-words.ts';
import { placeSecrets } from '../../activations/secrets.ts';
import { viewWords } from '../writable/mounts.ts';
import { prepareView, type ViewOptions } from '../writable/view.ts';
import { companionWords } from './companion-words.ts';
import { type ProgramView, searchFor, treeOf } from './outside-stores.ts';
import type { RehearsalPaths } from './place.ts';
import type { RehearsalOrders } from './result.ts';
import { sandboxWords } from './sandbox.ts';

/** The extra threads and memory allowed for the rehearser itself. */
const REHEARSER = { processes: 32, memoryBytes: 268_435_456 } as const;

export interface Staging {
  readonly request: RehearsalRequest;
  readonly place: RehearsalPaths;
  readonly port: number | null;
  readonly secrets: readonly SecretValue[];
  /** The path of `bwrap`. With `null`, the program sees the copy at its own path and has network access. */
  readonly sandbox: string | null;
  readonly rehearser: readonly [string, ...string[]];
  readonly prlimit: string | null;
  readonly options: ViewOptions;
  readonly artifactFile: (artifact: string, path: string) => string;
}

/** A rehearsal that is ready to be started as one launch of its own. */
export interface StagedRehearsal {
  readonly launch: LaunchRequest;
  /** Wraps the program's command in the rehearser and the sandbox. */
  readonly dress: (words: LaunchWords) => Promise<LaunchWords>;
  readonly seen: ProgramView;
  /** The rehearser's instructions, except for the program's command. */
  readonly looking: Omit<RehearsalOrders, 'argv' | 'environment' | 'cwd'>;
}

/**
 * Creates an activation directory without keys or signed documents, so that the program cannot report presence. The
 * secrets are the real ones.
 */
export async function stage(staging: Staging): Promise<Outcome<StagedRehearsal>> {
  const { request, place, sandbox, secrets } = staging;
  const { launch, health, target, release } = request;
  const wrapper = openFilesWords(launch.limits, staging.prlimit);
  if (!wrapper.ok) return wrapper;
  const activation = activationOf(staging);
  const state =
    sandbox === null && launch.program.kind !== 'image' ? { ...request.state, root: place.copy } : request.state;
  const { artifactFile } = staging;
  const runs = chooseUser(launch, request.state, []);
  const context = { launch, state, activation, activationDirectory: place.files.directory, artifactFile, runs };
  const passable = await openWay(context, runs);
  if (!passable.ok) return passable;
  const probe = probeWords(health, context);
  if (!probe.ok) return probe;
  if (probe.value === null || health.kind !== 'attended') throw new TypeError('only an attended program is rehearsed');
  const companions = companionWords(context, [...userWords(runs), ...wrapper.value]);
  if (!companions.ok) return companions;
  await furnish(place, secrets, runs);
  const view = await prepareView({ release, launch, state, activation, copy: place.copy }, runs, staging.options);
  if (!view.ok) return view;
  const seen = { launch, state, tree: treeOf(launch, (artifact) => artifactFile(artifact, '')) };
  const looking = {
    schema: 'idunn.rehearsal-orders/v1',
    companions: companions.value,
    probe: probe.value,
    endpoint: activation.endpoint,
    socket: launch.endpoint?.socket === true ? place.files.endpoint : null,
    intervalMs: health.intervalMs,
    probeTimeoutMs: health.timeoutMs,
    successes: health.successes,
    timeoutMs: request.rehearsal.timeoutMs,
    result: place.result,
    search: searchFor(seen, runs?.uid ?? process.getuid?.() ?? 0),
  } as const;
  const withRoom = { ...launch, limits: withRehearser(launch.limits) };
  return ok({
    launch: { requestId: place.id, target, activation, release, launch: withRoom, state, start: 'embedded' },
    seen,
    looking,
    dress: ({ argv, environment, cwd }) =>
      dressed(
        staging,
        { ...looking, argv: [...userWords(runs), ...wrapper.value, ...argv], environment, cwd },
        viewWords(view.value),
      ),
  });
}

const activationOf = ({ request: { target, release, launch }, place, port }: Staging): Activation => ({
  schema: 'idunn.activation/v1',
  activation: place.id,
  incarnation: `${target}@${release}`,
  target,
  publicKey: '',
  keyId: '',
  // Loopback only: a sandbox has no other address, and no client may reach a copy of the state.
  endpoint: launch.endpoint === null || port === null ? null : { host: '127.0.0.1', port },
});

async function furnish(
  { files, copy }: RehearsalPaths,
  secrets: readonly SecretValue[],
  runs: RunsAs | null,
): Promise<void> {
  await placeSecrets(files, secrets);
  if (runs !== null) for (const directory of [files.directory, copy]) await giveTo(directory, runs);
  await makeFifo(files.alive);
  await placePrivate(files.launch, '{}\n');
}

async function dressed(
  { request, place, sandbox, rehearser }: Staging,
  orders: RehearsalOrders,
  writable: readonly string[],
): Promise<LaunchWords> {
  const { copy, files } = place;
  const { cwd } = orders;
  const ordersFile = join(files.own, 'orders.json');
  await placePrivate(ordersFile, `${JSON.stringify(orders)}\n`);
  const view = {
    copy,
    stateRoot: request.state.root,
    activationDirectory: files.directory,
    ownDirectory: files.own,
    cwd,
    writable,
    network: request.rehearsal.network === true,
  };
  const around = sandbox === null ? [] : sandboxWords(sandbox, view);
  const [program, ...args] = [...around, ...rehearser, ordersFile];
  const environment = { IDUNN_ACTIVATION: place.id, IDUNN_ACTIVATION_DIRECTORY: files.directory };
  return { argv: [program, ...args], environment, entry: null, cwd };
}

/** The program and the rehearser share the raised limits. The open-files limit is applied to the program separately. */
const withRehearser = (limits: LaunchContract['limits']): LaunchContract['limits'] => ({
  ...limits,
  memoryBytes: limits.memoryBytes === null ? null : limits.memoryBytes + REHEARSER.memoryBytes,
  processes: limits.processes === null ? null : limits.processes + REHEARSER.processes,
  openFiles: null,
});
