// Plans a Compose project: Compose reads the commit, and the plan is compiled from the outline and the binding.
import {
  checkLinks,
  checkPorts,
  checkProjectBinding,
  checkRelations,
  compileProjectPlan,
  homePortWarnings,
  idleLimitWarnings,
  outlineIn,
  refusedFaults,
  unrelayedWarnings,
  withPortsFreed,
} from '@idunn/config';
import { asking, ok, refused, unanswered } from '@idunn/kernel';
import type { PlanCheck, Planner } from '../service/planner.ts';
import { chooseProviders, declaredBy, providersIn } from '../service/relations.ts';
import { commonNameWarnings, whyNoSharedNetwork } from './common-names.ts';
import { openWayWarnings } from './open-ways.ts';
import { notTried } from './reader.ts';

const TURN_OFF =
  'Turn off the automatic deployments of the old project, and have a backup tool read Idunn’s backups. ' +
  'To go on sharing a folder, mount it by its absolute path. Idunn has not touched that project.';

const check: PlanCheck = (inputs, live) => {
  const outline = live && outlineIn(live);
  if (outline === undefined) {
    const faults = [...checkProjectBinding(inputs), ...checkLinks(inputs.fleet, inputs)];
    return faults.length > 0 ? refusedFaults(faults) : ok('gated');
  }
  const compiled = compileProjectPlan({ ...inputs, providers: providersIn(live) }, outline);
  return compiled.ok ? ok('gated') : compiled;
};

export const projectPlanner: Planner = {
  mayFreePorts: ({ compose }) => compose?.take_over !== undefined,

  async compile({ ports, projects, order, inputs, resolved, observedHost, hostFaults }, signal) {
    const { binding } = inputs.binding;
    if (order.trial) return refused(notTried(binding.target));
    const source = { ...resolved, facts: inputs.facts };
    const read = await projects.outline(inputs.binding, source, order.choices ?? {}, signal);
    if (!read.ok) return hostFaults.length > 0 ? refusedFaults(hostFaults) : read;
    const outline = read.value;
    const { freedPorts } = outline;
    const portFaults = freedPorts ? checkPorts(inputs.binding, withPortsFreed(observedHost, freedPorts)) : [];
    if (portFaults.length > 0) return refusedFaults(portFaults);

    const providers = await chooseProviders(ports, inputs.fleet, inputs);
    if (!providers.ok) return providers;
    const compiled = compileProjectPlan({ ...inputs, providers: providers.value, package: resolved.package }, outline);
    if (!compiled.ok) return compiled;
    const unshared = whyNoSharedNetwork(inputs.fleet, binding, outline);
    if (unshared !== null) return refused(unshared);
    const tools = unanswered(outline.outsideTools ?? [], binding.accept);
    if (tools.length > 0) return refused(asking('compose-not-granted', tools, { otherwise: TURN_OFF }));
    const { take_over: stops, grants = [] } = binding.compose ?? {};
    return ok({
      plan: compiled.value,
      unsaved: outline.unsaved,
      warnings: [
        ...outline.warnings,
        ...openWayWarnings(compiled.value.route, outline.contract),
        ...unrelayedWarnings(compiled.value, outline.contract),
        ...idleLimitWarnings(binding, outline),
        ...homePortWarnings(inputs.binding, outline.contract),
        ...commonNameWarnings(inputs.fleet, binding, outline),
      ],
      ...(stops !== undefined && freedPorts?.length && { takesOver: { stops, grants } }),
    });
  },

  async declare(ports, bound) {
    const fleet = ports.fleet();
    const faults = [...checkRelations({ binding: bound }), ...checkLinks(fleet, { binding: bound })];
    return faults.length > 0 ? refusedFaults(faults) : ok(declaredBy(fleet, { binding: bound }));
  },

  checkOf: () => ok(check),
};
