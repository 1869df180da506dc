import {
  annotationOf,
  type ClusterContext,
  labelOf,
  type SetDriver,
  type SetHandle,
  setOf,
} from '@idunn/drivers/kubernetes';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { HostOptions } from '../options.ts';
import { type Attendance, createSignedChannel, type SignedChannel } from '../runtime/signed-channel.ts';
import { SetHealth } from './set-health.ts';

/** Signs the presence of every set of pods that the driver watches. The daemon signs, so no key enters the cluster. */
export function openSetChannel(context: ClusterContext, driver: SetDriver, host: HostOptions): SignedChannel {
  const { cluster, notes } = context;
  const { clock } = host;
  let attachedAtMs = clock.monotonicMs();

  async function attendance(handle: SetHandle): Promise<Outcome<Attendance>> {
    const { activation } = handle;
    const note = await notes.load(activation);
    const minted = await driver.activation(activation);
    if (!minted.ok) return minted;
    if (note === null) return refused(refusal('channel-closed', `Activation ${activation} is retired.`));
    const health = new SetHealth(context, handle, note.health, minted.value.endpoint?.port ?? 0);
    return ok({
      hasPassed: note.hasPassed === true,
      epoch: note.epoch ?? null,
      look: (hasPassed) => health.look(hasPassed),
      async passed() {
        const noted = await notes.add(activation, { hasPassed: true });
        if (!noted.ok) throw new Error(noted.refusal.reason);
      },
    });
  }

  async function grant(handle: SetHandle, epoch: number): Promise<Outcome<unknown>> {
    const { activation } = handle;
    const previousEpoch = notes.of(activation)?.epoch ?? 0;
    const set = setOf(cluster, handle);
    const isGated = set !== null && annotationOf(set, 'gated') !== undefined;
    if (isGated && previousEpoch !== 0 && previousEpoch !== epoch) {
      return refused(
        refusal('gate-opened-otherwise', `The gate of ${activation} was opened for lease ${previousEpoch}.`),
      );
    }
    if (epoch < previousEpoch)
      return refused(refusal('presence-epoch-fell', `${activation} has lease ${previousEpoch} already.`));
    const noted = await notes.add(activation, { epoch });
    // Opening a set's gate means scaling it to one pod.
    return noted.ok && isGated ? driver.scale(handle, 1) : noted;
  }

  const channel = createSignedChannel(host, {
    part: 'cluster',
    machine: cluster.name,
    driver,
    attendance,
    grant,
    listened: () => ({ sinceMs: attachedAtMs, untilMs: cluster.isAttached ? clock.monotonicMs() : attachedAtMs }),
  });
  cluster.onChange((_kind, object) => channel.wake(labelOf(object, 'activation')));
  cluster.onStanding(() => {
    attachedAtMs = clock.monotonicMs();
    channel.wake();
  });
  return channel;
}
