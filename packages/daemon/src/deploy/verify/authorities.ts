// Audits that the lease, the route and the observer's receipt agree with the record of the admitted process.

import type { TargetView } from '@idunn/authority';
import type { ReleaseFindings } from '@idunn/host';
import { PAYLOAD_TYPE, verificationKey, verifyEnvelope } from '@idunn/kernel';
import { CHECKS } from '@idunn/kernel/messages';
import type { AuditCheck } from '@idunn/release';
import type { Dossier } from './dossier.ts';

/** The socket or address at which the host reaches the program, if that is not the port of its activation. */
type Reached = Pick<ReleaseFindings, 'socket' | 'backend'>;

/** Checks that the lease row and the route, which are read independently, name the same process as the record (I3). */
export function authorityChecks({ body, plan }: Dossier, view: TargetView, reached: Reached = {}): AuditCheck[] {
  if (body === null) return [];
  return [
    ...(plan.state === null ? [] : [leaseCheck(body, view.lease)]),
    ...(plan.route === null ? [] : [routeCheck(body, view.route, reached)]),
    ...view.incarnations
      .filter(({ role }) => role === 'admitted')
      .map(({ disagreements, present, ready }): AuditCheck => {
        const check = CHECKS.threeTruths;
        const [first] = disagreements;
        if (first !== undefined) return { check, verdict: 'differs', detail: `${first.code}: ${first.detail}` };
        if (present === null || ready === null) {
          return {
            check,
            verdict: 'unknown',
            detail: present === null ? 'it has sent no heartbeat' : 'it is not seen ready',
          };
        }
        return present.fresh
          ? { check, verdict: 'ok', detail: `expected, ${present.state} by its own report, and seen ready` }
          : { check, verdict: 'unknown', detail: `its last heartbeat, ${present.state}, is stale` };
      }),
  ];
}

type Body = NonNullable<Dossier['body']>;

function leaseCheck({ document, epoch }: Body, lease: TargetView['lease']): AuditCheck {
  const check = CHECKS.writeLease;
  if (lease === null) return { check, verdict: 'unknown', detail: 'the lease row could not be read' };
  const matches = lease.state === 'held' && lease.activation === document.activation && lease.epoch === epoch;
  const actual = `lease ${lease.epoch}, ${lease.state === 'held' ? `held by ${lease.activation}` : lease.state}`;
  return matches
    ? { check, verdict: 'ok', detail: actual }
    : { check, verdict: 'differs', detail: `${actual}; the record has lease ${epoch} of ${document.activation}` };
}

function routeCheck({ incarnation, document }: Body, route: TargetView['route'], reached: Reached): AuditCheck {
  const check = 'route';
  if (route === null) return { check, verdict: 'unknown', detail: 'the route could not be read' };
  const { socket, backend: endpoint = document.endpoint } = reached;
  const port = endpoint === null ? 'none' : `${endpoint.host}:${endpoint.port}`;
  const backend = socket === undefined ? port : `unix:${socket}`;
  const [only, ...more] = route.members;
  const matches = only?.incarnation === incarnation && only.backend === backend && more.length === 0;
  const actual = route.members.map((member) => `${member.backend} (${member.incarnation})`).join(', ') || 'nobody';
  return matches
    ? { check, verdict: 'ok', detail: `${route.endpoint} leads to ${backend}` }
    : { check, verdict: 'differs', detail: `${route.endpoint} leads to ${actual}; the record has ${backend}` };
}

/**
 * An automatic restart and the return after a failed switch do not wait for the observer, so their receipt may come
 * after the admission.
 */
function unrecordedReadyCheck({ document, admittedAt, runningSince }: Body, view: TargetView): AuditCheck {
  const check = CHECKS.readyReceipt;
  const isRestarted = runningSince.wallMs !== admittedAt.wallMs;
  const current = view.incarnations.find(({ activation }) => activation === document.activation)?.ready;
  return isRestarted && current
    ? { check, verdict: 'ok', detail: `${current.receipt}, which the observer gave after the restart` }
    : { check, verdict: 'unknown', detail: 'no receipt is on record' };
}

/** Checks the observer's signed Ready receipt on which the process was admitted (I4). */
export function readyCheck({ body, ready }: Dossier, view: TargetView, observerPublicKey: string | null): AuditCheck[] {
  if (body === null) return [];
  const check = CHECKS.readyReceipt;
  if (ready === null) return [unrecordedReadyCheck(body, view)];
  if (ready.envelope === null) {
    return [{ check, verdict: 'unknown', detail: `only its digest is on record: ${ready.receipt}` }];
  }
  if (observerPublicKey === null) return [{ check, verdict: 'unknown', detail: 'the observer’s key is not kept here' }];

  const keys = [verificationKey(observerPublicKey)];
  const opened = verifyEnvelope({ envelope: ready.envelope, keys, payloadType: PAYLOAD_TYPE });
  if (!opened.ok) return [{ check, verdict: 'differs', detail: opened.refusal.reason }];
  const about = opened.value.bytes.includes(body.incarnation) && opened.value.bytes.includes(body.document.activation);
  return about && ready.incarnation === body.incarnation
    ? [{ check, verdict: 'ok', detail: `${ready.receipt}, signed by the observer` }]
    : [{ check, verdict: 'differs', detail: `${ready.receipt} is signed but has a different subject` }];
}
