import type { ReleasePort } from '@idunn/release';
import type { Containers } from '../runtime/containers.ts';

/** Fetches a release's image at the seal, long before the incumbent is touched (I7). Removes it with the release. */
export const withImages = <Port extends ReleasePort>(containers: Containers, port: Port): Port => ({
  ...port,
  async seal(plan, signal, progress) {
    const sealed = await port.seal(plan, signal, progress);
    if (plan.launch?.manager?.driver !== 'container') return sealed;
    const { program } = plan.launch;
    if (!sealed.ok || program.kind !== 'image') return sealed;
    progress({ step: 'image', text: typeof program.image === 'string' ? program.image : program.image.artifact });
    const had = await (await containers.images()).ensure(sealed.value.release, plan.launch, signal);
    return had.ok ? sealed : had;
  },
  async collect(keep, before) {
    await port.collect(keep, before);
    await containers.collectImages();
  },
});
