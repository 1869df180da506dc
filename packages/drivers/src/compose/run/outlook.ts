// Decides whether a start that keeps waiting can still succeed. Pure.
//
// A container that has exited proves nothing by itself, because many projects serve without one. A website that is not
// up proves nothing either, because it may be migrating. So a start ends early only if both hold, and it is idle.

export const OUTLOOK_LIMITS = {
  /** How long an idle proxy may fail to reach its app, once a container has exited. */
  badGatewayMs: 10_000,
  /** How long the project may be idle before its start has stalled. It exceeds the wait for an optional container. */
  idleMs: 20_000,
  /** How long the website may lack its app, or a server that it needs. */
  faultMs: 30_000,
  /** How long a canary may be idle, and how long it may take in all. A rollout has no deadline that would end it. */
  canaryIdleMs: 120_000,
  canaryMs: 600_000,
} as const;

/** `stalled`: the start goes on, but a later command may end it. `hopeless`: it fails now. */
export type Outlook = 'starting' | 'stalled' | 'hopeless';

export interface WaitingFacts {
  /** The time since the last container was created. */
  readonly waitedMs: number;
  /** How long all containers, and the website alone, have used almost no CPU. */
  readonly idleMs: number;
  readonly websiteIdleMs: number;
  /** How long the website has listened and failed its probe. */
  readonly failingMs: number;
  /** Whether the website answers as a proxy does that cannot reach its app. */
  readonly isBadGateway: boolean;
  /** What has exited for good: a `server` that the website likely needs, or an `other` container that it may need. */
  readonly lost: 'server' | 'other' | 'none';
  /** Whether a running container that the website may need does not listen yet. */
  readonly isOtherComingUp: boolean;
  /** Whether the start waits for a one-off container. It looks idle while it migrates a database elsewhere. */
  readonly awaitsOneOff: boolean;
  readonly isCanary?: boolean;
}

export function outlookOf(facts: WaitingFacts): Outlook {
  const { waitedMs, websiteIdleMs, failingMs, isBadGateway, lost, isOtherComingUp, awaitsOneOff } = facts;
  const { badGatewayMs, faultMs, canaryIdleMs, canaryMs } = OUTLOOK_LIMITS;
  const idleMs = awaitsOneOff ? 0 : facts.idleMs;
  // The old version serves beside a canary and keeps the project busy, so only the canary's own idleness counts.
  if (facts.isCanary && !awaitsOneOff && (websiteIdleMs >= canaryIdleMs || waitedMs >= canaryMs)) return 'hopeless';
  // An image with its own proxy also answers 502 while its app starts, but then its container is busy.
  const proxyFails = isBadGateway && !isOtherComingUp && Math.min(failingMs, websiteIdleMs) >= badGatewayMs;
  const lacksApp = lost !== 'none' && proxyFails;
  if ((lacksApp && idleMs >= badGatewayMs) || (lost === 'server' && idleMs >= faultMs)) return 'hopeless';

  // A website that fails its probe while a container is busy may be migrating, and no command may interrupt that.
  const lacksContainer = (lacksApp || lost === 'server') && waitedMs >= faultMs;
  return lacksContainer || idleMs >= OUTLOOK_LIMITS.idleMs ? 'stalled' : 'starting';
}
