// Holds what a commit declares for other proxies against the binding. Files propose, and the binding grants (I11): a
// new protection is enforced or stops the deployment, and a new domain only gets a hint.
import {
  type AnyPlan,
  type Binding,
  type BindingDocument,
  type BuildChoices,
  boundWebsites,
  type DroppedProtection,
  droppedProtections,
  type ProjectContract,
  type ProjectOutline,
  projectOf,
  protectedWebsites,
  type SourceFacts,
} from '@idunn/config';
import { type Outcome, ok, refused } from '@idunn/kernel';
import type { DeclaredRoute, ProjectGrant } from '@idunn/schemas';
import type { ReleaseServicePorts } from '../service/ports.ts';
import { whyStorageApart, whyVolumesApart } from './common-names.ts';
import { whyIgnored } from './ignored.ts';
import { droppedBy, droppedWarning, refuseDropped, whyDropped } from './protections.ts';

type Routes = readonly DeclaredRoute[];
type ReadDeclared = (binding: Binding, served: AnyPlan, signal: AbortSignal) => Promise<Outcome<Routes>>;

interface Served {
  readonly routes: Routes;
  readonly dropped: readonly DroppedProtection[];
}

const isCopy = ({ preview_of, staging_of }: Binding): boolean => (preview_of ?? staging_of) !== undefined;
const addressOf = ({ domain, path }: DeclaredRoute): string => domain + path;

export function createDeclarationCheck(ports: Pick<ReleaseServicePorts, 'served' | 'fleet'>, read: ReadDeclared) {
  /** What each target's last accepted tree declares. That tree usually serves next, and need not be read again. */
  const accepted = new Map<string, { readonly tree: string; readonly routes: Routes }>();

  /** What the version that serves declares, and does not enforce. `null` if none has served. */
  async function served(binding: Binding, signal: AbortSignal): Promise<Outcome<Served | null>> {
    const plan = (await ports.served(binding.target))?.plan;
    const project = plan && projectOf(plan.launch);
    if (!project) return ok(null);
    const known = accepted.get(binding.target);
    const routes = known?.tree === plan.source.tree ? ok(known.routes) : await read(binding, plan, signal);
    if (!routes.ok) return routes;
    const dropped = droppedProtections(routes.value, protectedWebsites(plan.route ?? null, project));
    return ok({ routes: routes.value, dropped });
  }

  /** Like `served`, for a comparison. If the old commit is unreadable, everything in the new one counts as new. */
  async function servedIf(isNeeded: boolean, binding: Binding, signal: AbortSignal): Promise<Served | null> {
    const found = isNeeded ? await served(binding, signal) : ok(null);
    return found.ok ? found.value : null;
  }

  /** A protection that the serving version drops too stops nothing, and neither does one in a copy of that version. */
  const newlyDropped = (binding: Binding, dropped: readonly DroppedProtection[], before: Served | null) =>
    isCopy(binding) ? [] : dropped.filter(({ grant }) => !before?.dropped.some((one) => one.grant === grant));

  return {
    async check(
      bound: BindingDocument,
      { tree }: SourceFacts,
      outline: ProjectOutline,
      { restored }: BuildChoices,
      signal: AbortSignal,
    ): Promise<Outcome<ProjectOutline>> {
      const [{ binding }, routes] = [bound, outline.declared ?? []];
      const { target } = binding;
      const dropped = droppedBy(bound, routes, outline.contract);
      const unclaimed = isCopy(binding) ? [] : unclaimedRoutes(binding, routes);
      const before = await servedIf(dropped.length + unclaimed.length > 0, binding, signal);
      // A restore only brings back what has served.
      const stopping = restored ? [] : newlyDropped(binding, dropped, before);
      if (stopping.length > 0) return refused(refuseDropped(target, stopping));
      const mayAsk = !restored && !isCopy(binding);
      const ignored = mayAsk
        ? (whyIgnored(binding, outline) ??
          whyVolumesApart(ports.fleet(), binding, outline) ??
          whyStorageApart(binding, outline))
        : null;
      // The files that serve must be able to start again without an answer.
      if (ignored !== null && (await ports.served(target))?.plan.source.tree !== tree) return refused(ignored);

      accepted.set(target, { tree, routes });
      const added = unclaimed.filter((one) => before?.routes.every((old) => addressOf(old) !== addressOf(one)));
      const warnings = [...dropped.map((one) => droppedWarning(target, one)), ...added.map((one) => hint(target, one))];
      return ok({ ...outline, warnings: [...new Set(warnings), ...outline.warnings] });
    },

    /** The grants without which `check` would refuse. */
    async neededWaivers(
      bound: BindingDocument,
      routes: Routes,
      project: Pick<ProjectContract, 'website' | 'websites'>,
      signal: AbortSignal,
    ): Promise<readonly ProjectGrant[]> {
      const dropped = droppedBy(bound, routes, project);
      const before = await servedIf(dropped.length > 0, bound.binding, signal);
      return newlyDropped(bound.binding, dropped, before).map((one) => ({
        grant: one.grant,
        because: whyDropped(one),
      }));
    },

    async droppedWhileServing(target: string, signal: AbortSignal): Promise<Outcome<readonly string[]>> {
      const binding = ports.fleet().bindings.get(target)?.binding;
      const found = binding?.compose === undefined || isCopy(binding) ? ok(null) : await served(binding, signal);
      if (!found.ok) return found;
      const unwaived = found.value?.dropped.filter(({ grant }) => !binding?.compose?.grants.includes(grant)) ?? [];
      return ok(unwaived.map((one) => droppedWarning(target, one)));
    },
  };
}

/** The routes that could be websites, and whose address the binding lacks. */
function unclaimedRoutes(binding: Binding, routes: Routes): Routes {
  const addresses = boundWebsites(binding).flatMap(({ names, prefixes = [''] }) =>
    names.flatMap((name) => prefixes.map((prefix) => name + prefix)),
  );
  return routes.filter(
    (one) =>
      one.domain !== null && !one.isPartial && !one.proxy && !one.redirectsTo && !addresses.includes(addressOf(one)),
  );
}

function hint(target: string, route: DeclaredRoute): string {
  const { by, service, port, stripsPath, protections } = route;
  const to = `${service}:${port ?? 'PORT'}`;
  const command = `idunn domain add ${target} ${addressOf(route)} --to ${to}${stripsPath ? ' --strip-prefix' : ''}`;
  const then = protections.length === 0 ? '' : ` --no-restart. The next up then says how to protect it.`;
  const reason = `This commit declares ${addressOf(route)} for ${by}, and a commit claims no domain.`;
  return `${reason} To serve it, run ${command}${then}`;
}
