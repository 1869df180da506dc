// Tells the operator of data that lies outside a project's volumes: in a container, or saved from a removed one.
// The same incidents serve the containers of a service with a recipe.
import { type DroppedData, describeOwnData, type EngineApi } from '@idunn/authority';
import { type Binding, runtimeHas } from '@idunn/config';
import type { Host, LocalHost } from '@idunn/host';
import { acceptFlags, consentTo, consentToDrop, type Outcome, ok, type Question, unanswered } from '@idunn/kernel';
import type { DaemonContext } from '../core/context.ts';
import { dataOfRecipe } from '../data/recipe-data.ts';
import { describeRecipeData, describeStrayDatabases } from '../data/recipe-incidents.ts';
import type { Hosts } from '../hosts/machines/hosts.ts';
import { asRefused } from '../hosts/machines/refusals.ts';
import { watchProjects } from './checks.ts';
import { fleetContainers } from './containers.ts';

/** A search reads all of a container's own files, and the list of saved files is one directory. */
const EVERY_MS = { search: 3_600_000, saved: 60_000 };

export interface OwnDataDeps {
  readonly containers: Pick<LocalHost['containers'], 'has' | 'ownData' | 'tidyKept' | 'saveEdits'>;
  /** The machine of a service whose recipe runs in a container. `null` for any other service. */
  readonly recipeHost: (target: string) => Pick<Host, 'upkeep'> | null;
  /** The binding's lasting consents. A preview has only a copy of the data, and may lose all of it. */
  readonly acceptedBy: (target: string) => readonly string[] | 'all';
}

export function ownDataDeps(context: DaemonContext, hosts: Hosts, engine: EngineApi): OwnDataDeps {
  return {
    containers: fleetContainers(context, hosts, engine),
    recipeHost(target) {
      const binding = context.fleet.last.fleet.bindings.get(target)?.binding;
      const isInContainer = binding !== undefined && runtimeHas(binding.workload, 'finds-own-data');
      return isInContainer && binding.compose === undefined ? hosts.on(engine.machineOf(target)) : null;
    },
    acceptedBy(target) {
      const binding = context.fleet.last.fleet.bindings.get(target)?.binding;
      return binding?.preview_of === undefined ? (binding?.accept ?? []) : 'all';
    },
  };
}

/** The containers' own data, without that whose loss the operator has accepted. */
async function wantedData({ containers, recipeHost, acceptedBy }: OwnDataDeps, target: string) {
  const accepted = acceptedBy(target);
  if (accepted === 'all') return ok([]);
  const host = recipeHost(target);
  const found = await (host === null ? containers.ownData(target) : dataOfRecipe(host, target));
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
      ({ service, paths, savedIn, isPartial, image, layer }) =>
        `The container ${service} was replaced, and lacks its earlier files at ${paths.join(', ')}. ` +
        whereSaved(savedIn, isPartial, image === undefined ? layer : `Docker’s image ${image}`),
    ),
  );
}

function whereSaved(savedIn: string, isPartial: boolean, elsewhere: string | undefined): string {
  if (elsewhere !== undefined) return `What did not fit in ${savedIn} is in ${elsewhere}.`;
  return isPartial ? `Not all could be saved. The rest is in ${savedIn}.` : `They are in ${savedIn}.`;
}

const hasContainers = (deps: OwnDataDeps, target: string): boolean =>
  deps.recipeHost(target) !== null || deps.containers.has(target);

/** What a move of these services asks about their containers' own data. */
export async function questionsOnOwnData(
  deps: OwnDataDeps,
  targets: readonly string[],
): Promise<Outcome<readonly Question[]>> {
  const questions: Question[] = [];
  for (const target of targets.filter((one) => hasContainers(deps, one))) {
    const found = await wantedData(deps, target);
    if (!found.ok) return found;
    for (const data of found.value) {
      const danger = `${describeOwnData(data)} That does not move with ${target}. ${data.advice}`;
      questions.push({ consent: consentTo('leave', data.path), danger });
    }
  }
  return ok(questions);
}

/** What a removal asks about the data outside the volumes, which it deletes although the state stays. */
export async function questionsOnRemoval(deps: OwnDataDeps, target: string): Promise<readonly Question[]> {
  const accepted = deps.acceptedBy(target);
  if (accepted === 'all' || !hasContainers(deps, target)) return [];
  const ask = ({ service, path }: Pick<DroppedData, 'service' | 'path'>, what: string): Question => ({
    consent: consentToDrop(service, path),
    danger: `${what} The removal deletes that, and no backup holds it.`,
  });

  const own = await wantedData(deps, target).catch(asRefused);
  const earlier = await earlierData(deps, target, accepted).catch(asRefused);
  const edits = deps.recipeHost(target) === null ? await deps.containers.saveEdits(target) : ok([]);
  const doubts = [
    ...[own, earlier].flatMap((one) =>
      one.ok ? [] : `The containers of ${target} may have data: ${one.refusal.reason}`,
    ),
    ...(edits.ok ? edits.value : []),
  ];
  const questions = [
    ...(own.ok ? own.value : []).map((data) => ask(data, describeOwnData(data))),
    ...(earlier.ok ? earlier.value : []).flatMap(({ service, paths, savedIn }) =>
      paths.map((path) => ask({ service, path }, `${savedIn} has the earlier files of ${service} at ${path}.`)),
    ),
    ...doubts.slice(0, 1).map((doubt) => ask({ service: target, path: '/' }, doubt)),
  ];
  return unanswered(questions, accepted);
}

/** The data of containers that were replaced. `savedIn` is a directory, or a recipe's kept container. */
async function earlierData(deps: OwnDataDeps, target: string, accepted: readonly string[]) {
  const host = deps.recipeHost(target);
  if (host === null) return deps.containers.tidyKept(target, accepted);
  const kept = (await host.upkeep.containerData?.(target, 'kept', accepted)) ?? ok([]);
  if (!kept.ok) return kept;
  return ok(kept.value.map(({ container, places }) => ({ service: target, paths: places, savedIn: container })));
}

const isStatelessProgram = ({ state, compose, preview_of, workload }: Binding): boolean =>
  (state ?? compose ?? preview_of) === undefined && !runtimeHas(workload, 'finds-own-data');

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
      deps.recipeHost(target) !== null && binding.preview_of === undefined ? target : [],
    );
  const statelessPrograms = (): readonly string[] =>
    [...context.fleet.last.fleet.bindings].flatMap(([target, { binding }]) =>
      isStatelessProgram(binding) ? target : [],
    );
  function check(which: 'running' | 'kept', target: string): Promise<Outcome<readonly string[]>> {
    const binding = context.fleet.last.fleet.bindings.get(target)?.binding;
    if (binding === undefined || binding.compose !== undefined)
      return (which === 'running' ? dataOutsideVolumes : dataSetAside)(deps, target);
    const [{ upkeep, workload }, accept] = [hosts.on(engine.machineOf(target)), binding.accept ?? []];
    if (isStatelessProgram(binding)) return describeStrayDatabases(context.store, workload, target, accept);
    return describeRecipeData(upkeep, target, which, accept);
  }
  const common = { engine, projects: () => [...projects(), ...recipes()], timers: context.machine.timers };
  const watches = [
    watchProjects({
      ...common,
      projects: () => [...common.projects(), ...statelessPrograms()],
      source: 'own-data',
      checks: new Map([['data-outside-volumes', (target) => check('running', target)]]),
      everyMs: EVERY_MS.search,
      isCostly: true,
    }),
    watchProjects({
      ...common,
      source: 'set-aside',
      checks: new Map([
        ['data-set-aside', (target) => check('kept', target)],
        [
          'edits-not-saved',
          async (target) => (recipes().includes(target) ? ok([]) : deps.containers.saveEdits(target)),
        ],
      ]),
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
