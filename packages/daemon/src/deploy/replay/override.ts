// Says how to deploy a version that the rehearsal has stopped. Pure.
import type { ReplayedBuilds } from '@idunn/authority';
import { isLasting } from '@idunn/kernel';

export interface Override {
  readonly advice: string;
  /** The options with which `idunn up` asks for the same version again. Absent if it needs more than these. */
  readonly options?: { readonly ref: string; readonly noCache?: true };
}

export function overrideOf(target: string, { ref, request }: NonNullable<ReplayedBuilds['deployment']>): Override {
  // Only the operator's own command has its files and consents.
  const { artifacts, allowBreaking, newState, withoutUndo, upgradeDatabase, accept = [] } = request;
  if (
    (artifacts ?? allowBreaking ?? newState ?? withoutUndo ?? upgradeDatabase) !== undefined ||
    !accept.every(isLasting)
  )
    return { advice: 'To deploy this version anyway, repeat your command with --deploy-anyway' };

  const command = `To deploy this version anyway, run idunn up ${target}`;
  // An update of a followed tag names each image with its repository, and only `--no-cache` pulls those.
  const images = Object.values(request.images ?? {});
  if (request.noCache === true || images.some((name) => name.includes('@')))
    return { advice: `${command} --ref ${ref} --no-cache --deploy-anyway`, options: { ref, noCache: true } };
  // A tag that was moved on the machine is named by an id. Only a command without `--ref` takes it, and no page does.
  if (images.length > 0) return { advice: `${command} --deploy-anyway` };
  return { advice: `${command} --ref ${ref} --deploy-anyway`, options: { ref } };
}
