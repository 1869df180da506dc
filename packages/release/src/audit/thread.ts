import { constants, getPriority, setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { auditRelease } from './audit.ts';
import type { AuditRequest } from './request.ts';

/** The audit's worker thread, so that digesting gigabytes never blocks the daemon's event loop. */
if (parentPort === null) throw new Error('this module is the audit’s thread');
// Lower the priority only on Linux, where that affects just this thread.
if (process.platform === 'linux' && getPriority() < constants.priority.PRIORITY_BELOW_NORMAL)
  setPriority(constants.priority.PRIORITY_BELOW_NORMAL);
parentPort.postMessage(await auditRelease(workerData as AuditRequest));
