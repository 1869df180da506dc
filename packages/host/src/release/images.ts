import { type AnyPlan, containerOf, inLocalContainer, launchHas, podContractOf } from '@idunn/config';
import { type Digest, type Outcome, ok, refused } from '@idunn/kernel';
import type { ReleasePort } from '@idunn/release';
import type { Containers } from '../runtime/containers.ts';

const REHEARSED_HERE = 'Idunn rehearses a service with a database in a container on its own machine.';

/** Fetches a release's image at the seal, long before the incumbent is touched (I7). Removes it with the release. */
export const withImages = <Port extends ReleasePort>(containers: Containers, port: Port): Port => ({
  ...port,
  async seal(plan, signal, progress) {
    const sealed = await port.seal(plan, signal, progress);
    const isInPods = podContractOf(plan.launch) !== null;
    // A cluster's image is needed on this machine only for rehearsals, and so only if the service has a state.
    if (plan.launch === undefined || (isInPods && plan.state === null)) return sealed;
    const { program } = plan.launch;
    if (!sealed.ok || program.kind !== 'image' || launchHas(plan.launch, 'keeps-images')) return sealed;

    progress({ step: 'image', text: typeof program.image === 'string' ? program.image : program.image.artifact });
    const fetched = await (await containers.images()).ensure(
      sealed.value.release,
      inLocalContainer(plan).launch,
      signal,
    );
    if (fetched.ok && containerOf(plan.launch)?.root !== undefined) {
      const { images } = await containers.open();
      let result = sealed.value;
      const warn = (caveat: string): void => void (result = { ...result, caveat });
      const identity = await images?.identity(plan.target, plan.launch, result.release, warn);
      return identity?.ok === false ? identity : ok(result);
    }
    if (fetched.ok) return sealed;
    return isInPods ? refused({ ...fetched.refusal, reason: `${REHEARSED_HERE} ${fetched.refusal.reason}` }) : fetched;
  },
  async collect(keep, before) {
    await port.collect(keep, before);
    await containers.collectImages();
  },
});

/** Fetches the image of a release that another machine sealed, so that a failover waits for no registry. */
export async function fetchImage(
  containers: Containers,
  { launch }: AnyPlan,
  release: Digest,
): Promise<Outcome<unknown>> {
  return launch?.program.kind === 'image' ? (await containers.images()).ensure(release, launch) : ok(null);
}
