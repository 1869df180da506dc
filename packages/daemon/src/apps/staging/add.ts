// Writes the bindings of a new staging, with their users, directories, secrets and first commit.
import { createHmac, randomBytes } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { boundWebsites, isClusterBinding, isFromGit, serverStoreOf } from '@idunn/config';
import { dataDirectoryOf, freePort, stateRootOf, uniqueUser } from '@idunn/init';
import { type Outcome, ok } from '@idunn/kernel';
import { serverOfStore } from '../../core/fleet/apps.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { machineNamed } from '../../hosts/move/machine-name.ts';
import { containerUrls, templateValues } from '../../projects/previews.ts';
import { grantBinding } from '../new-service/add.ts';
import { type GeneratedBinding, previewBindings } from '../previews/bindings.ts';
import { serverOf } from '../previews/data.ts';
import { storeSecrets } from '../previews/grant.ts';
import { bindingFileOf, servicesOf } from '../previews/members.ts';
import { partName } from '../previews/names.ts';
import type { PreviewMember } from '../previews/record.ts';
import { standInsInForm } from '../previews/template.ts';
import { settingOf } from '../variables/settings.ts';
import { networkNote, stagingOrder, withheldGrants } from './bindings.ts';
import { carryCommit } from './carry.ts';
import { ladderKeys, notesOnLadder, saveLadderKeys } from './order.ts';
import { cannot, machineOf, membersOf, type StagingChange, type StagingWork } from './work.ts';

/**
 * A staging's parts get ports above those of previews, because a preview's port may be chosen before a binding names
 * it.
 */
const FIRST_PART_PORT = 19_000;

/**
 * Creates a staging. This is safe to repeat: the app's binding is written last, and once it exists only the order and
 * the guard can change.
 */
export async function addStaging(work: StagingWork): Promise<Outcome<StagingChange>> {
  const { context, request, app, target } = work;
  const [existing] = membersOf(work);
  const machineName = request.machine ?? machineOf(work, (existing ?? app.binding).node);
  const lookup = machineNamed(context, machineName);
  if (!lookup.ok) return cannot(lookup.refusal.reason, `To add it, name its ssh address: --on root@${machineName}`);
  const machine = lookup.value;
  if (existing !== undefined && machineOf(work, existing.node) !== machine)
    return cannot(`${target} exists already, on another machine.`, `Run idunn move ${target} ${machineName}`);

  const notes = existing === undefined ? await writeBindings(work, machine) : ok([`${target} exists already.`]);
  if (!notes.ok) return notes;
  const saved = await saveLadderKeys(work);
  if (!saved.ok) return saved;

  // A member whose source is pushed, and that was never built, starts with the commit that its original built last.
  for (const member of membersOf(work)) {
    const original = await builtLast(context.store, member.staging_of ?? '');
    if (original === null || member.source.push !== true || (await builtLast(context.store, member.target))) continue;
    const carried = await carryCommit(work, original.plan, member.target);
    if (!carried.ok) return carried;
  }
  return ok({ commands: [], notes: [...notes.value, ...notesOnLadder(work)] });
}

async function writeBindings(work: StagingWork, machine: string): Promise<Outcome<readonly string[]>> {
  const { context, app, target, by } = work;
  if (isClusterBinding(app.binding) || app.binding.source.package !== undefined) {
    const reason = `${app.binding.target} runs in a cluster or from a package, so Idunn cannot derive its staging.`;
    return cannot(reason, 'Describe the environments in ladder files: docs/guides/ladder-files.md.');
  }
  const members = await chooseMembers(work);
  if (!members.ok) return members;

  const salt = randomBytes(32);
  const standIn = standInsInForm(await templateValues(work, app.binding, app.binding.environment), new Map(), (text) =>
    createHmac('sha256', salt).update(text).digest('hex'),
  );
  const [{ bindings }, isHere] = [context.fleet.last.fleet, machine === context.machine.name];
  const order = stagingOrder(
    { app, bindings, members: members.value, standIn, containerUrls: await containerUrls(work, app.binding) },
    { node: isHere ? undefined : machine, isRoot: context.machine.user.uid === 0, ladderKeys: ladderKeys(work) },
    await chooseWebsitePorts(work, members.value),
  );
  const generated = previewBindings(order, (name) => bindingFileOf(work, name));
  if (!generated.ok) return generated;

  const isApp = ({ member }: GeneratedBinding): number => Number(member.target === target);
  for (const entry of generated.value.toSorted((left, right) => isApp(left) - isApp(right))) {
    const stored = await storeSecrets(work, order, entry, by);
    if (!stored.ok) return stored;
    const { binding, document, digest } = entry.bound;
    // Create users and directories only on this machine. An agent's machine gets them when its owner grants the powers.
    const ifLocal = (name: string | undefined): string[] => (isHere && name !== undefined ? [name] : []);
    const needs = { users: ifLocal(binding.workload.user), directories: ifLocal(binding.state?.root), replaces: true };
    const file = { path: document.file, text: document.text };
    const granted = await grantBinding(context, { ...needs, target: binding.target, binding: file }, { digest }, by);
    if (!granted.ok) return granted;
  }
  return ok(notesOn(work, generated.value));
}

async function chooseMembers(work: StagingWork): Promise<Outcome<readonly PreviewMember[]>> {
  const [{ fleet, machine }, app] = [work.context, work.app.binding];
  const store = serverOfStore(app) === undefined ? serverStoreOf(app.state) : undefined;
  const hosted = store === undefined ? ok(null) : await serverOf(work, app.target);
  if (!hosted.ok) return hosted;
  const data = await dataDirectoryOf(fleet.directory, machine.user.uid === 0);
  const members: PreviewMember[] = [];
  // `from` is the production service that a member copies. `null` stands for a database hosted outside the fleet.
  for (const from of [...servicesOf(fleet.last.fleet, app, { workers: true }), ...(store ? [null] : [])]) {
    const isApp = from === app.target;
    const target = isApp ? work.target : partName(work.target, app.target, from ?? `${app.target}-${store?.kind}`);
    const root = stateRootOf(data, target);
    const existing = fleet.last.fleet.bindings.get(target)?.binding;
    // A part that an earlier staging of this name left behind may be written again.
    const isLeftOver = existing?.staging_of !== undefined && existing.part_of === work.target;
    if (!isLeftOver && fleet.last.targets.includes(target))
      return cannot(`A service ${target} exists already.`, 'Choose another name, such as qa.');
    if (!isLeftOver && (await readdir(root).catch(() => [])).length > 0)
      return cannot(
        `${target} would keep its data in ${root}, which is not empty.`,
        'Move that away, or choose another name.',
      );

    const first = isApp ? undefined : Math.max(FIRST_PART_PORT, ...members.map(({ port }) => port + 1));
    const port = await freePort(join(fleet.directory, 'bindings'), first);
    const server = from === null ? (hosted.value ?? store?.kind ?? null) : null;
    members.push({ target, from, server, user: uniqueUser(fleet.directory, target), root, port });
  }
  return ok(members);
}

/** A free port for each further website, after that of the staging's first. */
async function chooseWebsitePorts({ app, context }: StagingWork, members: readonly PreviewMember[]) {
  const ports = new Map<string, number>();
  let port = members[0]?.port ?? FIRST_PART_PORT;
  for (const name of boundWebsites(app.binding).flatMap(({ key }) => key ?? [])) {
    port = await freePort(join(context.fleet.directory, 'bindings'), port + 1);
    ports.set(name, port);
  }
  return ports;
}

function notesOn({ app, target }: StagingWork, generated: readonly GeneratedBinding[]): readonly string[] {
  const names = (kind: 'random' | 'missing'): string => [...new Set(generated.flatMap((one) => one[kind]))].join(', ');
  const withheld = withheldGrants(app.binding).join(', ');
  const websites = boundWebsites(app.binding);
  const domains = websites.flatMap((website) => website.names);
  const withDomain = generated
    .flatMap(({ bound }) => Object.entries(bound.binding.environment))
    .flatMap(([name, bound]) => (domains.some((domain) => settingOf(bound)?.value.includes(domain)) ? name : []))
    .join(', ');
  return [
    ...generated.map(({ bound }) => `Wrote ${bound.document.file}.`),
    names('random') && `These have random values in place of production’s: ${names('random')}.`,
    names('missing') && `These have no value until you run idunn env set ${target} NAME=VALUE: ${names('missing')}.`,
    withDomain && `These still name production’s domain. Check them with idunn env list ${target}: ${withDomain}.`,
    networkNote(app.binding, target),
    withheld && `These stay with production: ${withheld}.`,
    app.binding.source.poll !== undefined && isFromGit(app.binding.source)
      ? 'Production still deploys each new commit. To end that, delete poll and deploy_on_push with idunn edit.'
      : '',
    websites.some(({ password }) => password) ? 'Visitors need the same password as in production.' : '',
    websites.some(({ login }) => login) ? `Visitors must log in, as people who may see ${target}.` : '',
    websites.some(({ allow }) => allow) ? 'It admits the same IP addresses as production.' : '',
  ].filter(Boolean);
}
