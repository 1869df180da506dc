import type { ChannelPort, JobPort, LeasePort, WorkloadHandle, WorkloadPort } from '@idunn/authority';
import { ok } from '@idunn/kernel';
import type { WorkloadDriver } from '../activations/driver.ts';
import { createJobs } from '../activations/jobs.ts';
import { type ChannelDriver, type ChannelDriverOptions, createChannelDriver } from '../channel/driver.ts';
import { fencingJoined } from '../process/join/fence.ts';
import type { Joining } from '../supervisor/joining.ts';
import type { GatedStarts, SeparateUsers } from '../supervisor/port.ts';
import { channelsOf, openingFirst } from './channels.ts';
import { type AttendantDriver, type AttendantDriverOptions, createAttendantDriver } from './driver.ts';

/** A workload driver with the optional parts that its supervisor has. */
export type WiredWorkload = WorkloadDriver<WorkloadHandle> &
  Partial<
    Pick<ChannelDriverOptions, 'endOthers' | 'reachPipe'> &
      Pick<GatedStarts<WorkloadHandle>, 'openGate'> &
      Pick<SeparateUsers, 'openState'> &
      Pick<Joining, 'joined' | 'withoutJoined'>
  >;

type Shared = 'audience' | 'authorityKey' | 'anchors' | 'clock' | 'timers' | 'ids';
type Helper = 'program' | 'build' | 'controlSocket' | 'stateFile' | 'logFile' | 'onSpawn';

interface Wiring extends Pick<ChannelDriverOptions, Shared> {
  readonly attendant: Pick<AttendantDriverOptions, Helper>;
  readonly log: (part: string, text: string) => void;
}

interface Connections {
  readonly channel: ChannelDriver;
  readonly attendant: AttendantDriver;
}

/** Creates both ways to reach programs: the channel for SDK programs, and the attendant for all others. */
export function connectPrograms(workload: WiredWorkload, { attendant, log, ...shared }: Wiring): Connections {
  const activation = (id: string) => workload.activation(id);
  return {
    channel: createChannelDriver({
      ...shared,
      activation,
      socketPath: (id) => workload.socketPath(id),
      endOthers: async (handle) => workload.endOthers?.(handle) ?? { ended: [], left: [] },
      ...(workload.reachPipe && { reachPipe: workload.reachPipe }),
      log: (text) => log('channel', text),
    }),
    attendant: createAttendantDriver({
      ...shared,
      ...attendant,
      fleet: shared.audience.fleet,
      activation,
      activationDirectory: (id) => workload.activationDirectory(id),
      async openGate(handle, grant) {
        if (workload.openGate === undefined) throw new TypeError('this supervisor has no gate');
        const opened = await workload.openGate(handle, grant);
        // This is checked only after the gate failed to open, so that a gated start reads no document during its pause.
        return !opened.ok && (await workload.runsBeforeGrant?.(handle.activation)) ? ok('open') : opened;
      },
      log: (text) => log('attendant', text),
    }),
  };
}

/** The engine's ports to the programs of one machine. */
export function programPorts(drivers: Connections & { readonly workload: WiredWorkload; readonly lease: LeasePort }): {
  readonly workload: WorkloadPort;
  readonly channel: ChannelPort;
  readonly lease: LeasePort;
  readonly jobs?: JobPort;
} {
  const { workload, lease } = drivers;
  const channel = openingFirst(
    channelsOf(drivers.channel, drivers.attendant, (activation) => workload.isAttended(activation)),
    async (activation) => workload.openState?.(activation) ?? ok('open'),
  );
  if (!canJoin(workload)) return { workload, channel, lease };
  return { workload, channel, lease: fencingJoined(lease, workload), jobs: createJobs(workload) };
}

const canJoin = (workload: WiredWorkload): workload is WiredWorkload & Pick<Joining, 'joined' | 'withoutJoined'> =>
  workload.joined !== undefined && workload.withoutJoined !== undefined;
