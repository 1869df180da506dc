// Reads an app's bindings from another fleet's backup, and fits them to this machine.
import { readdir, readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import {
  addressName,
  type Binding,
  type BindingDocument,
  bindTogether,
  boundWebsites,
  fleetOn,
  listenAddresses,
  networkPeersOf,
  parseBinding,
  websiteTable,
} from '@idunn/config';
import { tomlOf, withoutTopLevel, withSetting } from '@idunn/config/toml';
import { dataDirectoryOf, freePort, isFreePort, stateRootOf } from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { movedToRoot } from '../../apps/variables/moved-root.ts';
import type { DaemonContext } from '../../core/context.ts';
import { MACHINE } from '../../hosts/machine.ts';
import { sortedNamesIn } from '../records-tool/context.ts';

/**
 * Reads the bindings of the projects that the app needs, of their parts and its own, and then the app's. Each document
 * names the file that it will have in `directory`. `isHere` tells which of those projects have been restored already.
 */
export async function bindingsInBackup(
  configuration: string,
  service: string,
  directory: string,
  isHere: (target: string) => boolean = () => false,
): Promise<Outcome<readonly BindingDocument[]>> {
  const all: BindingDocument[] = [];
  const fileNames = await sortedNamesIn(join(configuration, 'bindings'));
  for (const name of fileNames.filter((file) => /^[^.].*\.toml$/.test(file))) {
    const parsed = parseBinding(
      await readFile(join(configuration, 'bindings', name)),
      join(directory, 'bindings', name),
    );
    if (parsed.ok) all.push(parsed.value);
    else if (basename(name, '.toml') === service) return parsed;
  }
  const app = all.find(({ binding }) => binding.target === service);
  if (app === undefined || (app.binding.part_of ?? app.binding.preview_of) !== undefined) {
    const apps = all.flatMap(({ binding }) => ((binding.part_of ?? binding.preview_of) ? [] : binding.target));
    const remedy = `Name one of these with --service: ${apps.join(', ')}. An app brings its parts along.`;
    return refused(refusal('offsite-backup-missing', `The fleet’s backup has no app ${service}.`, { remedy }));
  }
  if (app.binding.region !== undefined) {
    const remedy = 'Run idunn region ended MACHINE on another member, which then takes it over.';
    return refused(refusal('service-elsewhere', `${service} is in a region, which has newer data.`, { remedy }));
  }
  const providers = providersOf(app.binding, all).filter((target) => !isHere(target));
  const isBrought = ({ target, part_of: owner = '' }: Binding): boolean =>
    providers.includes(target) || (providers.includes(owner) && !isHere(target)) || owner === service;
  const brought = all.filter(({ binding }) => isBrought(binding));
  return ok([...brought, app]);
}

/** The projects that an app needs over shared networks. They ran on its machine, so they were lost with it. */
function providersOf(app: Binding, all: readonly BindingDocument[]): readonly string[] {
  const [peers, needed] = [networkPeersOf(all, app), new Set([app])];
  for (const { link = {} } of needed) {
    for (const peer of peers) if (Object.values(link).some(({ service }) => service === peer.target)) needed.add(peer);
  }
  return [...needed].slice(1).map(({ target }) => target);
}

export interface FittedBindings {
  readonly bindings: readonly BindingDocument[];
  /** Sentences about what differs from the old machine. */
  readonly changes: readonly string[];
}

/** Fits bindings to this machine. Each keeps its ports and its data directory, unless they are already taken here. */
export async function fitBindings(
  context: DaemonContext,
  arriving: readonly BindingDocument[],
): Promise<Outcome<FittedBindings>> {
  const { fleet } = context.fleet.last;
  const bindings: BindingDocument[] = [];
  const changes: string[] = [];
  for (const { binding, document } of arriving) {
    const others = [...fleetOn(fleet, MACHINE).bindings.values(), ...bindings].map((bound) => bound.binding);
    let text = binding.node === MACHINE ? document.text : withoutTopLevel(document.text, 'node');
    const root = await otherRoot(context, binding, others);
    if (root !== null) {
      text = withDataDirectory(text, binding, root);
      changes.push(`${binding.state?.root} is in use here, so ${binding.target} keeps its data in ${root}.`);
    }
    const takenPorts = others.flatMap(portsOf);
    for (const { address, uses } of ownAddresses(binding)) {
      if (!takenPorts.includes(address.port) && (await isFreePort(address.port))) continue;
      const port = await portAfter(context, address.port, [
        ...takenPorts,
        ...arriving.flatMap((bound) => portsOf(bound.binding)),
      ]);
      takenPorts.push(port);
      for (const [table, key] of uses) text = withSetting(text, table, key, tomlOf({ ...address, port }));
      changes.push(`Port ${address.port} is in use here, so ${binding.target} listens on ${port}.`);
    }
    const fitted = parseBinding(text, document.file);
    if (!fitted.ok) return fitted;
    bindings.push(fitted.value);
  }
  const [fault] = bindTogether([...fleet.bindings.values(), ...bindings]).faults;
  if (fault === undefined) return ok({ bindings, changes });
  const remedy = 'Change the service that has it here, or choose another server with --on.';
  return refused(refusal('init-exists', `${basename(fault.file)} does not fit here: ${fault.message}.`, { remedy }));
}

/**
 * Sets a binding's data directory, and updates the variables that name a path in it. A Compose project's variables
 * stay, because they name paths inside its containers.
 */
export function withDataDirectory(text: string, { state, compose, environment }: Binding, root: string): string {
  let changed = withSetting(text, 'state', 'root', tomlOf(root));
  if (state === undefined || compose !== undefined) return changed;
  for (const [name, bound] of Object.entries(movedToRoot(environment, { from: state.root, to: root })))
    changed = withSetting(changed, 'environment', name, tomlOf(bound));
  return changed;
}

const portsOf = (binding: Binding): number[] => listenAddresses(binding).map(({ port }) => port);

/** The addresses that a service cannot share with another, each with the tables and keys that name it. */
function ownAddresses(binding: Binding) {
  const websites = boundWebsites(binding);
  const listeners = websites
    .filter(({ names, prefixes }) => names.length === 0 && prefixes === undefined)
    .map(({ listen }) => ({
      address: listen,
      // The websites that are paths on this port move with it.
      uses: websites.flatMap((one) =>
        addressName(one.listen) === addressName(listen) ? [[websiteTable(one.key), 'listen'] as const] : [],
      ),
    }));
  const { internal } = binding.route ?? {};
  return internal === undefined
    ? listeners
    : [...listeners, { address: internal, uses: [[['route'], 'internal'] as const] }];
}

async function portAfter(context: DaemonContext, port: number, taken: readonly number[]): Promise<number> {
  const next = await freePort(join(context.fleet.directory, 'bindings'), port + 1);
  return taken.includes(next) ? portAfter(context, next, taken) : next;
}

/** Finds a free data directory, or `null` if the binding's own is free. One that holds files is not free. */
async function otherRoot(
  { fleet, machine }: DaemonContext,
  { target, state }: Binding,
  others: readonly Binding[],
): Promise<string | null> {
  const isFree = async (root: string): Promise<boolean> =>
    others.every((other) => other.state?.root !== root) && (await readdir(root).catch(() => [])).length === 0;
  if (state === undefined || (await isFree(state.root))) return null;
  const usual = stateRootOf(await dataDirectoryOf(fleet.directory, machine.user.uid === 0), target);
  let root = usual;
  for (let count = 2; !(await isFree(root)); count++) root = `${usual}-${count}`;
  return root;
}
