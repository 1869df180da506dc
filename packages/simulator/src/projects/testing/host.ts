import type { DatabaseFindings, EnginePorts, StopAnswer } from '@idunn/authority';
import { ok, refusal, refused } from '@idunn/kernel';
import type { EngineInstance } from '../../ports/engine-instance.ts';
import type { SimulatedProject } from '../../world/project-plan.ts';
import type { World } from '../../world/world.ts';
import type { SimulatedContainers } from './containers.ts';

export interface ProjectWorld {
  readonly world: World;
  readonly containers: SimulatedContainers;
  readonly project: SimulatedProject;
}

const GONE: StopAnswer = { kind: 'gone', proof: 'tree-empty', forced: false };

const NO_ROOM = refusal('backup-no-space', 'The disk is too full for a snapshot.');

const UPGRADE = {
  breaksOld: ['its database cannot read the new files'],
  containers: { replaced: [], notes: [], hasOldSurvived: false, upgrades: [{ service: 'database', from: 1, to: 2 }] },
};

const REINDEX = {
  breaksOld: ['its database needs other indexes'],
  containers: { ...UPGRADE.containers, upgrades: [{ service: 'database', from: 1, to: 1 }] },
};

function findingsOf(
  { trial, isShareable }: SimulatedProject,
  hasIncumbent: boolean,
  hasRun: boolean,
): DatabaseFindings {
  return {
    copiedBytes: 0,
    copyMs: 0,
    leftOut: [],
    migrationMs: 0,
    changesState: true,
    changes: [],
    breaksOld: trial === 'breaks-old' && hasIncumbent ? ['its website fails on the migrated copy'] : [],
    breaksNew: [],
    ...(trial === 'untried' && { untried: 'it needs the network' }),
    ...(!isShareable && { unshared: 'its website writes to a volume' }),
    containers: { replaced: [], notes: [], hasOldSurvived: trial === undefined && hasIncumbent },
    ...(trial === 'upgrades' && hasIncumbent && UPGRADE),
    ...(trial === 'reindexes' && hasRun && REINDEX),
  };
}

/** Adds a project's further containers to the ports of a gated service. */
export function withContainers(at: ProjectWorld, instance: EngineInstance, given: EnginePorts): EnginePorts {
  const { world, containers, project } = at;
  const { workload, channel, migration, restore } = given;
  if (migration === undefined || restore === undefined) throw new TypeError('a project migrates and restores');
  const lacksRoom = (): boolean => project.outgrowsDisk === true && containers.starts.length > 0;
  return {
    ...given,
    workload: {
      ...workload,
      start(request) {
        containers.launches.set(request.activation.activation, request);
        return workload.start(request);
      },
      async stop(handle, graceMs, next) {
        await instance.effect('stop-containers', () => {
          if (containers.isOwner(handle.activation)) containers.stop(next?.release);
        });
        return workload.stop(handle, graceMs);
      },
      stopKept: (_target, _graceMs, next) =>
        instance.effect('stop-kept', () => {
          if (!containers.isOwned) containers.stop(next?.release);
          return GONE;
        }),
      removeStopped: () =>
        instance.effect('remove-stopped', () => {
          if (!containers.isOwned) containers.removeStopped();
          return GONE;
        }),
    },
    channel: {
      ...channel,
      async grant(activation, grant) {
        const process = world.processes.get(activation);
        if (grant.overlaps && process !== undefined)
          await instance.effect('take-containers', () => containers.takeOver(process, grant.epoch));
        const delivered = await channel.grant(activation, grant);
        if (delivered.ok && process !== undefined)
          await instance.effect('start-containers', () => containers.start(process));
        return delivered;
      },
    },
    migration: {
      ...migration,
      async rehearse(change, ...rest) {
        const passed = await migration.rehearse(change, ...rest);
        const database = findingsOf(project, change.incumbent !== undefined, containers.starts.length > 0);
        return passed.ok ? ok({ ...passed.value, database, ...(lacksRoom() && { noRoomForBackup: NO_ROOM }) }) : passed;
      },
      run(grant, signal) {
        if (grant.upgrades && (grant.incumbent || project.trial === 'reindexes')) containers.starts.push('upgrade');
        return migration.run(grant, signal);
      },
      async backUp(...asked) {
        if (lacksRoom()) return refused(NO_ROOM);
        const taken = await migration.backUp(...asked);
        if (taken.ok) containers.backUp(taken.value.file, asked[0].overlap === true);
        return taken;
      },
    },
    restore: {
      ...restore,
      async replace(request, signal) {
        const replaced = await restore.replace(request, signal);
        if (replaced.ok) containers.restore(request.file);
        return replaced;
      },
    },
  };
}
