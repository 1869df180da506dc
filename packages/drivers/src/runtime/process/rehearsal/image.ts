import { basename, dirname, join } from 'node:path';
import { type Outcome, ok } from '@idunn/kernel';
import { writeDurably } from '@idunn/release';
import { placePrivate } from '../../../system/files.ts';
import type { LaunchWords } from '../../activations/launch-words.ts';
import type { LogKeeper } from '../../activations/log-keeper.ts';
import type { StartRequest } from '../../supervisor/start-request.ts';
import { packageOf } from '../managed/paths.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { runsAs } from '../start.ts';
import { openManager, runUnderManager } from '../tasks/under-manager.ts';
import type { RehearsalPaths } from './place.ts';
import type { StagedRehearsal } from './stage.ts';

/** How long the container may take to begin and to end, in milliseconds. */
const CONTAINER_MS = 60_000;

interface ImageRehearsalContext {
  readonly place: RehearsalPaths;
  readonly options: ProcessDriverOptions;
  readonly logs: LogKeeper;
  readonly signal: AbortSignal;
  readonly network: boolean;
}

/** Runs the rehearser in a container of the image. Returns the file with its verdict. */
export async function rehearseImage(
  request: StartRequest,
  looking: StagedRehearsal['looking'],
  { place, options, logs, signal, network }: ImageRehearsalContext,
): Promise<Outcome<string>> {
  const { files, copy } = place;
  const contract = request.launch.manager;
  const manager = contract && (await openManager(contract, options));
  if (manager?.ok === false) return manager;
  const images = manager?.value.images;
  if (!manager || !images || !options.rehearsal) throw new TypeError('an image without its manager');
  const runs = await runsAs(request, files);
  const [orders, result] = [join(files.directory, 'rehearsal.json'), join(files.directory, 'result.json')];
  const [, ...rehearser] = options.rehearsal.rehearser;
  const replace = async ({ argv, environment, cwd }: LaunchWords): Promise<LaunchWords> => {
    const companions = looking.companions.map((one) => ({ ...one, cwd }));
    const told = { ...looking, companions, argv, environment, cwd, result };
    await placePrivate(orders, JSON.stringify(told), runs ?? undefined);
    return { argv: [...images.inside.node, ...rehearser, orders], environment: {}, entry: null, cwd };
  };
  const wrapper = { replace, directory: withImports(packageOf(rehearser.at(-1) ?? '')) };
  const order = { role: 'service', request, files, runs, wrapper, isolation: { copy, network, hidden: [] } } as const;
  await writeDurably(place.contract, JSON.stringify(contract), 0o600);
  const overdue = AbortSignal.timeout(looking.timeoutMs + CONTAINER_MS);
  logs.keep(place.log, request.logLimits);
  const ended = await runUnderManager(manager.value, order, options, AbortSignal.any([signal, overdue]));
  logs.drop(place.log);
  return ended.ok ? ok(result) : ended;
}

/** An installed package has bundled programs. In a checkout they import the other packages. */
const withImports = (directory: string): string =>
  basename(dirname(directory)) === 'packages' ? dirname(dirname(directory)) : directory;
