// Decides whether a service sleeps, so that its next home need not start it. A wrong answer only costs a start, or
// makes one request wait for it.

import type { Claim, Source } from '../../model/claim.ts';
import { FORMAT_4 } from '../../model/member.ts';
import { clientsOf } from '../sets.ts';
import { known, peerOf, type ServiceEvidence } from './evidence.ts';
import { isHere, siblingsIn } from './together.ts';

type Asleep = Pick<Source, 'asleep'>;

const asleepIf = (e: ServiceEvidence, isAsleep: boolean): Asleep =>
  isAsleep && (e.floor ?? 1) >= FORMAT_4 ? { asleep: true } : {};

/** Whether the service sleeps on this machine, or slept when it began to arrive or to leave. */
export function asleepHere(e: ServiceEvidence, claim: Claim): Asleep {
  const tenure = e.tenure?.claim.stamp === claim.stamp ? e.tenure : null;
  if (tenure === null) return asleepIf(e, claim.source?.asleep === true);
  if (tenure.phase !== 'serving') return asleepIf(e, tenure.asleep === true);
  const local = known(e.local);
  // The daemon orders the sleep a moment after the arrival.
  return asleepIf(e, local?.sleep === 'asleep' || (local?.hasArrivedAsleep === true && local.sleep === undefined));
}

/** Whether the service slept on the home that has ended: by its last beat, or else as it arrived there. */
export function asleepOnLastHome(e: ServiceEvidence, claim: Claim): Asleep {
  const services = peerOf(e, claim.home?.member ?? null)?.beat?.services;
  const reported = services?.find(({ service, stamp }) => service === claim.service && stamp === claim.stamp);
  return asleepIf(e, (reported ?? (claim.settled ? null : claim.source))?.asleep === true);
}

/** Whether a service here is awake and needs this one. A server falls asleep as soon as its app has left before it. */
export function hasAwakeClient(e: ServiceEvidence, claim: Claim): boolean {
  const clients = clientsOf(claim, e.claims).map(({ service }) => service);
  return siblingsIn(e).some(
    ({ claim: client, e: its }) =>
      clients.includes(client.service) &&
      isHere(e, client) &&
      client.wanted === 'running' &&
      asleepHere(its, client).asleep !== true,
  );
}
