// Chooses the dialog for each action, and defines the simpler dialogs.

import { nameOfActor } from '@idunn/client/timeline';
import { HOLD_IN_CLUSTER } from '@idunn/client/words';
import { useState } from 'react';
import { Ago } from '../components/index.ts';
import { useTarget, useTargets } from '../live/index.ts';
import type { ActionOf } from './action.ts';
import { Consent } from './consent.tsx';
import { RERUNS_MIGRATION } from './consequences.ts';
import { Dialog, type FormProps } from './dialog.tsx';
import { Life } from './life.tsx';
import { Drain, Move } from './moves.tsx';
import { maintenanceOrder, plainOrder, scaleOrder, stopOrder } from './orders.ts';
import { Ahead, Deploy, Rollback } from './planned.tsx';
import { Steer } from './steer.tsx';
import { DecideWaiting } from './waiting.tsx';

const REPLICAS_LIMIT = 1_000;

const EFFECTS = {
  restart: `Starts the live version again, and builds nothing. Settings that changed go live. ${RERUNS_MIGRATION}`,
  down: 'Finishes the open requests and stops the service. Its data is kept. Visitors get 503 until you start it.',
  maintenance: 'Visitors get a maintenance page with status 503. The app and its workers keep running.',
  'end-maintenance': 'Visitors reach the app again.',
  cancel: 'Cancels the command, and the live version keeps serving. Once the switch has begun, it is too late.',
  expire:
    'Makes the current step time out. If the switch has begun, Idunn rolls back. If it cannot, an operator is ' +
    'required.',
  'cancel-batch': 'Cancels the services whose switch has not begun. What is live stays live.',
  freeze: {
    engage: 'Deployments and rollbacks wait before their next irreversible step. Restarts go on.',
    clear: 'Deployments and rollbacks that wait on this freeze go on at once.',
  },
  hold: {
    engage: 'A process that dies is not started again until the hold is cleared. Deployments go on.',
    clear: 'Idunn restarts what has died, at once.',
  },
};

export default function ActionDialog({ action, onClose }: FormProps) {
  const { kind } = action;
  if (kind === 'up') return <Deploy action={{ ...action, kind }} onClose={onClose} />;
  if (kind === 'rollback') return <Rollback action={action} onClose={onClose} />;
  if (kind === 'go-live' || kind === 'discard') return <DecideWaiting action={action} onClose={onClose} />;
  if (kind === 'consent') return <Consent action={action} onClose={onClose} />;
  if (kind === 'scale') return <Scale action={{ ...action, kind }} onClose={onClose} />;
  if (kind === 'pause' || kind === 'resume' || kind === 'advance' || kind === 'abort') {
    return <Steer action={{ ...action, kind }} onClose={onClose} />;
  }
  if (kind === 'revoke' || kind === 'retire' || kind === 'admit') return <Life action={action} onClose={onClose} />;
  if (kind === 'drain' || kind === 'end-drain') return <Drain action={action} onClose={onClose} />;
  if (kind === 'move') return <Move action={action} onClose={onClose} />;
  if (kind === 'freeze' || kind === 'hold') return <Stop action={action} onClose={onClose} />;
  const order =
    kind === 'maintenance' || kind === 'end-maintenance'
      ? maintenanceOrder(action.target, kind === 'maintenance')
      : plainOrder(action as ActionOf<typeof kind>);
  return (
    <Dialog action={action} order={order} onClose={onClose}>
      <p>{EFFECTS[kind]}</p>
      {kind === 'down' && <Dependents target={action.target} />}
      {(kind === 'down' || kind === 'restart') && (
        <Ahead target={action.target} isFrozen={false} isDown={kind === 'down'} />
      )}
    </Dialog>
  );
}

function Dependents({ target }: { readonly target: string }) {
  const needing = useTargets().filter((one) => one.dependencies?.some(({ provider }) => provider === target));
  if (needing.length === 0) return null;
  return <p className="notice warn">It is needed by {needing.map((one) => one.target).join(', ')}.</p>;
}

function Scale({ action, onClose }: FormProps<ActionOf<'scale'>>) {
  const status = useTarget(action.target);
  const wanted = (status?.pods ?? status?.replicas)?.wanted ?? 1;
  const [typed, setTyped] = useState(String(wanted));
  const replicas = Number(typed);
  const isValid = Number.isInteger(replicas) && replicas >= 1 && replicas <= REPLICAS_LIMIT;
  return (
    <Dialog action={action} order={isValid ? scaleOrder(action.target, replicas) : null} onClose={onClose}>
      <p>Nothing is built, and the replicas that stay are not touched.</p>
      <label className="field">
        Replicas, now {wanted}
        <input
          type="number"
          min={1}
          max={REPLICAS_LIMIT}
          value={typed}
          onChange={(event) => setTyped(event.target.value)}
        />
      </label>
      <Ahead target={action.target} />
    </Dialog>
  );
}

function Stop({ action, onClose }: FormProps<ActionOf<'freeze' | 'hold'>>) {
  const { kind, verb, target } = action;
  const targets = useTargets();
  const hasPods = targets.some((one) => one.machine?.cluster && one.target === (target ?? one.target));
  // The freeze or hold as it was when the dialog opened. The daemon refuses to replace any other.
  const [stop] = useState(() =>
    targets
      .flatMap(({ freezes, hold }) => [...freezes, hold])
      .find((one) => one?.clearedBy === `idunn ${kind} clear ${target ?? '--fleet'}`),
  );
  return (
    <Dialog action={action} order={stopOrder(action, stop?.since ?? null)} onClose={onClose}>
      <p>{EFFECTS[kind][verb]}</p>
      {kind === 'hold' && verb === 'engage' && hasPods && <p className="notice warn">{HOLD_IN_CLUSTER}</p>}
      {stop && (
        <p className="notice wait">
          <span>
            {nameOfActor(stop.by)} set it <Ago at={stop.since} />: {stop.reason}
          </span>
        </p>
      )}
    </Dialog>
  );
}
