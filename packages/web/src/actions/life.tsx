// The dialog that revokes a build, retires it, or allows it again.
import type { LifeAnswer } from '@idunn/client';
import { short } from '@idunn/client/words';
import { useState } from 'react';
import { useAnswer } from '../api.ts';
import { Refusal } from '../components/index.ts';
import type { ActionOf } from './action.ts';
import { Dialog, type FormProps } from './dialog.tsx';
import { type InUse, lifeOrder } from './orders.ts';

const EFFECTS = {
  revoke: 'The build may no longer run, in any service. Building its source again is refused.',
  retire: 'What runs goes on running and is restarted. Nobody can deploy the build or roll back to it.',
  admit: 'Idunn checks the build again, and then allows it. Nothing starts.',
};

export function Life({ action, onClose }: FormProps<ActionOf<keyof typeof EFFECTS>>) {
  const { kind, build } = action;
  const read = useAnswer<LifeAnswer>(`/v1/releases/${build}`);
  const [inUse, setInUse] = useState<InUse | null>(null);
  const life = read?.ok ? read.value : null;
  const serving = kind === 'revoke' ? (life?.uses.filter(({ role }) => role === 'serves') ?? []) : [];
  const isChosen = serving.length === 0 || inUse !== null;
  const replacements = serving.map(
    ({ target, replacement }) => `${target} ${replacement === null ? 'has none' : `gets ${short(replacement)}`}`,
  );
  return (
    <Dialog action={action} order={life && isChosen ? lifeOrder(kind, life, inUse) : null} onClose={onClose}>
      <p>{EFFECTS[kind]}</p>
      {read?.ok === false && <Refusal refusal={read.refusal} />}
      {life && life.state !== 'admitted' && (
        <p className="notice wait">
          It was {life.state} by {life.actor}
          {life.reason === null ? '.' : `: ${life.reason}`}
        </p>
      )}
      {serving.length > 0 && (
        <div className="stack" role="radiogroup" aria-label="Where it serves">
          <p className="notice warn">It serves {serving.map(({ target }) => target).join(', ')}.</p>
          <label>
            <input type="radio" name="in-use" onChange={() => setInUse('replace')} /> First promote another build,
            without an outage: {replacements.join(', ')}
          </label>
          <label>
            <input type="radio" name="in-use" onChange={() => setInUse('stop')} /> Stop now. Nothing serves until
            another build is live
          </label>
        </div>
      )}
    </Dialog>
  );
}
