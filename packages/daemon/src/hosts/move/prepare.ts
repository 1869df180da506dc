// The steps of a move that run while the app still serves (I7).

import {
  acmeNamesOf,
  awaitsCarriedBuild,
  type Binding,
  type BuildChoices,
  codeVersionOfPlan,
  runtimeHas,
  whyIncomplete,
} from '@idunn/config';
import { manifestAt } from '@idunn/host';
import { type Outcome, ok, refused } from '@idunn/kernel';
import { type BackupManifest, pulledImages } from '@idunn/stores';
import { makeStateDirectories, makeUsers } from '../../apps/new-service/add.ts';
import { BackupKeeper } from '../../data/backups/manager.ts';
import { MACHINE } from '../machine.ts';
import { asRefused, notAttached } from '../machines/refusals.ts';
import { tooOldFor } from '../machines/too-old.ts';
import { fleetAfter } from './bindings.ts';
import type { MoveStepSuccess } from './decide.ts';
import { type MoveWork, publicKeyOf } from './deps.ts';
import { whyFrozen } from './obstacles.ts';
import { memberOf } from './record.ts';

/** Installs a member's languages and builds it. Its deployment later makes the same plan, and finds that release. */
export async function build(work: MoveWork): Promise<Outcome<MoveStepSuccess>> {
  const { context, drivers, engine, move, step, signal } = work;
  const { target, machine } = step;
  const fleet = await fleetAfter((await context.fleet.read()).fleet, move.members, machine);
  if (!fleet.ok) return fleet;
  const binding = fleet.value.bindings.get(target)?.binding;
  const prepared = binding && machine === MACHINE ? await prepareOwnMachine(work, binding) : ok(null);
  if (!prepared.ok) return prepared;

  const choices = binding && runtimeHas(binding.workload, 'keeps-images') ? await imagesOfProject(work) : ok({});
  if (!choices.ok) return choices;
  const onInstall = (): void => work.progress('installing its programs');
  const planned = await drivers.release.planAny(
    { target, fleet: fleet.value, choices: choices.value, onInstall },
    signal,
  );
  if (!planned.ok) return planned;
  const { plan } = planned.value;
  const incomplete = awaitsCarriedBuild(plan) ? null : whyIncomplete(plan);
  if (incomplete !== null) return refused(incomplete);

  work.progress(null);
  // Every reader of the status sees a move's progress, so the build's output is left out. A failure quotes it.
  const sealed = await drivers.hosts.on(machine).release.seal(plan, signal, () => {});
  const permitted = sealed.ok ? engine.releases.permit(sealed.value.build) : sealed;
  if (!permitted.ok) return permitted;
  const bindingText = fleet.value.bindings.get(target)?.document.text;
  if (memberOf(move, target).sendsAhead && bindingText !== undefined)
    drivers.moves.plansAhead.set(target, { bindingText, planned: planned.value });
  const names = move.isRecovery ? [] : acmeNamesOf(plan.route);
  return copyCertificates(work, names).catch(asRefused);
}

/** Prepares the daemon's machine. A service that has only run on agents has no user, data directory or signer here. */
async function prepareOwnMachine(
  { context }: MoveWork,
  { target, workload, state }: Binding,
): Promise<Outcome<unknown>> {
  if (context.machine.user.uid === 0) await makeUsers([workload.user ?? [], workload.alternate_user ?? []].flat());
  await makeStateDirectories(state === undefined ? [] : [state.root]);
  return context.keyring.admit(target);
}

/** A restored project runs the images that its backup names, wherever their tags point by now. */
async function imagesOfProject({
  context,
  drivers,
  engine,
  move,
  step,
  signal,
}: MoveWork): Promise<Outcome<BuildChoices>> {
  const { target } = step;
  const choicesOf = (manifest: BackupManifest): Outcome<BuildChoices> => {
    const { images } = pulledImages(manifest);
    return ok(images ? { restored: { version: manifest.revision, images } } : {});
  };
  const member = memberOf(move, target);
  const given = member.backups[MACHINE];
  if (given !== undefined) return choicesOf(await manifestAt(given));

  const keeper = new BackupKeeper(context, drivers, engine);
  const live = await keeper.servedPlan(target);
  if (!live?.state) return ok({});
  const { changes } = drivers.hosts.on(move.from);
  if (member.sendsAhead && member.live !== null && changes !== undefined) {
    const images = await changes.images(target, member.live.release);
    return images.ok ? ok({ restored: { version: codeVersionOfPlan(live), images: images.value } }) : images;
  }
  const listed = await keeper.listTaken(target, keeper.settingsOf(target));
  if (!listed.ok) return listed;
  const matching = listed.value.backups.find(
    ({ manifest }) => manifest.revision === codeVersionOfPlan(live) && pulledImages(manifest).images !== undefined,
  );
  const backup = matching ? ok(matching) : await keeper.take({ target, kind: 'manual', by: move.by }, signal);
  return backup.ok ? choicesOf(backup.value.manifest) : backup;
}

/** Copies the app's certificates to the new machine, which could not order any until DNS points to it. */
async function copyCertificates(
  { context, drivers, move }: MoveWork,
  names: readonly string[],
): Promise<Outcome<object>> {
  const [source, destination] = [move.from, move.to].map((machine) => drivers.hosts.on(machine).certificates);
  const recipient = publicKeyOf({ context }, move.to);
  for (const name of names) {
    if (source === undefined || destination === undefined) return refused(notAttached(source ? move.to : move.from));
    if (source.send === undefined) return refused(tooOldFor(move.from, 'a move'));
    if (destination.receive === undefined) return refused(tooOldFor(move.to, 'a move'));
    const box = await source.send(name, recipient);
    if (box !== null) await destination.receive(name, box);
  }
  return ok({});
}

/** Checks for obstacles once more just before the app stops, because the builds may have taken long. */
export async function check(work: MoveWork): Promise<Outcome<MoveStepSuccess>> {
  const { context, drivers, move } = work;
  const keeper = new BackupKeeper(context, drivers);
  for (const machine of move.isRecovery ? [move.to] : [move.from, move.to]) {
    const { link, backups } = drivers.hosts.on(machine);
    await link?.roundTrip();
    for (const { target } of move.members.filter(({ hasData }) => hasData)) {
      // The old machine must accept backups too, because a failed move sends the data back.
      if (backups?.write === undefined) return refused(tooOldFor(machine, 'a move'));
      const listed = await backups.list(keeper.settingsOf(target).location);
      if (!listed.ok) return listed;
    }
  }
  return (await whyFrozen(work, move.members)) ?? ok({});
}
