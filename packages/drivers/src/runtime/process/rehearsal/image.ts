import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { type Outcome, ok } from '@idunn/kernel';
import { type ManagerContract, writeDurably } from '@idunn/release';
import { placePrivate } from '../../../system/files.ts';
import type { LogKeeper } from '../../activations/log-keeper.ts';
import type { StartRequest } from '../../supervisor/start-request.ts';
import { orderLauncher } from '../gate/launcher-birth.ts';
import { packageOf, pathsOf } from '../managed/paths.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { offerOutput } from '../output.ts';
import { runsAs } from '../start.ts';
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

/** Runs the rehearser in a container of the image, and answers the file of its verdict. */
export async function rehearseImage(
  request: StartRequest,
  looking: StagedRehearsal['looking'],
  { place, options, logs, signal, network }: ImageRehearsalContext,
): Promise<Outcome<string>> {
  const { files } = place;
  const contract = request.launch.manager;
  const manager = contract && (await options.managers?.open(contract.driver));
  if (manager?.ok === false) return manager;
  const images = manager?.value.images;
  if (!contract || !images || !options.rehearsal) throw new TypeError('an image without its manager');
  const program = await images.program(request);
  if (!program.ok) return program;
  const { argv, environment, cwd } = program.value.words;
  const runs = await runsAs(request, files);
  const [orders, result] = [join(files.directory, 'rehearsal.json'), join(files.directory, 'result.json')];
  await placePrivate(orders, JSON.stringify({ ...looking, argv, environment, cwd, result }), runs ?? undefined);
  const [, ...rehearser] = options.rehearsal.rehearser;
  const words = { argv: [...images.inside.node, ...rehearser, orders] as const, environment: {}, entry: null, cwd };
  const launcher = await orderLauncher(request, words, [], files, runs, images.inside);
  if (!launcher.ok) return launcher;
  const { read, write } = pathsOf(request, words, launcher.value.words, files, options);
  const paths = { read: [...read, withImports(packageOf(rehearser.at(-1) ?? ''))], write };
  const confined = network ? contract : { ...contract, network: 'none' };
  const start = { name: place.id, contract: confined, request, words: launcher.value.words, runs, paths };
  await writeDurably(place.contract, JSON.stringify(contract), 0o600);
  const offered = await offerOutput(files, place.log, options);
  if (!offered.ok) return offered;
  const overdue = AbortSignal.timeout(looking.timeoutMs + CONTAINER_MS);
  logs.keep(place.log, request.logLimits);
  const ended = await images.rehearse(start, place.copy, AbortSignal.any([signal, overdue]));
  logs.drop(place.log);
  return ended.ok ? ok(result) : ended;
}

/** An installed package holds its programs whole; in a checkout they import their neighbours. */
const withImports = (directory: string): string =>
  basename(dirname(directory)) === 'packages' ? dirname(dirname(directory)) : directory;

export async function removeContainer(
  place: RehearsalPaths,
  options: ProcessDriverOptions,
): Promise<Outcome<'removed'>> {
  const contract = JSON.parse(readFileSync(place.contract, 'utf8')) as ManagerContract;
  const manager = await options.managers?.open(contract.driver);
  if (manager === undefined) throw new TypeError('this driver was made without managers');
  return manager.ok ? manager.value.remove(place.id, contract) : manager;
}
