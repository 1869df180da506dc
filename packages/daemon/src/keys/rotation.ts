import { askedEntry, type Requester } from '@idunn/authority';
import type { KeyAnswer } from '@idunn/client';
import { keyAnswer } from '@idunn/drivers';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { type DaemonContext, OBSERVER_TARGET } from '../context.ts';
import { admitBindings } from '../fleet/admit-bindings.ts';
import { whyBoundMachineRefuses } from '../machines/refusals.ts';
import { signerInUse } from './retirement.ts';

/**
 * Makes the signer that replaces the one in use; the next deployment brings it into service. Until that is admitted the
 * old one signs on, so whatever dies in between, what runs is proven and restarted as before (I9). One that waits for
 * its deployment is answered again.
 */
export async function rotateSigner(
  context: DaemonContext,
  target: string,
  requester: Requester,
): Promise<Outcome<KeyAnswer>> {
  const { keyring, store, machine } = context;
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
  const elsewhere = whyBoundMachineRefuses(context, target, 'key rotate');
  if (elsewhere !== null) return refused(elsewhere);
  if (reading.value.fleet.bindings.get(target)?.binding.signer !== undefined) {
    const remedy = 'Leave signer.public_key out of the binding, and run idunn key rotate again.';
    const reason = `The binding of ${target} names its signer in signer.public_key.`;
    return refused(refusal('key-rotation-unavailable', reason, { remedy }));
  }
  const current = await keyring.signer(target);
  if (!current.ok) return current;
  const { keyId } = current.value.record;
  const inUse = await signerInUse(store, target);
  if (inUse !== null && inUse !== keyId) return keyAnswer(target, current);
  const about = { kind: 'signer.rotated', subject: target, atMs: machine.clock.wallMs() };
  await store.commit({ mutations: [], history: [askedEntry(requester, { ...about, body: { replaces: keyId } })] });
  return keyAnswer(target, await keyring.succeed(target));
}
