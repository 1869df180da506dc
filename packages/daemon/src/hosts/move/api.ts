import type { Requester } from '@idunn/authority';
import type { ForwardingEnded, ServiceForwarding, ServiceMove, ServiceMoveRequest } from '@idunn/client';
import type { Outcome } from '@idunn/kernel';

/** Moves of apps between the daemon's machine and its agents. */
export interface MoveParts {
  /** Resolves once the move is recorded. A repeated request gets the move that is under way. */
  begin(request: ServiceMoveRequest & Readonly<{ service: string }>, by: Requester): Promise<Outcome<ServiceMove>>;
  latest(service: string): ServiceMove | null;
  /** The move that is under way for this app or part. */
  statusOf(target: string): ServiceMove | undefined;
  /** The machines that the target has left, and that still forward its requests. */
  forwardingOf(target: string): ServiceForwarding | undefined;
  /** Ends the forwarding of an app, and of what has moved with it. */
  stopForwarding(service: string): Promise<Outcome<ForwardingEnded>>;
}
