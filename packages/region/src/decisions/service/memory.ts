import type { Digest, Refusal } from '@idunn/kernel';
import type { Copy } from '../../model/field-schemas.ts';
import type { Installed } from '../../ports/copies.ts';
import type { Arrived, SealedRef, StoredPackage } from '../../ports/services.ts';
import type { ActionKind, ServiceAction } from './action.ts';

export interface Survey {
  readonly newest: Copy | null;
  readonly reaches: boolean;
}

/** What a successful action returns. */
export interface ActionResult {
  readonly stored?: StoredPackage;
  readonly survey?: Survey;
  readonly installed?: Installed;
  readonly arrived?: Arrived;
  /** For an arrival: the time since this daemon took the claim. */
  readonly arrivalMs?: number;
  readonly copy?: Copy;
}

/** The actions completed in the tenure's current phase. */
interface Done {
  readonly survey?: Survey & { readonly stamp: number; readonly isLast: boolean };
  readonly installed?: Installed;
  readonly arrived?: true;
  readonly left?: true;
  readonly finished?: { readonly copy: Copy; readonly marker: string | null } | 'failed';
  readonly halted?: true;
  readonly setAside?: true;
}

/**
 * The results of this daemon's actions for one service. They are lost if the daemon dies, and the actions are then
 * repeated.
 */
export interface ServiceMemory {
  readonly done: Done;
  readonly stored: (StoredPackage & { readonly sealed: SealedRef }) | null;
  readonly prepared: Digest | null;
  /** The package whose stores are being sent. */
  readonly sent: Digest | null;
  /** The package since whose admission the service's server was flushed. */
  readonly flushedFor?: Digest;
  /** Packages whose program did not get ready under this stamp. */
  readonly tried: readonly Digest[];
  /** The packages in `tried` whose build is revoked. */
  readonly revoked?: readonly Digest[];
  readonly arrival: { readonly startMs: number; readonly bytes: number } | null;
  readonly arrivalMs: number | null;
  readonly bytes: number;
  /** Consecutive failures, by action. */
  readonly failed: { readonly [kind in ActionKind]?: { readonly count: number; readonly why: Refusal } };
}

export const NO_MEMORY: ServiceMemory = {
  done: {},
  stored: null,
  prepared: null,
  sent: null,
  tried: [],
  arrival: null,
  arrivalMs: null,
  bytes: 0,
  failed: {},
};

/** Only the knowledge about packages carries over to a new stamp. */
export const forNewStamp = ({ stored, prepared }: ServiceMemory): ServiceMemory => ({ ...NO_MEMORY, stored, prepared });

export function afterSuccess(before: ServiceMemory, action: ServiceAction, result: ActionResult): ServiceMemory {
  const { [action.kind]: _, ...failed } = before.failed;
  const memory = { ...before, failed };
  const did = (done: Done): ServiceMemory => ({ ...memory, done: { ...memory.done, ...done } });
  const { stored, survey, installed, arrived, arrivalMs = null, copy } = result;
  switch (action.kind) {
    case 'record':
      return { ...memory, done: {} };
    case 'store-package':
      return stored === undefined ? memory : { ...memory, stored: { ...stored, sealed: action.sealed } };
    case 'prepare':
      return { ...memory, prepared: action.release };
    case 'survey':
      return survey === undefined ? memory : did({ survey: { ...survey, stamp: action.stamp, isLast: action.isLast } });
    case 'install':
      return installed === undefined ? memory : { ...did({ installed }), bytes: installed.bytes };
    case 'send':
      return { ...memory, sent: action.release };
    case 'flush-server':
      return { ...memory, flushedFor: action.release };
    case 'arrive': {
      const arrival = { startMs: arrived?.startMs ?? 0, bytes: memory.bytes };
      return { ...did({ arrived: true }), prepared: null, tried: [], arrival, arrivalMs };
    }
    case 'leave': {
      // Forget which builds were revoked. Such a build may have been admitted and deployed since, and must then start
      // again if the flush fails.
      const { revoked: _revoked, ...rest } = did({ left: true });
      return rest;
    }
    case 'finish':
      return copy === undefined ? memory : did({ finished: { copy, marker: action.mark.marker } });
    case 'halt':
      return did({ halted: true });
    case 'set-aside':
      return did({ setAside: true });
    case 'write-claim':
    case 'write-mark':
    case 'flush':
    case 'cancel-for-drain':
    case 'serve-site':
    case 'drop-site':
    case 'follow':
      return memory;
  }
}

export function afterFailure(before: ServiceMemory, action: ServiceAction, why: Refusal): ServiceMemory {
  const count = (before.failed[action.kind]?.count ?? 0) + 1;
  const memory = { ...before, failed: { ...before.failed, [action.kind]: { count, why } } };
  if (action.kind === 'send') return { ...memory, sent: null };
  if (action.kind === 'finish') return { ...memory, sent: null, done: { ...memory.done, finished: 'failed' } };
  if (action.kind !== 'arrive') return memory;
  const revoked = why.code === 'release-revoked' && {
    revoked: [...new Set([...(memory.revoked ?? []), action.release])],
  };
  return { ...memory, ...revoked, prepared: null, tried: [...new Set([...memory.tried, action.release])] };
}

/**
 * An action's backoff after its `count`th consecutive failure. A failed flush waits longest, because it has paused the
 * clients.
 */
export function restMs(kind: ActionKind, count: number): number {
  if (kind === 'finish') return Math.min(10_000 * 2 ** (count - 1), 600_000);
  // Retry quickly. Cloudflare R2 refuses writes to the claim for one second after its release, and the old home takes
  // the claim back after two.
  if (kind === 'write-claim' && count <= 10) return Math.min(50 * 2 ** (count - 1), 200);
  if (kind === 'write-claim' || kind === 'record' || kind === 'leave') return Math.min(50 * 2 ** (count - 1), 1_000);
  return Math.min(500 * 2 ** (count - 1), 30_000);
}
