import assert from 'node:assert/strict';
import type { CompanionPort, CompanionRequest } from '../ports/companion-port.ts';
import type { WorkloadHandle } from '../ports/handle.ts';
import type { JobPort } from '../ports/job-port.ts';
import type { LeasePort } from '../ports/lease-port.ts';
import type { WorkloadPort } from '../ports/workload-port.ts';

export interface JoinPorts {
  readonly workload: CompanionPort & Pick<WorkloadPort, 'stop' | 'subscribe'>;
  readonly jobs: JobPort;
  readonly lease: LeasePort;
}

/** A main process that holds its lease at epoch 1. Companions and jobs join it. */
export interface JoinHarness {
  /** The ports of a new daemon; the one before it is dead. */
  daemon(): JoinPorts;
  readonly handle: WorkloadHandle;
  /** Run 1 of a companion that runs until it is ended. Its program also serves as a job. */
  readonly request: CompanionRequest;
  /** A process manager tells an exit to a later daemon too. */
  readonly keepsExits?: boolean;
  /** Kills a companion or job behind the port's back. */
  kill(name: string): Promise<void>;
}

/** Moves the lease to another activation. The main process lives on. */
export async function fence({ request, handle }: JoinHarness, lease: LeasePort): Promise<void> {
  const moved = await lease.swap(request.state ?? assert.fail('the harness keeps no state'), {
    from: { epoch: 1, activation: handle.activation },
    to: { epoch: 2, activation: 'act-next', release: null, stateSchema: 'v1' },
    deadlineMs: 20_000,
  });
  assert.equal(moved.kind, 'swapped');
}
