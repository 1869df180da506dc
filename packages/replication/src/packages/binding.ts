import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import {
  type BindingDocument,
  bindTogether,
  isStaticPlan,
  parseBinding,
  withCanaries,
  withWrittenJobs,
} from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { rebasedText } from '@idunn/release';
import { type Bundle, readCarried } from './carried.ts';
import { claimOf, isHome, type PackagesOptions } from './context.ts';
import { carriesImages } from './encrypted.ts';
import { keepText, readText } from './files.ts';
import { changeInventory, readInventory, withBinding } from './inventory.ts';
import type { PackageManifest } from './manifest.ts';
import { keptManifest } from './manifest.ts';
import type { MemberContext } from './member.ts';

/**
 * A package's binding, with its paths adapted to this machine. Refuses if a local service outside the region has the
 * same name.
 */
export async function arrivingBinding(
  { context, records }: PackagesOptions,
  manifest: PackageManifest,
): Promise<Outcome<BindingDocument>> {
  const { fleet } = context.fleet.last;
  const { target } = manifest.plan;
  const local = fleet.bindings.get(target);
  const file = local?.document.file ?? join(fleet.root, 'bindings', `${target}.toml`);
  const conflict = (reason: string): Outcome<never> => refused(refusal('binding-conflict', reason));
  const running = await records.admitted(target);
  if (running !== null && running.plan.region === undefined) {
    return conflict(`This machine runs a ${target} that is no service of the region.`);
  }
  if (local !== undefined && local.binding.region === undefined)
    return conflict(`${file} binds ${target} without [region].`);
  const other = [...fleet.bindings.values()].find((one) => one !== local && one.document.file === file);
  if (other !== undefined) return conflict(`${file} binds ${other.binding.target}, and is needed for ${target}.`);
  const text = rebasedText(manifest.binding, manifest.fleetRoot, fleet.root);
  const { jobs, hasCanaries } = (await readCarried(context.directories.state, target))?.bundle ?? {};
  const bound = parseBinding(jobs && carriesImages(manifest.plan) ? withWrittenJobs(text, jobs) : text, file);
  if (!bound.ok || hasCanaries === undefined) return bound;
  return parseBinding(withCanaries(bound.value.document.text, bound.value.binding, hasCanaries), file);
}

/** Whether the bundle has settings of the binding that change without a deployment, and so without a package. */
export const carriesSettings = ({ jobs, hasCanaries }: Bundle): boolean =>
  jobs !== undefined || hasCanaries !== undefined;

/** The manifest of the package that this machine stored or installed last. */
export async function lastManifest({ context }: PackagesOptions, service: string): Promise<PackageManifest | null> {
  const { state } = context.directories;
  const last = (await readInventory(state, service)).held.find(({ isWhole }) => isWhole);
  return last === undefined ? null : keptManifest(state, service, last.package);
}

/**
 * Notes that the home's binding is no operator's edit, if only the bundle's settings differ from the package's.
 * Those have been sent, so a later package may replace the file once the service has left.
 */
export async function noteSentSettings(options: PackagesOptions, service: string): Promise<void> {
  const local = options.context.fleet.last.fleet.bindings.get(service);
  const manifest = await lastManifest(options, service);
  const sent = manifest && (await arrivingBinding(options, manifest));
  if (local === undefined || sent?.ok !== true || !isDeepStrictEqual(sent.value.binding, local.binding)) return;
  await changeInventory(options.context.directories.state, service, (one) => withBinding(one, local.digest));
}

/**
 * Writes a package's binding into the fleet. A file that an operator wrote is kept, but the service still runs from the
 * package: an undeployed edit must not block a failover.
 */
export async function placeBinding(
  options: PackagesOptions,
  manifest: PackageManifest,
  when: 'if-missing' | 'if-unedited',
): Promise<Outcome<'placed' | 'kept'>> {
  const { context, records } = options;
  const { target } = manifest.plan;
  const { state } = context.directories;
  await context.fleet.read();
  const bound = await arrivingBinding(options, manifest);
  if (!bound.ok) return bound;
  const { document, digest } = bound.value;
  const exists = (await readText(document.file)) !== null;
  if (exists && (when === 'if-missing' || (await isEdited(context, target)))) return ok('kept');
  await changeInventory(state, target, (inventory) => withBinding(inventory, digest));
  if (await keepText(document.file, document.text, 'public')) {
    context.log.info({ part: 'packages', target }, `wrote ${document.file} from a package`);
  }
  const admitted = await records.admitBindings();
  return admitted.ok ? ok('placed') : admitted;
}

/**
 * Writes a service's binding on this member if other services link to it or may depend on it. The member then also gets
 * the service's secrets. Every member needs both, because a dependent service may be planned and started on any member.
 */
export async function placeRelatedBinding(options: PackagesOptions, service: string): Promise<void> {
  const { directories, fleet } = options.context;
  const release = isHome(options, service) ? undefined : claimOf(options, service)?.release;
  const manifest = release === undefined ? null : await keptManifest(directories.state, service, release);
  if (manifest === null || isStaticPlan(manifest.plan)) return;

  const local = fleet.last.fleet.bindings.get(service);
  const isLinked = [...fleet.last.fleet.bindings.values()].some(
    ({ binding: { region, link = {} } }) => region && Object.values(link).some((one) => one.service === service),
  );
  const isRelated = isLinked || manifest.plan.capabilities.length > 0 || manifest.plan.graph !== undefined;
  // A former provider's binding is updated too, or the old one would keep granting capabilities and credentials (I11).
  const wasProvider = local !== undefined && local.binding.capabilities.length > 0;
  if (!isRelated && !wasProvider) return;

  const bound = await arrivingBinding(options, manifest);
  if (!bound.ok || bound.value.digest === local?.digest) return;
  // The arriving binding must not take the address of one of this machine's own services.
  const others = [...fleet.last.fleet.bindings.values()].filter(({ binding }) => binding.target !== service);
  if (bindTogether([...others, bound.value]).faults.length === 0) await placeBinding(options, manifest, 'if-unedited');
}

/** True if the binding, as last read, matches no package. An invalid binding matches none. */
export async function isEdited({ fleet, directories }: MemberContext, target: string): Promise<boolean> {
  const local = fleet.last.fleet.bindings.get(target);
  return local === undefined || !(await readInventory(directories.state, target)).bindings.includes(local.digest);
}
