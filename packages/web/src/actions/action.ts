import type { TargetStatus, WaitingStatus } from '@idunn/client';
import { needsOperator, type Question, short } from '@idunn/client/words';

export type Action =
  /**
   * Deploys `ref`, or the newest commit if `ref` is absent. `isStart` marks the start of a service that is down.
   * `isForced` repeats a deployment that the rehearsal has stopped. With `isLook`, the version waits for a look.
   */
  | {
      readonly kind: 'up';
      readonly target: string;
      readonly ref?: string | undefined;
      readonly isStart?: true;
      readonly isForced?: true;
      readonly isLook?: true;
      readonly noCache?: true;
    }
  | { readonly kind: 'restart' | 'scale' | 'down' | 'maintenance' | 'end-maintenance'; readonly target: string }
  /** `waiting` is the version that the user saw, so that a newer one is never taken in its place. */
  | { readonly kind: 'go-live' | 'discard'; readonly target: string; readonly waiting: WaitingStatus }
  /** Sends a command again, with consent to the questions that it has ended with. */
  | {
      readonly kind: 'consent';
      readonly target: string;
      readonly command: Readonly<Record<string, unknown>>;
      readonly questions: readonly Question[];
    }
  /** `to` names the release to roll back to. The default is the previous release. */
  | { readonly kind: 'rollback'; readonly target: string; readonly to?: string }
  | { readonly kind: 'cancel' | 'expire'; readonly target: string; readonly transaction: string }
  | { readonly kind: 'pause' | 'resume' | 'advance' | 'abort'; readonly target: string }
  | { readonly kind: 'revoke' | 'retire' | 'admit'; readonly build: string; readonly target?: undefined }
  | { readonly kind: 'cancel-batch'; readonly batch: string; readonly target?: undefined }
  | { readonly kind: 'drain' | 'end-drain'; readonly machine: string; readonly target?: undefined }
  /**
   * `machines` are the possible destinations. The action has no `target`, because a `target` would offer it to the
   * service's stewards, who may not move a service.
   */
  | {
      readonly kind: 'move';
      readonly service: string;
      readonly machines: readonly string[];
      readonly target?: undefined;
    }
  /** A `target` of `null` is the whole fleet. */
  | { readonly kind: 'freeze' | 'hold'; readonly verb: 'engage' | 'clear'; readonly target: string | null };

export type ActionOf<Kind extends Action['kind']> = Action & { readonly kind: Kind };

const LABELS = {
  up: 'Deploy',
  'go-live': 'Go live',
  discard: 'Discard',
  consent: 'Accept and go on',
  rollback: 'Roll back',
  restart: 'Restart',
  scale: 'Scale',
  down: 'Stop',
  maintenance: 'Start maintenance',
  'end-maintenance': 'End maintenance',
  cancel: 'Cancel',
  expire: 'Stop waiting',
  pause: 'Pause',
  resume: 'Resume',
  advance: 'Advance',
  abort: 'Abort',
  revoke: 'Revoke',
  retire: 'Retire',
  admit: 'Allow again',
  'cancel-batch': 'Cancel batch',
  drain: 'Drain',
  'end-drain': 'End drain',
  move: 'Move',
  freeze: 'Freeze deployments',
  hold: 'Hold automatic restarts',
};

export function labelOf(action: Action): string {
  if ('isStart' in action) return 'Start';
  if ('isLook' in action) return 'Look first';
  if (action.kind === 'go-live' && action.waiting.stoppedBy !== undefined) return 'Go live anyway';
  if ('isForced' in action) return 'Deploy anyway';
  if (!('verb' in action)) return LABELS[action.kind];
  if (action.verb === 'clear') return `Clear ${action.target === null ? 'global ' : ''}${action.kind}`;
  return LABELS[action.kind];
}

/**
 * The action that starts a stopped service again: on the commit that its restored data belongs to, or else on its last
 * commit. Returns `null` unless the service was taken down after it had served.
 */
export const startOf = ({ target, down, data }: TargetStatus): Action | null =>
  down?.revision && !down.left && !down.asleep
    ? { kind: 'up', target, ref: data?.startWith ?? down.revision, isStart: true }
    : null;

/**
 * The service whose developers may take the action, or `undefined` if only an operator may. Developers may not clear a
 * freeze or hold, which an operator may have set. Nor may they advance a rollout past the operator's policy.
 */
export function scopeOf(action: Action): string | undefined {
  if (action.kind === 'advance' || ('verb' in action && action.verb === 'clear')) return undefined;
  if (action.kind === 'consent' && needsOperator(action.questions.map(({ consent }) => consent))) return undefined;
  return action.kind === 'go-live' && needsOperator(action.waiting.needs) ? undefined : (action.target ?? undefined);
}

export function subjectOf(action: Action): string {
  if ('build' in action) return `build ${short(action.build)}`;
  if ('machine' in action) return action.machine;
  if ('service' in action) return action.service;
  return 'batch' in action ? action.batch : (action.target ?? 'all services');
}

const VERB = /up|rollback|restart|down|cancel|expire|(?:freeze|hold) clear|rollout (?:[a-z|]| \[--all])+/;
/**
 * Matches only commands that stand alone, with no option but `--to`. Otherwise the dialog would not do what the remedy
 * says.
 */
const NAMED = new RegExp(`(?<!&& )idunn (${VERB.source}) ([\\w:-]+)(?: --to ([0-9a-f]{12}))?(?![\\w:-]| --| &&)`, 'g');
const STEERING = ['pause', 'resume', 'advance', 'abort'] as const;

/** The actions on `target` that a remedy names as commands. `transaction` is the target's running transaction. */
export function actionsIn(remedy: string, target: string, transaction?: string): Action[] {
  const actions = [...remedy.matchAll(NAMED)].flatMap(([, verb = '', argument = '', to]): Action[] => {
    const namesTarget = argument === target || argument === 'SERVICE' || argument === 'TARGET';
    if (verb === 'cancel' && argument.startsWith('batch:')) return [{ kind: 'cancel-batch', batch: argument }];
    if (verb === 'cancel' || verb === 'expire') {
      const id =
        argument === 'TRANSACTION' || argument === transaction
          ? transaction
          : argument.startsWith('tx-')
            ? argument
            : undefined;
      return id === undefined ? [] : [{ kind: verb, target, transaction: id }];
    }
    if (verb === 'rollback' && to !== undefined) return namesTarget ? [{ kind: verb, target, to }] : [];
    if (verb === 'up' || verb === 'rollback' || verb === 'restart' || verb === 'down') {
      return namesTarget ? [{ kind: verb, target }] : [];
    }
    if (verb.startsWith('rollout ')) {
      return STEERING.filter((kind) => namesTarget && verb.includes(kind)).map((kind) => ({ kind, target }));
    }
    const kind = verb === 'hold clear' ? 'hold' : 'freeze';
    return namesTarget || argument === '--fleet' ? [{ kind, verb: 'clear', target: namesTarget ? target : null }] : [];
  });
  return [...new Map(actions.map((action) => [labelOf(action), action])).values()];
}
