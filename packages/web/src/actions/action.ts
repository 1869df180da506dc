import type { TargetStatus } from '@idunn/client';
import { short } from '@idunn/client/words';

export type Action =
  /** Without `ref` it deploys the newest commit. `isStart`: `ref` starts a service that was taken down. */
  | { readonly kind: 'up'; readonly target: string; readonly ref?: string | undefined; readonly isStart?: true }
  | { readonly kind: 'restart' | 'scale' | 'down' | 'maintenance' | 'end-maintenance'; readonly target: string }
  /** `to` is a release; without it, the previous one. */
  | { readonly kind: 'rollback'; readonly target: string; readonly to?: string }
  | { readonly kind: 'cancel' | 'expire'; readonly target: string; readonly transaction: string }
  | { readonly kind: 'pause' | 'resume' | 'advance' | 'abort'; readonly target: string }
  | { readonly kind: 'revoke' | 'retire' | 'admit'; readonly build: string; readonly target?: undefined }
  | { readonly kind: 'cancel-batch'; readonly batch: string; readonly target?: undefined }
  | { readonly kind: 'drain' | 'end-drain'; readonly machine: string; readonly target?: undefined }
  /** `machines` are the destinations on offer. A steward may not move a service, so it has no `target`. */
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
  if (!('verb' in action)) return LABELS[action.kind];
  if (action.verb === 'clear') return `Clear ${action.target === null ? 'global ' : ''}${action.kind}`;
  return LABELS[action.kind];
}

/** Starts the last commit, or that of restored data. `null` unless the service was taken down after it had served. */
export const startOf = ({ target, down, data }: TargetStatus): Action | null =>
  down?.revision && !down.left ? { kind: 'up', target, ref: data?.startWith ?? down.revision, isStart: true } : null;

/** The service whose developers may take the action. A freeze may be the operator's, and so is a rollout's policy. */
export const scopeOf = (action: Action): string | undefined =>
  action.kind === 'advance' || ('verb' in action && action.verb === 'clear') ? undefined : (action.target ?? undefined);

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
  const found = [...remedy.matchAll(NAMED)].flatMap(([, verb = '', word = '', to]): Action[] => {
    const isOwn = word === target || word === 'SERVICE' || word === 'TARGET';
    if (verb === 'cancel' && word.startsWith('batch:')) return [{ kind: 'cancel-batch', batch: word }];
    if (verb === 'cancel' || verb === 'expire') {
      const id =
        word === 'TRANSACTION' || word === transaction ? transaction : word.startsWith('tx-') ? word : undefined;
      return id === undefined ? [] : [{ kind: verb, target, transaction: id }];
    }
    if (verb === 'rollback' && to !== undefined) return isOwn ? [{ kind: verb, target, to }] : [];
    if (verb === 'up' || verb === 'rollback' || verb === 'restart' || verb === 'down') {
      return isOwn ? [{ kind: verb, target }] : [];
    }
    if (verb.startsWith('rollout ')) {
      return STEERING.filter((kind) => isOwn && verb.includes(kind)).map((kind) => ({ kind, target }));
    }
    const kind = verb === 'hold clear' ? 'hold' : 'freeze';
    return isOwn || word === '--fleet' ? [{ kind, verb: 'clear', target: isOwn ? target : null }] : [];
  });
  return [...new Map(found.map((action) => [labelOf(action), action])).values()];
}
