// Finds the declared protections that a binding lacks, and says how to enforce or waive each. Pure.
import {
  type BindingDocument,
  compileRoute,
  type DroppedProtection,
  droppedProtections,
  type ProjectContract,
  protectedWebsites,
} from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import type { DeclaredRoute } from '@idunn/schemas';

/** The declared protections that the binding neither enforces nor waives. */
export function droppedBy(
  bound: BindingDocument,
  routes: readonly DeclaredRoute[],
  project: Pick<ProjectContract, 'website' | 'websites'>,
): readonly DroppedProtection[] {
  const dropped = droppedProtections(routes, protectedWebsites(compileRoute(bound, undefined), project));
  return dropped.filter(({ grant }) => !bound.binding.compose?.grants.includes(grant));
}

export const whyDropped = ({ service, by, kind, proxy, allow }: DroppedProtection): string =>
  proxy === undefined
    ? `${service} relies on ${by} to keep visitors out (${kind}), and its website ` +
      (allow === undefined ? 'has no password' : 'admits other addresses')
    : `${service} relies on ${proxy} to admit only some addresses (${kind}), ` +
      `but ${proxy} sees every visitor as one of them`;

/** The command that makes Idunn's router keep those visitors out. */
function enforcingCommand(target: string, { allow, website, proxy }: DroppedProtection): string {
  const which = website === undefined ? '' : ` --website ${website}`;
  const ranges = proxy === undefined ? allow?.join(' ') : 'ADDRESS…';
  return allow === undefined
    ? `idunn password set ${target}${which}`
    : `idunn domain allow ${target} ${ranges}${which}`;
}

export function refuseDropped(target: string, dropped: readonly DroppedProtection[]): Refusal {
  const commands = [...new Set(dropped.map((one) => `${enforcingCommand(target, one)} --no-restart`))];
  // `idunn domain add` takes a website back if its deployment is refused.
  const first = dropped.some(({ website }) => website) ? 'If the website is new, add it with --no-restart first. ' : '';
  const grants = dropped.map(({ grant }) => grant);
  return refusal('compose-not-granted', `${dropped.map(whyDropped).join('; ')}.`, {
    remedy:
      `${first}To protect it, run ${commands.join(' and ')}, and deploy again. ` +
      `To open it to everyone, run idunn up ${target} ${grants.map((grant) => `--grant ${grant}`).join(' ')}`,
    detail: { grants },
  });
}

export const droppedWarning = (target: string, dropped: DroppedProtection): string =>
  `${whyDropped(dropped)}. Run ${enforcingCommand(target, dropped)}, or accept that with --grant ${dropped.grant}.`;
