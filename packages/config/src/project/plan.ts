// Compiles the plan of a Compose project from its binding, and from the outline of what Compose has read.

import type { Outcome } from '@idunn/kernel';
import { isClusterBinding } from '../binding/in-cluster.ts';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { type ConfigFault, refusedFaults } from '../document/fault.ts';
import type { TransitionContract } from '../model/migration.ts';
import type { PackageContract } from '../model/package.ts';
import type { PhaseDeadlines, Plan, StateContract } from '../model/plan.ts';
import { PROJECT_ARTIFACTS, PROJECT_STORE, projectOf } from '../model/project.ts';
import type { ProjectOutline } from '../model/project-outline.ts';
import { type BoundInputs, compileBound, compileBoundService, compileRehearsal, unaskedIn } from '../plan/bound.ts';
import { checkHost } from '../plan/check-host.ts';
import { checkBindingForCluster } from '../plan/cluster.ts';
import { checkRelations } from '../plan/declaration.ts';
import { type GraphInputs, withGraph } from '../plan/graph.ts';
import { checkIsolation, checkSourceSecrets } from '../plan/isolation.ts';
import { withReplicas } from '../plan/replicas.ts';
import { plannedSecrets, withCommandSecrets } from '../plan/secrets.ts';
import { checkUnusedServerSettings, refuseSilentFailover } from '../plan/server-store.ts';
import { checkSharedWriters } from '../plan/shared-writers.ts';
import { compileBoundState } from '../plan/state.ts';
import { checkServerUse } from '../servers/plan.ts';
import { snapshotStep } from '../traits.ts';
import { projectBuild } from './build.ts';
import { projectHealth, protocolOf } from './health.ts';
import { projectLaunch, variablesOf } from './launch.ts';
import { excludedStorage } from './outline.ts';
import { checkProjectInRegion, tiedByNetworks } from './region.ts';
import { boundRelations } from './relations.ts';

/** The time that the container engine gets to remove the containers once they have stopped. */
const REMOVAL_MS = 60_000;
/** The time that a deployment's start gets beyond its deadline, because its containers may migrate the data. */
const MIGRATING_START_MS = 600_000;

/** The faults of a project's binding that show without its compose file. */
export function checkProjectBinding({
  fleet,
  machine,
  binding: bound,
  hostFacts,
}: BoundInputs): readonly ConfigFault[] {
  const misplaced = isClusterBinding(bound.binding) ? checkBindingForCluster(bound) : [];
  if (misplaced.length > 0) return misplaced;
  return [
    // Docker creates the control groups, even if the daemon could not.
    ...checkHost(fleet, bound, machine, { ...hostFacts, endsProvable: true }),
    ...checkIsolation(fleet, { binding: bound }),
    ...checkRelations({ binding: bound }),
    ...checkServerUse(bound, hostFacts),
    ...checkUnusedServerSettings(bound),
    ...checkSharedWriters(bound),
    ...refuseSilentFailover(bound, 'is not for a Compose project, because any of its images may bring a volume'),
  ];
}

/** Compiles a frozen plan. A new field must be absent unless it is used, or an upgrade would change every digest. */
export function compileProjectPlan(
  inputs: BoundInputs & Pick<GraphInputs, 'providers'> & { readonly package?: PackageContract | undefined },
  outline: ProjectOutline,
): Outcome<Plan> {
  const { binding: bound } = inputs;
  const { binding } = bound;
  const faults = [...checkProjectBinding(inputs), ...checkProjectInRegion(inputs, outline.contract)];
  if (faults.length > 0) return refusedFaults(faults);
  const launch = projectLaunch(inputs, outline);
  const loginFaults = checkSourceSecrets(bound, launch.secrets);
  if (loginFaults.length > 0) return refusedFaults(loginFaults);

  const common = compileBound(inputs, protocolOf(binding));
  const state = projectState(binding, outline);
  const secrets = withCommandSecrets(plannedSecrets({ launch, runners: {} }));
  const plan: Plan = {
    schema: 'idunn.plan/v1',
    ...common,
    ...tiedByNetworks(common, outline.contract),
    ...compileBoundService(binding),
    ...projectBuild(launch, binding),
    ...(inputs.package && { runners: {}, steps: [], package: inputs.package }),
    ...projectContracts(binding),
    launch,
    health: projectHealth(binding),
    state,
    rehearsal: compileRehearsal(binding),
    transition: snapshotTransition(state.schema, binding),
    capabilities: boundRelations(binding).capability,
    deadlines: withStopDeadlines(common.deadlines, bound, outline),
    ...unaskedIn({ variables: variablesOf(binding), processes: [], secrets }, binding),
  };
  // The engine runs as many replicas as the website with the most containers needs.
  const replicated = withReplicas(bound, plan, Math.max(1, ...Object.values(projectOf(launch)?.replicas ?? {})));
  return replicated.ok ? withGraph(replicated.value, inputs) : replicated;
}

/** A contract's document is a path of the commit. */
function projectContracts({ compose }: Binding): Pick<Plan, 'contracts'> {
  const artifact = PROJECT_ARTIFACTS.tree;
  const contracts = compose?.contract?.map(({ kind, id = kind, path }) => ({ id, kind, artifact, path })) ?? [];
  return contracts.length === 0 ? {} : { contracts };
}

/** Each release is rehearsed on a copy, and then gets a snapshot. The containers run their own migrations. */
const snapshotTransition = (schema: string, { state }: Binding): TransitionContract => ({
  kind: state?.transition ?? 'none',
  ...snapshotStep(schema, MIGRATING_START_MS),
  ...(state?.require_undo === true && { requiresUndo: true }),
  permitsIrreversible: state?.irreversible_cut === 'permit',
});

/** One store holds all volumes and mounted paths. Only the end of every container fences it. */
function projectState(binding: Binding, outline: ProjectOutline): StateContract {
  const { state: granted, target } = binding;
  if (granted === undefined) throw new TypeError('an unchecked binding');
  // Drop these, because the outline may come from an earlier plan. Today's binding decides.
  const { sharedWriters: _, excluded: __, ...project } = outline.state;
  const excluded = excludedStorage(binding);
  const { link_large_folders: large, folders } = granted;
  const folderLinks = { ...(large !== undefined && { large }), ...(folders !== undefined && { folders }) };
  const schema = `${target}/1`;
  return {
    ...compileBoundState(granted, binding),
    schema,
    accepts: [schema],
    stores: [PROJECT_STORE],
    ...(granted.backup_in_parts === true && { backupInParts: true }),
    lease: 'file',
    fence: 'tree-empty',
    ...(Object.keys(folderLinks).length > 0 && { folderLinks }),
    project: {
      ...project,
      ...(granted.shared_writers === true && { sharedWriters: true }),
      ...(excluded.length > 0 && { excluded }),
    },
  };
}

/** A stop may take as long as the compose file allows, unless the binding sets the deadline. */
function withStopDeadlines(
  deadlines: PhaseDeadlines,
  { document }: BindingDocument,
  { graceMs }: ProjectOutline,
): PhaseDeadlines {
  const [written, stopMs] = [Object(document.value['deadlines']), graceMs + REMOVAL_MS];
  return {
    ...deadlines,
    ...(!('stop_ms' in written) && { stopMs }),
    ...(!('relinquish_ms' in written) && { relinquishMs: stopMs }),
  };
}
