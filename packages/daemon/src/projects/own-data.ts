// Tells the operator of data that lies outside a project's volumes: in a container, or saved from a removed one.
// The same incidents serve the containers of a service with a recipe.
import { describeOwnData, type EngineApi } from '@idunn/authority';
import { runtimeHas } from '@idunn/config';
import type { LocalHost } from '@idunn/host';
import { acceptFlags, consentTo, consentToDrop, type Outcome, ok, type Question } from '@idunn/kernel';
import type { DaemonContext } from '../core/context.ts';
import { describeRecipeData } from '../data/recipe-incidents.ts';
import type { Hosts } from '../hosts/machines/hosts.ts';
import { watchProjects } from './checks.ts';
import { fleetContainers } from './containers.ts';

/** A search reads all of a container's own files, and the list of saved files is one directory. */
const EVERY_MS = { search: 3_600_000, saved: 60_000 };

export interface OwnDataDeps {
  readonly containers: Pick<LocalHost['containers'], 'has' | 'ownData' | 'tidyKept'>;
  /** The binding's lasting consents. A preview has only a copy of the data, and may lose all of it. */
  readonly acceptedBy: (target: string) => readonly string[] | 'all';
}

export function ownDataDeps(context: DaemonContext, hosts: Hosts, engine: EngineApi): OwnDataDeps {
  return {
    containers: fleetContainers(context, hosts, engine),
    acceptedBy(target) {
      const binding = context.fleet.last.fleet.bindings.get(target)?.binding;
      return binding?.preview_of === undefined ? (binding?.accept ?? []) : 'all';
    },
  };
}

/** The containers' own data, without that whose loss the operator has accepted. */
async function wantedData({ containers, acceptedBy }: OwnDataDeps, target: string) {
  const accepted = acceptedBy(target);
  if (accepted === 'all') return ok([]);
  const found = await containers.ownData(target);
  if (!found.ok) return found;
  return ok(found.value.filter(({ service, path }) => !accepted.includes(consentToDrop(service, path))));
}

/** The sentences of the incident `data-outside-volumes`. */
export async function dataOutsideVolumes(deps: OwnDataDeps, target: string): Promise<Outcome<readonly string[]>> {
  const found = await wantedData(deps, target);
  if (!found.ok || found.value.length === 0) return found.ok ? ok([]) : found;
  const flags = acceptFlags(found.value.map(({ service, path }) => consentToDrop(service, path)));
  return ok([
    ...found.value.map((data) => `${describeOwnData(data)} No backup holds that. ${data.advice}`),
    `If it may be lost, run: idunn up ${target} ${flags}`,
  ]);
}

/** The sentences of the incident `data-set-aside`. It also deletes the saved files that nobody needs. */
export async function dataSetAside(deps: OwnDataDeps, target: string): Promise<Outcome<readonly string[]>> {
  const sets = await deps.containers.tidyKept(target, deps.acceptedBy(target));
  if (!sets.ok) return sets;
  return ok(
    sets.value.map(
      ({ service, paths, savedIn, isPartial }) =>
        `The container ${service} was replaced, and lacks its earlier files at ${paths.join(', ')}. ` +
        (isPartial ? `Not all could be saved. The rest is in ${savedIn}.` : `They are in ${savedIn}.`),
    ),
  );
}

/** What a move of these projects asks about their containers' own data. */
export async function questionsOnOwnData(
  deps: OwnDataDeps,
  targets: readonly string[],
): Promise<Outcome<readonly Question[]>> {
  const questions: Question[] = [];
  for (const target of targets.filter((one) => deps.containers.has(one))) {
    const found = await wantedData(deps, target);
    if (!found.ok) return found;
    for (const data of found.value) {
      const danger = `${describeOwnData(data)} That does not move with ${target}. ${data.advice}`;
      questions.push({ consent: consentTo('leave', data.path), danger });
    }
  }
  return ok(questions);
}

export function watchOwnData(context: DaemonContext, hosts: Hosts, engine: EngineApi) {
  const deps = ownDataDeps(context, hosts, engine);
  // The project of a silent agent is checked too. The check then fails, and so closes no incident (I10).
  const isSilent = (target: string): boolean =>
    (hosts.on(engine.machineOf(target)).link?.standing().kind ?? 'attached') !== 'attached';
  const projects = (): readonly string[] =>
    [...context.fleet.last.fleet.bindings].flatMap(([target, { binding }]) =>
      binding.compose !== undefined && (deps.containers.has(target) || isSilent(target)) ? target : [],
    );
  const recipes = (): readonly string[] =>
    [...context.fleet.last.fleet.bindings].flatMap(([target, { binding }]) =>
      runtimeHas(binding.workload, 'finds-own-data') &&
      binding.compose === undefined &&
      binding.preview_of === undefined
        ? target
        : [],
    );
  function check(which: 'running' | 'kept', target: string): Promise<Outcome<readonly string[]>> {
    if (!recipes().includes(target)) return (which === 'running' ? dataOutsideVolumes : dataSetAside)(deps, target);
    const accept = context.fleet.last.fleet.bindings.get(target)?.binding.accept ?? [];
    return describeRecipeData(hosts.on(engine.machineOf(target)).upkeep, target, which, accept);
  }
  const common = { engine, projects: () => [...projects(), ...recipes()], timers: context.machine.timers };
  const watches = [
    watchProjects({
      ...common,
      source: 'own-data',
      checks: new Map([['data-outside-volumes', (target) => check('running', target)]]),
      everyMs: EVERY_MS.search,
      isCostly: true,
    }),
    watchProjects({
      ...common,
      source: 'set-aside',
      checks: new Map([['data-set-aside', (target) => check('kept', target)]]),
      everyMs: EVERY_MS.saved,
    }),
  ];
  return {
    start(): void {
      for (const watch of watches) watch.start();
    },
    stop: (): Promise<unknown> => Promise.all(watches.map((watch) => watch.stop())),
  };
}
