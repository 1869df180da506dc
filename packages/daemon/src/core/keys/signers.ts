import { askedEntry, type Requester } from '@idunn/authority';
import type { KeyAnswer } from '@idunn/client';
import type { HostKeys } from '@idunn/host';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { Hosts } from '../../hosts/machines/hosts.ts';
import { asRefused, notAttached, whyBoundMachineRefuses } from '../../hosts/machines/refusals.ts';
import { type DaemonContext, OBSERVER_TARGET } from '../context.ts';
import { admitBindings } from '../fleet/admit-bindings.ts';
import { signerInUse } from './retirement.ts';

/** Runs a key command on the machine that the target's binding names, and records the public key of an agent. */
async function onBoundMachine(
  context: DaemonContext,
  hosts: Hosts,
  { target, command }: { readonly target: string; readonly command: 'key create' | 'key rotate' },
  run: (keys: HostKeys) => Promise<Outcome<KeyAnswer>>,
): Promise<Outcome<KeyAnswer>> {
  const why = whyBoundMachineRefuses(context, target, command);
  if (why !== null) return refused(why);
  const machine = context.fleet.last.fleet.bindings.get(target)?.binding.node ?? context.machine.name;
  const { keys, link } = hosts.hasFilesHere(machine) ? hosts.local : hosts.on(machine);
  if (link !== undefined && link.standing().kind !== 'attached') return refused(notAttached(machine));
  if (keys === undefined) return refused(refusal('agent-too-old', `The agent of ${machine} has no idunn ${command}.`));
  const made = await run(keys).catch(asRefused);
  if (made.ok) await context.machines.noteSigner(machine, target, made.value);
  return made;
}

export async function createSigner(context: DaemonContext, hosts: Hosts, target: string): Promise<Outcome<KeyAnswer>> {
  await context.fleet.read(target);
  return onBoundMachine(context, hosts, { target, command: 'key create' }, (keys) => keys.create(target));
}

/**
 * Makes a new signer, which the next deployment uses. The old one signs until that deployment is admitted, so a crash
 * in between changes nothing for the running program (I9). If a new signer is waiting already, this answers it.
 */
export async function rotateSigner(
  context: DaemonContext,
  hosts: Hosts,
  target: string,
  requester: Requester,
): Promise<Outcome<KeyAnswer>> {
  const { store, machine } = context;
  if (target === OBSERVER_TARGET) {
    return refused(
      refusal(
        'key-rotation-unavailable',
        'The observer’s signer cannot be rotated: the daemon verifies the observer with it.',
      ),
    );
  }
  const reading = await admitBindings(context, target);
  if (!reading.ok) return reading;
  if (reading.value.fleet.bindings.get(target)?.binding.signer !== undefined) {
    const remedy = 'Leave signer.public_key out of the binding, and run idunn key rotate again.';
    const reason = `The binding of ${target} names its signer in signer.public_key.`;
    return refused(refusal('key-rotation-unavailable', reason, { remedy }));
  }
  return onBoundMachine(context, hosts, { target, command: 'key rotate' }, async (keys) => {
    const current = await keys.newest(target);
    if (!current.ok) return current;
    const { keyId } = current.value;
    const inUse = await signerInUse(store, target);
    if (inUse !== null && inUse !== keyId) return current;
    const about = { kind: 'signer.rotated', subject: target, atMs: machine.clock.wallMs() };
    await store.commit({ mutations: [], history: [askedEntry(requester, { ...about, body: { replaces: keyId } })] });
    return keys.rotate(target, keyId);
  });
}
