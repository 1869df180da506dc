import type { ObservedRuntime } from '@idunn/readiness';
import type { Effect } from './effects.ts';

/**
 * Identifies the exact effect, so that a result for another activation or epoch is never mistaken for this one's (I5).
 */
export function effectKey(effect: Effect): string {
  switch (effect.kind) {
    case 'plan':
    case 'materialize':
    case 'seal':
    case 'rehearse':
    case 'replay':
    case 'read-state':
    case 'rehearse-migration':
    case 'back-up':
    case 'migrate':
    case 'revoke-migration':
    case 'compare-state':
    case 'check-sharing':
    case 'discard-undo':
    case 'replace-state':
    case 'prepare-lease':
    case 'adopt-lease':
    case 'mark-state':
    case 'close-state':
    case 'release-route':
    case 'hold-route':
    case 'await-requests':
    case 'quiesce-route':
    case 'share':
    case 'read-share':
    case 'observe-route':
    case 'empty-route':
    case 'remove-route':
    case 'restore-route':
    case 'retire-spare':
    case 'read-freeze':
    case 'install-site':
    case 'flip-site':
    case 'withdraw-site':
    case 'prune-site':
      return effect.kind;
    case 'announce':
    case 'pin-copy':
      return effect.beforeStages ? `${effect.kind} before the stages` : effect.kind;
    case 'compare-contracts':
      return `${effect.kind} ${effect.old}`;
    case 'check-release':
      return `${effect.kind} ${effect.release} ${effect.added} ${effect.round}`;
    case 'stop-kept':
      return `${effect.kind} ${effect.round}${effect.isFinal ? ' final' : ''}`;
    case 'move-in':
      return `${effect.kind} ${effect.step}`;
    case 'order-replica':
      return `${effect.kind} ${effect.replica} ${effect.order.kind}`;
    case 'check-site':
      return `${effect.kind} ${effect.site.directory} ${effect.round}`;
    case 'verify-backup':
    case 'serve-site':
      return `${effect.kind} ${effect.plan}`;
    case 'erase':
      return `${effect.kind} ${effect.part}`;
    case 'publish-expected':
      return `${effect.kind} ${effect.subject.incarnation}`;
    case 'mint':
      return `${effect.kind} ${effect.activation}`;
    case 'start':
      return `${effect.kind} ${effect.document.activation}`;
    case 'start-companion':
      return companionKey(effect.document.activation, effect.name, effect.run);
    case 'publish-activation':
      return publicationKey(effect.document.activation, effect.observed);
    case 'observe-process':
    case 'open-channel':
      return `${effect.kind} ${effect.handle.activation}`;
    case 'scale':
      return `${effect.kind} ${effect.handle.activation} ${effect.count}`;
    case 'stage-route':
      return `${effect.kind} ${effect.members.map(({ activation }) => activation).join(' ')}`;
    case 'write-nonce':
      return nonceKey(effect.readers);
    case 'write-claim':
      return `${effect.kind} ${effect.claim.highestEpoch}`;
    case 'echo':
      return `${effect.kind} ${effect.activation} ${effect.nonce}`;
    case 'relinquish':
    case 'withdraw':
      return `${effect.kind} ${effect.activation} ${effect.requestId}`;
    case 'swap':
      return `${effect.kind} ${effect.move.to.epoch} ${effect.move.to.activation ?? '-'}`;
    case 'grant':
      return `${effect.kind} ${effect.grant.activation} ${effect.grant.epoch}`;
    case 'publish-route':
      return `${effect.kind} ${effect.staged.stage}`;
    case 'open-requests':
    case 'in-flight':
    case 'withdraw-expected':
      return `${effect.kind} ${effect.incarnation}`;
    case 'confirm':
    case 'stop-companions':
    case 'open-role':
    case 'lock-out':
    case 'end-process':
    case 'demote':
    case 'retire':
    case 'diagnosis':
      return `${effect.kind} ${effect.activation}`;
  }
}

export const companionKey = (activation: string, name: string, run: number): string =>
  `start-companion ${activation} ${name} ${run}`;

export const nonceKey = (readers: readonly string[]): string => `write-nonce ${readers.join(' ')}`;

/** A waiting launcher and the program that it execs are published separately, so their keys differ. */
export const publicationKey = (activation: string, observed: Pick<ObservedRuntime, 'gate'>): string =>
  `publish-activation ${activation}${observed.gate === 'waiting' ? ' at its gate' : ''}`;
