// Works out what a call needs on this machine, and compares that with what agent.toml grants.

import { realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, sep } from 'node:path';
import {
  type AgentFile,
  type AgentPower,
  capabilityGrantsOf,
  companionLaunch,
  containerGrantsOf,
  containersOf,
  type Directories,
  featuresOfPlan,
  type HealthContract,
  migrationRuns,
  type PlanParts,
  plannedSecrets,
  type SecretGrant,
  type StateContract,
  sitePaths,
  websitesOf,
  withCommandSecrets,
} from '@idunn/config';
import { backupDirectory } from '@idunn/host';
import { type Refusal, refusal } from '@idunn/kernel';
import type { CallSubject } from '@idunn/machine';
import { CLOSED_PORTS_GRANT, hostInterpreters, toolsDirectory } from '@idunn/release';
import { type Allowance, allowOption, listOf, programLabel } from './allow.ts';
import type { AgentHome } from './home.ts';
import { powersOfFeature } from './powers.ts';

/** The grants that a call needs on this machine. */
export interface AgentNeeds {
  readonly target?: string | undefined;
  readonly powers?: readonly AgentPower[];
  readonly programs: readonly string[];
  /** State roots, `[roots]`, secret and certificate files, the directories of static releases, mounts and devices. */
  readonly paths: readonly string[];
  /** What a Compose project reaches on the machine, or another service's capabilities, in the words of its binding. */
  readonly grants?: readonly string[];
}

/** Most Compose projects also need these powers. The first refusal offers them, so the owner is asked only once. */
const USUAL_FOR_PROJECTS: readonly AgentPower[] = ['route', 'secrets', 'acme'];

const isPort = (grant: string): boolean => grant.startsWith('port:');

/**
 * Whether a grant needs its own entry under `[grants]`. The power `compose` already covers root inside a container and
 * the networks between the daemon's own projects. The power `route` covers ports.
 */
export const needsEntry = (grant: string): boolean =>
  !/^(?:root$|(?:shared|private)-network:)/.test(grant) && grant !== CLOSED_PORTS_GRANT && !isPort(grant);

interface CallParts extends PlanParts {
  readonly tools?: readonly { readonly directory: string }[] | undefined;
  readonly target?: string | undefined;
  readonly health?: HealthContract | undefined;
  /** The call runs the plan's migrations, even those that its binding does not permit. */
  readonly migrates?: boolean;
  readonly takeOver?: string | undefined;
  readonly paths?: readonly string[] | undefined;
  readonly secrets?: readonly SecretGrant[] | undefined;
}

/**
 * Lists what agent.toml must grant for a call. Programs inside a release are left out, because the target's grant
 * covers them.
 */
export function needsOf(call: CallParts): Required<AgentNeeds> {
  const { target, launch, state = null, health, route, site, runners = {} } = call;
  const secrets = withCommandSecrets([
    ...plannedSecrets({ ...(launch && { launch }), runners, state }),
    ...(call.secrets ?? []),
  ]);
  const probe = health?.kind === 'attended' && health.probe.kind === 'command' ? health.probe.argv[0] : undefined;
  const commands = launch?.program.kind === 'image' ? [] : [probe, launch?.check?.argv[0]];
  const features = featuresOfPlan(call);
  const runs = call.migrates === true || features.includes('migration') ? migrationRuns(call) : [];
  const launches = launch === undefined ? [] : [launch, ...runs.map((run) => companionLaunch(launch, run))];

  const manager = launch?.manager === undefined ? [] : [launch.manager];
  const confined = [...Object.values(runners), ...manager].filter((runtime) => 'mounts' in runtime);
  const mountedStores = launch?.manager?.driver === 'container' ? launch.manager.stores : [];
  const stores = state ? [...state.stores, ...mountedStores].map(({ path }) => join(state.root, path)) : [];
  // A container's programs are files of its image, so they need no grant on the host.
  const hostRunners = Object.values(runners).filter(({ kind }) => kind !== 'container');

  // It is enough to check the launch's grants: before each build and start, this machine's driver refuses a Compose
  // model that needs more (I11).
  const grants = [...containerGrantsOf(launch), ...capabilityGrantsOf(launch)];
  const listens = containersOf(launch).some(({ ports }) => ports.length > 0) || grants.some(isPort);
  // A step's sandbox mounts the installed tools. They count as programs, so no state can lie among them.
  const tools = call.tools?.map(({ directory }) => directory) ?? [];
  const keyPairs = websitesOf(route).flatMap(({ tls }) => tls?.certificates ?? []);
  const mounts = confined.flatMap((runtime) => runtime.mounts.map(({ source }) => source));

  return {
    target,
    powers: [...features.flatMap(powersOfFeature), ...(listens ? powersOfFeature('route') : [])],
    grants: [...grants.filter(needsEntry), ...(call.takeOver === undefined ? [] : [`take-over:${call.takeOver}`])],
    programs: [
      ...tools,
      ...hostRunners.flatMap(({ allowedPrograms }) => Object.values(allowedPrograms)),
      ...launches.flatMap(hostInterpreters).map(({ path }) => path),
      ...secrets.flatMap((secret) => ('command' in secret ? secret.command.slice(0, 1) : [])),
      ...commands.flatMap((word) => (word !== undefined && 'literal' in word ? [word.literal] : [])),
    ],
    paths: [
      ...(state ? [state.root, ...stores.filter(isOutsideRoot(state))] : []),
      ...secrets.flatMap((secret) => ('file' in secret ? secret.file : [])),
      ...mounts.filter((source) => !tools.includes(source)),
      ...confined.flatMap(({ devices = [] }) => devices),
      ...keyPairs.flatMap(({ certificate, key }) => [certificate, key]),
      ...(site === undefined ? [] : sitePaths(site)),
      ...Object.values(call.roots ?? {}),
      ...(call.paths ?? []),
    ],
  };
}

const isOutsideRoot = (state: StateContract) => (store: string) => !holds(state.root, store);

/** A snapshot of agent.toml, for checking a call's needs. */
export class Grants {
  readonly #home: Pick<AgentHome, 'config' | 'directory' | 'directories' | 'command'>;
  readonly #granted: AgentFile;

  constructor(home: Pick<AgentHome, 'config' | 'directory' | 'directories' | 'command'>) {
    this.#home = home;
    this.#granted = home.config.read().granted;
  }

  hasTarget(target: string): boolean {
    return this.#granted.targets.includes(target);
  }

  hasProgram(path: string): boolean {
    if (this.#isTool(path)) return this.#granted.powers.includes('tools');
    return isAbsolute(path) && Object.values(this.#granted.programs).some((program) => relative(program, path) === '');
  }

  hasPath(path: string): boolean {
    const places = [this.#home.directory, ...this.#granted.places];
    const real = realOf(path);
    return isAbsolute(path) && this.#ownIn(real) === undefined && places.some((place) => holds(realOf(place), real));
  }

  /**
   * The Compose grants that agent.toml lacks. A call without a target needs none, because it starts nothing and only
   * compares a launch's secrets.
   */
  lackedGrants({ target, grants = [] }: AgentNeeds): readonly string[] {
    return target === undefined ? [] : grants.filter((grant) => !this.#grantsOf(target).includes(grant));
  }

  /** The part of the needs that is not granted. */
  missing(needs: AgentNeeds): Required<Omit<AgentNeeds, 'target'>> & { readonly targets: readonly string[] } {
    const forTools = needs.programs.some((path) => this.#isTool(path)) ? powersOfFeature('tools') : [];
    const powers = new Set([...(needs.powers ?? []), ...forTools]);
    return {
      targets: needs.target === undefined || this.hasTarget(needs.target) ? [] : [needs.target],
      powers: [...powers].filter((power) => !this.#granted.powers.includes(power)),
      programs: [...new Set(needs.programs)].filter((path) => !this.#isTool(path) && !this.hasProgram(path)),
      paths: [...new Set(needs.paths)].filter((path) => !this.hasPath(path)),
      grants: this.lackedGrants(needs),
    };
  }

  /** Returns a refusal that lists every line missing from agent.toml, or `null` if everything is granted. */
  whyNot(machine: string, needs: AgentNeeds): Refusal | null {
    const { file } = this.#home.config;
    const { targets, powers, programs, paths, grants } = this.missing(needs);
    for (const path of paths) {
      const own = this.#ownIn(realOf(path));
      if (own === undefined) continue;
      const remedy = `Name another path in the binding, such as one in ${join(this.#home.directory, 'data')}.`;
      return refusal('agent-not-granted', `${path} overlaps ${own}, which the agent of ${machine} keeps.`, { remedy });
    }

    const { target: project = '' } = needs;
    const existingGrants = this.#grantsOf(project);
    const lacking = [
      ...targets.map((target) => `the target ${target}`),
      ...powers.map((power) => `the power ${power}`),
      ...programs,
      ...paths,
      ...grants,
    ];
    if (lacking.length === 0) return null;
    const reason = `The owner of ${machine} has not allowed ${lacking.join(', ')}.`;

    if (needs.powers?.includes('compose') === true && programs.length === 0) {
      const allowance = { targets, powers, places: paths.map(realOf), grants: { [project]: grants } };
      return refusal('agent-not-granted', reason, { remedy: this.#howToAllow(machine, allowance) });
    }

    const lines = [
      ...(targets.length === 0 ? [] : [`targets = ${listOf([...this.#granted.targets, ...targets])}`]),
      ...(powers.length === 0 ? [] : [`powers = ${listOf([...this.#granted.powers, ...powers])}`]),
      ...(paths.length === 0 ? [] : [`places = ${listOf([...this.#granted.places, ...paths.map(realOf)])}`]),
      ...(grants.length === 0 ? [] : ['[grants]', `${project} = ${listOf([...existingGrants, ...grants])}`]),
      ...(programs.length === 0 ? [] : ['[programs]', ...this.#programLines(programs)]),
    ];
    return refusal('agent-not-granted', reason, {
      remedy:
        `On ${machine}, grant that in ${file}. ` +
        'A line replaces the one with the same key, and [programs] stands only once. The agent needs no restart.',
      detail: { lines },
    });
  }

  #isTool(path: string): boolean {
    return isAbsolute(path) && holds(toolsDirectory(this.#home.directories.releases), path);
  }

  #grantsOf(target: string): readonly string[] {
    return new Map(Object.entries(this.#granted.grants)).get(target) ?? [];
  }

  #howToAllow(machine: string, allowance: Allowance): string {
    const { command = 'node idunn-agent' } = this.#home;
    const isLacking = (power: AgentPower): boolean => !this.#granted.powers.includes(power);
    const offered = isLacking('compose')
      ? [...powersOfFeature('compose'), ...USUAL_FOR_PROJECTS].filter(isLacking)
      : [];
    const option = allowOption({ ...allowance, powers: [...new Set([...allowance.powers, ...offered])] });
    const what = offered.length === 0 ? 'that' : 'that, and what else most projects use';
    const scope = allowance.powers.length === 0 ? '' : `A power holds for every service of ${machine}. `;
    return `${scope}To allow ${what}, run as root on ${machine}: ${command} ${option}`;
  }

  /** The agent directory that contains the path or is contained in it, if any. */
  #ownIn(real: string): string | undefined {
    return Object.values(this.#home.directories).find((path) => holds(realOf(path), real) || holds(real, realOf(path)));
  }

  #programLines(paths: readonly string[]): readonly string[] {
    const taken = new Set(Object.keys(this.#granted.programs));
    return paths.map((path) => {
      const name = programLabel(path, taken);
      taken.add(name);
      return `${name} = ${JSON.stringify(path)}`;
    });
  }
}

/** The backup paths that need a grant. The agent's own directory for the target's backups needs none. */
export function backupPaths(directories: Directories, { target, backups = [] }: CallSubject): readonly string[] {
  const own = target === undefined ? null : backupDirectory(directories, { target });
  const isOwn = (path: string): boolean => own !== null && isAbsolute(path) && holds(realOf(own), realOf(path));
  return backups.flatMap((path) => (path === undefined || isOwn(path) ? [] : path));
}

/** Whether the path `inner` is `outer` itself or lies beneath it. */
export function holds(outer: string, inner: string): boolean {
  const path = relative(outer, inner);
  return path !== '..' && !path.startsWith(`..${sep}`) && !isAbsolute(path);
}

/** Resolves symlinks in the part of the path that exists. */
function realOf(path: string): string {
  try {
    return realpathSync.native(path);
  } catch {
    return dirname(path) === path ? path : join(realOf(dirname(path)), basename(path));
  }
}
