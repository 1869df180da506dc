// Compiles how a Compose project is launched: its containers, and the variables and secrets that Compose gets.
import type { Binding } from '../binding/schema.ts';
import type { LaunchContract, ProjectContract } from '../model/plan.ts';
import { PROJECT_ARTIFACTS } from '../model/project.ts';
import type { ProjectOutline } from '../model/project-outline.ts';
import type { BoundInputs } from '../plan/bound.ts';
import { compileBoundLaunch } from '../plan/launch.ts';
import { protocolOf } from './health.ts';
import { isClosedStaging } from './staging-network.ts';

export function projectLaunch(inputs: BoundInputs, outline: ProjectOutline): LaunchContract {
  const { binding } = inputs.binding;
  const request = { variables: variablesOf(binding), secrets: fileSecrets(binding), protocol: protocolOf(binding) };
  return {
    program: { kind: 'image', image: { artifact: PROJECT_ARTIFACTS.images } },
    args: [],
    ...compileBoundLaunch(inputs.fleet, request, binding, inputs.hostFacts),
    manager: withBoundLimits(withRestrictions(outline.contract, binding), binding),
    // The router reaches a preview at its container's address, over a one-way link.
    ...(binding.preview_of !== undefined && { isolated: { relaysPort: false } }),
  };
}

/** Compose gets every variable. With any value of SOLID_QUEUE_IN_PUMA, Rails runs its workers inside the web server. */
export const variablesOf = ({ environment, workload }: Binding): readonly string[] =>
  Object.keys(environment).filter((name) => workload.workers !== false || name !== 'SOLID_QUEUE_IN_PUMA');

/** The secrets that hold files from outside the commit. */
const fileSecrets = ({ compose }: Binding): readonly string[] => [
  ...new Set(Object.values(compose?.untracked ?? {}).flatMap((entry) => ('secret' in entry ? entry.secret : []))),
];

/** Today's binding decides, also if the outline is from an earlier plan. */
function withRestrictions(outline: ProjectContract, binding: Binding): ProjectContract {
  const { publicImages: _images, noWayOut: _wayOut, ...contract } = outline;
  return {
    ...contract,
    ...(binding.compose?.public_images === true && { publicImages: true }),
    ...(isClosedStaging(binding) && { noWayOut: true }),
  };
}

/** Applies the binding's limits. They replace any that the outline has brought from an earlier plan. */
function withBoundLimits(outline: ProjectContract, { compose }: Binding): ProjectContract {
  const { limits: _earlier, ...contract } = outline;
  const limits = Object.entries(compose?.limits ?? {})
    .filter(([name]) => contract.services.some((service) => service.name === name))
    .map(
      ([name, limit]) =>
        [name, { memoryBytes: limit.memory_bytes ?? null, cpuMillis: limit.cpu_millis ?? null }] as const,
    );
  return limits.length === 0 ? contract : { ...contract, limits: Object.fromEntries(limits) };
}
