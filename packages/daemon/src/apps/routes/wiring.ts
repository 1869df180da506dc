import { redactPaths } from '@idunn/drivers';
import { ok, refusal, refused } from '@idunn/kernel';
import type { RouteParts } from '../../access/api/deps.ts';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { admittedDossier } from '../../deploy/verify/dossier.ts';
import { redactOn } from '../../hosts/machines/redact.ts';
import { notAttached } from '../../hosts/machines/refusals.ts';

export function routeParts({ store, fleet }: DaemonContext, drivers: Drivers): RouteParts {
  const keeper = drivers.routeSettings;
  return {
    maintenanceOf: (target) => keeper.maintenanceOf(target),
    setMaintenance: (...asked) => keeper.setMaintenance(...asked),
    async accessLog(target, choice, signal) {
      const why = await keeper.whyUnsupported(target, 'access log');
      if (why !== null) return refused(why);
      if (fleet.last.fleet.bindings.get(target)?.binding.route?.access_log === false) {
        const remedy = `Take the line out, and run idunn up ${target}.`;
        return refused(refusal('log-absent', `The binding of ${target} has route.access_log = false.`, { remedy }));
      }
      const { machine } = await keeper.placeOf(target);
      const { traffic, link } = drivers.hosts.on(machine);
      if (traffic === undefined || (link && link.standing().kind !== 'attached')) return refused(notAttached(machine));
      // Redact the access log, because a webhook may have its token in its path.
      const atFirst = await admittedDossier(store, target);
      const redact = async (text: string, isNew: boolean): Promise<string> => {
        const admitted = isNew ? await admittedDossier(store, target) : atFirst;
        const activation = admitted?.body?.document.activation;
        if (activation === undefined || admitted === null || admitted.plan.launch.secrets.length === 0) return text;
        return redactOn(drivers.hosts.on(admitted.plan.machine), target, activation, text);
      };
      return ok(redactPaths(traffic.accessLog(target, choice, signal), redact));
    },
  };
}
