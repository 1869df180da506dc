import { useState } from 'react';
import type { ActionOf } from './action.ts';
import { Dialog, type FormProps } from './dialog.tsx';
import { drainOrder, moveOrder } from './orders.ts';

const PAUSE = 'Requests wait during a move, and no write is lost.';

export function Drain({ action, onClose }: FormProps<ActionOf<'drain' | 'end-drain'>>) {
  const { kind, machine } = action;
  return (
    <Dialog action={action} order={drainOrder(kind, machine)} takesConsent onClose={onClose}>
      <p>
        {kind === 'drain'
          ? `Moves the region’s services away from ${machine}, which takes none until you end the drain. ${PAUSE}`
          : `${machine} takes services again. None returns by itself.`}
      </p>
    </Dialog>
  );
}

export function Move({ action, onClose }: FormProps<ActionOf<'move'>>) {
  const [to, setTo] = useState('');
  return (
    <Dialog action={action} order={moveOrder(action.service, to || null)} takesConsent onClose={onClose}>
      <p>Moves the service with its data. {PAUSE}</p>
      <label className="field">
        To
        <select value={to} onChange={(event) => setTo(event.target.value)}>
          <option value="">the machine with the most room</option>
          {action.machines.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
    </Dialog>
  );
}
